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

const SIGN_ON: &str = r#"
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
        host.set(settings);
        host
    }

    /// Writes the host's file. The word `SECRET` stands for the path of a file with a secret.
    fn set(&self, settings: &str) {
        let secret = self.root.path().join("secret").display().to_string();
        let text = format!("{SITE}{}", settings.replace("SECRET", &secret));
        fs::write(self.folders.host_file(), text).unwrap();
    }

    /// Adds an agency with its own settings, and returns the configuration that is generated for
    /// it.
    fn add(&self, name: &str, own_settings: &str) -> Result<FullConfig, String> {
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
    let host = Host::new("[settings]\ndisk_budget = \"10 GB\"\nsite.accent = \"#004b87\"");
    let aby = host.add("aby", "agency = \"Åby kommun\"\ndisk_budget = \"20 GB\"").unwrap();

    assert_eq!(aby.base.public_url.as_deref(), Some("https://aby.data.region.example"));
    assert_eq!(aby.http_socket, Some(host.folders.socket("aby")));
    assert!(aby.base.listen.is_empty() && aby.hub.decline);
    assert_eq!(aby.base.site.accent.as_deref(), Some("#004b87"));
    // Replicas get a tenth of the disk budget.
    assert_eq!(aby.replicas.room_bytes, 2_000_000_000, "its own budget overrides the host's");

    let refusal = host.add("aby", "listen = [\"/ip4/0.0.0.0/tcp/4801\"]").unwrap_err();
    assert!(refusal.contains("remove `listen`"), "{refusal}");
}

#[test]
fn no_two_agencies_get_the_same_sign_on_group() {
    let host = Host::new(SIGN_ON);
    assert_eq!(host.add("aby", "").unwrap().oidc.publish_groups, ["dela-aby"]);

    // The publishers of `aby-admin` would get the group of the administrators of `aby`.
    let by_name = host.add("aby-admin", "").unwrap_err();
    assert!(by_name.contains("dela-aby-admin could also sign in at aby"), "{by_name}");
    let by_setting = host.add("ekby", "oidc.read_groups = [\"Dela-Aby\"]").unwrap_err();
    assert!(by_setting.contains("could also sign in at aby"), "{by_setting}");
}

#[test]
fn an_agency_with_its_own_identity_provider_gets_nothing_of_the_hosts() {
    let host = Host::new(SIGN_ON);
    let own =
        "[oidc]\nissuer = \"https://id.aby.example\"\nclient_id = \"x\"\nread_groups = [\"all\"]";
    assert!(host.add("aby", own).unwrap().oidc.govern_groups.is_empty());
}

#[test]
fn the_hosts_file_cannot_share_what_belongs_to_one_agency() {
    for (settings, expected) in [
        ("settings.oidc.publish_groups = [\"clerks\"]", "must contain {name}"),
        ("settings.oidc.client_secret_file = \"SECRET\"", "must contain {name}"),
        (
            "backups = { repository = \"/srv/all\", password_file = \"SECRET\" }",
            "must contain {name}",
        ),
        ("settings.agency = \"Regionen\"", "belongs in one agency's"),
        ("invitation = \"hello\"", "`invitation`"),
        ("disk_budget = \"10 GB\"", "unknown field `disk_budget`"),
    ] {
        let refusal = Host::new(settings).add("aby", "").unwrap_err();
        assert!(refusal.contains(expected), "{settings}: {refusal}");
    }
}

#[test]
fn mail_goes_to_the_hosts_and_the_agencys_recipients_with_a_private_copy_of_the_password() {
    let host = Host::new(
        "[settings.mail]\nhost = \"smtp.region.example\"\nfrom = \"dela@region.example\"\n\
         user = \"dela\"\npassword_file = \"SECRET\"\nto = [{ address = \"drift@region.example\" }]",
    );
    let clerk = "mail.to = [{ address = \"data@aby.example\" }]";
    let aby = host.add("aby", clerk).unwrap();
    assert!(aby.mailer(aby.base.http).unwrap().is_some());
    let settings = host.read("aby", "delad.toml");
    assert!(settings.contains("drift@region.example") && settings.contains("data@aby.example"));

    let [copy] = aby.outside_files().try_into().unwrap();
    assert!(copy.starts_with(host.folders.settings("aby")));
    assert_eq!(fs::metadata(&copy).unwrap().permissions().mode() & 0o777, 0o400);

    // The host's mail server is removed.
    host.set("");
    let without_server = host.add("aby", clerk).unwrap();
    assert!(without_server.mailer(aby.base.http).unwrap().is_none());
    assert!(!copy.exists());
}

#[test]
fn each_agency_has_its_own_backup_password_which_a_new_host_derives_again() {
    let backups = "backups = { repository = \"/srv/it's/{name}\", password_file = \"SECRET\" }";
    let host = Host::new(backups);
    host.add("aby", "").unwrap();
    host.add("ekby", "").unwrap();
    let password = host.read("aby", "host-restic-password");
    assert_ne!(password, host.read("ekby", "host-restic-password"));
    assert!(host.read("aby", "host-restic").contains(r"'/srv/it'\''s/aby'"));
    assert!(!agency_files::write(&host.folders, "aby").unwrap(), "nothing has changed");

    let new_host = Host::new(backups);
    new_host.add("aby", "").unwrap();
    assert_eq!(new_host.read("aby", "host-restic-password"), password);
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
