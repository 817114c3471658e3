//! Warnings in publication reports, other than validation findings, in Swedish and English.

use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::{Finding, Severity};

use crate::publish::PublishError;

/// Returns a dry run's finding that the import would be refused for shrinking the catalogue, or
/// `None` for any other error.
pub(crate) fn shrink_refusal(shrink: &PublishError, language: Language) -> Option<Finding> {
    let PublishError::Shrink { before, after, withdrawn } = shrink else { return None };
    let warning = finding(
        "shrink",
        words("filen", "the file").text(language),
        localised(
            language,
            format!(
                "filen har {after} datamängder och {before} är publicerade: {withdrawn} skulle \
                 avpubliceras, och importen skulle avvisas"
            ),
            format!("{shrink}: the import would be refused"),
        ),
        words(
            "en källa som bara svarar med hälften ska inte avpublicera den andra hälften",
            "an incomplete export must not withdraw the datasets that it omits",
        ),
        words(
            "importera filen med --allow-shrink om den är fullständig",
            "if the file is complete, import it with --allow-shrink",
        ),
        language,
    );
    Some(Finding { severity: Severity::Error, ..warning })
}

/// Returns the warning that a repeated request left an edited description as it is.
pub(crate) fn edit_kept(iri: &str, language: Language) -> Finding {
    finding(
        "edit-kept",
        iri,
        localised(
            language,
            "beskrivningen har ändrats sedan samma fält senast skickades, och ändringen behölls"
                .to_owned(),
            "the description was edited after these fields were last sent, and the edit was kept"
                .to_owned(),
        ),
        words("en upprepad begäran delar bara filen", "a repeated request only shares the file"),
        words("ändra beskrivningen med `dela edit`", "change the description with `dela edit`"),
        language,
    )
}

/// Returns the warning that a source will overwrite a manual change to an entry.
pub(crate) fn overwritten_by_source(source: &str, iri: &str, language: Language) -> Finding {
    finding(
        "kept-by-source",
        iri,
        localised(
            language,
            format!("posten kommer från källan {source}, som kommer att skriva över ändringen"),
            format!(
                "the entry is harvested from the source {source}, which will overwrite this \
                 change"
            ),
        ),
        words(
            "det som ändras för hand gäller bara tills källan läses nästa gång",
            "manual changes last only until the source is next harvested",
        ),
        words(
            "ändra den där källan hämtar den, eller ta bort källan",
            "change the entry in the source catalogue, or remove the source",
        ),
        language,
    )
}

/// Returns the warning that some entries in a file were skipped, because sources own them.
pub(crate) fn skipped_source_entries(entries: u64, language: Language) -> Finding {
    finding(
        "kept-by-source",
        words("filen", "the file").text(language),
        localised(
            language,
            format!("{entries} av dess poster kommer från en källa och förblir som de är där"),
            format!("{entries} of its entries are harvested from a source and are left unchanged"),
        ),
        words(
            "bara en kan bestämma över en post, annars ändrar den ena vad den andra har gjort",
            "an entry is managed in one place only, so that updates do not overwrite each other",
        ),
        words(
            "ta först bort källan, om filen ska ersätta den",
            "remove the source first if the file is meant to replace it",
        ),
        language,
    )
}

/// Creates a finding with the severity of a warning.
pub(crate) fn finding(
    rule: &str,
    subject: &str,
    message: String,
    why: Words,
    remedy: Words,
    language: Language,
) -> Finding {
    Finding {
        severity: Severity::Warning,
        rule: rule.to_owned(),
        subject: subject.to_owned(),
        path: None,
        line: None,
        message,
        why: why.text(language).to_owned(),
        remedy: remedy.text(language).to_owned(),
    }
}

/// Returns the message that is in `language`.
pub(crate) fn localised(language: Language, swedish: String, english: String) -> String {
    if language == Language::Swedish { swedish } else { english }
}
