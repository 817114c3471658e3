//! The plan of a multi-file table: an edition of each of its files, and the columns that they have.
//!
//! Invariant: a part's key depends only on its own file, and on the names and types of its own
//! columns. A new month therefore leaves the other parts as they are.

use std::sync::Arc;

use dela_files::Instructions;
use dela_protocol::edition::Edition;
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::removal::name_hash;
use dela_store::Change;
use dela_tables::specification::multi_file::{Alignment, Layout, Sheet};

use super::{Content, Plan, PlannedFile, Revision};
use crate::combined::multi_file::OwnColumns;
use crate::combined::{FORMAT, hash_of};
use crate::files::availability::servable_editions;
use crate::files::cache::DatasetRef;
use crate::files::table_columns::signed_tables;
use crate::files::tables::instructions;
use crate::query::citation::{CitedPart, StateHash};
use crate::query::file_groups::{FileGroups, MultiFileTable, TOGETHER};
use crate::query::similar_files::lasting_words;
use crate::query::specifications::{DatasetKey, Specification};
use crate::query::{Index, IndexError};
use crate::sandbox::conform::Task;

/// Finds a table among the present files of its dataset.
type Finder<'a> = &'a dyn Fn(&FileGroups<'_>) -> Option<MultiFileTable>;

/// Returns the columns of exactly this state of a table, unless one of its editions is gone.
pub(in crate::combined) fn columns_of_state(
    index: &Index,
    table: &MultiFileTable,
) -> Result<Option<Arc<OwnColumns>>, IndexError> {
    let plan = plan_table(index, table.named.dataset, &|groups| groups.same_state(table))?;
    Ok(plan.and_then(|plan| plan.own_columns))
}

/// Does the work of [`Plan::update`].
pub(super) fn update(
    index: &Index,
    dataset: EntityId,
    find_table: Finder<'_>,
    old: Option<&(Arc<Plan>, Revision)>,
    now: Revision,
) -> Result<Option<(Arc<Plan>, Revision)>, IndexError> {
    if let Some((plan, old_revision)) = old
        && old_revision.has_same_rules(&now)
        && old_revision.gaps == now.gaps
        && let Some(changes) = old_revision.changes(index)?
    {
        let concerns_plan = |Change { entity, .. }: &Change| {
            plan.file_records.contains_key(entity) || plan.descriptions.contains(entity)
        };
        if !changes.iter().any(concerns_plan) {
            return Ok(Some((Arc::clone(plan), now)));
        }
    }
    Ok(plan_table(index, dataset, find_table)?.map(|plan| (Arc::new(plan), now)))
}

fn plan_table(
    index: &Index,
    dataset: EntityId,
    find_table: Finder<'_>,
) -> Result<Option<Plan>, IndexError> {
    let Some(agency) = index.reader().agency_of(&dataset) else { return Ok(None) };
    let named = DatasetRef { agency, dataset };
    let Some(mut participant) = index.participant(DatasetKey { agency, dataset })? else {
        return Ok(None);
    };
    let files = servable_editions(index, named).ok_or(IndexError::Incomplete(agency))?;
    let groups = index.groups_among(participant.named, &files)?;
    let Some(table) = find_table(&groups) else { return Ok(None) };

    let mut parts = Vec::new();
    let mut signed = Vec::new();
    for file in &files {
        let Some(edition) = table.edition_of(file) else { continue };
        let instructions = instructions(index, named, &file.name, edition)?;
        signed.push(signed_tables(file, edition, &instructions));
        parts.push(PartEdition { name: &file.name, edition, instructions });
    }
    let layout = Layout::of(&signed, &table.renamed);
    let state_hash = hash_state(&table, &parts, &layout);
    let planned = planned_files(&table, named, &parts, &layout);
    participant.links = lacking_links(&table, &groups, &participant.links);

    let specification = Specification::of_files(&table, &participant.agency_name, &layout);
    let mut plan = Plan::of(Arc::new(specification), vec![(participant, Arc::new(Ok(planned)))]);
    plan.own_columns = Some(Arc::new(OwnColumns { table, layout, state_hash }));
    Ok(Some(plan))
}

/// The edition of one file of a table, and the instructions that it is read by.
struct PartEdition<'a> {
    name: &'a str,
    edition: &'a Edition,
    instructions: Instructions,
}

fn hash_state(table: &MultiFileTable, parts: &[PartEdition<'_>], layout: &Layout) -> StateHash {
    let snapshots = table.calendar.as_ref().filter(|calendar| calendar.has_snapshots);
    let mut cited = Vec::new();
    for (PartEdition { name, edition, instructions }, sheets) in parts.iter().zip(&layout.files) {
        let period = snapshots.and_then(|calendar| calendar.part(name)).map(|part| part.period);
        cited.push(CitedPart { name, edition: edition.file, instructions, sheets, period });
    }
    StateHash::of_parts(&cited)
}

/// Returns the files of a table, sorted by name, with its calendar.
fn planned_files(
    table: &MultiFileTable,
    named: DatasetRef,
    parts: &[PartEdition<'_>],
    layout: &Layout,
) -> Vec<PlannedFile> {
    let with_sheets = parts.iter().zip(&layout.files);
    let mut planned: Vec<_> =
        with_sheets.map(|(part, sheets)| planned_file(named, part, sheets)).collect();
    planned.sort_by(|file, other| file.name.cmp(&other.name));
    planned.dedup_by(|file, other| file.name == other.name);

    let calendar = table.calendar.clone().map(Arc::new);
    for file in &mut planned {
        file.calendar.clone_from(&calendar);
    }
    planned
}

/// Returns the links that may have rows that a table lacks: those that are named like its parts.
fn lacking_links(
    table: &MultiFileTable,
    groups: &FileGroups<'_>,
    links: &[String],
) -> Arc<[String]> {
    let part_words: Vec<_> = table.files.iter().map(|name| lasting_words(name)).collect();
    let is_lacking = |link: &&String| {
        !table.is_earlier()
            && groups.file(link).is_none()
            && part_words.contains(&lasting_words(link))
    };
    links.iter().filter(is_lacking).cloned().collect()
}

/// Finds a table by the hash of its name.
pub(super) fn find(groups: &FileGroups<'_>, hash: Digest) -> Option<MultiFileTable> {
    let stated = groups.grouping().tables.iter().map(|table| table.name.clone());
    let together = groups.files().iter().map(|file| format!("{TOGETHER}{}", file.name));
    let mut names = stated.chain(together).chain([TOGETHER.to_owned()]);
    groups.table(&names.find(|name| name_hash(name) == hash)?)
}

fn planned_file(
    named: DatasetRef,
    part: &PartEdition<'_>,
    sheets: &[Sheet<Alignment>],
) -> PlannedFile {
    let PartEdition { name, edition, .. } = *part;
    let instructions = part.instructions.key();
    let task = Task::Aligned(sheets.to_vec());
    PlannedFile {
        named,
        name: name.to_owned(),
        edition: edition.file,
        editions: vec![edition.file],
        bytes: edition.bytes,
        issued_at: edition.issued_at,
        content: if sheets.is_empty() { Content::NoTable } else { Content::Tables(sheets.len()) },
        loses_events: sheets.contains(&Sheet::Doubtful),
        key: hash_of(&(FORMAT, dela_os::VERSION, name, edition.file, &instructions, &task)),
        instructions,
        calendar: None,
        task: Some(Arc::new(task)),
    }
}
