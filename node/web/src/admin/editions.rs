//! The earlier editions of a file on its dataset's page of files, and going back to one.

use std::collections::BTreeSet;

use dela_catalogue::language::{Words, words};
use dela_http::request::run_to_completion;
use dela_http::{App, url};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;
use maud::{Markup, html};

use super::AdminUi;
use super::auth::{Submitted, csrf_failure};
use super::files::{PATH, own_dataset};
use super::layout::redirect;
use crate::components::time::moment;
use crate::page::PageResult;
use crate::public::dataset::size;

pub(super) const CURRENT_PATH: &str = "/share/files/current";

const EARLIER: Words = words("Tidigare utgåvor", "Earlier editions");
const MAKE_CURRENT: Words = words("Gå tillbaka till den här", "Go back to this one");

/// Lists the earlier editions of a file, each once.
pub(super) fn earlier(ui: &AdminUi<'_>, view: &DatasetView, file: &DataFile) -> Markup {
    let (dataset, mut seen) = (view.summary.id, BTreeSet::new());
    let distinct = file.editions.iter().filter(|edition| seen.insert(edition.file));
    let earlier: Vec<_> = distinct.skip(1).collect();
    let address = format!("/dataset/{dataset}/file/{}", url::segment(&file.name));
    html! {
        @if !earlier.is_empty() { details {
            summary { (ui.text(EARLIER)) span.hidden { " " (file.name) } }
            ul.own { @for edition in earlier { li {
                @let hash = edition.file.to_string();
                div {
                    a href=(url::with_query(&address, [("edition", hash.as_str())])) { (moment(edition.issued_at)) }
                    @if let Some(size) = size(ui.language(), &edition.bytes.to_string()) { div.quiet { (size) } }
                }
                (ui.form(
                    CURRENT_PATH,
                    &[("dataset", &dataset), ("name", &file.name), ("edition", &hash)],
                    &ui.button(MAKE_CURRENT, &moment(edition.issued_at)),
                ))
            } } }
        } }
    }
}

/// Makes an earlier edition current.
pub(super) async fn make_current(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let (language, dataset) = (signed.language(), fields.one("dataset"));
    let edition = fields.one("edition").parse::<FileId>().map_err(|_| csrf_failure(language))?;
    let id = own_dataset(&app, dataset, language).await?;
    let name = fields.one("name").to_owned();
    let work = async move { app.publisher.go_back(id, &name, edition, language).await };
    run_to_completion(Box::pin(work)).await?;
    redirect(language, PATH, [("dataset", dataset), ("done", "current")], "")
}
