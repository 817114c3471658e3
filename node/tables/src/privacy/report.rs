//! Turns the results of the privacy check into findings and warnings.
//!
//! Invariant: every name in a message is masked, and the number of messages is bounded.

use std::collections::BTreeSet;

use super::tally::Hit;
use super::{PrivacyReport, mask_identity_numbers};
use crate::limits::NOTES_MAX;
use crate::privacy::findings::Finding;
use crate::read::{workbook, zip};
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};

/// How many unchecked files a warning names.
const NAMES_SHOWN_MAX: usize = 5;

/// Fragments of the paths inside office documents, with a Swedish and an English description.
const SECTIONS: [(&str, &str, &str); 10] = [
    ("pivotCache", "en pivottabells sparade källdata", "the cache of a pivot table"),
    ("externalLink", "sparade data från en länkad arbetsbok", "the cache of a linked workbook"),
    ("omment", "kommentarer", "comments"),
    ("header", "ett sidhuvud", "a page header"),
    ("footer", "en sidfot", "a page footer"),
    ("footnotes", "fotnoter", "footnotes"),
    ("docProps/", "dokumentegenskaperna", "the document properties"),
    ("drawings/", "en textruta eller figur", "a text box or a shape"),
    ("charts/", "ett diagram", "a chart"),
    ("xl/workbook.xml", "namnet på ett blad eller område", "the name of a sheet or a range"),
];

/// A location in a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Place {
    /// The masked path through the archives. Empty for the file itself.
    path: String,
    /// The masked path of a part of an office document.
    part: String,
    section: Option<Sentence>,
}

impl Place {
    /// Returns the place of an archive's member, or of a part of an office document.
    pub(super) fn member(&self, name: &str, is_part: bool) -> Self {
        let masked = excerpt(&mask_identity_numbers(name));
        if !is_part {
            return Self { path: join(&self.full_path(), &masked), ..Self::default() };
        }
        let section = SECTIONS.iter().find(|(fragment, ..)| name.contains(fragment));
        let section = section.map(|(_, swedish, english)| say(*swedish, *english));
        Self { path: self.full_path(), part: masked, section }
    }

    /// Returns the place of the file names and comments in this archive.
    pub(super) fn names(&self) -> Self {
        let section =
            say("arkivets filnamn eller kommentarer", "the archive's file names or comments");
        Self { section: Some(section), ..self.clone() }
    }

    fn full_path(&self) -> String {
        join(&self.path, &self.part)
    }

    /// Returns the subject of a sentence about the file at this place.
    fn subject(&self) -> Sentence {
        match &self.path {
            path if path.is_empty() => say("Filen", "The file"),
            path => sentence!("Filen ”{path}” i arkivet", "The archived file “{path}”"),
        }
    }

    /// Returns the end of a sentence that says where in this file something begins.
    fn describe_location(&self, line: Option<usize>) -> Sentence {
        match (&self.section, line) {
            (Some(section), _) => {
                say(format!(" i {}", section.swedish), format!(" in {}", section.english))
            }
            (None, Some(line)) => {
                sentence!(", med början på rad {line}", ", starting at line {line}")
            }
            (None, None) if self.part.is_empty() => Sentence::default(),
            (None, None) => {
                say(format!(" i delen ”{}”", self.part), format!(" in its part “{}”", self.part))
            }
        }
    }
}

fn join(parent: &str, name: &str) -> String {
    let slash = if parent.is_empty() || name.is_empty() { "" } else { "/" };
    format!("{parent}{slash}{name}")
}

/// The reason why a file in a checkable format was only partly checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Gap {
    TooLarge,
    TooDeep,
    TooManyFiles,
    Damaged,
    Locked,
    Aborted,
}

impl Gap {
    fn finding(self, place: &Place) -> Finding {
        let (swedish, english) = match self {
            Self::TooLarge => ("den är för stor i uppackat skick", "it is too large when unpacked"),
            Self::TooDeep => ("den ligger i för många arkiv", "it is nested in too many archives"),
            Self::TooManyFiles => ("den innehåller för många filer", "it contains too many files"),
            Self::Damaged => ("den är skadad", "it is damaged"),
            Self::Locked => (
                "den är krypterad, skadad eller packad med en ovanlig metod",
                "it is encrypted, damaged or compressed with an unsupported method",
            ),
            Self::Aborted => (
                "kontrollen avbröts, troligen för att filen är för stor eller för komplex",
                "the check was aborted, probably because the file is too large or too complex",
            ),
        };

        let Sentence { swedish: filen, english: file } = place.subject();
        finding(
            sentence!(
                "{filen} kunde inte sökas igenom helt efter personnummer: {swedish}.",
                "{file} could not be fully checked for personal identity numbers: {english}."
            ),
            say(
                "Kontrollera innehållet själv, eller spara det som mindre, okrypterade filer.",
                "Check the content yourself, or save it as smaller, unencrypted files.",
            ),
        )
    }
}

pub(super) fn aborted() -> Finding {
    Gap::Aborted.finding(&Place::default())
}

fn finding(message: Sentence, remedy: Sentence) -> Finding {
    Finding { table: 0, column: None, message, remedy }
}

/// The results so far.
#[derive(Debug, Default)]
pub(super) struct Log {
    findings: Vec<Finding>,
    /// How many findings did not fit.
    omitted: usize,
    has_gap: bool,
    /// The identity numbers that have been reported.
    numbers: BTreeSet<u64>,
    /// The first paths of files in an unsupported format, and how many there are.
    unsupported: Vec<String>,
    unsupported_count: usize,
    /// Whether a URL has digits that could be an identity number.
    has_number_in_url: bool,
}

impl Log {
    fn add(&mut self, finding: Finding) {
        if self.findings.contains(&finding) {
            return;
        }
        if self.findings.len() < NOTES_MAX {
            self.findings.push(finding);
        } else {
            self.omitted += 1;
        }
    }

    pub(super) fn add_file_name(&mut self) {
        self.add(finding(
            say(
                "Filens namn innehåller ett personnummer.",
                "The name of the file contains a personal identity number.",
            ),
            say("Byt namn på filen.", "Rename the file."),
        ));
    }

    /// Reports identity numbers. If `text` is given, their positions are byte offsets in it.
    pub(super) fn add_numbers(&mut self, place: &Place, hits: Vec<Hit>, text: Option<&str>) {
        self.add_numbers_at(place, hits, |at| {
            Some(1 + text?.bytes().take(at).filter(|byte| *byte == b'\n').count())
        });
    }

    /// Like [`Self::add_numbers`], with a function that finds the line of a position.
    pub(super) fn add_numbers_at(
        &mut self,
        place: &Place,
        mut hits: Vec<Hit>,
        line_of: impl FnOnce(usize) -> Option<usize>,
    ) {
        self.has_number_in_url |= hits.iter().any(|hit| hit.is_in_url);
        hits.retain(|hit| !hit.is_in_url);

        let Some(first_position) = hits.iter().map(|hit| hit.position).min() else { return };
        hits.sort_unstable_by_key(|hit| hit.number);
        hits.dedup_by_key(|hit| hit.number);
        let count = hits.len();
        self.numbers.extend(hits.iter().map(|hit| hit.number));
        let location = place.describe_location(line_of(first_position));
        let Sentence { swedish: filen, english: file } = place.subject();
        let numbers = if count == 1 { "number" } else { "numbers" };
        self.add(finding(
            say(
                format!("{filen} innehåller {count} personnummer{}.", location.swedish),
                format!("{file} contains {count} personal identity {numbers}{}.", location.english),
            ),
            say(
                "Ta bort numren. De kan också finnas i rubriker, fotnoter och dolda delar.",
                "Delete the numbers. They can also be in headings, footnotes and hidden parts.",
            ),
        ));
    }

    /// Reports a database from which deleted rows can be recovered.
    pub(super) fn add_deleted_rows(&mut self, place: &Place) {
        let Sentence { swedish: filen, english: file } = place.subject();
        self.add(finding(
            sentence!(
                "{filen} innehåller borttagna rader som går att återskapa.",
                "{file} contains deleted rows that can be recovered."
            ),
            say(
                "Exportera lagren till en ny fil, eller komprimera databasen (VACUUM) så försvinner \
                 de.",
                "Export the layers to a new file, or compact the database (VACUUM).",
            ),
        ));
    }

    pub(super) fn has_reported(&self, number: u64) -> bool {
        self.numbers.contains(&number)
    }

    pub(super) fn add_gap(&mut self, place: &Place, gap: Gap) {
        self.has_gap = true;
        self.add(gap.finding(place));
    }

    pub(super) fn add_unsupported(&mut self, place: &Place) {
        self.unsupported_count += 1;
        if self.unsupported.len() < NAMES_SHOWN_MAX {
            self.unsupported.push(place.full_path());
        }
    }

    /// Reports a workbook whose hidden content is unknown because it gave no tables.
    pub(super) fn add_refusal(&mut self, refusal: &Refusal) {
        if *refusal == workbook::all_hidden() {
            self.add(finding(
                say(
                    "Alla blad med innehåll i arbetsboken är dolda.",
                    "All sheets with content in the workbook are hidden.",
                ),
                say("Ta bort de dolda bladen, eller visa dem.", "Delete or unhide the sheets."),
            ));
        } else if *refusal == zip::broken() && !self.has_gap {
            self.add_gap(&Place::default(), Gap::Damaged);
        }
    }

    /// Returns the report, which begins with the findings in the tables.
    pub(super) fn into_report(self, mut findings: Vec<Finding>) -> PrivacyReport {
        let mut warnings = Vec::from_iter(self.unsupported_format_warning());
        if self.has_number_in_url {
            warnings.push(say(
                "En webbadress i filen har siffror som kan vara ett personnummer. Kontrollera \
                 adresserna själv.",
                "A URL in the file has digits that could be a personal identity number. Check the \
                 URLs yourself.",
            ));
        }

        findings.extend(self.findings);
        if let omitted @ 1.. = self.omitted {
            findings.push(finding(
                sentence!(
                    "Ytterligare fynd som inte visas: {omitted}.",
                    "Further findings that are not listed: {omitted}."
                ),
                say("Åtgärda de första och försök igen.", "Fix the first ones and try again."),
            ));
        }
        PrivacyReport { findings, warnings }
    }

    fn unsupported_format_warning(&self) -> Option<Sentence> {
        // The file itself has an empty path.
        let first_path = self.unsupported.first()?;
        if first_path.is_empty() && self.unsupported_count == 1 {
            return Some(say(
                "Filen har ett format eller inbäddat innehåll som inte kan sökas igenom efter \
                 personnummer. Kontrollera den själv.",
                "The file has a format or embedded content that cannot be checked for personal \
                 identity numbers. Check it yourself.",
            ));
        }
        let names = self.unsupported.iter().filter(|name| !name.is_empty());
        let mut names = names.map(String::as_str).collect::<Vec<_>>().join(", ");
        if let more @ 1.. = self.unsupported_count - self.unsupported.len() {
            names = format!("{names} (+{more})");
        }
        Some(sentence!(
            "Delar av filen har format som inte kan sökas igenom efter personnummer: {names}. \
             Kontrollera dem själv.",
            "Parts of the file have formats that cannot be checked for personal identity numbers: \
             {names}. Check them yourself."
        ))
    }
}
