//! Warns about the values and the restrictions that a new description drops.

use dela_catalogue::compose::changes::lost_properties;
use dela_catalogue::language::{Language, words};
use dela_catalogue::vocabulary::is_restricted;
use dela_protocol::api::{DescriptionChanges, Finding, ReducedEntry};
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;

use super::messages::{finding, localised};
use crate::publish::title_of;

/// The most entries that get a warning about removed values. An import's report lists the others.
const WARNED_MAX: usize = 5;

/// Returns what an entry loses by `changes`, if anything.
pub(super) fn reduced_entry(
    id: EntityId,
    before: &Description,
    after: &Description,
    changes: &DescriptionChanges,
) -> Option<ReducedEntry> {
    let properties = lost_properties(changes);
    let lifts_restriction = is_restricted(before) && !is_restricted(after);
    (lifts_restriction || !properties.is_empty())
        .then(|| ReducedEntry::new(id, title_of(after), properties, lifts_restriction))
}

/// Returns the warnings about entries, with the lifted restrictions first.
pub(crate) fn warnings(entries: &[ReducedEntry], language: Language) -> Vec<Finding> {
    let opened = entries.iter().filter(|entry| entry.lifts_restriction);
    let reduced = entries.iter().filter(|entry| !entry.properties.is_empty()).take(WARNED_MAX);
    let opened = opened.map(|entry| restriction_lifted(entry, language));
    opened.chain(reduced.map(|entry| values_removed(entry, language))).collect()
}

fn restriction_lifted(entry: &ReducedEntry, language: Language) -> Finding {
    let title = &entry.title;
    finding(
        "restriction-lifted",
        &entry.id.to_string(),
        localised(
            language,
            format!("ändringen tar bort begränsningen av åtkomsten till ”{title}”"),
            format!("this change lifts the access restriction of \"{title}\""),
        ),
        words(
            "den tar emot filer först när åtkomsträttigheterna är angivna som offentliga",
            "it takes files only once its access rights are stated as public",
        ),
        words(
            "ange åtkomsträttigheter i beskrivningen om uppgifterna inte är öppna",
            "if the data are not open, state the access rights in the description",
        ),
        language,
    )
}

fn values_removed(entry: &ReducedEntry, language: Language) -> Finding {
    let title = &entry.title;
    let properties = entry.properties.join(", ");
    finding(
        "values-removed",
        &entry.id.to_string(),
        localised(
            language,
            format!("ändringen tar bort uppgifter från ”{title}”: {properties}"),
            format!("this change removes values from \"{title}\": {properties}"),
        ),
        words("den nya beskrivningen saknar dem", "the new description does not have them"),
        words("ta med dem i beskrivningen om de ska vara kvar", "include them if they should stay"),
        language,
    )
}
