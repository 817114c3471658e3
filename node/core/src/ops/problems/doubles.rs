//! Listed rows that a combined table may have twice, or has lost.

use std::collections::BTreeMap;

use super::listings::KIND;
use super::{Problem, quoted};
use crate::harvest::source::{LostAttachment, Sources};
use crate::ops::health::Localiser;
use crate::query::specifications::{Specification, SuspectedDouble};
use crate::query::{Index, IndexError};

pub(crate) fn find(
    index: &Index,
    sources: Option<&Sources>,
    say: Localiser,
) -> Result<Vec<Problem>, IndexError> {
    let mut found = Vec::new();
    for lost in sources.map_or_default(Sources::lost_attachments) {
        let attachment = index.own_attachment(lost.dataset)?;
        for specification in index.specifications_claiming(&attachment.specifications)? {
            if !is_replaced(index, &lost, &specification)? {
                found.push(lost_attachment_problem(&lost, &specification, say));
            }
        }
    }

    let lists_or_is_listed =
        index.own_marks()?.has_entries() || !index.own_listed_names()?.is_empty();
    if !lists_or_is_listed {
        return Ok(found);
    }
    for specification in &index.specifications()? {
        // Each publisher gets one problem, preferably about a pair that shares a file.
        let mut by_publisher: BTreeMap<String, SuspectedDouble> = BTreeMap::new();
        for double in index.suspected_doubles(specification, &index.own())? {
            let known =
                by_publisher.entry(double.publisher.clone()).or_insert_with(|| double.clone());
            if double.shares_file && !known.shares_file {
                *known = double;
            }
        }
        for double in by_publisher.values() {
            found.push(suspected_double_problem(index, double, specification, say)?);
        }
    }
    Ok(found)
}

/// Returns whether staff have attached another of the publisher's datasets since the loss.
fn is_replaced(
    index: &Index,
    lost: &LostAttachment,
    specification: &Specification,
) -> Result<bool, IndexError> {
    let marks = index.own_marks()?;
    Ok(index.own_attachments()?.iter().any(|(signed_at, attachment)| {
        let publisher = marks.publisher(&attachment.dataset).map(|listed| listed.top().0);
        *signed_at >= lost.lost_at
            && publisher == lost.publisher.as_deref()
            && attachment.specifications.iter().any(|iri| specification.claims(iri))
    }))
}

fn lost_attachment_problem(
    lost: &LostAttachment,
    specification: &Specification,
    say: Localiser,
) -> Problem {
    let dataset = lost.dataset;
    let id = specification.id;
    let table = quoted(&specification.title);
    let mut title = format!("”{}”", quoted(&lost.title));
    title.extend(lost.publisher.as_ref().map(|name| format!(" ({})", quoted(name))));

    let cause = say.of(
        format!("{title} har försvunnit från sin källa, så dess rader saknas i den gemensamma tabellen ”{table}”."),
        format!("{} has gone from its source, so its rows are missing from the combined table \"{table}\".", title.replace('”', "\"")),
    );
    let remedy = say.of(
        format!("Om den har flyttat: anslut den nya datamängden på sidan Listade organisationer. Om den är borta: kör `dela spec detach {dataset} {id}`."),
        format!("If it has moved, attach the new dataset on the page Listed organisations. If it is gone, run `dela spec detach {dataset} {id}`."),
    );
    Problem::new(KIND, &format!("lost {dataset} {id}"), cause, remedy).urgent().since(lost.lost_at)
}

fn suspected_double_problem(
    index: &Index,
    double: &SuspectedDouble,
    specification: &Specification,
    say: Localiser,
) -> Result<Problem, IndexError> {
    let publisher = quoted(&double.publisher);
    let table = quoted(&specification.title);
    let [listing, other] = [double.listing, double.other].map(|named| named.dataset.short());
    let cause = say.of(
        format!("Rader från {publisher} kan räknas två gånger i den gemensamma tabellen ”{table}”, som har både den listade datamängden {listing} och {other}."),
        format!("Rows from {publisher} may be counted twice in the combined table \"{table}\", which has both the listed dataset {listing} and {other}."),
    );

    let own_listing = if double.listing.agency == index.own() {
        Some(listing.clone())
    } else {
        double.is_other_listed.then_some(other)
    };
    let remedy = if let Some(id) = own_listing {
        say.of(
            format!("Jämför dem. Om de har samma rader: sluta lista {id} på dess sida, eller kör `dela withdraw {id}`. Annars kan organisationen ta över den som medlem."),
            format!("Compare them. If they have the same rows, stop listing {id} on its page, or run `dela withdraw {id}`. Otherwise, the organisation can take it over as a member."),
        )
    } else {
        let lister = quoted(&index.profile(&double.listing.agency)?.name);
        say.of(
            format!("Jämför dem. Om de har samma rader: be {lister} sluta lista {listing}. Ta annars över den på sidan Listade organisationer."),
            format!("Compare them. If they have the same rows, ask {lister} to stop listing {listing}. Otherwise, take it over on the page Listed organisations."),
        )
    };
    let subject = format!("double {} {}", specification.id, double.publisher);
    Ok(Problem::new(KIND, &subject, cause, remedy).urgent_if(double.shares_file))
}
