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
pub(in crate::combined) fn own_columns(
    index: &Index,
    table: &MultiFileTable,
) -> Result<Option<Arc<OwnColumns>>, IndexError> {
    let plan = make(index, table.named.dataset, &|groups| groups.same_state(table))?;
    Ok(plan.and_then(|plan| plan.own_columns))
}

/// Does the work of [`Plan::update`].
pub(super) fn update(
    index: &Index,
    dataset: EntityId,
    find: Finder<'_>,
    old: Option<&(Arc<Plan>, Revision)>,
    now: Revision,
) -> Result<Option<(Arc<Plan>, Revision)>, IndexError> {
    if let Some((plan, then)) = old
        && then.has_same_rules(&now)
        && then.gaps == now.gaps
        && let Some(changes) = then.changes(index)?
    {
        let concerns_it = |Change { entity, .. }: &Change| {
            plan.file_records.contains_key(entity) || plan.descriptions.contains(entity)
        };
        if !changes.iter().any(concerns_it) {
            return Ok(Some((Arc::clone(plan), now)));
        }
    }
    Ok(make(index, dataset, find)?.map(|plan| (Arc::new(plan), now)))
}

fn make(index: &Index, dataset: EntityId, find: Finder<'_>) -> Result<Option<Plan>, IndexError> {
    let Some(agency) = index.reader().agency_of(&dataset) else { return Ok(None) };
    let named = DatasetRef { agency, dataset };
    let Some(mut participant) = index.participant(DatasetKey { agency, dataset })? else {
        return Ok(None);
    };
    let files = servable_editions(index, named).ok_or(IndexError::Incomplete(agency))?;
    let groups = index.groups_among(participant.named, &files)?;
    let Some(table) = find(&groups) else { return Ok(None) };

    let mut editions = Vec::new();
    let mut tables = Vec::new();
    for file in &files {
        let Some(edition) = table.edition_of(file) else { continue };
        let how = instructions(index, named, &file.name, edition)?;
        tables.push(signed_tables(file, edition, &how));
        editions.push((&file.name, edition, how));
    }
    let layout = Layout::of(&tables, &table.renamed);

    let snapshots = table.calendar.as_ref().filter(|calendar| calendar.has_snapshots);
    let cited = editions.iter().zip(&layout.files).map(|((name, edition, how), sheets)| {
        let period = snapshots.and_then(|calendar| Some(calendar.part(name)?.period));
        CitedPart { name, edition: edition.file, instructions: how, sheets, period }
    });
    let state_hash = StateHash::of_parts(&cited.collect::<Vec<_>>());

    let planned = editions.iter().zip(&layout.files);
    let planned = planned
        .map(|((name, edition, how), sheets)| planned_file(named, name, edition, how, sheets));
    let mut planned: Vec<_> = planned.collect();
    planned.sort_by(|one, other| one.name.cmp(&other.name));
    planned.dedup_by(|one, other| one.name == other.name);
    let calendar = table.calendar.clone().map(Arc::new);
    for file in &mut planned {
        file.calendar.clone_from(&calendar);
    }

    // Only a link that is named like the parts may have rows that the table lacks.
    let words: Vec<_> = table.files.iter().map(|name| lasting_words(name)).collect();
    let is_lacking = |link: &&String| {
        !table.is_earlier() && groups.file(link).is_none() && words.contains(&lasting_words(link))
    };
    participant.links = participant.links.iter().filter(is_lacking).cloned().collect();

    let specification = Specification::of_files(&table, &participant.agency_name, &layout);
    let mut plan = Plan::of(Arc::new(specification), vec![(participant, Arc::new(Ok(planned)))]);
    plan.own_columns = Some(Arc::new(OwnColumns { table, layout, state_hash }));
    Ok(Some(plan))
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
    name: &str,
    edition: &Edition,
    how: &Instructions,
    sheets: &[Sheet<Alignment>],
) -> PlannedFile {
    let instructions = how.key();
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
