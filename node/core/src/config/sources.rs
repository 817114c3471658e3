//! Where settings come from: the settings file, the environment and the platform.

use std::env;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, OnceLock};

use figment::error::Kind;
use figment::providers::{Env, Serialized};
use figment::value::{Dict, Map};
use figment::{Figment, Metadata, Profile, Provider};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Config, ConfigError, FILE_NAME, Flags, FullConfig};

/// The settings file that a package installs. It names the data folder.
const PACKAGE_FILE: &str = "/etc/dela/delad.toml";

/// The keys, mostly of tables, that [`Config`] does not have.
const LATER_KEYS: [&str; 16] = [
    "http_socket",
    "staff_networks",
    "disk_budget",
    "listing",
    "outbound",
    "replicas",
    "search",
    "combined",
    "map",
    "oidc",
    "accessibility",
    "hub",
    "jobs",
    "mail",
    "sql",
    "population",
];

/// A source of settings, without those that [`Config`] does not have.
pub(super) struct BaseOnly<P>(pub(super) P);

impl<P: Provider> Provider for BaseOnly<P> {
    fn metadata(&self) -> Metadata {
        self.0.metadata()
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        let mut profiles = self.0.data()?;
        for settings in profiles.values_mut() {
            settings.retain(|key, _| !LATER_KEYS.contains(&key.as_str()));
        }
        Ok(profiles)
    }
}

/// Extracts one of the [`LATER_KEYS`], with defaults for the keys that `sources` lack.
pub(super) fn extract_setting<T>(sources: &Figment, key: &str) -> Result<T, ConfigError>
where
    T: Default + Serialize + DeserializeOwned,
{
    let merged = Figment::from(Serialized::default(key, T::default())).merge(sources.clone());
    merged.extract_inner(key).map_err(|mut error| {
        // figment appends the table's key to the path within the table.
        if error.path.last().is_some_and(|last| last == key) {
            error.path.rotate_right(1);
        }
        without_profile(error).into()
    })
}

/// Makes an error name a key as the settings file has it, without figment's profile `default`.
fn without_profile(mut error: figment::Error) -> Box<figment::Error> {
    // The environment has no source, and names its keys in upper case.
    if let Some(metadata) = error.metadata.take_if(|metadata| metadata.source.is_some()) {
        error.metadata = Some(metadata.interpolater(|_: &Profile, keys: &[&str]| keys.join(".")));
    }
    Box::new(error)
}

pub(super) fn setting_variables() -> Env {
    Env::prefixed("DELA_").filter(|key| is_setting(key.as_str()))
}

/// Completes the valid keys that the error for an unknown key lists.
pub(super) fn with_all_keys(mut error: figment::Error) -> Box<figment::Error> {
    static KEYS: OnceLock<Vec<&str>> = OnceLock::new();
    if let Kind::UnknownField(_, keys) = &mut error.kind
        && keys.contains(&"webhook")
    {
        // Only the list of top-level keys has `webhook`, and only that list lacks the later keys.
        *keys = KEYS.get_or_init(|| keys.iter().copied().chain(LATER_KEYS).collect()).as_slice();
    }
    without_profile(error)
}

/// Returns the data folder and the path of the settings file, which need not exist.
pub fn places(file: Option<&Path>, flags: &Flags) -> Result<(PathBuf, PathBuf), ConfigError> {
    let overrides = Figment::new()
        .merge(Env::prefixed("DELA_").only(&["data"]))
        .merge(Serialized::defaults(flags));
    let chosen_data_folder: Option<PathBuf> = overrides.extract_inner("data").ok();
    let package_file = Path::new(PACKAGE_FILE);
    let path = match (file, &chosen_data_folder) {
        (Some(file), _) if !file.is_file() => {
            return Err(ConfigError::NoFile(file.to_owned()));
        }
        (Some(file), _) => file.to_owned(),
        (None, None) if package_file.is_file() => package_file.to_owned(),
        (None, None) => platform_data_folder().join(FILE_NAME),
        (None, Some(data)) => data.join(FILE_NAME),
    };
    let data = chosen_data_folder.unwrap_or_else(platform_data_folder);
    Ok((data, path))
}

/// Returns whether a variable's name, without its prefix, names a setting or a part of one.
fn is_setting(key: &str) -> bool {
    static SETTINGS: LazyLock<serde_json::Value> = LazyLock::new(|| {
        // Without the data folder, whose name need not be valid UTF-8.
        let defaults = FullConfig::from(Config { data: PathBuf::new(), ..Config::default() });
        serde_json::to_value(defaults).expect("the defaults are plain values")
    });
    let setting = key.split('.').next().unwrap_or_default();
    SETTINGS.get(setting.to_ascii_lowercase()).is_some()
}

/// Returns a warning about the `DELA_*` variables that are ignored, if there are any. It has their
/// names only: a value may be a secret.
pub fn unknown_variables() -> Option<String> {
    let variables = Env::prefixed("DELA_").ignore(&OTHER_VARIABLES);
    let unknown = variables.iter().filter(|(key, _)| !is_setting(key.as_str()));
    let mut names: Vec<String> =
        unknown.map(|(key, _)| format!("DELA_{}", key.as_str().to_ascii_uppercase())).collect();
    if names.is_empty() {
        return None;
    }

    names.sort();
    Some(format!("ignoring environment variables that match no setting: {}", names.join(", ")))
}

/// The `DELA_*` variables that belong to the client or the tests.
const OTHER_VARIABLES: [&str; 6] =
    ["node", "ca_file", "token", "token_file", "corpus", "update_docs"];

/// Returns the platform's default data folder, or an empty path if the user has no home folder.
pub(super) fn platform_data_folder() -> PathBuf {
    let home = env::var_os("HOME").filter(|home| !home.is_empty()).map(PathBuf::from);
    let under_home = |folder| home.map_or_default(|home| home.join(folder));
    if cfg!(target_os = "macos") {
        return under_home("Library/Application Support/dela");
    }
    match env::var_os("XDG_DATA_HOME").filter(|folder| !folder.is_empty()) {
        Some(folder) => PathBuf::from(folder).join("dela"),
        None => under_home(".local/share/dela"),
    }
}
