//! The released settings still take effect, from a file and from the environment.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{PROGRAM, assert_unbroken, released_lines};

/// Returns what `delad config` prints with this settings file and these environment variables.
fn print_settings(home: &Path, file: &str, variables: Vec<(String, String)>) -> String {
    let path = home.join("settings.toml");
    fs::write(&path, file).expect("the folder is writable");
    let mut command = Command::new(PROGRAM);
    command.args(["node", "--", "config", "--config"]).arg(path);
    let output = command.env_clear().env("HOME", home).envs(variables).output();
    String::from_utf8_lossy(&output.expect("the program starts").stdout).into_owned()
}

/// Creates the files that some of the released settings name, in the default data folder.
fn create_files_that_settings_name(home: &Path, defaults: &str) {
    let data = defaults.lines().find_map(|line| line.strip_prefix("data = ")).unwrap();
    let data = Path::new(data.trim_matches('"'));
    assert!(data.starts_with(home), "{}", data.display());

    fs::create_dir_all(data.join("texter")).unwrap();
    fs::write(data.join("texter/about.sv.txt"), "Om Provbys data.").unwrap();
    fs::write(data.join("logo.svg"), r#"<svg xmlns="http://www.w3.org/2000/svg"/>"#).unwrap();
}

/// The keys and values on one line of the snapshot. Settings that are valid only together share a
/// line, joined by ` & `.
struct Settings<'a>(Vec<(&'a str, &'a str)>);

impl<'a> Settings<'a> {
    fn parse(line: &'a str) -> Self {
        Self(line.split(" & ").map(|setting| setting.split_once(" = ").unwrap()).collect())
    }

    fn as_file(&self) -> String {
        Vec::from_iter(self.0.iter().map(|(key, value)| format!("{key} = {value}"))).join("\n")
    }

    /// Returns the names and the values of the environment variables with the same meaning.
    fn as_variables(&self) -> Vec<(String, String)> {
        let variable = |name: &str, text: String| (format!("DELA_{}", name.to_uppercase()), text);

        let (first, _) = self.0[0];
        let Some((table, _)) = first.rsplit_once('.') else {
            let plain =
                |(key, value): &(&str, &str)| variable(key, value.trim_matches('"').to_owned());
            return self.0.iter().map(plain).collect();
        };

        let prefix = format!("{table}.");
        let pair =
            |(key, value): &(&str, &str)| format!("{}={value}", key.trim_start_matches(&prefix));
        let inner = format!("{{{}}}", self.0.iter().map(pair).collect::<Vec<_>>().join(","));
        // A variable cannot have dotted keys.
        let mut path = table.split('.');
        let name = path.next().unwrap();
        vec![variable(name, path.rfold(inner, |text, key| format!("{{{key}={text}}}")))]
    }

    /// Returns the keys whose values are no more often in `printed` than in `defaults`.
    fn keys_without_effect(&self, printed: &str, defaults: &str) -> Vec<&'a str> {
        let has_no_effect = |value: &str| {
            // A list of tables is printed one field to a line.
            let value = value
                .strip_prefix("[{url=")
                .or_else(|| value.strip_prefix("[{address="))
                .and_then(|fields| fields.split(',').next())
                .unwrap_or(value);
            // The value is looked for under any key, because the old key may be an alias.
            let count = |printed: &str| printed.matches(&format!(" = {value}\n")).count();
            count(printed) <= count(defaults)
        };
        self.0.iter().filter(|(_, value)| has_no_effect(value)).map(|(key, _)| *key).collect()
    }
}

#[test]
fn every_released_setting_takes_effect() {
    let home = tempfile::tempdir().unwrap();
    let empty_file = "";
    let defaults = print_settings(home.path(), empty_file, Vec::new());
    create_files_that_settings_name(home.path(), &defaults);
    let mut broken = Vec::new();

    for line in &released_lines("settings.toml") {
        let settings = Settings::parse(line);
        let from_file = print_settings(home.path(), &settings.as_file(), Vec::new());
        let from_variables = print_settings(home.path(), empty_file, settings.as_variables());

        for (origin, printed) in [("a file", from_file), ("the environment", from_variables)] {
            for key in settings.keys_without_effect(&printed, &defaults) {
                broken.push(format!("{key} has no effect in {origin}"));
            }
        }
    }

    assert_unbroken(&broken);
}
