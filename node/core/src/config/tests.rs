//! Tests of loading and validating the settings.

use super::*;
use crate::replicas::ReplicaSettings;

/// Returns a data folder whose settings file holds `text`, and the flags that name the folder.
fn folder_with_settings(text: &str) -> (tempfile::TempDir, Flags) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
    let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
    (folder, flags)
}

fn load_toml(text: &str) -> Result<FullConfig, String> {
    let (_folder, flags) = folder_with_settings(text);
    FullConfig::load(None, &flags).map_err(|error| error.to_string())
}

#[test]
fn flags_win_over_the_file_and_the_file_over_defaults() {
    let text = "http = \"127.0.0.1:5000\"\nagency = \"Exempelby\"\n";
    let (_folder, mut flags) = folder_with_settings(text);
    flags.agency = Some("Provköping".to_owned());

    let config = Config::load(None, &flags).unwrap();

    assert_eq!(config.agency.as_deref(), Some("Provköping"), "from the flag");
    assert_eq!(config.http.port(), 5000, "from the file");
    assert_eq!(config.federation, None, "the default");
}

#[test]
fn an_organisation_number_needs_no_quotes() {
    for value in ["9999999999", "\"9999999999\""] {
        let (_folder, flags) = folder_with_settings(&format!("organisation_number = {value}\n"));
        let config = Config::load(None, &flags).unwrap();
        assert_eq!(config.organisation_number.as_deref(), Some("9999999999"));
    }
}

#[test]
fn a_misspelt_key_is_named_with_the_known_ones() {
    let (_folder, flags) = folder_with_settings("htp = \"127.0.0.1:5000\"\n");

    let error = Config::load(None, &flags).unwrap_err().to_string();

    assert!(error.contains("htp"), "{error}");
    assert!(error.contains("`http`"), "{error}");
}

/// Removes the `#` from the lines that have the form `#name = value`.
fn uncomment_settings(text: &str) -> String {
    let is_setting = |line: &&str| line.starts_with(char::is_alphabetic);
    let lines = text.lines().map(|line| line.strip_prefix('#').filter(is_setting).unwrap_or(line));
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn the_packaged_file_loads_with_its_examples_uncommented() {
    let packaged = include_str!("../../../../packaging/delad.toml");
    let (folder, _) = folder_with_settings(&uncomment_settings(packaged));
    let file = folder.path().join(FILE_NAME);

    let config = Config::load(Some(&file), &Flags::default()).unwrap();

    assert_eq!(config.data, Path::new("/var/lib/dela"));
    assert!(config.agency.is_some());
    assert!(config.passphrase_file.is_some());
}

#[test]
fn the_length_of_an_agency_name_is_limited() {
    let folder = tempfile::tempdir().unwrap();
    let load_with_name = |name: String| {
        let data = Some(folder.path().to_owned());
        Config::load(None, &Flags { data, agency: Some(name), ..Flags::default() })
    };

    assert!(load_with_name("ö".repeat(NAME_CHARS_MAX)).is_ok());

    let error = load_with_name("ö".repeat(NAME_CHARS_MAX + 1)).unwrap_err();
    assert_eq!(error.to_string(), "`agency` is longer than 200 characters");
}

#[test]
fn the_public_address_is_one_that_a_path_can_be_added_to() {
    for good in ["https://data.example.org", "http://192.0.2.7:8080/dela/"] {
        assert!(is_web_address(good), "{good}");
    }
    for bad in ["data.example.org", "https://", "https://:80/", "https://a/?b", "ftp://a", ""] {
        assert!(!is_web_address(bad), "{bad}");
    }
}

#[test]
fn a_proxy_is_an_http_url_with_a_host_and_a_port() {
    let host_and_port = |url: &str| {
        let config = Config { proxy: Some(url.to_owned()), ..Config::default() };
        config.proxy().ok().flatten()
    };

    assert_eq!(host_and_port("http://proxy.example:3128/").unwrap(), "proxy.example:3128");
    assert_eq!(host_and_port("http://[2001:db8::1]:80").unwrap(), "[2001:db8::1]:80");
    for bad in ["proxy.example:3128", "https://a:1", "http://a", "http://a:b@c:1", "http://:1"] {
        assert_eq!(host_and_port(bad), None, "{bad}");
    }
}

#[test]
fn a_proxy_password_is_loaded_but_never_printed() {
    let config = load_toml("[outbound]\nproxy = \"http://anna:hemlig@proxy.example:1\"").unwrap();

    let outbound = config.outbound().unwrap();
    assert!(outbound.peers().proxy.as_ref().unwrap().has_credentials());

    let printed = format!("{} {config:?}", serde_json::to_string(&config).unwrap());
    assert!(printed.contains("http://***@proxy.example:1"));
    assert!(!printed.contains("hemlig"));
}

#[test]
fn an_error_does_not_repeat_a_proxy_password() {
    let error = load_toml("proxy = \"http://anna:hemlig@b:1\"").unwrap_err();
    assert!(!error.contains("hemlig"));
}

#[test]
fn a_misspelling_in_the_outbound_table_lists_the_known_names() {
    assert!(load_toml("[outbound]\nprox = 1").unwrap_err().contains("`no_proxy`"));
    assert!(load_toml("[outgoing]\nproxy = 1").unwrap_err().contains("`outbound`"));
}

#[test]
fn the_replicas_table_is_loaded() {
    let empty = load_toml("[replicas]\n").unwrap().replicas;
    assert_eq!(empty, ReplicaSettings::default());

    let filled = load_toml("[replicas]\nroom_bytes = 0\neveryone = false").unwrap().replicas;
    assert_eq!(filled.room_bytes, 0);
    assert_eq!(filled.everyone, Some(false));
}

#[test]
fn an_invalid_replica_setting_is_named_in_the_error() {
    for (line, setting) in [
        ("room = 1", "`room_bytes`"),
        ("room_bytes = -1", "room_bytes"),
        ("room_bytes = \"10 GB\"", "room_bytes"),
        ("audit_seconds = 0", "`replicas.audit_seconds`"),
        ("replace_after_seconds = 99999999999", "`replicas.replace_after_seconds`"),
    ] {
        let error = load_toml(&format!("[replicas]\n{line}")).unwrap_err();
        assert!(error.contains(setting), "{line}: {error}");
    }
}

#[test]
fn a_named_file_must_be_there() {
    let missing = Path::new("no-such-file.toml");
    assert!(matches!(Config::load(Some(missing), &Flags::default()), Err(ConfigError::NoFile(_))));
}

#[test]
fn an_error_names_the_key_as_it_is_written() {
    for (text, key) in [
        ("[replicas]\nroom_bytes = \"many\"", "replicas.room_bytes"),
        ("[jobs.databases.gis]\nurl = 1", "jobs.databases.gis.url"),
        ("[site]\nname = []", "site.name"),
        ("mdns = 7", "mdns"),
        ("staff_networks = \"192.0.2.0/24\"", "staff_networks"),
    ] {
        let error = load_toml(text).unwrap_err();
        assert!(error.contains(&format!("for key \"{key}\" in ")), "{error}");
    }
}

#[test]
fn staff_networks_are_validated_and_an_empty_list_is_not_the_default() {
    let networks = |text| load_toml(text).map(|config| config.staff_networks().unwrap());
    assert_eq!(networks(""), Ok(None));
    assert!(networks("staff_networks = []").unwrap().is_some());
    let error = networks("staff_networks = [\"office\"]").unwrap_err();
    assert!(error.starts_with("`staff_networks`: office is not a network"), "{error}");
}

#[test]
fn a_public_url_with_a_path_loads_with_a_fault() {
    let fault_count = |text| load_toml(text).unwrap().faults().len();

    assert_eq!(fault_count("public_url = \"https://provby.example/data\""), 1);
    assert_eq!(fault_count("public_url = \"https://provby.example:8443/data/\""), 1);
    assert_eq!(fault_count("public_url = \"https://provby.example:8443/\""), 0);
}

#[test]
fn an_unknown_log_level_loads_with_a_fault() {
    let fault_count = |text| load_toml(text).unwrap().faults().len();

    assert_eq!(fault_count("log = \"warning\""), 1);
    assert_eq!(fault_count("log = \"dela=loud\""), 1);
    assert_eq!(fault_count("log = \"dela_p2p=debug\""), 0);
    assert_eq!(fault_count(""), 0);
}

/// One gigabyte, in bytes.
const GB: u64 = 1_000_000_000;

#[test]
fn quotas_have_fixed_defaults_without_a_disk_budget() {
    const GIB: u64 = 1 << 30;

    let config = load_toml("").unwrap();

    assert_eq!(config.combined.room_bytes, 40 * GIB);
    assert_eq!(config.combined.multi_file_room_bytes, 10 * GIB);
    assert_eq!(config.replicas.room_bytes, 10 * GIB);
    assert_eq!(config.base.link_bytes, 4 * GIB);
    assert_eq!(config.listing.disk_bytes, 4 * GIB);
    assert_eq!(config.cache_limits().file_bytes, 16 * GIB);
    assert_eq!(config.cache_limits().export_bytes, 2 * GIB);
}

#[test]
fn each_quota_is_a_share_of_the_disk_budget() {
    let config = load_toml("disk_budget = \"100 GB\"").unwrap();

    assert_eq!(config.combined.room_bytes, 30 * GB);
    assert_eq!(config.combined.multi_file_room_bytes, 10 * GB);
    assert_eq!(config.replicas.room_bytes, 10 * GB);
    assert_eq!(config.base.link_bytes, 5 * GB);
    assert_eq!(config.listing.disk_bytes, 5 * GB);
    assert_eq!(config.cache_limits().file_bytes, 15 * GB);
    assert_eq!(config.cache_limits().export_bytes, 5 * GB);
}

#[test]
fn a_quota_that_is_set_ignores_the_disk_budget() {
    let text = "disk_budget = \"100 GB\"\n\
        link_bytes = 4294967296\n\
        listing.disk_bytes = 3\n\
        replicas.room_bytes = 0\n\
        combined = { room_bytes = 1, multi_file_room_bytes = 2 }";

    let config = load_toml(text).unwrap();

    assert_eq!(config.base.link_bytes, 4_294_967_296, "although it equals the default");
    assert_eq!(config.listing.disk_bytes, 3);
    assert_eq!(config.replicas.room_bytes, 0);
    assert_eq!(config.combined.room_bytes, 1);
    assert_eq!(config.combined.multi_file_room_bytes, 2);
    // The caches have no setting, so they keep their shares of the budget.
    assert_eq!(config.cache_limits().file_bytes, 15 * GB);
    assert_eq!(config.cache_limits().export_bytes, 5 * GB);
}

#[test]
fn a_disk_budget_has_a_unit_or_is_in_bytes() {
    let with_unit = load_toml("disk_budget = \"2GiB\"").unwrap();
    let in_bytes = load_toml("disk_budget = 2147483648").unwrap();
    assert_eq!(with_unit.disk_budget, in_bytes.disk_budget);
}

#[test]
fn an_invalid_disk_budget_is_rejected_with_an_example() {
    for wrong in ["50", "-1", "\"50\"", "\"1.5 GB\"", "\"50 G\"", "\"99999999999 TB\"", "true"] {
        let error = load_toml(&format!("disk_budget = {wrong}")).unwrap_err();
        assert!(error.contains("disk_budget"), "{wrong}: {error}");
        assert!(error.contains("\"50 GB\""), "{wrong}: {error}");
    }
}
