//! Tests of loading and validating the settings.

use super::*;
use crate::replicas::ReplicaSettings;

#[test]
fn flags_win_over_the_file_and_the_file_over_defaults() {
    let folder = tempfile::tempdir().unwrap();
    let text = "http = \"127.0.0.1:5000\"\nagency = \"Exempelby\"\n";
    std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
    let flags = Flags {
        data: Some(folder.path().to_owned()),
        agency: Some("Provköping".to_owned()),
        ..Flags::default()
    };
    let config = Config::load(None, &flags).unwrap();
    assert_eq!(config.http.port(), 5000);
    assert_eq!(config.agency.as_deref(), Some("Provköping"));
    assert_eq!(config.federation, None);
}

#[test]
fn an_organisation_number_needs_no_quotes() {
    let folder = tempfile::tempdir().unwrap();
    let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
    for value in ["9999999999", "\"9999999999\""] {
        let text = format!("organisation_number = {value}\n");
        std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
        let config = Config::load(None, &flags).unwrap();
        assert_eq!(config.organisation_number.as_deref(), Some("9999999999"));
    }
}

#[test]
fn a_misspelt_key_is_named_with_the_known_ones() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(FILE_NAME), "htp = \"127.0.0.1:5000\"\n").unwrap();
    let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
    let error = Config::load(None, &flags).unwrap_err().to_string();
    assert!(error.contains("htp") && error.contains("`http`"), "{error}");
}

#[test]
fn a_package_brings_settings_that_can_be_used_as_they_are_shown() {
    let text = include_str!("../../../../packaging/delad.toml");
    let is_setting = |line: &&str| line.starts_with(char::is_alphabetic);
    // The packaged file shows settings as `#name = value`, and those lines are uncommented.
    let shown = text.lines().map(|line| line.strip_prefix('#').filter(is_setting).unwrap_or(line));
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join(FILE_NAME);
    std::fs::write(&file, shown.collect::<Vec<_>>().join("\n")).unwrap();
    let config = Config::load(Some(&file), &Flags::default()).unwrap();
    assert_eq!(config.data, Path::new("/var/lib/dela"));
    assert!(config.agency.is_some() && config.passphrase_file.is_some());
}

#[test]
fn a_name_has_a_length_that_can_be_shown() {
    let folder = tempfile::tempdir().unwrap();
    let load = |length: usize| {
        let agency = Some("ö".repeat(length));
        let data = Some(folder.path().to_owned());
        Config::load(None, &Flags { data, agency, ..Flags::default() })
    };
    assert!(load(NAME_CHARS_MAX).is_ok());
    let error = load(NAME_CHARS_MAX + 1).unwrap_err().to_string();
    assert_eq!(error, "`agency` is longer than 200 characters");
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
fn a_proxy_is_a_host_with_a_port() {
    let place = |url: &str| {
        Config { proxy: Some(url.to_owned()), ..Config::default() }.proxy().ok().flatten()
    };
    assert_eq!(place("http://proxy.example:3128/").as_deref(), Some("proxy.example:3128"));
    assert_eq!(place("http://[2001:db8::1]:80").as_deref(), Some("[2001:db8::1]:80"));
    for bad in ["proxy.example:3128", "https://a:1", "http://a", "http://a:b@c:1", "http://:1"] {
        assert_eq!(place(bad), None, "{bad}");
    }
}

#[test]
fn the_outbound_table_is_loaded_and_its_password_is_never_printed() {
    let folder = tempfile::tempdir().unwrap();
    let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
    let load = |text: &str| {
        std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
        FullConfig::load(None, &flags).map_err(|error| error.to_string())
    };
    let config = load("[outbound]\nproxy = \"http://anna:hemlig@proxy.example:1\"").unwrap();
    let printed = format!("{} {config:?}", serde_json::to_string(&config).unwrap());
    assert!(printed.contains("http://***@proxy.example:1") && !printed.contains("hemlig"));
    assert!(config.outbound().unwrap().peers().proxy.as_ref().unwrap().has_credentials());

    assert!(load("[outbound]\nprox = 1").unwrap_err().contains("`no_proxy`"));
    assert!(load("[outgoing]\nproxy = 1").unwrap_err().contains("`outbound`"));
    assert!(!load("proxy = \"http://anna:hemlig@b:1\"").unwrap_err().contains("hemlig"));
}

#[test]
fn the_replicas_table_is_loaded_and_validated() {
    let folder = tempfile::tempdir().unwrap();
    let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
    let load = |text: &str| {
        std::fs::write(folder.path().join(FILE_NAME), format!("[replicas]\n{text}")).unwrap();
        FullConfig::load(None, &flags).map(|it| it.replicas).map_err(|error| error.to_string())
    };
    assert_eq!(load(""), Ok(ReplicaSettings::default()));
    let settings = load("room_bytes = 0\neveryone = false").unwrap();
    assert_eq!((settings.room_bytes, settings.everyone), (0, Some(false)));
    for (text, named) in [
        ("room = 1", "`room_bytes`"),
        ("room_bytes = -1", "room_bytes"),
        ("room_bytes = \"10 GB\"", "room_bytes"),
        ("audit_seconds = 0", "`replicas.audit_seconds`"),
        ("replace_after_seconds = 99999999999", "`replicas.replace_after_seconds`"),
    ] {
        let error = load(text).unwrap_err();
        assert!(error.contains(named), "{text}: {error}");
    }
}

#[test]
fn a_named_file_must_be_there() {
    let missing = Path::new("no-such-file.toml");
    assert!(matches!(Config::load(Some(missing), &Flags::default()), Err(ConfigError::NoFile(_))));
}

fn load_text(text: &str) -> Result<FullConfig, String> {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(FILE_NAME), text).unwrap();
    let flags = Flags { data: Some(folder.path().to_owned()), ..Flags::default() };
    FullConfig::load(None, &flags).map_err(|error| error.to_string())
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
        let error = load_text(text).unwrap_err();
        assert!(error.contains(&format!("for key \"{key}\" in ")), "{error}");
    }
}

#[test]
fn staff_networks_are_validated_and_an_empty_list_is_not_the_default() {
    let networks = |text| load_text(text).map(|config| config.staff_networks().unwrap());
    assert_eq!(networks(""), Ok(None));
    assert!(networks("staff_networks = []").unwrap().is_some());
    let error = networks("staff_networks = [\"office\"]").unwrap_err();
    assert!(error.starts_with("`staff_networks`: office is not a network"), "{error}");
}

#[test]
fn wrong_settings_with_which_a_release_started_load_with_a_fault() {
    for (text, faults) in [
        // A public URL with a path is a fault.
        ("public_url = \"https://provby.example/data\"", 1),
        ("public_url = \"https://provby.example:8443/data/\"", 1),
        ("public_url = \"https://provby.example:8443/\"", 0),
        ("log = \"warning\"", 1),
        ("log = \"dela=loud\"", 1),
        ("log = \"dela_p2p=debug\"", 0),
        ("", 0),
    ] {
        assert_eq!(load_text(text).unwrap().faults().len(), faults, "{text}");
    }
}

/// Returns the five quotas and the limits of the two caches.
fn quotas(text: &str) -> [u64; 7] {
    let config = load_text(text).unwrap();
    [
        config.combined.room_bytes,
        config.combined.multi_file_room_bytes,
        config.replicas.room_bytes,
        config.base.link_bytes,
        config.listing.disk_bytes,
        config.cache_limits().file_bytes,
        config.cache_limits().export_bytes,
    ]
}

#[test]
fn quotas_follow_the_disk_budget_unless_they_are_set() {
    const GB: u64 = 1_000_000_000;
    assert_eq!(quotas(""), [40, 10, 10, 4, 4, 16, 2].map(|gibibytes| gibibytes << 30));
    assert_eq!(quotas("disk_budget = \"100 GB\""), [30, 10, 10, 5, 5, 15, 5].map(|it| it * GB));

    // A value that equals its default is still set.
    let text = "disk_budget = \"100 GB\"\nlink_bytes = 4294967296\nlisting.disk_bytes = 3\n\
                replicas.room_bytes = 0\ncombined = { room_bytes = 1, multi_file_room_bytes = 2 }";
    assert_eq!(quotas(text), [1, 2, 0, 4 << 30, 3, 15 * GB, 5 * GB]);
}

#[test]
fn a_disk_budget_has_a_unit_or_is_in_bytes() {
    let budget =
        |value: &str| load_text(&format!("disk_budget = {value}")).map(|it| it.disk_budget);
    assert_eq!(budget("\"2GiB\"").unwrap(), budget("2147483648").unwrap());
    for wrong in ["50", "-1", "\"50\"", "\"1.5 GB\"", "\"50 G\"", "\"99999999999 TB\"", "true"] {
        let error = budget(wrong).unwrap_err();
        assert!(error.contains("\"50 GB\"") && error.contains("disk_budget"), "{wrong}: {error}");
    }
}
