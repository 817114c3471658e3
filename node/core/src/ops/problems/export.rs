//! The problem that the national portal would reject the agency's export, or a part of it.

use std::time::{Duration, Instant};

use dela_catalogue::check::{self, CheckOptions};
use dela_catalogue::export::national::Export;
use dela_catalogue::import::{self, ImportOptions};
use dela_catalogue::rdf::Format;
use dela_protocol::api::Severity;
use dela_protocol::record::Position;
use parking_lot::Mutex;

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::query::{Index, IndexError};
use crate::site::details::{Details, Field};
use crate::site::national;

pub(crate) const KIND: &str = "export";

/// The subject of the problem that the agency's details are incomplete.
pub(super) const SETUP: &str = "setup";

/// The entries that are validated together. Their export stays within the size limit of an import.
const BATCH: usize = 100;

/// A validation that takes longer is repeated only after a pause, of a hundred times as long.
const QUICK: Duration = Duration::from_millis(100);

pub(crate) type LastCheck = Mutex<Option<Checked>>;

#[derive(Debug)]
pub(crate) struct Checked {
    export: Export,
    position: Option<Position>,
    kept_until: Instant,
    error: Option<String>,
}

pub(crate) fn find(
    index: &Index,
    details: &Details,
    last: &LastCheck,
    say: Localiser,
) -> Result<Option<Problem>, IndexError> {
    index.ensure_recovered()?;
    if details.get(Field::Licence) == Some(national::NO_PORTAL)
        || index.own_datasets()?.next().is_none()
    {
        return Ok(None);
    }

    let export = national::export(index, index.own(), details, "https://node.example".to_owned())?;
    // Until the agency has chosen to deliver there, that is only a suggestion.
    if !export.is_cc0 {
        return Ok(None);
    }

    let mut missing_details = Vec::new();
    if export.number.is_none() {
        missing_details.push(say.of("organisationsnummer", "organisation number"));
    }
    if export.agency.kind.is_none() {
        missing_details.push(say.of("typ av organisation", "type of organisation"));
    }
    if !missing_details.is_empty() {
        let missing = missing_details.join(", ");
        let cause = say.of(
            format!("Uppgifter för dataportal.se saknas: {missing}."),
            format!("Details for dataportal.se are missing: {missing}."),
        );
        let remedy = say.of(
            "Fyll i dem, eller ange att ni inte levererar dit. Sidan är `/share/setup`.",
            "Enter them, or state that you do not deliver there. The page is `/share/setup`.",
        );
        return Ok(Some(Problem::new(KIND, SETUP, cause, remedy)));
    }

    Ok(cached_first_error(index, export, last)?.map(|error| {
        let cause = say.of(
            "Exporten till dataportal.se följer inte DCAT-AP-SE.",
            "The export for dataportal.se is not valid DCAT-AP-SE.",
        );
        let remedy = say.of(
            "Komplettera beskrivningarna. Spara `/datasets/dcat`, så visar `dela check` alla fel.",
            "Complete the descriptions. Save `/datasets/dcat`, and `dela check` lists all errors.",
        );
        Problem::new(KIND, "invalid", cause, remedy).with_detail(error)
    }))
}

/// Like [`first_error`], but reuses the last result until the export may have changed.
fn cached_first_error(
    index: &Index,
    export: Export,
    last: &LastCheck,
) -> Result<Option<String>, IndexError> {
    let mut last = last.lock();
    let position = index.own_position()?;
    let begun = Instant::now();
    if let Some(checked) = &*last
        && checked.export == export
        && (checked.position == position || begun < checked.kept_until)
    {
        return Ok(checked.error.clone());
    }

    // A slow validation is not repeated for a hundred times as long, even if the catalogue changes.
    let error = first_error(index, &export)?;
    let kept_until = begun + begun.elapsed().saturating_sub(QUICK) * 100;
    *last = Some(Checked { export, position, kept_until, error: error.clone() });
    Ok(error)
}

/// Writes the export, and validates it as a portal would read it.
fn first_error(index: &Index, export: &Export) -> Result<Option<String>, IndexError> {
    let (mut descriptions, files) = national::entries(index, &export.agency.id)?;
    for (descriptions, files) in descriptions.chunks_mut(BATCH).zip(files.chunks(BATCH)) {
        let bytes = export.catalogue(descriptions, files).write(Format::NTriples);
        let entries = match import::read(&bytes, &ImportOptions::default(), &export.agency.id) {
            Ok(read) => read.entries,
            Err(error) => return Ok(Some(error.to_string())),
        };

        let mut findings = entries.iter().flat_map(|entry| {
            check::description(entry.kind, &entry.description, CheckOptions::default())
        });
        if let Some(error) = findings.find(|finding| finding.severity == Severity::Error) {
            let subject = quoted(&error.subject);
            return Ok(Some(format!("{subject}: {}; {}", error.message, error.remedy)));
        }
    }
    Ok(None)
}
