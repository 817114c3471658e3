//! The links from a dataset to the same data from other publishers.
//!
//! Invariant: no combined table is built for them, and matching columns only ever give a link.

use std::collections::BTreeSet;

use dela_core::query::specifications::Specification;
use dela_core::query::{Index, IndexError};
use dela_protocol::api::DatasetView;
use dela_tables::schema::TableSchema;
use maud::{Html, html};

use super::Tab;
use crate::components::layout::Frame;
use crate::i18n::specification as msg;
use crate::public::table::truncate;

/// The most specifications that are linked to, of those joined and of those that are similar.
const LINKED_MAX: usize = 3;

/// The most specifications whose columns are compared with a table's on each visit.
const COMPARED_MAX: usize = 200;

/// Links to the combined tables that a dataset has joined. If there are none, it links to those
/// whose columns match `table`.
pub(crate) fn same_data(
    frame: &Frame,
    index: &Index,
    view: &DatasetView,
    table: Option<&TableSchema>,
) -> Html {
    // A dataset's page works while the search index, which knows the participants, is rebuilt.
    specification_links(frame, index, view, table).unwrap_or_default()
}

fn specification_links(
    frame: &Frame,
    index: &Index,
    view: &DatasetView,
    table: Option<&TableSchema>,
) -> Result<Html, IndexError> {
    let agency = view.summary.agency;
    let dataset = view.summary.id;
    let joined = index.specifications_of(&agency, &dataset)?;
    if joined.is_empty()
        && let Some(table) = table
    {
        return similar_specifications(frame, index, table);
    }

    let mut links = Vec::new();
    for specification in joined.iter().take(LINKED_MAX) {
        let participants = index.participants(specification)?;
        let mut other_publishers: BTreeSet<&str> =
            participants.iter().map(|participant| participant.publisher.as_str()).collect();
        for participant in &participants {
            if participant.named.agency == agency && participant.named.dataset == dataset {
                other_publishers.remove(participant.publisher.as_str());
            }
        }
        let names_author = joined.len() > 1;
        links.push(joined_link(frame, specification, other_publishers.len() as u64, names_author));
    }
    Ok(html! { @for link in &links { (link) } })
}

fn joined_link(
    frame: &Frame,
    specification: &Specification,
    other_publishers: u64,
    names_author: bool,
) -> Html {
    html! {
        p.same-data {
            a href=(frame.path(&Tab::Rows.path(specification))) {
                @if other_publishers > 0 {
                    (frame.text(msg::SAME_DATA_FROM)) " " (frame.counted(other_publishers, [msg::ONE_OTHER, msg::OTHERS]))
                } @else {
                    (frame.text(msg::PART_OF))
                }
                ": " (truncate(&specification.title))
            }
            @if names_author { " (" (truncate(&specification.agency_name)) ")" }
            @if other_publishers > 0 {
                " · " a href=(frame.path(&Tab::Comparison.path(specification))) { (frame.text(msg::COMPARE)) }
            }
        }
    }
}

/// Links to the specifications whose columns resemble those of the table.
fn similar_specifications(
    frame: &Frame,
    index: &Index,
    table: &TableSchema,
) -> Result<Html, IndexError> {
    let compared = index.specifications()?.into_iter().take(COMPARED_MAX);
    let likely = compared.filter(|specification| {
        specification.definition.mapping(table).is_likely(&specification.definition)
    });
    let likely: Vec<_> = likely.take(LINKED_MAX).collect();
    Ok(html! {
        @if !likely.is_empty() {
            p.quiet {
                (frame.text(msg::SIMILAR)) " "
                @for (number, specification) in likely.iter().enumerate() {
                    @if number > 0 { ", " }
                    a href=(frame.path(&Tab::Rows.path(specification))) { (truncate(&specification.title)) }
                    " (" (truncate(&specification.agency_name)) ")"
                }
                ". " (frame.text(msg::NOT_JOINED))
            }
        }
    })
}
