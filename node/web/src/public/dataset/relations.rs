//! The related items on a dataset page: series, data services and earlier versions.

use dela_catalogue::language::words;
use dela_protocol::api::{DatasetView, Related, Relation};
use maud::{Html, html};

use crate::components::layout::Frame;
use crate::components::time;
use crate::i18n::dataset::EARLIER_VERSIONS;
use crate::i18n::language::Localised as _;

/// The relations, in the order of their headings.
const RELATIONS: [Relation; 4] =
    [Relation::Series, Relation::Member, Relation::Service, Relation::Served];

/// Lists the related entries in the index.
pub(super) fn related(frame: &Frame, view: &DatasetView) -> Html {
    let with_relation = |relation: Relation| -> Vec<&Related> {
        view.related.iter().filter(|entry| entry.relation == relation).collect()
    };
    html! {
        @for relation in RELATIONS {
            @let related = with_relation(relation);
            @if !related.is_empty() {
                section {
                    h2 { (heading(frame, relation)) }
                    ul {
                        @for entry in related {
                            li {
                                (frame.dataset_link(entry.id, &entry.title))
                                " " span.quiet { (frame.language.kind(entry.kind)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

const fn heading(frame: &Frame, relation: Relation) -> &'static str {
    let both = match relation {
        Relation::Series => words("Ingår i serien", "Part of the series"),
        Relation::Member => words("I serien", "In this series"),
        Relation::Service => words("Kan hämtas genom", "Available through"),
        Relation::Served => words("Ger tillgång till", "Gives access to"),
    };
    both.text(frame.language)
}

/// Lists the earlier records that this node has seen, as an item of a description list.
pub(super) fn earlier(frame: &Frame, view: &DatasetView) -> Html {
    html! {
        @if !view.earlier.is_empty() {
            dt { (frame.text(EARLIER_VERSIONS)) }
            @for version in &view.earlier {
                dd {
                    (time::day(version.issued_at)) " "
                    code title=(version.record) { (version.record.short()) }
                }
            }
        }
    }
}
