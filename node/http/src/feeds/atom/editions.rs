//! The feed of the editions of a dataset's files, or of all files in a combined table.

use core::cmp::Reverse;

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use dela_core::files::availability::is_served;
use dela_core::query::{DatasetName, Index};
use dela_protocol::dcat::Text;
use dela_protocol::edition::Edition;
use dela_protocol::id::{AgencyId, EntityId};

use super::document::{ATOM, Feed, Item, Link};
use super::{
    ENTRIES, FeedRequest, FeedResponse, NEW_EDITION, feed_id, requested_language, without_extension,
};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::public_url::PublicAddress;
use crate::request::{Segment, blocking};
use crate::response::conditional::Version;
use crate::url::with_query;

/// A dataset or a specification.
struct Subject {
    title: String,
    page: String,
    datasets: Vec<FeedDataset>,
}

/// A dataset whose editions are in a feed.
struct FeedDataset {
    agency: AgencyId,
    id: EntityId,
    publisher: String,
}

/// Resolves a feed's name to a specification with its datasets, or else to one dataset.
fn resolve_subject(index: &Index, name: &str, language: &str) -> ApiResult<Subject> {
    if let Ok(specification) = index.specification(name) {
        let datasets =
            index.participants(&specification)?.into_iter().map(|participant| FeedDataset {
                agency: participant.named.agency,
                id: participant.named.dataset,
                publisher: participant.publisher,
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
        datasets: vec![FeedDataset {
            agency: summary.agency,
            id: summary.id,
            publisher: summary.publisher_name().to_owned(),
        }],
    })
}

pub(super) async fn feed(
    Segment(name): Segment,
    (app, address, request): FeedRequest,
) -> FeedResponse {
    blocking(move || {
        let index = &app.index;
        let language = requested_language(&request.query);
        let Subject { title, page, datasets } =
            resolve_subject(index, without_extension(&name)?, language.tag())?;
        let entries = newest_editions(&app, &address, &datasets, language)?;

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
        let xml = feed.write().map_err(|error| ApiError::internal(&error))?;
        Version::of("editions").with(&xml).answer(&request, ATOM, || Ok(xml))
    })
    .await
}

/// Returns the entries for the newest editions in some datasets, newest first.
fn newest_editions(
    app: &App,
    address: &PublicAddress,
    datasets: &[FeedDataset],
    language: Language,
) -> ApiResult<Vec<Item>> {
    let mut entries = Vec::new();
    for dataset in datasets.iter().filter(|dataset| is_served(&app.index, &dataset.agency)) {
        for file in app.index.public_files(&dataset.agency, &dataset.id)? {
            for edition in &file.editions {
                entries.push(edition_entry(app, address, dataset, &file.name, edition, language));
            }
        }

        // Truncating after each dataset bounds the memory for a large combined table.
        entries.sort_by_key(|entry| Reverse(entry.updated));
        entries.truncate(ENTRIES);
    }
    Ok(entries)
}

fn edition_entry(
    app: &App,
    address: &PublicAddress,
    FeedDataset { id, publisher, .. }: &FeedDataset,
    file_name: &str,
    edition: &Edition,
    language: Language,
) -> Item {
    let hash = edition.file.to_string();
    let issued_at = edition.issued_at;
    let page = if edition.tables.is_empty() {
        format!("/dataset/{id}")
    } else {
        with_query(&format!("/dataset/{id}/table"), [("_file", file_name), ("_edition", &hash)])
    };

    Item {
        id: feed_id(app, &format!("edition {id} {hash} {issued_at}")),
        title: format!("{} {file_name}", NEW_EDITION.text(language)),
        language: Some(language.tag().to_owned()),
        author: publisher.clone(),
        author_uri: None,
        published: Some(issued_at),
        updated: issued_at,
        summary: format!("{publisher}, {}.", Day::of(issued_at)),
        categories: Vec::new(),
        links: vec![Link::new("alternate", "text/html", address.of(&page))],
    }
}
