//! Combines the host's settings with an agency's own.
//!
//! Invariant: no two agencies get the same sign-on group, and the host's file gives them no common
//! secret with which one could act as another.

use std::path::Path;

use toml::{Table, Value};

use super::Folders;
use super::host_file::{HostFile, NAME};

/// The settings that make a node a hosted leaf, and that neither file may have.
const SET_BY_HOST: [&str; 7] =
    ["data", "http", "http_socket", "public_url", "listen", "external_addresses", "hub"];

/// The settings that say who an agency is.
const IDENTITY: [&str; 3] = ["agency", "organisation_number", "domain"];

const GROUPS: [&str; 3] = ["oidc.read_groups", "oidc.publish_groups", "oidc.govern_groups"];

const OWN_SECRETS: [&str; 3] =
    ["oidc.client_secret_file", "passphrase_file", "webhook.secret_file"];

/// Checks that the host's settings can apply to all its agencies.
pub(super) fn check_shared(settings: &Table) -> Result<(), String> {
    refuse_host_keys(settings)?;
    if let Some(key) = IDENTITY.iter().find(|key| settings.contains_key(**key)) {
        return Err(format!("`settings.{key}` belongs in one agency's agency.toml"));
    }
    for key in GROUPS.iter().chain(&OWN_SECRETS) {
        if texts_at(settings, key).iter().any(|text| !text.contains(NAME)) {
            return Err(format!(
                "`settings.{key}` must contain {NAME}, so that each agency has its own"
            ));
        }
    }
    Ok(())
}

fn refuse_host_keys(settings: &Table) -> Result<(), String> {
    match SET_BY_HOST.iter().find(|key| settings.contains_key(**key)) {
        Some(key) => Err(format!("remove `{key}`, which is fixed for a hosted agency")),
        None => Ok(()),
    }
}

/// Returns the host's settings with an agency's short name filled in.
pub(super) fn shared_for(host: &HostFile, name: &str) -> Table {
    let mut settings = host.settings.clone();
    visit_texts(&mut settings, &mut |_, text| *text = text.replace(NAME, name));
    settings
}

/// Returns the settings of an agency's node. Its own override the shared ones.
pub(super) fn combine(
    mut settings: Table,
    own: Table,
    host: &HostFile,
    folders: &Folders,
    name: &str,
) -> Result<Table, String> {
    refuse_host_keys(&own)?;
    if value_at(&own, "oidc.issuer").is_some() {
        // The host's client and groups mean nothing at the agency's own identity provider.
        settings.remove("oidc");
    }
    // The agency's recipients are added to the host's, and do not replace them.
    let recipients: Vec<Value> = [&settings, &own]
        .into_iter()
        .filter_map(|table| value_at(table, "mail.to")?.as_array())
        .flatten()
        .cloned()
        .collect();
    merge(&mut settings, own);

    // A node takes a mail server only together with recipients.
    if let Some(Value::Table(mut mail)) = settings.remove("mail")
        && mail.contains_key("host")
        && !recipients.is_empty()
    {
        mail.insert("to".to_owned(), recipients.into());
        settings.insert("mail".to_owned(), mail.into());
    }

    let path = |path: &Path| Value::from(path.display().to_string());
    settings.extend([
        ("data".to_owned(), path(&folders.data(name))),
        ("http_socket".to_owned(), path(&folders.socket(name))),
        ("public_url".to_owned(), format!("https://{name}.{}", host.domain).into()),
        ("listen".to_owned(), Value::Array(Vec::new())),
        ("hub".to_owned(), Table::from_iter([("decline".to_owned(), true.into())]).into()),
    ]);
    Ok(settings)
}

/// Returns a sign-on group whose members could sign in at both nodes.
pub(super) fn common_group<'a>(one: &'a Table, other: &Table) -> Option<&'a str> {
    if value_at(one, "oidc.issuer") != value_at(other, "oidc.issuer") {
        return None;
    }
    let others: Vec<&str> = GROUPS.iter().flat_map(|key| texts_at(other, key)).collect();
    let mut groups = GROUPS.iter().flat_map(|key| texts_at(one, key));
    groups.find(|group| others.iter().any(|other| other.eq_ignore_ascii_case(group)))
}

fn merge(settings: &mut Table, own: Table) {
    for (key, value) in own {
        match (settings.get_mut(&key), value) {
            (Some(Value::Table(shared)), Value::Table(own)) => merge(shared, own),
            (_, value) => drop(settings.insert(key, value)),
        }
    }
}

fn value_at<'a>(settings: &'a Table, dotted_key: &str) -> Option<&'a Value> {
    match dotted_key.split_once('.') {
        Some((table, key)) => value_at(settings.get(table)?.as_table()?, key),
        None => settings.get(dotted_key),
    }
}

/// Returns the text of a setting, or the texts of its list.
fn texts_at<'a>(settings: &'a Table, dotted_key: &str) -> Vec<&'a str> {
    match value_at(settings, dotted_key) {
        Some(Value::Array(values)) => values.iter().filter_map(Value::as_str).collect(),
        value => value.and_then(Value::as_str).into_iter().collect(),
    }
}

/// Calls `visit` with each text in the settings, and the last part of its key.
pub(super) fn visit_texts(settings: &mut Table, visit: &mut dyn FnMut(&str, &mut String)) {
    for (key, value) in settings.iter_mut() {
        visit_value(key, value, visit);
    }
}

fn visit_value(key: &str, value: &mut Value, visit: &mut dyn FnMut(&str, &mut String)) {
    match value {
        Value::String(text) => visit(key, text),
        Value::Table(table) => visit_texts(table, visit),
        Value::Array(values) => {
            for value in values {
                visit_value(key, value, visit);
            }
        }
        _ => {}
    }
}
