//! The formats of the stores of releases up to 0.5.0.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use dela_dataset::{DoubtfulFile, GuardSettings, Interruption, RuleList, TrashReason};
use dela_os::atomic_file::list_folder;
use dela_os::state_file::StateFile;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use dela_tables::redaction::Redaction;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::publish::review::held::HoldDetails;
use crate::publish::storage::removal::shared_edition::SharedEdition;

pub(super) const MANIFEST: StateFile<OldManifest> = StateFile::declared("manifests/*");
pub(super) const GUARD: StateFile<OldGuard> = StateFile::declared("guards/*");
pub(super) const EXPIRED: StateFile<Vec<SharedEdition>> = StateFile::declared("expired/*");
pub(super) const CONTRACT: StateFile<OldContract> = StateFile::declared("contracts/*");
pub(super) const HELD: StateFile<OldHold> = StateFile::declared("held/*/label");
pub(super) const TRASH: StateFile<OldTrashLabel> = StateFile::declared("trash/*/label");
pub(super) const JOB: StateFile<Value> = StateFile::declared("jobs/*");
const LINK: StateFile<OldLink> = StateFile::declared("links/*");

/// A dataset's rules in 0.5.0. Its files are named by the hashes of their names.
pub(super) const RULES: StateFile<RuleList> = StateFile::declared("redactions/*");

/// Release 0.4.0 kept the rules of each file apart, as `DATASET-NAME`.
pub(super) const FILE_RULES: StateFile<OldFileRules> = StateFile::declared("redactions/*");

pub(super) const LABEL: &str = "label";

/// The fields about a job's file that its dataset's state has taken over.
const MOVED_FIELDS: [&str; 6] =
    ["interruption", "first_editions", "known_removal", "delivered", "held", "held_at"];

#[derive(Debug, Default, Deserialize)]
pub(super) struct OldManifest {
    pub(super) description: Option<String>,
    pub(super) files: Vec<DataFile>,
    pub(super) linked: BTreeSet<FileId>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct OldGuard {
    pub(super) settings: GuardSettings,
    pub(super) doubtful: BTreeMap<String, DoubtfulFile>,
    pub(super) last_fields: Option<String>,
    pub(super) withdrawn_rights: Option<String>,
    pub(super) filled_in: BTreeSet<String>,
    pub(super) former_names: BTreeMap<FileId, String>,
    pub(super) may_be_restricted: bool,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct OldFileRules {
    pub(super) redaction: Redaction,
    pub(super) changed_at: Option<Timestamp>,
    pub(super) tightened_at: Option<Timestamp>,
    pub(super) merged_at: Option<Timestamp>,
}

/// The fields of a contract that are not learnt from its file's content.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct OldContract {
    pub(super) job_edition: Option<FileId>,
    pub(super) job_edition_at: Timestamp,
    /// The hashes that the job's edition had before it was redacted, oldest first.
    pub(super) job_originals: Vec<FileId>,
    pub(super) known_removal: Option<Timestamp>,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldHold {
    pub(super) dataset: EntityId,
    pub(super) name: String,
    pub(super) edition: FileId,
    pub(super) bytes: u64,
    pub(super) replaces: Option<String>,
    pub(super) is_linked: bool,
    pub(super) is_stored: bool,
    pub(super) since: Timestamp,
    /// The editions that its file had then.
    #[serde(default)]
    pub(super) known_editions: Vec<FileId>,
    #[serde(default)]
    pub(super) is_original: bool,
    #[serde(flatten)]
    pub(super) details: HoldDetails,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldTrashLabel {
    pub(super) origin: Option<OldTrashOrigin>,
    pub(super) reason: TrashReason,
    pub(super) trashed_at: Timestamp,
    /// The editions that were put beside it and not deleted since. Releases up to 0.3.0 lack it.
    #[serde(default)]
    pub(super) stored: Vec<FileId>,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldTrashOrigin {
    pub(super) dataset: EntityId,
    pub(super) description: Option<String>,
    pub(super) file: DataFile,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldLink {
    pub(super) wanted: OldDeclaredLink,
    /// The hashes of its latest editions, newest first.
    #[serde(default)]
    pub(super) ours: Vec<FileId>,
    pub(super) former: Option<OldFormerFile>,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldDeclaredLink {
    pub(super) dataset: EntityId,
    pub(super) file_name: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldFormerFile {
    pub(super) name: String,
    #[serde(default)]
    pub(super) editions: Vec<FileId>,
}

#[derive(Debug)]
pub(super) struct OldJob {
    pub(super) path: PathBuf,
    pub(super) id: String,
    pub(super) dataset: EntityId,
    /// Its files, by name.
    pub(super) targets: Vec<(String, OldTarget)>,
    /// For a folder's job, the last removal for personal data that a person has seen.
    pub(super) reviewed_removal: Option<Timestamp>,
    /// The job in today's format.
    pub(super) converted: Value,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldTarget {
    pub(super) interruption: Option<Interruption>,
    /// The editions that were public when the job was added.
    pub(super) first_editions: Option<Vec<FileId>>,
    pub(super) known_removal: Option<Timestamp>,
    pub(super) delivered: Option<OldDelivery>,
    pub(super) held: Option<FileId>,
    pub(super) held_at: Option<Timestamp>,
}

#[derive(Debug, Deserialize)]
pub(super) struct OldDelivery {
    pub(super) file: FileId,
    /// The file that was fetched, if `file` has other bytes.
    pub(super) original: Option<FileId>,
}

#[derive(Debug, Default, Deserialize)]
struct OldSeries {
    interruption: Option<Interruption>,
    known_removal: Option<Timestamp>,
}

/// Returns the links that still list their editions. The next check of each stores it without them.
pub(super) fn old_links(folder: &Path) -> io::Result<Vec<OldLink>> {
    let has_editions = |link: &OldLink| {
        !link.ours.is_empty()
            || link.former.as_ref().is_some_and(|former| !former.editions.is_empty())
    };
    // The link checker deals with one that is damaged.
    let links = list_folder(folder)?.into_iter().filter(|path| path.extension().is_none());
    Ok(links.filter_map(|path| LINK.peek(&path).ok()).filter(has_editions).collect())
}

/// Returns the jobs that have the old format. The service of jobs deals with one that is damaged.
pub(super) fn old_jobs(folder: &Path) -> io::Result<Vec<OldJob>> {
    let mut jobs = Vec::new();
    for path in list_folder(folder)?.into_iter().filter(|path| path.extension().is_none()) {
        if let Ok(job) = JOB.peek(&path)
            && job.get("known_removal").is_some()
        {
            jobs.push(convert_job(path, job)?);
        }
    }
    Ok(jobs)
}

fn convert_job(path: PathBuf, mut job: Value) -> serde_json::Result<OldJob> {
    let id = String::deserialize(&job["id"])?;
    let dataset = EntityId::deserialize(&job["dataset"])?;
    let name = String::deserialize(&job["definition"]["file"]).unwrap_or_default();
    let series = Option::<OldSeries>::deserialize(&job["series"])?;

    // Release 0.3.0 has the time of a hold only in its log.
    let mut runs = job["runs"].as_array().into_iter().flatten();
    let held_run = runs.find(|run| run["outcome"] == "held").map(|run| &run["started_at"]);
    let held_at = held_run.map(Timestamp::deserialize).transpose()?;

    let mut targets = Vec::new();
    let mut single_file = convert_target(&mut job)?;
    if series.is_none() {
        single_file.held_at = single_file.held_at.or(held_at);
        targets.push((name, single_file));
    }

    // An interruption for personal data follows from the removal that no person has seen.
    let series = series.unwrap_or_default();
    let awaits_removal_review = series.interruption == Some(Interruption::PersonalData);
    let members = job.pointer_mut("/series/members").and_then(Value::as_object_mut);
    for (name, member) in members.into_iter().flat_map(Map::iter_mut) {
        let mut target = convert_target(&mut member["state"])?;
        if !awaits_removal_review {
            target.interruption = target.interruption.max(series.interruption);
        }
        targets.push((name.clone(), target));
    }

    let reviewed_removal = if awaits_removal_review { None } else { series.known_removal };
    Ok(OldJob { path, id, dataset, targets, reviewed_removal, converted: job })
}

/// Takes the state of a file out of a job, and leaves the validators of its last fetch.
fn convert_target(state: &mut Value) -> serde_json::Result<OldTarget> {
    let target = OldTarget::deserialize(&*state)?;
    if let Some(OldDelivery { file, original }) = &target.delivered {
        let mut fetch = state["delivered"].take();
        fetch["file"] = serde_json::to_value(original.unwrap_or(*file))?;
        fetch["same_as"] = fetch["file"].clone();
        state["last_fetch"] = fetch;
    }
    if let Some(fields) = state.as_object_mut() {
        fields.retain(|name, _| !MOVED_FIELDS.contains(&name.as_str()));
    }
    Ok(target)
}

#[cfg(test)]
mod tests {
    use dela_protocol::api::NewJob;

    use super::*;

    #[test]
    fn a_job_of_release_0_3_0_keeps_the_state_of_its_file() {
        let file = FileId::from_bytes([1; 32]);
        let at = Timestamp::from_millis(1_000);
        let validators = dela_catalogue::fetch::Validators::default();
        let stored = serde_json::json!({
            "id": "1", "definition": NewJob::default(), "title": "", "is_paused": false,
            "dataset": EntityId::from_bytes([0; EntityId::BYTES]),
            "next_at": at, "requests": 0,
            "known_removal": at,
            "held": file,
            "delivered": { "file": file, "digest": u64::MAX, "validators": validators, "fetched_at": at },
            "runs": [{ "started_at": at, "ended_at": at, "outcome": "held" }],
        });

        let job = convert_job(PathBuf::new(), stored).unwrap();

        assert_eq!(job.converted["last_fetch"]["digest"], u64::MAX);
        let [(_, file_state)] = &job.targets[..] else { panic!("not one file: {job:?}") };
        assert_eq!(file_state.held, Some(file));
        assert_eq!(file_state.held_at, Some(at));
        assert_eq!(file_state.known_removal, Some(at));
    }
}
