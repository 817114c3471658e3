//! The feed of the editions of a dataset's files, or of all files in a combined table.

use core::cmp::Reverse;

use dela_catalogue::calendar::Day;
use dela_core::files::availability::is_served;
use dela_core::query::{DatasetName, Index};
use dela_protocol::dcat::Text;
use dela_protocol::id::{AgencyId, EntityId};

use super::document::{ATOM, Feed, Item, Link};
use super::{Answer, ENTRIES, FeedRequest, NEW_EDITION, feed_id, language, without_extension};
use crate::error::{ApiError, ApiResult};
use crate::request::{Segment, blocking};
use crate::response::conditional::Version;
use crate::url::with_query;

/// A dataset or a specification.
struct Subject {
    title: String,
    page: String,
    /// The datasets, each with its publisher.
    datasets: Vec<(AgencyId, EntityId, String)>,
}

/// Resolves a feed's name to a specification with its datasets, or else to one dataset.
fn subject(index: &Index, name: &str, language: &str) -> ApiResult<Subject> {
    if let Ok(specification) = index.specification(name) {
        let datasets = index.participants(&specification)?.into_iter().map(|participant| {
            (participant.named.agency, participant.named.dataset, participant.publisher)
        });
        return Ok(Subject {
            title: specification.title.clone(),
            page: format!("/specification/{}", specification.id),
            datasets: datasets.collect(),
        });
    }

    let summary = index.dataset(&name.parse::<DatasetName>()?)?.summary;
    let title = Text::in_languages(&summary.title, &[language]).unwrap_or(&summary.iri).to_owned();
    Ok(Subject {
        title,
        page: format!("/dataset/{}", summary.id),
        datasets: vec![(summary.agency, summary.id, summary.publisher_name().to_owned())],
    })
}

pub(super) async fn feed(Segment(name): Segment, (app, address, request): FeedRequest) -> Answer {
    blocking(move || {
        let index = &app.index;
        let language = language(&request.query);
        let Subject { title, page, datasets } =
            subject(index, without_extension(&name)?, language.tag())?;

        let mut entries = Vec::new();
        let served = datasets.iter().filter(|(agency, ..)| is_served(index, agency));
        for (agency, id, publisher) in served {
            for file in index.public_files(agency, id)? {
                entries.extend(file.editions.iter().map(|edition| {
                    let name = &*file.name;
                    let hash = edition.file.to_string();
                    let at = edition.issued_at;
                    let link = if edition.tables.is_empty() {
                        format!("/dataset/{id}")
                    } else {
                        with_query(
                            &format!("/dataset/{id}/table"),
                            [("_file", name), ("_edition", &hash)],
                        )
                    };
                    Item {
                        id: feed_id(&app, &format!("edition {id} {hash} {at}")),
                        title: format!("{} {name}", NEW_EDITION.text(language)),
                        language: Some(language.tag().to_owned()),
                        author: publisher.clone(),
                        author_uri: None,
                        published: Some(at),
                        updated: at,
                        summary: format!("{publisher}, {}.", Day::of(at)),
                        categories: Vec::new(),
                        links: vec![Link::new("alternate", "text/html", address.of(&link))],
                    }
                }));
            }

            // Truncating after each dataset bounds the memory for a large combined table.
            entries.sort_by_key(|entry| Reverse(entry.updated));
            entries.truncate(ENTRIES);
        }

        let self_url = address.of(&with_query(&request.path, [("lang", language.tag())]));
        let feed = Feed {
            id: feed_id(&app, &format!("editions {page}")),
            title,
            author: index.profile(&index.own())?.name,
            updated: entries.first().map_or_default(|entry| entry.updated),
            links: vec![
                Link::new("self", "application/atom+xml", self_url),
                Link::new("alternate", "text/html", address.of(&page)),
            ],
            entries,
        };
        let written = feed.write().map_err(|error| ApiError::internal(&error))?;
        Version::of("editions").with(&written).answer(&request, ATOM, || Ok(written))
    })
    .await
}
