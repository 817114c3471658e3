//! Example requests that work on this node.

use dela_core::query::{Index, SearchRequest};
use dela_http::url;
use dela_protocol::api::DatasetSummary;
use dela_search::{Filters, Term};
use maud::{Markup, html};

use crate::components::layout::Frame;

/// Shows each example as a link, and as a command.
pub(super) fn section(index: &Index, frame: &Frame, has_sql: bool) -> Markup {
    let mut examples = vec![("List datasets", "/api/v1/datasets?sort=id&limit=5".to_owned())];
    if let Some(dataset) = dataset_with_table(index) {
        let id = dataset.id.to_string();
        let path = format!("/api/v1/datasets/{id}");
        examples.push(("Get a dataset", path.clone()));
        examples.push(("Get the first rows of its table", format!("{path}/rows?_limit=5")));
        if let Some(column) = first_column(index, &dataset) {
            let filter = format!("{column}__isnotnull");
            let csv = url::with_query(&format!("{path}/rows.csv"), [(filter.as_str(), "true")]);
            examples.push(("Download filtered rows as CSV", csv));
        }
        let query = [("sql", "SELECT count(1) AS n FROM t"), ("t.dataset", &id)];
        examples
            .extend(has_sql.then(|| ("Run SQL", url::with_query(dela_http::paths::SQL, query))));
    }
    examples.push(("Follow the changes", "/api/v1/events/batch?after=0".to_owned()));
    html! {
        section #examples {
            h2 { "Examples" }
            @for (title, path) in &examples {
                p { a href=(path) { (title) } }
                pre.line { "curl '" (frame.absolute(path).unwrap_or_else(|| path.clone())) "'" }
            }
        }
    }
}

/// Prefers one of the agency's own datasets, whose file is here. The page also works without any,
/// as while the search index is rebuilt.
fn dataset_with_table(index: &Index) -> Option<DatasetSummary> {
    let any = Filters::default().with_table(true);
    let own = any.clone().with(Term::Agency, [index.own().to_string()]);
    [own, any].into_iter().find_map(|filters| {
        let request = SearchRequest { filters, limit: 1, ..SearchRequest::default() };
        index.search(&request).ok()?.datasets.pop()
    })
}

fn first_column(index: &Index, dataset: &DatasetSummary) -> Option<String> {
    let editions = index.editions(&dataset.agency, &dataset.id).ok()??;
    let column = editions.tables().next()?.columns.iter().find(|column| !column.name.is_empty())?;
    Some(column.name.clone())
}
