//! Reads zip archives: a workbook, or several files with tables.
//!
//! Invariant: a member that is named like a data file gives tables or a warning, unless it is
//! documentation. Tables come in the natural order of their members' names, with data first.

use std::collections::BTreeSet;

use super::documentation::{has_documentation_name, is_accompanying, is_delimited, put_data_first};
use super::zip::{self, UnpackBudget, Zip};
use super::{Hint, as_other, file, shape, text, workbook};
use crate::limits::{ENTRIES_MAX, SAMPLE_BYTES, TABLES_MAX, UNREAD_MEMBERS_NAMED_MAX};
use crate::model::table::Table;
use crate::schema::Dialects;
use crate::text::kind::Kind;
use crate::text::order;
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The extensions of members that are read, also if `.gz` follows.
const READ: [&str; 17] = [
    "csv", "tsv", "tab", "skv", "txt", "px", "json", "geojson", "jsonl", "ndjson", "xlsx", "xlsm",
    "xls", "ods", "parquet", "shp", "gpkg",
];

/// The extensions of data files that are not read in an archive.
const NOT_READ: [&str; 10] =
    ["zip", "7z", "rar", "tar", "tgz", "xlsb", "dbf", "sqlite", "mdb", "accdb"];

/// Reads a zip file. Inside another archive, only a workbook is read.
pub(super) fn read(
    bytes: &[u8],
    was_packed: bool,
    budget: &UnpackBudget,
    dialects: &Dialects,
) -> Result<Vec<Table>, Refusal> {
    let zip = Zip::open(bytes, budget).ok_or_else(|| {
        Refusal::with_hint(
            say("Filen är packad, men skadad.", "the compressed file is damaged"),
            say("Skapa eller ladda upp den på nytt.", "create or upload the file again"),
        )
    })?;

    if let Some(path) = workbook::xlsx::find_workbook(&zip) {
        return workbook::xlsx::read(&zip, &path, dialects);
    }
    if zip.has("content.xml") && (zip.has("mimetype") || !zip.names().any(may_be_table)) {
        return workbook::ods::read(&zip, dialects);
    }
    match other_document(&zip) {
        Some(message) => Err(Refusal::with_hint(message, as_other())),
        None if was_packed => Err(unsupported()),
        None => Archive { zip: &zip, budget, dialects }.read(),
    }
}

/// Returns whether a member of an archive is read as a table, or as a part of one.
pub(crate) fn may_be_table(name: &str) -> bool {
    let extension = extension(name);
    (READ.contains(&&*extension) || extension == "dbf") && !is_housekeeping(name)
}

/// Returns the extension in lower case, ignoring a final `.gz`.
fn extension(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    let name = name.strip_suffix(".gz").unwrap_or(&name);
    name.rsplit_once('.').unwrap_or_default().1.to_owned()
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Returns whether a member is a resource fork of macOS or a lock file of Excel.
fn is_housekeeping(path: &str) -> bool {
    let name = file_name(path);
    path.contains("__MACOSX/") || name.starts_with("._") || name.starts_with("~$")
}

/// Returns the name of the member that differs from `name` only in its extension.
fn sibling(name: &str, extension: &str) -> String {
    format!("{}.{extension}", name.rsplit_once('.').map_or(name, |(stem, _)| stem))
}

/// The content of an archive member.
enum Member {
    Data(Vec<Table>),
    /// Tables that accompany the data, or that may be prose.
    Secondary(Vec<Table>),
    Prose,
}

struct Archive<'a> {
    zip: &'a Zip<'a>,
    budget: &'a UnpackBudget,
    dialects: &'a Dialects,
}

impl Archive<'_> {
    fn read(&self) -> Result<Vec<Table>, Refusal> {
        let mut tables = Vec::new();
        let mut secondary = Vec::new();
        let mut unread = Vec::new();
        let mut is_cut = self.zip.is_cut;
        for name in self.data_files() {
            if tables.len() + secondary.len() >= TABLES_MAX {
                is_cut = true;
                break;
            }
            let as_members = |found: Vec<Table>| found.into_iter().map(|table| table.within(name));
            match self.read_member(name) {
                Ok(Member::Data(found)) => tables.extend(as_members(found)),
                Ok(Member::Secondary(found)) => secondary.extend(as_members(found)),
                Ok(Member::Prose) => {}
                Err(_) if is_accompanying(name) && !self.zip.is_locked(name) => {}
                Err(refusal) => unread.push((name, refusal)),
            }
        }

        put_data_first(&mut tables);
        tables.extend(secondary);
        is_cut |= tables.len() > TABLES_MAX;
        tables.truncate(TABLES_MAX);

        make_sources_unique(&mut tables);

        let Some(first) = tables.first_mut() else {
            return Err(unread.into_iter().next().map_or_else(no_table, named_refusal));
        };
        report_unread(first, &unread);
        if is_cut {
            first.warn(too_many());
        }
        Ok(tables)
    }

    /// Returns the names of the members that may hold data, in natural order.
    fn data_files(&self) -> Vec<&str> {
        let is_data = |name: &&str| match &*extension(name) {
            _ if is_housekeeping(name) => false,
            "dbf" => !self.zip.has(&sibling(name, "shp")),
            other => READ.contains(&other) || NOT_READ.contains(&other),
        };
        let mut names: Vec<&str> = self.zip.names().filter(is_data).collect();
        names.sort_by(|a, b| order::compare(a, b));
        names
    }

    fn read_member(&self, name: &str) -> Result<Member, Refusal> {
        let extension = extension(name);
        if !READ.contains(&&*extension) {
            return Err(unsupported());
        }

        let mut bytes = self.zip.read(name)?;
        // This is the signature of gzip.
        if bytes.starts_with(b"\x1f\x8b") {
            bytes = self.budget.unpack(&bytes)?;
        }
        if extension == "shp" {
            return Ok(Member::Data(vec![self.read_shapefile(name, &bytes)?]));
        }

        let hint = Hint { name: Some(file_name(name)), media_type: None };
        let was_packed = true;
        let tables = file(&bytes, hint, was_packed, self.budget, &self.dialects.within(name));

        if extension == "txt" && is_prose(&bytes, tables.as_deref().unwrap_or_default()) {
            return if has_documentation_name(name) {
                Ok(Member::Prose)
            } else {
                tables.map(Member::Secondary)
            };
        }
        tables.map(if is_accompanying(name) { Member::Secondary } else { Member::Data })
    }

    fn read_shapefile(&self, name: &str, shapes: &[u8]) -> Result<Table, Refusal> {
        let [dbf, prj, cpg] = ["dbf", "prj", "cpg"].map(|extension| {
            let name = sibling(name, extension);
            if self.zip.has(&name) { self.zip.read(&name).map(Some) } else { Ok(None) }
        });
        let stated_encoding = self.dialects.of(name).encoding.map(String::into_bytes);
        shape::read(shapes, dbf?.as_deref(), prj?.as_deref(), stated_encoding.or(cpg?).as_deref())
    }
}

/// Renames the tables whose source is taken. A member can have the same path as a sheet of another.
fn make_sources_unique(tables: &mut [Table]) {
    let mut sources = BTreeSet::new();
    for table in tables {
        table.source = workbook::unique_source(&table.source, &sources);
        sources.insert(table.source.clone());
    }
}

/// Returns whether a text file has neither regular delimiters nor a column of numbers or dates.
fn is_prose(bytes: &[u8], tables: &[Table]) -> bool {
    let mut columns = tables.iter().flat_map(Table::columns);
    columns.all(|column| column.kind() == Kind::Text)
        && text::decode(bytes.get(..SAMPLE_BYTES).unwrap_or(bytes))
            .is_none_or(|decoded| !is_delimited(&decoded.text))
}

fn report_unread(table: &mut Table, unread: &[(&str, Refusal)]) {
    for (name, refusal) in unread.iter().take(UNREAD_MEMBERS_NAMED_MAX) {
        let name = excerpt(name);
        let Sentence { swedish, english } = &refusal.message;
        let message = sentence!(
            "Filen ”{name}” i arkivet kunde inte läsas. {swedish}",
            "The archived file “{name}” could not be read: {english}."
        );
        table.warn(Warning::from_code(WarningCode::MemberUnreadable, message));
    }
    if let more @ 1.. = unread.len().saturating_sub(UNREAD_MEMBERS_NAMED_MAX) {
        let message = sentence!(
            "Ytterligare filer i arkivet som inte kunde läsas: {more}.",
            "Further archived files that could not be read: {more}."
        );
        table.warn(Warning::from_code(WarningCode::MemberUnreadable, message));
    }
}

/// Adds the name of a member to its refusal, except to those that the privacy check recognises.
fn named_refusal((name, refusal): (&str, Refusal)) -> Refusal {
    if refusal == workbook::all_hidden() || refusal == zip::broken() {
        return refusal;
    }
    let name = excerpt(name);
    let Sentence { swedish, english } = refusal.message;
    let message = sentence!(
        "Filen ”{name}” i arkivet kunde inte läsas. {swedish}",
        "the archived file “{name}” could not be read: {english}"
    );
    Refusal { message, hint: refusal.hint }
}

fn too_many() -> Warning {
    let message = sentence!(
        "Hela arkivet lästes inte: högst {ENTRIES_MAX} filer och {TABLES_MAX} tabeller läses.",
        "The archive was not read in full: at most {ENTRIES_MAX} files and {TABLES_MAX} tables are \
         read."
    );
    Warning::from_code(WarningCode::TablesLeftOut, message)
}

fn no_table() -> Refusal {
    let message =
        say("Den packade filen innehåller ingen tabell.", "the archive contains no table");
    Refusal::with_hint(message, as_other())
}

fn unsupported() -> Refusal {
    let message = say(
        "Formatet läses inte inuti ett arkiv.",
        "this format is not supported inside an archive",
    );
    Refusal::with_hint(message, as_other())
}

/// Recognises zip files that are office documents without readable tables.
fn other_document(zip: &Zip<'_>) -> Option<Sentence> {
    if zip.has("xl/workbook.bin") {
        Some(say(
            "Filen är en arbetsbok i det binära formatet xlsb, som inte kan läsas här.",
            "the file is a binary workbook (xlsb), which is not supported",
        ))
    } else if zip.has("word/document.xml") || zip.has("ppt/presentation.xml") {
        Some(say("Filen är ett dokument, inte en tabell.", "the file is a document, not a table"))
    } else {
        None
    }
}
