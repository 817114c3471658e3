//! The reasons to doubt a new edition.
//!
//! Invariant: a concern names columns and counts rows, but never repeats a cell.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::Finding;
use dela_protocol::edition::TableOutline;
use dela_tables::basis::DayRange;
use dela_tables::contract::{Deviation, Rule, TOTAL_ROW};
use dela_tables::schema::TableSchema;
use dela_tables::{PARTIAL_TABLE, Sentence, WarningCode};
use serde::{Deserialize, Serialize};

use super::content_kind::ContentKind;
use crate::publish::descriptions::messages::finding;
use crate::publish::{ReadFile, in_language};
use crate::query::calendar::{DatedPart, period_label};
use crate::query::specifications::Specification;

/// How many privacy findings are kept with a held edition.
const PRIVACY_FINDINGS_MAX: usize = 20;

/// How many of the parts with the same period a concern names.
const NAMED_PARTS_MAX: usize = 3;

/// The kinds of concern. They differ in who may override them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ConcernKind {
    /// The file has personal identity numbers or hidden content.
    Privacy,
    /// The file is empty, a web page or an error, or has nothing of the previous table.
    FailedExport,
    /// The file is one page of an API.
    PartialTable,
    /// The file breaks its contract or its specification, or would undo a person's change.
    SharpChange,
    /// The file's redaction rules do not fit it, or may miss some of its rows.
    Redaction,
}

/// A reason to review an edition before it is published.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Concern {
    /// Its kind.
    pub kind: ConcernKind,
    /// Its description.
    pub message: Sentence,
    /// The rule of the file's contract that it concerns, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<Rule>,
    /// The new or missing columns that it is about.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) columns: Vec<String>,
    /// The file's period, if it is about that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// The other part that has the same period.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_part: Option<String>,
}

impl From<Deviation> for Concern {
    fn from(Deviation { rule, message, columns, .. }: Deviation) -> Self {
        Self { rule: Some(rule), columns, ..Self::with_message(ConcernKind::SharpChange, message) }
    }
}

impl Concern {
    pub(crate) fn new(
        kind: ConcernKind,
        swedish: impl Into<String>,
        english: impl Into<String>,
    ) -> Self {
        Self::with_message(kind, Sentence { swedish: swedish.into(), english: english.into() })
    }

    const fn with_message(kind: ConcernKind, message: Sentence) -> Self {
        Self { kind, message, rule: None, columns: Vec::new(), period: None, other_part: None }
    }

    /// Returns whether somebody who has read this concern knows all that another one says.
    pub(super) fn includes(&self, other: &Self) -> bool {
        if (self.kind, self.rule) != (other.kind, other.rule) {
            return false;
        }
        // Each of these may publish something private. Other messages vary with the history.
        let may_reveal_private_data =
            matches!(self.kind, ConcernKind::Privacy | ConcernKind::Redaction)
                || matches!(self.rule, Some(Rule::NewColumns | Rule::Contacts));
        let has_its_columns = !other.columns.is_empty()
            && other.columns.iter().all(|column| self.columns.contains(column));
        !may_reveal_private_data || has_its_columns || self.message == other.message
    }

    pub(crate) fn is_unknown_period(&self) -> bool {
        *self == unknown_period()
    }

    pub(crate) fn is_total_row(&self) -> bool {
        *self == missing_total()
            || self.rule == Some(Rule::Damage) && self.message.english.ends_with(TOTAL_ROW)
    }

    /// Returns a few words for it that name no column or value, for mail and webhooks.
    pub(crate) const fn topic(&self) -> Words {
        match (self.kind, self.rule) {
            (ConcernKind::Privacy, _) => words("möjliga personuppgifter", "possible personal data"),
            (ConcernKind::FailedExport, _) => words("misslyckad export", "a failed export"),
            (ConcernKind::PartialTable, _) => words("ofullständig tabell", "an incomplete table"),
            (ConcernKind::Redaction, _) => words(
                "reglerna för maskering kan missa något",
                "the redaction rules may miss something",
            ),
            (_, Some(Rule::Columns)) => words("kolumner saknas", "missing columns"),
            (_, Some(Rule::NewColumns)) => words("nya kolumner", "new columns"),
            (_, Some(Rule::Contacts)) => words("nya kontaktuppgifter", "new contact details"),
            (_, Some(Rule::Rows)) => words("färre rader", "fewer rows"),
            (_, Some(Rule::Repeats)) => words("upprepade rader", "repeated rows"),
            (_, Some(Rule::Swaps)) => words("omkastade kolumner", "swapped columns"),
            (_, Some(Rule::Types)) => words("andra typer eller enheter", "other types or units"),
            (_, Some(Rule::Wording)) => words("ny text runt tabellen", "new text around the table"),
            (_, Some(Rule::EmptyCells)) => words("tomma celler", "empty cells"),
            (_, Some(Rule::Magnitudes)) => words("ovanliga tal", "unusual numbers"),
            (_, Some(Rule::Encoding)) => words("förvanskade bokstäver", "garbled letters"),
            (_, Some(Rule::Damage)) => words("skadad fil", "a damaged file"),
            (_, Some(Rule::Outdated)) => words("gammal export", "an old export"),
            (_, Some(Rule::Period)) => words("en annan period", "another period"),
            _ => words("kan ersätta eller upprepa andra data", "it may undo or repeat other data"),
        }
    }

    /// Returns it as a warning about the file `name`.
    pub fn finding(&self, name: &str, language: Language) -> Finding {
        let (rule, remedy) = match self.kind {
            ConcernKind::Privacy => (
                "file-content",
                words(
                    "ta bort det som inte ska publiceras",
                    "remove anything that must not be public",
                ),
            ),
            ConcernKind::FailedExport => (
                "failed-export",
                words("rätta exporten och kör den igen", "fix the export and run it again"),
            ),
            ConcernKind::PartialTable => (
                PARTIAL_TABLE,
                words("dela en export med alla rader", "share an export that has all rows"),
            ),
            ConcernKind::Redaction => (
                "redaction",
                words(
                    "rätta exporten eller reglerna för maskering",
                    "correct the export or the redaction rules",
                ),
            ),
            ConcernKind::SharpChange => (
                "sharp-change",
                words(
                    "kontrollera att ändringen är avsiktlig",
                    "check that the change is intended",
                ),
            ),
        };
        finding(rule, name, in_language(&self.message, language), words("", ""), remedy, language)
    }
}

/// The tables of an edition, without their cells. The first is the main table.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shape<'a> {
    pub(crate) outlines: &'a [TableOutline],
    /// Empty for an edition of release 0.1.0.
    pub(crate) schemas: &'a [TableSchema],
}

impl<'a> Shape<'a> {
    pub(crate) fn of(file: &'a ReadFile) -> Self {
        Self { outlines: &file.edition.tables, schemas: file.schemas() }
    }

    /// Returns the column names of a table, in lower case.
    pub(crate) fn columns(&self, table: usize) -> BTreeSet<String> {
        let outlined = self.outlines.get(table).into_iter().flat_map(|outline| &outline.columns);
        let described = self.schemas.get(table).into_iter().flat_map(|schema| &schema.columns);
        let described = described.flat_map(|column| column.header.iter().chain([&column.name]));
        outlined.map(|column| &column.name).chain(described).map(|name| folded(name)).collect()
    }

    pub(crate) fn has_rows(&self) -> bool {
        self.outlines.iter().any(|table| table.rows > 0)
    }

    /// Returns whether some table has one of these columns.
    pub(crate) fn has_any_column(&self, names: &BTreeSet<String>) -> bool {
        let mut tables = 0..self.schemas.len().max(self.outlines.len());
        tables.any(|table| !self.columns(table).is_disjoint(names))
    }

    /// Returns the warning that one of the tables is only a page of an API.
    pub(crate) fn partial(&self) -> Option<&Sentence> {
        let mut warnings = self.schemas.iter().flat_map(|table| &table.warnings);
        warnings
            .find(|warning| warning.is(WarningCode::PartialTable))
            .map(|warning| &warning.message)
    }

    fn follows(&self, specification: &Specification) -> bool {
        let definition = &specification.definition;
        self.schemas.iter().any(|table| definition.mapping(table).is_usable(definition))
    }
}

pub(super) fn folded(name: &str) -> String {
    name.trim().to_lowercase()
}

/// Returns the privacy findings of a file as concerns.
pub(crate) fn privacy(findings: &[dela_tables::Finding]) -> Vec<Concern> {
    let concern = |found: &dela_tables::Finding| {
        Concern::with_message(ConcernKind::Privacy, found.message.clone())
    };
    findings.iter().take(PRIVACY_FINDINGS_MAX).map(concern).collect()
}

/// Only a person who replaces the rules is shown this, so it may quote the rule's values.
pub(super) fn ended_rule(rule: &dela_tables::redaction::Rule) -> Concern {
    let Sentence { swedish, english } = rule.describe();
    Concern::new(
        ConcernKind::Redaction,
        format!("De nya reglerna saknar den här, så dess rader skulle visas: {swedish}."),
        format!("The new rules lack this one, so its rows would be shown: {english}."),
    )
}

pub(crate) fn restored_under_new_rules() -> Concern {
    Concern::new(
        ConcernKind::Redaction,
        "Filen har maskerats efter dagens regler. Dess tidigare utgåvor ligger kvar i papperskorgen.",
        "The file was redacted by today's rules. Its former editions stay in the trash.",
    )
}

pub(super) fn untested_editions() -> Concern {
    Concern::new(
        ConcernKind::Redaction,
        "Tidigare utgåvor har inte prövats, och kan ha raderna. De slutar visas om regeln läggs till ändå.",
        "The earlier editions were not tested, and may have such rows. They stop being public if you add \
         the rule anyway.",
    )
}

pub(crate) fn redaction(message: &Sentence) -> Concern {
    Concern::with_message(ConcernKind::Redaction, message.clone())
}

/// Returns the concern about a link to a file that has redaction rules.
pub(crate) fn redacted_link() -> Concern {
    Concern::new(
        ConcernKind::Redaction,
        "Filen ska maskeras, men datamängden länkar till originalet. Ta bort länken och använd en schemalagd hämtning.",
        "The file must be redacted, but its dataset links to the original. Remove the link, and use a job.",
    )
}

fn sentence(swedish: &str, english: &str) -> Sentence {
    Sentence { swedish: swedish.to_owned(), english: english.to_owned() }
}

/// Returns the privacy finding for bytes that the agency has removed as personal data.
pub(crate) fn removed_before() -> dela_tables::Finding {
    dela_tables::Finding {
        table: 0,
        column: None,
        message: sentence(
            "Samma fil har tidigare tagits bort eftersom den innehöll personuppgifter.",
            "The same file was removed earlier because it contained personal data.",
        ),
        remedy: sentence("Publicera en rättad fil i stället.", "Share a corrected file instead."),
    }
}

/// Returns the privacy finding for going back to an edition that shows more than the newest.
pub(crate) fn hidden_since() -> dela_tables::Finding {
    dela_tables::Finding {
        table: 0,
        column: None,
        message: sentence(
            "Utgåvan har rader eller celler som senare utgåvor av den maskerade filen saknar.",
            "The edition has rows or cells that later editions of the redacted file lack.",
        ),
        remedy: sentence(
            "Kontrollera att de inte har dolts avsiktligt.",
            "Check that they were not hidden on purpose.",
        ),
    }
}

/// Returns the concern about a file that is empty, a web page or an error.
pub(crate) fn failure(content: ContentKind) -> Option<Concern> {
    let (swedish, english) = match content {
        ContentKind::Empty => ("Filen är tom.", "The file is empty."),
        ContentKind::WebPage => (
            "Filen är en webbsida, till exempel en inloggningssida.",
            "The file is a web page, such as a login page.",
        ),
        ContentKind::ErrorDocument => {
            ("Filen är ett felmeddelande.", "The file is an error message.")
        }
        ContentKind::EmptyList
        | ContentKind::Structured
        | ContentKind::BrokenOff
        | ContentKind::Other => return None,
    };
    Some(Concern::new(ConcernKind::FailedExport, swedish, english))
}

/// Returns whether a file is a web page without a table, although its name promises data.
pub(crate) fn is_misnamed_page(name: &str, new: &Shape<'_>, content: ContentKind) -> bool {
    const DATA_EXTENSIONS: [&str; 12] = [
        "csv", "tsv", "json", "jsonl", "geojson", "px", "xls", "xlsx", "ods", "parquet", "gpkg",
        "zip",
    ];
    let extension = name.rsplit_once('.').map(|(_, extension)| extension.to_lowercase());
    let promises_data =
        extension.is_some_and(|extension| DATA_EXTENSIONS.contains(&extension.as_str()));
    promises_data && content == ContentKind::WebPage && new.outlines.is_empty()
}

/// Returns the concern about a table that has lost both its rows and its header.
pub(super) fn only_another_header() -> Concern {
    Concern::new(
        ConcernKind::FailedExport,
        "Filen har inga rader, och andra rubriker än förra utgåvan. Dess radbrytningar kan ha försvunnit.",
        "The file has no rows, and another header than the previous edition. Its line breaks may have \
         been lost, as with `curl -d` in place of `--data-binary`.",
    )
}

/// Returns the concern about a new file that has the bytes of another.
pub(super) fn copy_of(original: &str) -> Concern {
    Concern::new(
        ConcernKind::SharpChange,
        format!("Filen är en kopia av {original}, så raderna skulle räknas två gånger."),
        format!("The file is a copy of {original}, so its rows would be counted twice."),
    )
}

/// Returns the concern about a file that has nothing of the expected table.
pub(super) fn nothing_left() -> Concern {
    Concern::new(
        ConcernKind::FailedExport,
        "Filen har inga rader och ingen av den förra utgåvans kolumner.",
        "The file has no rows, and none of the previous edition's columns.",
    )
}

/// Returns the concern about a first edition that may be an error message.
pub(super) fn only_a_line() -> Concern {
    Concern::new(
        ConcernKind::FailedExport,
        "Filen har bara en rad text, som kan vara ett felmeddelande.",
        "The file has only a line of text, which may be an error message.",
    )
}

/// Returns a concern if a table ends with an error message.
pub(crate) fn broken_off(new: &Shape<'_>, content: ContentKind) -> Option<Concern> {
    (content == ContentKind::BrokenOff && !new.outlines.is_empty()).then(|| {
        Concern::new(
            ConcernKind::SharpChange,
            "Filen slutar med ett felmeddelande, så rader kan saknas.",
            "The file ends with an error message, so rows may be missing.",
        )
    })
}

/// Returns a concern if a file is a page of an API, unless the previous edition was one too.
pub(crate) fn partial(old: Option<&Shape<'_>>, new: &Shape<'_>) -> Option<Concern> {
    if old.and_then(Shape::partial).is_some() {
        return None;
    }
    let message = new.partial()?;
    Some(Concern::with_message(ConcernKind::PartialTable, message.clone()))
}

/// Returns a concern for each specification that the file has stopped following.
pub(super) fn left_specifications(
    old: &Shape<'_>,
    new: &Shape<'_>,
    specifications: &[Arc<Specification>],
) -> Vec<Concern> {
    if new.schemas.is_empty() {
        return Vec::new();
    }

    let no_longer_followed = specifications
        .iter()
        .filter(|specification| old.follows(specification) && !new.follows(specification));
    let concern = |specification: &Arc<Specification>| {
        Concern::new(
            ConcernKind::SharpChange,
            format!("Filen följer inte längre specifikationen ”{}”.", specification.title),
            format!("The file no longer fits the specification \"{}\".", specification.title),
        )
    };
    no_longer_followed.map(concern).collect()
}

/// Returns the concern about a table whose contract has none.
pub(super) fn not_comparable() -> Concern {
    Concern::new(
        ConcernKind::SharpChange,
        "Det finns ingen godkänd tabell att jämföra filen med.",
        "There is no approved table to compare the file with.",
    )
}

/// Returns the concern about a part whose rows begin late or end early.
pub(super) fn short_period(part: &DatedPart) -> Concern {
    let period = period_label(part.period);
    let [first, last] = part.covered.iso_days();
    let concern = Concern::new(
        ConcernKind::SharpChange,
        format!("Filen har bara en del av {period}: raderna gäller {first} till {last}."),
        format!("The file has only a part of {period}: its rows are from {first} to {last}."),
    );
    Concern { rule: Some(Rule::Rows), period: Some(period), ..concern }
}

/// Returns the concern about a part that has no rows for some days in the middle of its period.
pub(super) fn gap_in_period(gap: DayRange) -> Concern {
    let [first, last] = gap.iso_days();
    let concern = Concern::new(
        ConcernKind::SharpChange,
        format!(
            "Filen har inga rader från {first} till {last}. Tabellens andra filer har inget sådant uppehåll."
        ),
        format!(
            "The file has no rows from {first} to {last}. The table's other files have no such gap."
        ),
    );
    Concern { rule: Some(Rule::Rows), ..concern }
}

/// Returns the concern about a part whose period these others have.
pub(super) fn doubled_period(part: &DatedPart, others: &[String]) -> Concern {
    let period = period_label(part.period);
    let names = others[..others.len().min(NAMED_PARTS_MAX)].join(", ");
    let concern = Concern::new(
        ConcernKind::SharpChange,
        format!(
            "Tabellen har redan {period}, i {names}. Med båda filerna kan rader räknas två gånger."
        ),
        format!(
            "The table already has {period}, in {names}. With both files, rows may be counted twice."
        ),
    );
    // It can take the place of only one part.
    let other_part = if let [only] = others { Some(only.clone()) } else { None };
    Concern { rule: Some(Rule::Repeats), period: Some(period), other_part, ..concern }
}

/// Returns the reason that the last edition of a period in `file` is held.
pub(crate) fn closed_period(file: &str, period: Option<DayRange>, shares_rows: bool) -> Concern {
    let period = period.map(period_label);
    let lost_in_swedish = period.as_deref().unwrap_or("sina tidigare rader");
    let lost_in_english = period.as_deref().unwrap_or("its earlier rows");
    let (swedish_advice, english_advice) = if shares_rows {
        (
            " Några av raderna finns också i den nya perioden. Ladda ner den och ladda upp den utan dem, annars räknas de två gånger.",
            " Some of its rows are in the new period too. Download it and upload it without them, or they count twice.",
        )
    } else {
        ("", "")
    };

    let concern = Concern::new(
        ConcernKind::SharpChange,
        format!(
            "{file} har inte längre {lost_in_swedish}. Periodens sista utgåva sparas tills den publiceras som en del av tabellen eller raderas.{swedish_advice}"
        ),
        format!(
            "{file} no longer has {lost_in_english}. The last edition of that period is kept until it is published as a part of the table, or discarded.{english_advice}"
        ),
    );
    Concern { rule: Some(Rule::Period), period, ..concern }
}

/// Returns the concern about a file whose last row may be a total that is not recognised as one.
pub(super) fn missing_total() -> Concern {
    let concern = Concern::new(
        ConcernKind::SharpChange,
        "Tabellens filer slutar med en summarad, men ingen hittades i den här. Kontrollera den sista raden.",
        "The table's files end with a row of totals, but none was found in this one. Check its last row.",
    );
    Concern { rule: Some(Rule::Damage), ..concern }
}

/// Returns the concern that follows from leaving out a row of totals.
pub(crate) fn text_below_table() -> Concern {
    let concern = Concern::new(
        ConcernKind::SharpChange,
        "Tabellen slutar före sin summarad.",
        "The table ends before its row of totals.",
    );
    Concern { rule: Some(Rule::Wording), ..concern }
}

/// Returns the concern about a part whose dates and name show no period.
pub(super) fn unknown_period() -> Concern {
    let concern = Concern::new(
        ConcernKind::SharpChange,
        "Varken filens datum eller dess namn visar vilken period den gäller.",
        "Neither the file's dates nor its name show which period it covers.",
    );
    Concern { rule: Some(Rule::Period), ..concern }
}

/// Returns the concern about a file that covers some of the same days as these others.
pub(crate) fn repeated_period(names: &str) -> Concern {
    Concern::new(
        ConcernKind::SharpChange,
        format!(
            "Det finns redan rader för samma tid i {names}. Rader som finns i båda räknas två \
             gånger. Ersätt eller ta bort den gamla filen, eller ta bort raderna ur den nya."
        ),
        format!(
            "There are already rows for the same period in {names}. Rows that are in both are \
             counted twice. Replace or remove the old file, or delete those rows from the new one."
        ),
    )
}

/// Returns the concern about a job that used to publish only the first page of its source.
pub(crate) fn more_pages() -> Concern {
    Concern::new(
        ConcernKind::SharpChange,
        "Källan har fler sidor än jobbet har hämtat hittills. Kontrollera att alla rader får publiceras.",
        "The source has more pages than the job has fetched so far. Check that all its rows may be published.",
    )
}

/// Returns the concern about a published change whose details were not kept, as in release 0.3.0.
pub(super) fn unspecified_change() -> Concern {
    Concern::new(
        ConcernKind::SharpChange,
        "Filen skiljer sig mycket från den senast godkända utgåvan.",
        "The file differs sharply from the last approved edition.",
    )
}

/// Returns the concern about a job's file that would replace somebody else's edition.
pub(crate) fn overruled() -> Concern {
    Concern::new(
        ConcernKind::SharpChange,
        "Någon har ändrat eller tagit bort filen sedan hämtningen publicerade den. Den nya \
         utgåvan kan göra ändringen ogjord.",
        "Somebody has changed or removed the file since its job published it. The new edition \
         may undo that.",
    )
}

/// Returns the concern about a job's file after a removal for personal data.
pub(crate) fn after_personal_data() -> Concern {
    Concern::new(
        ConcernKind::Privacy,
        "En tidigare utgåva togs bort på grund av personuppgifter. Kontrollera att de är borta.",
        "An earlier edition was removed because of personal data. Check that they are gone.",
    )
}

/// Returns the concern about a folder's file that is older than the published one.
pub(crate) fn older_file() -> Concern {
    Concern::new(
        ConcernKind::SharpChange,
        "Den nyaste filen i mappen är äldre än den som publicerades senast.",
        "The newest file in the folder is older than the one that was last published.",
    )
}
