//! Validates the definition of a job, and resolves its source. No request is made.

use std::path::{Component, PathBuf};

use dela_catalogue::vocabulary::{self, Service};
use dela_protocol::api::NewJob;
use dela_protocol::edition::{is_bidi_control, is_file_name};
use dela_tables::collect::{Api, FileFormat, Task};

use super::folder::Folder;
use super::settings::{Command, Database};
use super::{JobAccess, JobError, Reason, entry};
use crate::fetch::check_address;
use crate::sandbox::collect::pxweb_task;

/// The longest source or query. Longer SQL belongs in a view.
const TEXT_BYTES_MAX: usize = 16 * 1024;

/// The most requests for a PxWeb table: ten million cells at the default limit of version 2.
const BLOCKS_MAX: usize = 1_500;

/// The prefix of a URL that is not to be paged or rewritten.
const DOWNLOAD: &str = "download";

pub(super) enum Source {
    /// A URL that may turn out to be a paged API.
    File(String),
    /// A URL whose response is published as it is.
    Download(String),
    Pages(Task),
    /// `is_defined` is false if staff gave the URL.
    Database {
        database: Database,
        is_defined: bool,
        query: String,
        format: FileFormat,
    },
    Folder(Folder),
    Command(String, Command),
}

/// Returns the format of a table that the node writes itself.
pub(super) fn format_of(file: &str) -> Result<FileFormat, JobError> {
    FileFormat::of_name(file).ok_or_else(|| {
        Reason::FileName.because(format!("the rows cannot be written as \"{file}\""))
    })
}

pub(super) fn check_file_name(name: &str) -> Result<(), JobError> {
    if !is_file_name(name) || name.contains(is_bidi_control) {
        return Err(Reason::FileName.because("the file name is empty, too long or invalid"));
    }
    Ok(())
}

pub(super) fn is_folder(job: &NewJob) -> bool {
    job.from.trim().split_once(':').is_some_and(|(scheme, _)| scheme.eq_ignore_ascii_case("folder"))
}

pub(super) fn not_a_folder() -> JobError {
    Reason::Source.because("only a job that reads a folder can publish every matching file")
}

fn is_pxweb(url: &str) -> bool {
    vocabulary::service(url) == Some(Service::PxWeb)
}

impl Source {
    pub(super) fn parse(job: &NewJob, access: &JobAccess) -> Result<Self, JobError> {
        // This call only validates the interval and the time of day.
        entry::schedule(job)?;
        if !job.is_every_file() {
            check_file_name(&job.file)?;
        } else if !is_folder(job) {
            return Err(not_a_folder());
        }

        let from = job.from.trim();
        let query = job.query.as_deref().unwrap_or_default().trim();
        if from.len().max(query.len()) > TEXT_BYTES_MAX {
            return Err(Reason::Source
                .because(format!("the source or the query exceeds {TEXT_BYTES_MAX} bytes")));
        }

        let source = Self::from_scheme(from, query, &job.file, access)?;
        let is_database = matches!(source, Self::Database { .. });
        if is_database && query.is_empty() {
            return Err(Reason::Query.because("a database needs a query"));
        }
        if !is_database && !query.is_empty() {
            return Err(Reason::Query.because("only a database takes a query"));
        }
        Ok(source)
    }

    /// Resolves a URL, or the name of a source that the operator has defined.
    fn from_scheme(
        from: &str,
        query: &str,
        file: &str,
        access: &JobAccess,
    ) -> Result<Self, JobError> {
        let unknown = || unknown_source(access);
        let (scheme, after_scheme) = from.split_once(':').ok_or_else(unknown)?;
        let name = after_scheme.trim_start_matches('/');
        let settings = &access.settings;

        match &*scheme.to_ascii_lowercase() {
            "http" | "https" => Self::from_url(from, file),
            DOWNLOAD => Ok(Self::Download(checked_url(url_of(from))?)),
            "database" => Ok(Self::Database {
                database: settings.databases.get(name).ok_or_else(unknown)?.clone(),
                is_defined: true,
                query: query.to_owned(),
                format: format_of(file)?,
            }),
            "postgres" | "postgresql" => {
                let url =
                    from.to_owned().try_into().map_err(|error| Reason::Source.because(error))?;
                Ok(Self::Database {
                    database: Database { url, password_file: None },
                    is_defined: false,
                    query: query.to_owned(),
                    format: format_of(file)?,
                })
            }
            "command" => {
                let command = settings.commands.get(name).ok_or_else(unknown)?;
                Ok(Self::Command(name.to_owned(), command.clone()))
            }
            "folder" => Self::from_folder(name, access),
            _ => Err(unknown()),
        }
    }

    /// Resolves `NAME` or `NAME/PATTERN`, where the name is that of one of the operator's folders.
    fn from_folder(path: &str, access: &JobAccess) -> Result<Self, JobError> {
        let (name, pattern) = path.split_once('/').unwrap_or((path, ""));
        let pattern = PathBuf::from(if pattern.is_empty() { "*" } else { pattern });
        if !pattern.components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(Reason::Forbidden.because("the pattern leads out of the folder"));
        }
        let root = access.settings.folders.get(name).ok_or_else(|| unknown_source(access))?;
        Ok(Self::Folder(Folder { root: root.clone(), pattern }))
    }

    fn from_url(url: &str, file: &str) -> Result<Self, JobError> {
        let url = checked_url(url)?;
        // A WFS URL that names an output format is downloaded as it is, unless the job's file name
        // ends in `.csv`, `.json` or `.geojson`.
        let is_export =
            FileFormat::of_name(file).is_none() && url.to_lowercase().contains("outputformat=");
        Ok(match Api::of_url(&url) {
            Some(Api::Wfs) if is_export => Self::Download(url),
            Some(api) => Self::Pages(Task::Pages(api, url, format_of(file)?)),
            None if is_pxweb(&url) => {
                Self::Pages(pxweb_task(&url, BLOCKS_MAX, FileFormat::of_name(file)))
            }
            None => Self::File(url),
        })
    }
}

fn unknown_source(access: &JobAccess) -> JobError {
    let defined = access.names().join(", ");
    let names = if defined.is_empty() { "nothing under `[jobs]`" } else { defined.as_str() };
    Reason::Source.because(format!(
        "the source is no HTTP or PostgreSQL URL, and the operator has defined {names}"
    ))
}

fn checked_url(url: &str) -> Result<String, JobError> {
    check_address(url).map_err(|error| Reason::Source.because(error.to_string()))?;
    if url
        .split(['?', '&'])
        .skip(1)
        .any(|pair| is_parameter_named(pair, &["password", "passwd", "pwd"]))
    {
        return Err(Reason::Source.because("the URL contains a password"));
    }
    Ok(url.to_owned())
}

/// Returns a source without the prefix `download:`.
pub(super) fn url_of(from: &str) -> &str {
    let prefixed =
        from.trim().split_once(':').filter(|(prefix, _)| prefix.eq_ignore_ascii_case(DOWNLOAD));
    prefixed.map_or(from, |(_, url)| url).trim()
}

fn is_parameter_named(pair: &str, ends: &[&str]) -> bool {
    pair.split_once('=')
        .is_some_and(|(name, _)| ends.iter().any(|end| name.to_lowercase().ends_with(end)))
}

/// The text that is shown in place of a key.
const MASK: &str = "…";

/// Puts the keys of the `stored` URL back into an edited copy of its [`masked`] form.
pub(super) fn unmasked(edited: &str, stored: &str) -> Result<String, JobError> {
    let Some((place, query)) = edited.trim().split_once('?') else { return Ok(edited.to_owned()) };
    // The scheme and the authority, which end at the third slash.
    let origin = |url: &str| {
        let place = url_of(url).split('?').next().unwrap_or_default();
        place.split('/').take(3).collect::<Vec<_>>().join("/").to_lowercase()
    };
    let is_same_server = origin(edited) == origin(stored);
    let stored_query = stored.split_once('?').map_or("", |(_, query)| query);

    let mut pairs = Vec::new();
    for pair in query.split('&') {
        // A browser's address bar writes the mask in percent-encoding.
        let is_mask = |value: &str| value == MASK || value.eq_ignore_ascii_case("%E2%80%A6");
        let Some((name, _)) = pair.split_once('=').filter(|(_, value)| is_mask(value)) else {
            pairs.push(pair);
            continue;
        };
        let has_name = |pair: &&str| pair.split_once('=').is_some_and(|(other, _)| other == name);
        match stored_query.split('&').find(has_name) {
            // A key is never sent to another server than the one that it was typed for.
            Some(stored_pair) if is_same_server => pairs.push(stored_pair),
            _ => {
                let why =
                    format!("the value of `{name}` is hidden; type it again for this address");
                return Err(Reason::Source.because(why));
            }
        }
    }
    Ok(format!("{place}?{}", pairs.join("&")))
}

/// Hides the values of parameters that are named like keys.
pub(super) fn masked(from: &str) -> String {
    const KEYS: [&str; 6] = ["key", "token", "secret", "sig", "signature", "auth"];
    let Some((place, query)) = from.split_once('?') else { return from.to_owned() };
    let pairs = query.split('&').map(|pair| match pair.split_once('=') {
        Some((name, _)) if is_parameter_named(pair, &KEYS) => format!("{name}={MASK}"),
        _ => pair.to_owned(),
    });
    format!("{place}?{}", pairs.collect::<Vec<_>>().join("&"))
}

/// Hides the values of all parameters in a source's URL, because any of them may be a key.
pub fn without_parameters(from: &str) -> String {
    let Some((place, query)) = from.split_once('?').filter(|(place, _)| place.contains("://"))
    else {
        return from.to_owned();
    };
    let hide =
        |pair: &str| pair.split_once('=').map_or("…".to_owned(), |(name, _)| format!("{name}=…"));
    format!("{place}?{}", query.split('&').map(hide).collect::<Vec<_>>().join("&"))
}

/// Suggests a file name: that of the source's file, or of the table in the query.
pub fn suggested_name(job: &NewJob) -> String {
    let encoded_name = job.query.as_deref().and_then(table_in_query);
    let encoded_name = encoded_name.unwrap_or_else(|| last_path_segment(&job.from));
    let (decoded_name, _) =
        form_urlencoded::parse(encoded_name.as_bytes()).next().unwrap_or_default();
    let name = decoded_name
        .replace(|character: char| !character.is_alphanumeric() && !"._- ".contains(character), "");

    let (stem, own_extension) = match name.rsplit_once('.') {
        Some((stem, extension)) if !extension.is_empty() && !extension.contains(' ') => {
            (stem, extension)
        }
        _ => (name.as_str(), "csv"),
    };
    let extension = if is_pxweb(&job.from) {
        "px"
    } else if Api::of_url(&job.from).is_some() {
        "csv"
    } else {
        own_extension
    };

    let stem = stem.trim_matches(['-', '_', '.', ' ']);
    // A file name has a limit in bytes, which 60 characters can exceed.
    let (stem, _) = stem.split_at(stem.floor_char_boundary(120));
    format!("{:.60}.{extension:.10}", if stem.is_empty() { "data" } else { stem })
}

/// Returns the word after the first `FROM`, without its schema.
fn table_in_query(query: &str) -> Option<&str> {
    let mut from_clause =
        query.split_whitespace().skip_while(|word| !word.eq_ignore_ascii_case("from"));
    from_clause.nth(1)?.rsplit('.').next()
}

/// Returns the last part of a source's path. For an OGC API, that is the name of the collection.
fn last_path_segment(source: &str) -> &str {
    let without_query = source.split('?').next().unwrap_or_default();
    let path = without_query.trim_end_matches('/').trim_end_matches("/items");
    path.rsplit(['/', ':']).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edited_url_keeps_its_hidden_key_only_for_the_same_server() {
        let stored = "https://api.example/v1?year=2025&apikey=secret";
        let edit = |from: &str, to: &str| unmasked(&masked(stored).replace(from, to), stored);

        assert_eq!(edit("2025", "2026").unwrap(), "https://api.example/v1?year=2026&apikey=secret");
        assert_eq!(edit("v1", "v2").unwrap(), "https://api.example/v2?year=2025&apikey=secret");
        assert_eq!(edit("…", "new").unwrap(), "https://api.example/v1?year=2025&apikey=new");
        assert!(edit("api.example", "other.example").is_err());
    }
}
