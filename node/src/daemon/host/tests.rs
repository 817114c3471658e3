//! Tests of the host's file, the list of agencies, and the files that are made for each agency.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use dela_core::config::{Flags, FullConfig};
use tempfile::TempDir;

use super::{Folders, agency_files, agency_list};

const SITE: &str = r#"
domain = "*.Data.Region.example"
certificate = "/etc/ssl/region.pem"
certificate_key = "/etc/ssl/private/region.key"
"#;

const SIGN_ON_WITH_GROUPS_PER_AGENCY: &str = r#"
[settings.oidc]
issuer = "https://id.region.example"
client_id = "dela"
publish_groups = ["dela-{name}"]
govern_groups = ["dela-{name}-admin"]
"#;

struct Host {
    root: TempDir,
    folders: Folders,
}

impl Host {
    fn new(settings: &str) -> Self {
        let root = tempfile::tempdir().unwrap();
        let folders = Folders::under(root.path());
        fs::create_dir_all(folders.all_settings()).unwrap();
        fs::write(root.path().join("secret"), "0123456789abcdef0123456789abcdef\n").unwrap();
        let host = Self { root, folders };
        host.write_host_file(settings);
        host
    }

    /// Writes the host's file. The word `SECRET` stands for the path of a file with a secret.
    fn write_host_file(&self, settings: &str) {
        let secret = self.root.path().join("secret").display().to_string();
        let text = format!("{SITE}{}", settings.replace("SECRET", &secret));
        fs::write(self.folders.host_file(), text).unwrap();
    }

    /// Adds an agency with its own settings, and returns the configuration that is generated for
    /// it.
    fn add_agency(&self, name: &str, own_settings: &str) -> Result<FullConfig, String> {
        fs::create_dir_all(self.folders.settings(name)).unwrap();
        fs::create_dir_all(self.folders.data(name)).unwrap();
        fs::write(self.folders.agency_file(name), own_settings).unwrap();
        agency_files::write(&self.folders, name).map_err(|error| error.to_string())?;
        let file = self.folders.settings(name).join("delad.toml");
        Ok(FullConfig::load(Some(&file), &Flags::default()).unwrap())
    }

    fn read(&self, name: &str, file: &str) -> String {
        fs::read_to_string(self.folders.settings(name).join(file)).unwrap()
    }
}

#[test]
fn a_hosted_agency_is_a_leaf_on_its_own_socket_and_subdomain() {
    let host = Host::new("");

    let aby = host.add_agency("aby", "agency = \"Åby kommun\"").unwrap();

    assert_eq!(aby.base.public_url.as_deref(), Some("https://aby.data.region.example"));
    assert_eq!(aby.http_socket, Some(host.folders.socket("aby")));
    assert!(aby.base.listen.is_empty());
    assert!(aby.hub.decline);
}

#[test]
fn an_agency_inherits_the_settings_that_it_does_not_override() {
    let host = Host::new("[settings]\ndisk_budget = \"10 GB\"\nsite.accent = \"#004b87\"");

    let aby = host.add_agency("aby", "disk_budget = \"20 GB\"").unwrap();

    assert_eq!(aby.base.site.accent.as_deref(), Some("#004b87"));
    assert_eq!(aby.replicas.room_bytes, 2_000_000_000, "a tenth of its own budget");
}

#[test]
fn a_hosted_agency_may_not_listen_for_peers() {
    let refusal =
        Host::new("").add_agency("aby", "listen = [\"/ip4/0.0.0.0/tcp/4801\"]").unwrap_err();
    assert!(refusal.contains("remove `listen`"), "{refusal}");
}

#[test]
fn no_two_agencies_get_the_same_sign_on_group() {
    // Publishers are in `dela-{name}`, and administrators in `dela-{name}-admin`.
    let host = Host::new(SIGN_ON_WITH_GROUPS_PER_AGENCY);
    let aby = host.add_agency("aby", "").unwrap();
    assert_eq!(aby.oidc.publish_groups, ["dela-aby"]);

    let by_name = host.add_agency("aby-admin", "").unwrap_err();
    assert!(by_name.contains("dela-aby-admin could also sign in at aby"), "{by_name}");

    let by_setting = host.add_agency("ekby", "oidc.read_groups = [\"Dela-Aby\"]").unwrap_err();
    assert!(by_setting.contains("could also sign in at aby"), "{by_setting}");
}

#[test]
fn an_agency_with_its_own_identity_provider_gets_nothing_of_the_hosts() {
    let host = Host::new(SIGN_ON_WITH_GROUPS_PER_AGENCY);
    let own =
        "[oidc]\nissuer = \"https://id.aby.example\"\nclient_id = \"x\"\nread_groups = [\"all\"]";
    assert!(host.add_agency("aby", own).unwrap().oidc.govern_groups.is_empty());
}

#[test]
fn a_group_a_secret_or_a_repository_must_differ_between_agencies() {
    for host_settings in [
        "settings.oidc.publish_groups = [\"clerks\"]",
        "settings.oidc.client_secret_file = \"SECRET\"",
        "backups = { repository = \"/srv/all\", password_file = \"SECRET\" }",
    ] {
        let refusal = Host::new(host_settings).add_agency("aby", "").unwrap_err();
        assert!(refusal.contains("must contain {name}"), "{host_settings}: {refusal}");
    }
}

#[test]
fn a_misplaced_or_invalid_host_setting_is_refused() {
    for (host_settings, expected) in [
        ("settings.agency = \"Regionen\"", "belongs in one agency's"),
        ("invitation = \"hello\"", "`invitation`"),
        ("disk_budget = \"10 GB\"", "unknown field `disk_budget`"),
    ] {
        let refusal = Host::new(host_settings).add_agency("aby", "").unwrap_err();
        assert!(refusal.contains(expected), "{host_settings}: {refusal}");
    }
}

const MAIL_TO_DRIFT: &str = r#"
[settings.mail]
host = "smtp.region.example"
from = "dela@region.example"
user = "dela"
password_file = "SECRET"
to = [{ address = "drift@region.example" }]
"#;

#[test]
fn mail_goes_to_the_recipients_of_both_the_host_and_the_agency() {
    let host = Host::new(MAIL_TO_DRIFT);

    let aby = host.add_agency("aby", "mail.to = [{ address = \"data@aby.example\" }]").unwrap();

    assert!(aby.mailer(aby.base.http).unwrap().is_some());
    let generated = host.read("aby", "delad.toml");
    assert!(generated.contains("drift@region.example"));
    assert!(generated.contains("data@aby.example"));
}

#[test]
fn an_agency_has_a_private_copy_of_the_mail_password_while_the_host_has_a_server() {
    let host = Host::new(MAIL_TO_DRIFT);
    let own_settings = "mail.to = [{ address = \"data@aby.example\" }]";

    let with_server = host.add_agency("aby", own_settings).unwrap();
    let [password_copy] = with_server.outside_files().try_into().unwrap();
    assert!(password_copy.starts_with(host.folders.settings("aby")));
    assert_eq!(fs::metadata(&password_copy).unwrap().permissions().mode() & 0o777, 0o400);

    host.write_host_file("");
    let without_server = host.add_agency("aby", own_settings).unwrap();
    assert!(without_server.mailer(without_server.base.http).unwrap().is_none());
    assert!(!password_copy.exists());
}

const BACKUPS: &str = "backups = { repository = \"/srv/it's/{name}\", password_file = \"SECRET\" }";

#[test]
fn each_agency_has_its_own_backup_password_which_a_new_host_derives_again() {
    let backup_password = |host: &Host, agency| {
        host.add_agency(agency, "").unwrap();
        host.read(agency, "host-restic-password")
    };
    let (host, new_host) = (Host::new(BACKUPS), Host::new(BACKUPS));

    let password = backup_password(&host, "aby");

    assert_ne!(backup_password(&host, "ekby"), password);
    assert_eq!(backup_password(&new_host, "aby"), password);
}

#[test]
fn the_repository_is_quoted_for_the_shell() {
    let host = Host::new(BACKUPS);
    host.add_agency("aby", "").unwrap();
    assert!(host.read("aby", "host-restic").contains(r"'/srv/it'\''s/aby'"));
}

#[test]
fn writing_the_same_files_again_is_no_change() {
    let host = Host::new(BACKUPS);
    host.add_agency("aby", "").unwrap();
    let has_changed = agency_files::write(&host.folders, "aby").unwrap();
    assert!(!has_changed);
}

#[test]
fn a_list_from_a_swedish_spreadsheet_equals_a_clean_one() {
    let clean = "short name,name,organisation number,domain,email\n\
                 ostra-aby,Östra Åby kommun,412000-1070,aby.example,data@aby.example\n\
                 ekby,Ekby stad,,,\n";
    // This file is in Latin-1, with a caption, blank rows, other headings and stray spaces.
    let saved = b"V\xe5ra kommuner;;;\r\n\r\nKommun;Org.nr;E-post;Dom\xe4n\r\n\
                  \xd6stra  \xc5by kommun ;412000-1070;data@aby.example;https://www.Aby.example/\r\n\
                  Ekby stad;;;\r\n;;;\r\n";

    assert_eq!(agency_list::parse(saved), agency_list::parse(clean.as_bytes()));
    assert_eq!(agency_list::parse(saved).unwrap()[0].short_name, "ostra-aby");
}

#[test]
fn a_faulty_row_refuses_the_whole_list() {
    for (list, expected) in [
        ("name,email\nHåbo kommun,\nHabo kommun,\n", "would both get the short name habo"),
        ("name,email\nAby,\n,a@ekby.example\n", "the row with a@ekby.example has no name"),
        ("name,email\nAby,a@aby.example b@aby.example\n", "not one e-mail address"),
        ("name,short name\nAby,../aby\n", "not a valid short name"),
        ("name,domain\nAby,aby\n", "not a domain"),
        ("name,org.nr\nAby,412000-107\n", "not a valid organisation number"),
        ("title,email\nAby,\n", "no row has the heading"),
    ] {
        let refusal = agency_list::parse(list.as_bytes()).unwrap_err();
        assert!(refusal.contains(expected), "{list}: {refusal}");
    }
}

#[test]
fn a_short_name_has_no_genitive() {
    let list = "name\nSundsvalls kommun\nBorås stad\nStockholms stad\n";
    let agencies = agency_list::parse(list.as_bytes()).unwrap();
    let short_names: Vec<_> = agencies.iter().map(|agency| agency.short_name.as_str()).collect();
    assert_eq!(short_names, ["sundsvall", "boras", "stockholm"]);
}
