//! Faults in the agency's tables that every reader of a sum would be warned of.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::record::RecordKind;
use dela_tables::schema::{Status, TableSchema};
use dela_tables::specification::multi_file::{Layout, column_key};
use dela_tables::{Kind, WarningCode};

use super::{Problem, quoted};
use crate::files::cache::DatasetRef;
use crate::files::table_columns::{included_sheets, layout_of};
use crate::files::tables::edition_schema;
use crate::ops::health::Localiser;
use crate::publish::Publisher;
use crate::query::file_groups::{FileGroups, MultiFileTable};
use crate::query::specifications::DatasetKey;
use crate::query::{Index, IndexError, VersionedCache};

pub(crate) const KIND: &str = "table";

/// The most files that a problem names.
const NAMED_MAX: usize = 3;

/// The reader's warnings after which any figure may be wrong.
const MISREADINGS: [WarningCode; 7] = [
    WarningCode::HeaderGuessed,
    WarningCode::NumbersSplit,
    WarningCode::PartialTable,
    WarningCode::QuoteUnclosed,
    WarningCode::RowsLeftOut,
    WarningCode::RowsUneven,
    WarningCode::SheetCutOff,
];

/// The faults, for the last version of the agency's catalogue.
pub(crate) type Faults = VersionedCache<Digest, (), Vec<(EntityId, Fault)>>;

#[derive(Debug, Clone)]
pub(crate) enum Fault {
    /// The last rows of these files are totals. The address is that of their table.
    TotalRows { address: String, files: Vec<String> },
    /// These parts may be misread, and nobody has confirmed how they are read.
    Misread(Vec<String>),
    /// These parts have no table.
    Unreadable(Vec<String>),
    /// A column of numbers ends where another begins.
    SplitColumn { table: String, earlier: String, later: String },
}

pub(crate) fn find(
    index: &Index,
    publisher: &Publisher,
    cache: &Faults,
    say: Localiser,
) -> Result<Vec<Problem>, IndexError> {
    let Some(catalogue) = index.reader().catalogue(&index.own()) else { return Ok(Vec::new()) };
    let faults = cache.get(catalogue.set.digest(), (), || find_faults(index))?;
    let problem = |(dataset, fault): &(EntityId, Fault)| {
        fault.problem(*dataset, &quoted(&publisher.dataset_title(*dataset)), say)
    };
    Ok(faults.iter().map(problem).collect())
}

fn find_faults(index: &Index) -> Result<Vec<(EntityId, Fault)>, IndexError> {
    let agency = index.own();
    let marks = index.own_marks()?;
    let mut found = Vec::new();
    for record in index.reader().records_of_kind(&agency, RecordKind::Editions) {
        let Ok(Editions { dataset, .. }) = Editions::decode(record?.body()) else { continue };
        if marks.is_listed(&dataset) {
            continue;
        }
        let named = DatasetRef { agency, dataset };
        let files = index.public_files(&agency, &dataset)?;
        let groups = index.groups_among(DatasetKey { agency, dataset }, &files)?;
        let tables: Vec<_> = groups.tables().filter(|table| table.files.len() > 1).collect();

        let faults = file_faults(index, named, &files, &groups, &tables)?;
        found.extend(faults.into_iter().map(|fault| (dataset, fault)));
        for table in &tables {
            let parts: Vec<&DataFile> = files.iter().filter(|file| table.has(&file.name)).collect();
            let layout = layout_of(index, named, &parts, &table.renamed)?;
            found.extend(find_split_column(table, &layout).map(|fault| (dataset, fault)));
        }
    }
    Ok(found)
}

/// Returns the faults in single files of a dataset. `tables` are those that have several files.
fn file_faults(
    index: &Index,
    named: DatasetRef,
    files: &[DataFile],
    groups: &FileGroups<'_>,
    tables: &[MultiFileTable],
) -> Result<Vec<Fault>, IndexError> {
    let mut with_totals_by_address = BTreeMap::<String, Vec<String>>::new();
    let mut unreadable = Vec::new();
    let mut misread = Vec::new();
    for file in files {
        let table = tables.iter().find(|table| table.has(&file.name));
        let is_part = table.is_some();
        if is_part && !file.has_table() {
            unreadable.push(file.name.clone());
        }

        let Some(schema) = main_schema(index, named, file)? else { continue };
        let is_confirmed = schema.status == Status::Confirmed;
        let may_be_misread = schema.warnings.iter().any(|warning| warning.is_any_of(&MISREADINGS));
        if is_part && !is_confirmed && may_be_misread {
            misread.push(file.name.clone());
        }
        // Whoever has confirmed a lone file has seen the warning, and can see the row.
        if has_total(&schema) && (is_part || !is_confirmed) {
            let address = match table {
                Some(table) => table.address.clone(),
                None => groups.address_of(&file.name),
            };
            with_totals_by_address.entry(address).or_default().push(file.name.clone());
        }
    }

    let with_totals = with_totals_by_address.into_iter();
    let mut faults: Vec<_> =
        with_totals.map(|(address, files)| Fault::TotalRows { address, files }).collect();
    if !misread.is_empty() {
        faults.push(Fault::Misread(misread));
    }
    if !unreadable.is_empty() {
        faults.push(Fault::Unreadable(unreadable));
    }
    Ok(faults)
}

fn main_schema(
    index: &Index,
    named: DatasetRef,
    file: &DataFile,
) -> Result<Option<TableSchema>, IndexError> {
    let Some(edition) = file.newest() else { return Ok(None) };
    let schema = edition_schema(index, named, &file.name, &edition.file)?;
    Ok(schema.and_then(|schema| schema.tables.into_iter().next()))
}

fn has_total(schema: &TableSchema) -> bool {
    schema.warnings.iter().any(|warning| warning.is(WarningCode::TotalRow))
}

/// Finds two columns of numbers of which every part has exactly one.
fn find_split_column(table: &MultiFileTable, layout: &Layout) -> Option<Fault> {
    let mut files_by_column = BTreeMap::<&str, BTreeSet<usize>>::new();
    let mut readable_files = BTreeSet::new();
    for file_index in 0..layout.files.len() {
        for (_, sheet) in included_sheets(layout, file_index) {
            readable_files.insert(file_index);
            for (name, _) in sheet.names() {
                files_by_column.entry(name).or_default().insert(file_index);
            }
        }
    }

    // Staff keep a column apart by giving it its own name.
    let is_stated =
        |name: &str| table.renamed.iter().any(|(from, _)| column_key(from) == column_key(name));
    let number_columns = layout.definition.columns.iter().filter(|term| term.kind == Kind::Number);
    let partial_columns: Vec<(&str, &BTreeSet<usize>)> = number_columns
        .filter_map(|term| Some((term.name.as_str(), files_by_column.get(term.name.as_str())?)))
        .filter(|(name, files)| files.len() < readable_files.len() && !is_stated(name))
        .collect();

    partial_columns.iter().enumerate().find_map(|(position, (earlier, earlier_files))| {
        // Every file has exactly one of the two columns.
        let complements = |other: &BTreeSet<usize>| {
            earlier_files.is_disjoint(other)
                && earlier_files.len() + other.len() == readable_files.len()
        };
        let (later, _) =
            partial_columns[position + 1..].iter().find(|(_, other)| complements(other))?;
        Some(Fault::SplitColumn {
            table: table.name.clone(),
            earlier: (*earlier).to_owned(),
            later: (*later).to_owned(),
        })
    })
}

fn list_files(files: &[String]) -> String {
    let names = quoted(&files[..files.len().min(NAMED_MAX)].join(", "));
    if files.len() > NAMED_MAX { format!("{names} … ({})", files.len()) } else { names }
}

impl Fault {
    fn problem(&self, dataset: EntityId, title: &str, say: Localiser) -> Problem {
        let (subject, cause, remedy) = match self {
            Self::TotalRows { address, files } => {
                let files = list_files(files);
                let cause = say.of(
                    format!("I ”{title}” slutar {files} med en summarad, så summor blir för höga."),
                    format!(
                        "In \"{title}\", the last row of {files} is a total, so sums are too high."
                    ),
                );
                let remedy = say.of(
                    format!("Granska en av filerna på datamängdens sida, och utelämna raden. Det gäller då hela tabellen. Du kan också köra `dela schema {dataset} {address} --last-row-is-total`."),
                    format!("Review one of the files on the dataset's page, and leave the row out. That applies to the whole table. You can also run `dela schema {dataset} {address} --last-row-is-total`."),
                );
                (format!("{address} totals"), cause, remedy)
            }
            Self::Misread(files) => {
                let files = list_files(files);
                let cause = say.of(
                    format!("I ”{title}” kan rader i {files} vara fel lästa, vilket alla summor varnar för."),
                    format!("In \"{title}\", rows of {files} may be misread, and every sum warns of that."),
                );
                let remedy = say.of(
                    format!("Ladda upp en rättad fil, eller granska och bekräfta filen på datamängdens sida. Du kan också köra `dela rows {dataset}` för att se varningarna."),
                    format!("Upload a corrected file, or review and confirm the file on the dataset's page. You can also run `dela rows {dataset}` to see the warnings."),
                );
                ("misread".to_owned(), cause, remedy)
            }
            Self::Unreadable(files) => {
                let files = list_files(files);
                let cause = say.of(
                    format!("I ”{title}” går {files} inte att läsa som en tabell, så summor blir för låga."),
                    format!("In \"{title}\", {files} cannot be read as a table, so sums are too low."),
                );
                let remedy = say.of(
                    format!("Ladda upp filen igen, eller ta ut den ur tabellen på datamängdens sida. Du kan också köra `dela table {dataset}`."),
                    format!("Upload the file again, or take it out of the table on the dataset's page. You can also run `dela table {dataset}`."),
                );
                ("unreadable".to_owned(), cause, remedy)
            }
            Self::SplitColumn { table, earlier, later } => {
                let earlier = quoted(earlier);
                let later = quoted(later);
                let cause = say.of(
                    format!("I ”{title}” har vissa filer kolumnen {earlier} och de andra {later}, så en summa får inte med alla."),
                    format!("In \"{title}\", some files have the column {earlier} and the others {later}, so a sum leaves some out."),
                );
                let remedy = say.of(
                    format!("Ange på datamängdens sida att de är samma kolumn. Om de är olika, ange att den ena är samma som sig själv. Du kan också köra `dela table {dataset} --rename NY=GAMMAL`."),
                    format!("State on the dataset's page that they are the same column. If they differ, state that one is the same as itself. You can also run `dela table {dataset} --rename NEW=OLD`."),
                );
                (format!("{table} columns"), cause, remedy)
            }
        };
        Problem::new(KIND, &format!("{dataset} {subject}"), cause, remedy).about(dataset)
    }
}
