//! The facts that an assistant needs in order to cite a dataset or a query.

use dela_catalogue::language::Language;
use dela_catalogue::vocabulary;
use dela_core::tables::{Selection, Target};
use dela_protocol::api::{DatasetSummary, DatasetView};
use dela_protocol::dcat::Text;
use dela_protocol::edition::Edition;
use serde_json::{Value, json};

use crate::public_url::PublicAddress;
use crate::tables::citation_text;
use crate::tables::urls::Urls;
use crate::url;

/// The value of `licence` if the publisher has stated none.
const NO_LICENCE: &str = "none stated";

/// The note for a result about a dataset without a licence.
pub(super) const NOTE_NO_LICENCE: &str =
    "The publisher has stated no licence. Do not tell the user that the data may be reused freely.";

/// The note for a result about a dataset with several licences.
pub(super) const NOTE_LICENCES: &str = "The dataset and its distributions have different \
    licences. get_dataset lists the licence of each distribution.";

/// The note for a result from one file of a multi-file table.
pub(super) const NOTE_PART: &str = "These rows are only one file of the table in source.part_of. \
    For all its rows, use its address as file.";

/// Returns the lasting address of a selected table, and the page that always shows its latest data.
pub(super) fn of_address(base_url: &PublicAddress, selection: &Selection) -> Value {
    let whole = selection.notices.part_of.as_ref();
    let address = whole.map_or(&selection.name, |whole| &whole.address);
    let urls = Urls { base_url, dataset: selection.dataset }.of_table(address);
    json!({ "address": address, "latest_page_url": urls.page_url, "part_of": whole })
}

/// Returns a text in Swedish, the language of the data and its column names, or else in English.
pub(super) fn text(texts: &[Text]) -> Option<&str> {
    Text::in_languages(texts, &["sv", "en"])
}

/// Returns a dataset's title, publisher, licence and URLs.
pub(super) fn of_dataset(base_url: &PublicAddress, summary: &DatasetSummary) -> Value {
    let (licence, licence_url) = match summary.licences.as_slice() {
        [] => (NO_LICENCE.to_owned(), None),
        [only] => (only.clone(), vocabulary::licence_iri(only)),
        several => (several.join(", "), None),
    };
    let (publisher, shared_by) = match summary.publisher.as_slice() {
        [] => (summary.agency_name.clone(), None),
        others => (others.join(", "), Some(&summary.agency_name)),
    };
    json!({
        "id": summary.id,
        "title": text(&summary.title).unwrap_or(&summary.iri),
        "publisher": publisher,
        "shared_by": shared_by,
        "licence": licence,
        "licence_url": licence_url,
        "modified": summary.modified,
        "page_url": base_url.of(&format!("/dataset/{}", summary.id)),
        "api_url": base_url.of(&format!("/api/v1/datasets/{}", summary.id)),
    })
}

/// Returns the name, hash and date of a file's edition.
pub(super) fn of_edition(name: &str, edition: &Edition) -> Value {
    json!({ "file": name, "edition": edition.file, "edition_date": edition.issued_at })
}

/// Returns the facts about a dataset and one of its tables. `cited` has the parameters of its lasting
/// link, from which a ready-made citation is made.
pub(super) fn of_table(
    base_url: &PublicAddress,
    view: &DatasetView,
    target: &Target,
    cited: Option<&[(String, String)]>,
) -> Value {
    let (facts, name, issued_at) = match target {
        Target::File(shared, _) => {
            (of_edition(&shared.name, &shared.edition), &shared.name, shared.edition.issued_at)
        }
        Target::MultiFile(table) => {
            let facts = json!({
                "file": table.name,
                "file_count": table.files.len(),
                "edition": table.edition,
                "edition_date": table.issued_at,
            });
            (facts, &table.name, table.issued_at)
        }
    };

    let citation = cited.map(|parameters| {
        let pairs = parameters.iter().map(|(name, value)| (&**name, &**value));
        let page = url::with_query(&format!("/dataset/{}/table", view.summary.id), pairs);
        citation_text(view, name, issued_at, &base_url.of(&page), Language::English)
    });
    merge_objects(
        merge_objects(of_dataset(base_url, &view.summary), facts),
        json!({ "citation": citation }),
    )
}

/// Adds the fields of one object to another, and replaces those that it already has.
pub(super) fn merge_objects(mut object: Value, more: Value) -> Value {
    if let (Some(fields), Value::Object(more)) = (object.as_object_mut(), more) {
        fields.extend(more);
    }
    object
}
