//! Lists the editions that belong in a combined table, from the store alone.
//!
//! Invariant: a plan has only editions that [`servable_editions`] returns. After a change in the
//! store, only the datasets that it concerns are read again.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use blake3::Hash;
use dela_catalogue::vocabulary;
use dela_files::Instructions;
use dela_protocol::agency::profile_iri;
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::federation::Federation;
use dela_protocol::file_grouping::FileGrouping;
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_protocol::listing::{Attachment, ListingBody as _};
use dela_protocol::replica::Policy;
use dela_protocol::table_details::TableDetails;
use dela_protocol::table_schema::FileSchemas;
use dela_protocol::time::Timestamp;
use dela_store::Change;
use dela_tables::Sentence;

use super::TableId;
use super::multi_file::OwnColumns;
use super::table::Absence;
use crate::files::availability::{is_served, servable_editions};
use crate::files::cache::DatasetRef;
use crate::files::tables::{instructions, usable_editions};
use crate::query::calendar::Calendar;
use crate::query::file_groups::{FileGroups, MultiFileTable};
use crate::query::gaps::{Gap, GapReason};
use crate::query::listings::columns::fits_none;
use crate::query::specifications::{DatasetKey, Participant, Specification};
use crate::query::{DatasetName, Index, IndexError};
use crate::sandbox::conform::Task;

mod multi_file;

pub(super) use multi_file::columns_of_state;

/// The most bytes of files in one combined table, all of which the node fetches and reads. The
/// ledgers of 290 municipalities for a year have about 25 GiB.
const SOURCE_BYTES_MAX: u64 = 40 * 1024 * 1024 * 1024;

/// The minimum size that a table counts as, so at most 8,192 are conformed. That is more than a
/// combined table holds, because a dataset may have its rows in several formats.
const TABLE_BYTES_MIN: u64 = 1024 * 1024;

/// The most changes that are examined one by one. After more, all datasets are read again.
const CHANGES_MAX: usize = 2_000;

/// How long a plan is used that was made while the search index or a catalogue was incomplete.
const PROVISIONAL_FOR: Duration = Duration::from_secs(2);

/// Identifies the records and rules that a plan was made from.
#[derive(Debug, Clone)]
pub(super) struct Revision {
    last_change: u64,
    /// The revision of the removals, which decide what a list shows without being in the log of changes.
    removals: u64,
    council: Arc<Federation>,
    policy: Arc<Policy>,
    /// The missing records that may concern a combined table.
    gaps: Vec<Gap>,
    /// Set if the plan is provisional.
    expires_at: Option<Instant>,
}

impl Revision {
    fn now(index: &Index) -> Result<Self, IndexError> {
        let council = index.live_federation();
        let policy = index.policy();
        let mut gaps = index.gaps();
        // A missing file list concerns only its own dataset, which `files_of` reports.
        gaps.retain(|gap| {
            gap.reason != GapReason::FileLists
                && gap.agency.is_none_or(|agency| is_served(index, &agency))
        });
        let last_change = index.last_change()?;
        let removals = index.reader().removals().revision();
        Ok(Self { last_change, removals, council, policy, gaps, expires_at: None })
    }

    fn has_same_rules(&self, other: &Self) -> bool {
        self.removals == other.removals
            && Arc::ptr_eq(&self.council, &other.council)
            && Arc::ptr_eq(&self.policy, &other.policy)
    }

    fn has_expired(&self) -> bool {
        self.expires_at.is_some_and(|at| at <= Instant::now())
    }

    /// Returns whether nothing has changed since. Does not read the disk.
    pub(super) fn is_current(&self, index: &Index) -> bool {
        let is_same = |now: Self| {
            now.last_change == self.last_change
                && now.gaps == self.gaps
                && self.has_same_rules(&now)
        };
        !self.has_expired() && Self::now(index).is_ok_and(is_same)
    }

    /// Returns the changes since, unless they are too many or no longer in the log.
    fn changes(&self, index: &Index) -> Result<Option<Vec<Change>>, IndexError> {
        let changes = index.reader().changes_after(self.last_change, CHANGES_MAX)?;
        let is_whole = changes.first().is_none_or(|first| first.number == self.last_change + 1);
        Ok((is_whole && changes.len() < CHANGES_MAX).then_some(changes))
    }
}

/// The content of a file, according to its signed records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    /// This many tables, some of which may follow the specification.
    Tables(usize),
    /// Only tables of other kinds.
    OtherColumns,
    /// No table.
    NoTable,
}

/// The newest edition of a file.
#[derive(Debug, Clone)]
pub(super) struct PlannedFile {
    pub(super) named: DatasetRef,
    pub(super) name: String,
    pub(super) edition: FileId,
    /// The editions of the file whose rows may be served, this one first.
    pub(super) editions: Vec<FileId>,
    pub(super) bytes: u64,
    pub(super) issued_at: Timestamp,
    pub(super) content: Content,
    /// Whether it has dated amounts in a table that does not fit the specification.
    pub(super) loses_events: bool,
    /// The key of the instructions that it is read by.
    pub(super) instructions: String,
    /// How it is conformed, unless the specification decides that.
    pub(super) task: Option<Arc<Task>>,
    /// The calendar of the table that it is a part of. Its part does not depend on that.
    pub(super) calendar: Option<Arc<Calendar>>,
    /// The hash of everything that determines its part.
    pub(super) key: Hash,
}

/// The files of a dataset, by name, or the reason why it has none.
pub(super) type PlannedFiles = Arc<Result<Vec<PlannedFile>, Absence>>;

/// The datasets and files of a combined table.
#[derive(Debug, Clone)]
pub(super) struct Plan {
    pub(super) specification: Arc<Specification>,
    /// Set for a multi-file table.
    pub(super) own_columns: Option<Arc<OwnColumns>>,
    pub(super) datasets: Vec<(Participant, PlannedFiles)>,
    /// The records that the node lacks, and a sentence about them.
    pub(super) gaps: Vec<Gap>,
    pub(super) gap_message: Option<Sentence>,
    /// The keys of the files that are conformed: those that have tables and fit the limit.
    pub(super) wanted: HashSet<Hash>,
    /// The dataset that each editions or schema record belongs to.
    file_records: HashMap<EntityId, EntityId>,
    /// The datasets, and the profiles of their agencies.
    descriptions: HashSet<EntityId>,
}

/// The parts of a plan that changes have outdated.
#[derive(Debug, Default)]
struct Outdated {
    datasets: HashSet<EntityId>,
    participants: bool,
    /// Whether the search index may not have a new participant yet.
    needs_search: bool,
}

impl Plan {
    /// Returns the current plan, which is `old` itself if no change concerns it. Returns `None` if
    /// the table is gone. `earlier` is the state that the id of an earlier state stands for. Reads the
    /// disk, and may wait for the search index.
    pub(super) fn update(
        index: &Index,
        id: TableId,
        earlier: Option<&MultiFileTable>,
        old: Option<&(Arc<Self>, Revision)>,
    ) -> Result<Option<(Arc<Self>, Revision)>, IndexError> {
        if old.is_some_and(|(_, revision)| revision.is_current(index)) {
            return Ok(old.cloned());
        }

        let now = Revision::now(index)?;
        match id {
            TableId::Specification(id) => Self::update_for_specification(index, id, old, now),
            TableId::MultiFile(dataset, name) => {
                let find_table = |groups: &FileGroups<'_>| multi_file::find(groups, name);
                multi_file::update(index, dataset, &find_table, old, now)
            }
            TableId::Earlier(dataset, _) => {
                let find_table = |groups: &FileGroups<'_>| groups.same_state(earlier?);
                multi_file::update(index, dataset, &find_table, old, now)
            }
        }
    }

    fn update_for_specification(
        index: &Index,
        id: EntityId,
        old: Option<&(Arc<Self>, Revision)>,
        mut now: Revision,
    ) -> Result<Option<(Arc<Self>, Revision)>, IndexError> {
        index.demand_ready()?;
        let specifications = index.specifications()?;
        let Some(specification) = specifications.into_iter().find(|candidate| candidate.id == id)
        else {
            return Ok(None);
        };

        // If the rules and the specification are the same, only the changed datasets are read
        // again.
        let mut reused = None;
        if let Some((plan, old_revision)) = old
            && old_revision.has_same_rules(&now)
            && plan.specification.digest == specification.digest
            && let Some(changes) = old_revision.changes(index)?
        {
            let mut outdated = plan.outdated_by(index, &changes)?;
            outdated.participants |= old_revision.has_expired() || old_revision.gaps != now.gaps;
            now.expires_at = if outdated.participants { None } else { old_revision.expires_at };
            if outdated.datasets.is_empty() && !outdated.participants {
                return Ok(Some((Arc::clone(plan), now)));
            }
            reused = Some((plan.as_ref(), outdated));
        }

        let reused = reused.as_ref().map(|(plan, outdated)| (*plan, outdated));
        let (mut plan, is_provisional) = Self::make(index, specification, reused)?;
        plan.gaps.clone_from(&now.gaps);
        plan.gap_message = index.gap_message(&now.gaps)?;
        if is_provisional {
            now.expires_at = Some(Instant::now() + PROVISIONAL_FOR);
        }
        Ok(Some((Arc::new(plan), now)))
    }

    fn outdated_by(&self, index: &Index, changes: &[Change]) -> Result<Outdated, IndexError> {
        let mut outdated = Outdated::default();
        let specification = &self.specification;
        for Change { agency, entity, .. } in changes {
            // Marks, attachments and files decide which listings take part, and under which name.
            if !index.marks(agency)?.is_empty() {
                let record = index.reader().newest_of(agency, entity)?;
                outdated.needs_search |=
                    record.is_some_and(|record| record.kind() == Attachment::KIND);
                outdated.participants = true;
            }

            if let Some(dataset) = self.file_records.get(entity) {
                outdated.datasets.insert(*dataset);
            } else if self.descriptions.contains(entity) || *entity == specification.id {
                outdated.datasets.insert(*entity);
                outdated.participants = true;
            } else if !outdated.needs_search {
                outdated.needs_search =
                    follows_specification(index, agency, entity, specification)?;
                outdated.participants |= outdated.needs_search;
            }
        }
        Ok(outdated)
    }

    /// Returns a plan, and whether it is provisional.
    fn make(
        index: &Index,
        specification: Arc<Specification>,
        old: Option<(&Self, &Outdated)>,
    ) -> Result<(Self, bool), IndexError> {
        let (participants, mut is_provisional) =
            Self::current_participants(index, &specification, old)?;
        let unchanged_files = match old {
            Some((plan, outdated)) => plan.unchanged_files(outdated),
            None => HashMap::new(),
        };

        let mut datasets = Vec::new();
        for participant in participants {
            let agency = participant.named.agency;
            let dataset = participant.named.dataset;
            let files = match unchanged_files.get(&dataset) {
                Some(files) => Arc::clone(files),
                None => Arc::new(files_of(index, &specification, DatasetRef { agency, dataset })?),
            };
            is_provisional |= is_awaited(&files);
            datasets.push((participant, files));
        }
        Ok((Self::of(specification, datasets), is_provisional))
    }

    /// Returns the datasets that follow a specification, and whether the search index may lack some.
    fn current_participants(
        index: &Index,
        specification: &Specification,
        old: Option<(&Self, &Outdated)>,
    ) -> Result<(Vec<Participant>, bool), IndexError> {
        if let Some((plan, outdated)) = old
            && !outdated.participants
        {
            let participants = plan.datasets.iter().map(|(participant, _)| participant.clone());
            return Ok((participants.collect(), false));
        }

        let waits_for_search = old.is_none_or(|(_, outdated)| outdated.needs_search);
        let is_search_behind =
            if waits_for_search { !index.await_search()? } else { index.search_behind()? > 0 };
        Ok((index.participants(specification)?, is_search_behind))
    }

    /// Returns the files of each dataset that need not be read again.
    fn unchanged_files(&self, outdated: &Outdated) -> HashMap<EntityId, &PlannedFiles> {
        let by_dataset =
            self.datasets.iter().map(|(participant, files)| (participant.named.dataset, files));
        by_dataset
            .filter(|(dataset, files)| !outdated.datasets.contains(dataset) && !is_awaited(files))
            .collect()
    }

    fn of(specification: Arc<Specification>, datasets: Vec<(Participant, PlannedFiles)>) -> Self {
        let profile_of = |agency: &AgencyId| EntityId::of(agency, &profile_iri(agency));
        // These two collect the records whose change makes the plan outdated.
        let mut file_records = HashMap::new();
        let mut descriptions = HashSet::new();
        descriptions.insert(profile_of(&specification.agency));
        for (participant, files) in &datasets {
            let agency = participant.named.agency;
            let dataset = participant.named.dataset;
            descriptions.extend([dataset, profile_of(&agency)]);
            let schemas = files.iter().flatten().map(|file| FileSchemas::iri(&dataset, &file.name));
            let iris = schemas.chain([Editions::iri(&dataset)]);
            file_records.extend(iris.map(|iri| (EntityId::of(&agency, &iri), dataset)));
            file_records.insert(FileGrouping::entity(&agency, &dataset), dataset);
            file_records.insert(TableDetails::entity(&agency, &dataset), dataset);
        }

        let wanted =
            keys_within_limit(datasets.iter().flat_map(|(_, files)| files.iter().flatten()));
        Self {
            specification,
            datasets,
            own_columns: None,
            gaps: Vec::new(),
            gap_message: None,
            wanted,
            file_records,
            descriptions,
        }
    }

    /// Returns the newest edition of each file, by its dataset and by each edition that may be served.
    pub(super) fn newest_by_edition(&self) -> HashMap<(EntityId, FileId), &PlannedFile> {
        let all = self.datasets.iter().flat_map(|(_, files)| files.iter().flatten());
        all.flat_map(|file| {
            file.editions.iter().map(move |edition| ((file.named.dataset, *edition), file))
        })
        .collect()
    }

    /// Returns whether it has a dataset, and the file of that dataset if one is named.
    pub(super) fn lists(&self, dataset: &Participant, file_name: Option<&str>) -> bool {
        let mut matching =
            self.datasets.iter().filter(|(participant, _)| participant.named == dataset.named);
        matching.any(|(_, files)| match file_name {
            Some(name) => files.iter().flatten().any(|file| file.name == name),
            None => true,
        })
    }

    /// Returns the files that are conformed.
    pub(super) fn wanted_files(&self) -> impl Iterator<Item = &PlannedFile> {
        let all = self.datasets.iter().flat_map(|(_, files)| files.iter().flatten());
        all.filter(|file| self.wanted.contains(&file.key))
    }
}

/// Returns whether an entity is a dataset that follows a specification.
fn follows_specification(
    index: &Index,
    agency: &AgencyId,
    entity: &EntityId,
    specification: &Specification,
) -> Result<bool, IndexError> {
    match index.specifications_of(agency, entity) {
        Ok(followed) => Ok(followed.iter().any(|followed| followed.id == specification.id)),
        // Such a dataset is not in the search index either.
        Err(IndexError::Unreadable { .. }) => Ok(false),
        Err(error) => Err(error),
    }
}

/// Returns whether a dataset's list of files has yet to arrive.
fn is_awaited(files: &PlannedFiles) -> bool {
    matches!(**files, Err(Absence::Pending | Absence::NoFileList))
}

/// Returns the keys of the files that fit [`SOURCE_BYTES_MAX`]. The agencies that share the most
/// lose files first, so that none can displace the others.
fn keys_within_limit<'a>(files: impl Iterator<Item = &'a PlannedFile>) -> HashSet<Hash> {
    // Each file is ranked by the bytes that its agency has shared, up to and including it.
    let mut bytes_by_agency = HashMap::<AgencyId, u64>::new();
    let mut ranked = Vec::new();
    for file in files {
        let Content::Tables(tables) = file.content else { continue };
        let bytes = file.bytes.max(TABLE_BYTES_MIN.saturating_mul(tables as u64));
        let agency_bytes = bytes_by_agency.entry(file.named.agency).or_default();
        *agency_bytes = agency_bytes.saturating_add(bytes);
        ranked.push((*agency_bytes, bytes, file.key));
    }
    ranked.sort_by_key(|(agency_bytes, ..)| *agency_bytes);

    let mut room = SOURCE_BYTES_MAX;
    let mut fitting = HashSet::new();
    for (_, bytes, key) in ranked {
        if bytes > room {
            break;
        }
        room -= bytes;
        fitting.insert(key);
    }
    fitting
}

/// Returns a dataset's planned files, sorted by name, or the reason why it contributes none.
fn files_of(
    index: &Index,
    specification: &Specification,
    named: DatasetRef,
) -> Result<Result<Vec<PlannedFile>, Absence>, IndexError> {
    let Some(files) = servable_editions(index, named) else {
        let has_catalogue = index.whole_catalogue(&named.agency).is_ok();
        return Ok(Err(if has_catalogue { Absence::Unreadable } else { Absence::Pending }));
    };

    let mut planned = Vec::new();
    for file in &files {
        let Some(edition) = file.newest() else { continue };
        let how = instructions(index, named, &file.name, edition)?;
        let editions =
            usable_editions(index, named, file)?.iter().map(|usable| usable.file).collect();
        planned.push(planned_file(specification, named, &file.name, edition, editions, &how));
    }
    planned.sort_by(|a, b| a.name.cmp(&b.name));
    planned.dedup_by(|a, b| a.name == b.name);
    add_calendars(index, named, &files, &mut planned)?;
    if planned.is_empty() {
        return Ok(Err(why_no_files(index, named)?));
    }
    Ok(Ok(planned))
}

/// Returns the reason why a dataset has no file that may be served.
fn why_no_files(index: &Index, named: DatasetRef) -> Result<Absence, IndexError> {
    let described = index.described(&DatasetName::Id(named.dataset));
    let is_public = described.is_ok_and(|dataset| !vocabulary::is_restricted(&dataset.description));
    if !is_public || !is_served(index, &named.agency) {
        return Ok(Absence::NotPublic);
    }
    Ok(if lacks_file_list(index, named)? { Absence::NoFileList } else { Absence::NoFile })
}

/// Gives the planned files the calendars of their tables.
fn add_calendars(
    index: &Index,
    DatasetRef { agency, dataset }: DatasetRef,
    files: &[DataFile],
    planned: &mut [PlannedFile],
) -> Result<(), IndexError> {
    let table_details =
        index.reader().newest_of(&agency, &TableDetails::entity(&agency, &dataset))?;
    if table_details.is_none() {
        return Ok(());
    }

    for mut table in index.groups_among(DatasetKey { agency, dataset }, files)?.tables() {
        let calendar = table.calendar.take().map(Arc::new);
        for file in planned.iter_mut().filter(|file| table.has(&file.name)) {
            file.calendar.clone_from(&calendar);
        }
    }
    Ok(())
}

/// Returns whether a removal has erased a dataset's list of files, and no new one has arrived.
fn lacks_file_list(index: &Index, named: DatasetRef) -> Result<bool, IndexError> {
    let reader = index.reader();
    let DatasetRef { agency, dataset } = named;
    let removals = reader.removals().of(&agency);
    let has_removal =
        removals.is_some_and(|set| set.removals().any(|removal| removal.dataset == dataset));
    if !has_removal {
        return Ok(false);
    }

    // A complete catalogue has every list that its agency has signed.
    let is_catalogue_complete = reader
        .catalogue(&agency)
        .is_some_and(|stored| stored.head.as_ref().is_some_and(|head| stored.fulfils(head)));
    let file_list = EntityId::of(&agency, &Editions::iri(&dataset));
    Ok(!is_catalogue_complete && reader.newest_of(&agency, &file_list)?.is_none())
}

fn planned_file(
    specification: &Specification,
    named: DatasetRef,
    name: &str,
    edition: &Edition,
    editions: Vec<FileId>,
    read_by: &Instructions,
) -> PlannedFile {
    let definition = &specification.definition;
    let schemas =
        if let Instructions::Signed(schemas) = read_by { schemas.as_slice() } else { &[] };
    let table_count = schemas.len().max(edition.tables.len());
    let content = if table_count == 0 {
        Content::NoTable
    } else if fits_none(definition, schemas, table_count) {
        Content::OtherColumns
    } else {
        Content::Tables(table_count)
    };

    let instructions = read_by.key();
    // Another version of Dela may conform the same file differently.
    let inputs = (dela_os::VERSION, specification.digest, named.dataset, name, edition.file);
    PlannedFile {
        named,
        name: name.to_owned(),
        edition: edition.file,
        editions,
        bytes: edition.bytes,
        issued_at: edition.issued_at,
        content,
        loses_events: schemas.iter().any(|schema| definition.loses_events_of(schema)),
        key: super::hash_of(&(super::FORMAT, inputs, &instructions)),
        instructions,
        calendar: None,
        task: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn planned_file(agency: u8, name: &str, bytes: u64) -> PlannedFile {
        let id = AgencyId::from_bytes([agency; 32]);
        let dataset = EntityId::from_bytes([1; 16]);
        PlannedFile {
            task: None,
            calendar: None,
            editions: Vec::new(),
            named: DatasetRef { agency: id, dataset },
            name: name.to_owned(),
            edition: FileId::from_bytes([2; 32]),
            bytes,
            issued_at: Timestamp::default(),
            content: Content::Tables(1),
            loses_events: false,
            instructions: String::new(),
            key: crate::combined::hash_of(&(agency, name)),
        }
    }

    #[test]
    fn an_agency_with_many_files_does_not_displace_another() {
        let (flooding_agency, modest_agency) = (1, 2);
        let tiny_file = |number| planned_file(flooding_agency, &format!("{number}.csv"), 10);
        let mut files: Vec<_> = (0..45_000).map(tiny_file).collect();
        let ledger = planned_file(modest_agency, "ledger.csv", 100 * TABLE_BYTES_MIN);
        files.push(ledger.clone());

        let wanted = keys_within_limit(files.iter());

        assert!(wanted.contains(&ledger.key));
        // The limit holds 40,960 files of the minimum size, and the ledger takes the room of 100.
        let tiny_files_kept = 40_960 - 100;
        assert_eq!(wanted.len(), tiny_files_kept + 1);
    }

    #[test]
    fn a_false_size_excludes_only_its_own_agency() {
        let files = [
            planned_file(1, "a.csv", u64::MAX),
            planned_file(1, "b.csv", 1),
            planned_file(2, "a.csv", 1),
        ];
        assert_eq!(keys_within_limit(files.iter()), HashSet::from([files[2].key]));
    }
}
