//! The common operations, as commands that work on this node.

use dela_core::query::{Index, SearchRequest};
use dela_http::tables::urls::{Extent, download};
use dela_http::url;
use dela_protocol::api::DatasetSummary;
use dela_search::{Filters, Term};
use maud::{Html, html};

use crate::components::layout::Frame;

const TOKEN: &str = r#"-H "Authorization: Bearer $TOKEN""#;

/// The title, the operation, the path and the arguments to curl of each write. None names a real
/// dataset, so that a pasted command changes nothing by mistake.
const WRITES: [(&str, &str, &str, &str); 5] = [
    (
        "Create a dataset",
        "publish",
        "/api/v1/datasets",
        r#"-d '{"title": "Badplatser", "description": "Kommunens badplatser", "licence": "CC0-1.0"}'"#,
    ),
    (
        "Upload a file, or a new edition of it",
        "put",
        "/api/v1/datasets/ID/files?name=bad.csv&guard=true",
        "--data-binary @bad.csv",
    ),
    (
        "Change a description",
        "edit_dataset",
        "/api/v1/datasets/ID",
        r#"-X PATCH -d '{"frequency": "monthly"}'"#,
    ),
    (
        "Create a token that can only upload to one dataset",
        "add_token",
        "/api/v1/tokens",
        r#"-d '{"name": "nightly", "dataset": "ID"}'"#,
    ),
    ("Withdraw a dataset", "withdraw", "/api/v1/datasets/ID", "-X DELETE"),
];

/// Shows each common operation as a command, below a link to its description.
pub(super) fn section(index: &Index, frame: &Frame, has_sql: bool) -> Html {
    let absolute = |path: &str| frame.absolute(path).unwrap_or_else(|| path.to_owned());
    html! {
        section #examples {
            h2 { "Read" }
            p { "Public data need no token." }
            @for (title, operation, path) in read_examples(index, has_sql) {
                p { a href={ "/api?operation=" (operation) } { (title) } }
                pre.line { "curl '" (absolute(&path)) "'" }
            }
            h2 { "Write" }
            p {
                "Set " code { "TOKEN" } " to one of the node's tokens. Replace " code { "ID" }
                " with the " code { "id" } " that the first command returns."
            }
            @for (title, operation, path, arguments) in WRITES {
                p { a href={ "/api?operation=" (operation) } { (title) } }
                pre.line { "curl " (TOKEN) " '" (absolute(path)) "' \\\n  " (arguments) }
            }
        }
    }
}

/// Returns the title, the operation and the path of each read.
fn read_examples(index: &Index, has_sql: bool) -> Vec<(&'static str, &'static str, String)> {
    let dataset = dataset_with_table(index);
    let id = dataset.as_ref().map_or_else(|| "ID".to_owned(), |dataset| dataset.id.to_string());
    let column = dataset.and_then(|dataset| first_column(index, &dataset));
    let filter = format!("{}__isnotnull", column.as_deref().unwrap_or("COLUMN"));
    let path = format!("/api/v1/datasets/{id}");
    let parameters = [("_typed", "true"), (filter.as_str(), "true")];
    let csv = download(&format!("{path}/rows"), "csv", &parameters, Extent::Whole);

    let mut reads = vec![
        ("Search for datasets", "search", "/api/v1/datasets?q=vatten&limit=5".to_owned()),
        ("Get a dataset", "dataset", path.clone()),
        ("List its files, with their URLs", "list_files", format!("{path}/files")),
        ("Get the first rows of its table", "rows", format!("{path}/rows?_typed=true&_limit=5")),
        ("Download filtered rows as CSV", "rows_csv", csv),
    ];
    if has_sql {
        let query = [("sql", "SELECT count(1) AS n FROM t"), ("t.dataset", &id)];
        reads.push(("Run SQL", "sql_link", url::with_query(dela_http::paths::SQL, query)));
    }
    reads.push(("Follow the changes", "event_batch", "/api/v1/events/batch?after=0".to_owned()));
    reads
}

/// Prefers one of the agency's own datasets, whose file is here. The page also works without any,
/// as while the search index is rebuilt.
fn dataset_with_table(index: &Index) -> Option<DatasetSummary> {
    let any_agency = Filters::default().with_table(true);
    let own_agency = any_agency.clone().with(Term::Agency, [index.own().to_string()]);
    [own_agency, any_agency].into_iter().find_map(|filters| {
        let request = SearchRequest { filters, limit: 1, ..SearchRequest::default() };
        index.search(&request).ok()?.datasets.pop()
    })
}

fn first_column(index: &Index, dataset: &DatasetSummary) -> Option<String> {
    let editions = index.editions(&dataset.agency, &dataset.id).ok()??;
    let column = editions.tables().next()?.columns.iter().find(|column| !column.name.is_empty())?;
    Some(column.name.clone())
}
