//! The texts of the warnings about a combined table's rows, missing files and licences.
//!
//! Invariant: there is at most one warning of each kind, and it names only a few publishers.

use std::collections::BTreeSet;

use dela_protocol::time::Timestamp;
use dela_tables::basis::Scope;
use dela_tables::{Warning, WarningCode};

use super::table::{Absence, CombinedTable, SkippedFile};
use crate::basis::messages::{append, sentence, warning_naming};
use crate::query::specifications::Participant;

/// The warnings about some rows, in Swedish and English. `{}` stands for their publishers.
pub(super) const ABOUT_ROWS: [(WarningCode, &str, &str); 14] = [
    (
        WarningCode::ListedAndPublished,
        "En datamängd från {} är både listad av en medlem och publicerad av en annan. Båda är med.",
        "A dataset from {} is listed by one member and published by another, and both are included.",
    ),
    (
        WarningCode::ListingsDiffer,
        "Två medlemmar listar samma datamängd från {} med olika filer. Bara den som listades först är med.",
        "Two members list the same dataset from {} with different files. Only the first listing is included.",
    ),
    (
        WarningCode::OverlappingPeriods,
        "Flera filer från {} verkar gälla samma period, så rader kan finnas med två gånger.",
        "Several files from {} appear to cover the same period, so rows may be included twice.",
    ),
    (
        WarningCode::RepeatedRows,
        "Samma rader förekommer flera gånger hos {}, och alla är med.",
        "The same rows occur more than once at {}, and all are included.",
    ),
    (
        WarningCode::SharedRows,
        "Samma rader verkar finnas hos flera utgivare, och alla är med: {}.",
        "Several publishers appear to have the same rows, and all are included: {}.",
    ),
    (
        WarningCode::Duplicates,
        "Rader från {} har samma nyckel som en tidigare rad, och alla är med. Kolumnen duplicate visar vilka.",
        "Rows from {} have the same key as an earlier row, and all are included. The column duplicate marks them.",
    ),
    (
        WarningCode::SummaryTable,
        "En tabell från {} verkar vara en sammanställning av andra rader, och båda är med.",
        "A table from {} appears to be a summary of other rows, and both are included.",
    ),
    (
        WarningCode::OtherUnit,
        "Tal från {} har en annan enhet och ingår inte i summor.",
        "Numbers from {} have another unit, and are left out of sums.",
    ),
    (
        WarningCode::UnitDoubtful,
        "En fil eller beskrivning från {} nämner en annan enhet. Beloppen är inte omräknade.",
        "A file or description from {} mentions another unit. The amounts are not converted.",
    ),
    (
        WarningCode::UnusualAmounts,
        "Belopp från {} är mycket mindre än andra, och kan vara angivna i tusental.",
        "Amounts from {} are far smaller than others, and may be in thousands.",
    ),
    (
        WarningCode::OppositeSigns,
        "De flesta belopp i en fil från {} har omvänt tecken mot andra filers. De är inte ändrade.",
        "Most amounts in a file from {} have the opposite sign to other files. They are not changed.",
    ),
    (
        WarningCode::RowsRedacted,
        "{} utelämnar vissa rader ur sina filer. Summor och antal gäller bara de övriga.",
        "{} leaves certain rows out of its files. Sums and counts cover only the others.",
    ),
    (
        WarningCode::RowsLeftOut,
        "Delar av filer från {} kunde inte läsas som de ska, så rader eller tal kan saknas.",
        "Parts of files from {} could not be read properly, so rows or numbers may be missing.",
    ),
    (
        WarningCode::FileWarnings,
        "Det är osäkert hur filer från {} ska läsas. Utgivarens egen tabell visar varför.",
        "It is uncertain how files from {} should be read. The publisher's own table shows why.",
    ),
];

/// Returns the warnings about missing files. A partial table is partial for every query.
pub(super) fn about_absence(table: &CombinedTable, scope: &Scope) -> Vec<Warning> {
    let publishers_absent_for = |is_reason: fn(Absence) -> bool| {
        table
            .missing
            .iter()
            .filter(move |absent| is_reason(absent.reason))
            .map(|absent| &absent.participant.publisher)
    };
    let selected_publishers_absent_for =
        |is_reason| publishers_absent_for(is_reason).filter(|name| scope.admits(name));

    let mut partial = warning_naming(
        WarningCode::Partial,
        publishers_absent_for(Absence::makes_partial),
        (
            "Tabellen är ofullständig: rader från {} saknas.",
            "The table is partial: rows from {} are missing.",
        ),
    );
    if let Some(gaps) = &table.gap_message {
        let message = sentence("Tabellen är ofullständig.", "The table is partial.");
        let warning = partial.get_or_insert(Warning::from_code(WarningCode::Partial, message));
        append(&mut warning.message, gaps);
    }

    let not_shared = warning_naming(
        WarningCode::NotShared,
        selected_publishers_absent_for(|reason| {
            matches!(reason, Absence::NoFile | Absence::NotPublic)
        }),
        (
            "Datamängder från {} har ingen öppen tabell och är därför inte med.",
            "Datasets from {} share no public table, so they are not included.",
        ),
    );
    let linked = warning_naming(
        WarningCode::LinkedOnly,
        selected_publishers_absent_for(|reason| reason == Absence::LinkedOnly),
        (
            "Vissa tabeller från {} är bara länkade, så rader kan saknas.",
            "Some tables from {} are only linked, so rows may be missing.",
        ),
    );
    partial.into_iter().chain(table.as_of.map(outdated)).chain(not_shared).chain(linked).collect()
}

fn outdated(as_of: Timestamp) -> Warning {
    let time = format!("{:.16} UTC", as_of.to_string().replace('T', " "));
    let message = sentence(
        format!("Tabellen håller på att uppdateras. Ändringar efter {time} kan saknas."),
        format!("The table is being updated. Changes since {time} may be missing."),
    );
    Warning::from_code(WarningCode::Outdated, message)
}

/// Returns a warning if a dataset whose rows are met has other cells in another format.
pub(super) fn about_formats(differing: &[SkippedFile], met: &[&Participant]) -> Option<Warning> {
    let met: BTreeSet<_> = met.iter().map(|participant| participant.named.dataset).collect();
    let differing_in_result =
        differing.iter().filter(|file| met.contains(&file.participant.named.dataset));
    warning_naming(
        WarningCode::RepresentationsDiffer,
        differing_in_result.map(|file| format!("{} ({})", file.file, file.participant.publisher)),
        (
            "{} är utelämnad som ett annat format av en fil, men innehållet skiljer sig.",
            "{} is left out as another format of an included file, but their cells differ.",
        ),
    )
}

pub(super) fn about_licences(participants: &[&Participant]) -> Vec<Warning> {
    let licences: BTreeSet<&String> =
        participants.iter().flat_map(|participant| &participant.licences).collect();
    let several_licences = if licences.len() > 1 {
        warning_naming(
            WarningCode::SeveralLicences,
            &licences,
            (
                "Raderna har olika licenser: {}. Varje rad har sin datamängds licens.",
                "The rows have different licences: {}. Each row has the licence of its dataset.",
            ),
        )
    } else {
        None
    };

    let unlicensed = participants
        .iter()
        .filter(|participant| participant.licences.is_empty())
        .map(|participant| &participant.publisher);
    let no_licence = warning_naming(
        WarningCode::NoLicence,
        unlicensed,
        (
            "Ingen licens är angiven för raderna från {}.",
            "No licence is stated for the rows from {}.",
        ),
    );
    several_licences.into_iter().chain(no_licence).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_names_only_a_few() {
        let texts = ("Av {}.", "From {}.");
        assert_eq!(warning_naming(WarningCode::Partial, [""; 0], texts), None);
        let message =
            warning_naming(WarningCode::Partial, "GFEDCBAA".chars().map(String::from), texts)
                .unwrap()
                .message;
        assert_eq!(message.english, "From A, B, C, D, E and 2 more.");
    }
}
