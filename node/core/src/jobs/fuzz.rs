//! The fuzz target for the definition of a job.

use std::path::{Component, PathBuf};

use dela_protocol::api::NewJob;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;

use super::JobAccess;
use super::entry::JobEntry;
use super::settings::JobSettings;
use super::source::{Source, check_file_name, masked, suggested_name, without_parameters};
use crate::fetch::{Networks, Outbound};

const FOLDER: &str = "/srv/export";

fn access() -> JobAccess {
    let mut settings = JobSettings::default();
    settings.folders.insert("export".to_owned(), FOLDER.into());
    JobAccess {
        settings,
        data: PathBuf::new(),
        secrets: Vec::new(),
        networks: Networks::default(),
        outbound: Outbound::default(),
        contact: None,
        program: None,
    }
}

/// Lines with a job's source, file name, query, interval and time of day. Its suggested file name
/// is valid. An accepted job stays within its folder, and has a next run.
pub fn job(data: &[u8]) {
    let Ok(text) = str::from_utf8(data) else { return };
    let mut lines = text.lines();
    let mut job = NewJob::default();
    lines.next().unwrap_or_default().clone_into(&mut job.from);
    lines.next().unwrap_or_default().clone_into(&mut job.file);
    job.query = lines.next().map(str::to_owned);
    job.every_minutes = lines.next().and_then(|minutes| minutes.parse().ok());
    job.at = lines.next().map(str::to_owned);

    let name = suggested_name(&job);
    assert!(check_file_name(&name).is_ok(), "the suggested name {name:?} is invalid");

    for hide in [masked, without_parameters] {
        let hidden = hide(&job.from);
        assert_eq!(hide(&hidden), hidden);
    }

    let Ok(source) = Source::parse(&job, &access()) else { return };
    if let Source::Folder(folder) = source {
        let path = folder.root.join(folder.pattern);
        assert!(path.starts_with(FOLDER));
        assert!(path.components().all(|part| part != Component::ParentDir));
    }
    let entry = JobEntry::new(job, EntityId::from_bytes([0; 16]), String::new());
    let now = Timestamp::from_millis(1_800_000_000_000);
    assert!(entry.expect("the system has random numbers").next_regular(now) > now);
}
