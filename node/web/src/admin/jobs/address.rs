//! Handles the entrance's field for a URL, which leads on to a catalogue's source or to a job.

use dela_catalogue::compose::address_meant;
use dela_catalogue::language::{Words, words};
use dela_http::{App, url};
use maud::html;

use super::connect;
use crate::admin::auth::{Fields, Submitted};
use crate::admin::{RejectedInput, sources};
use crate::i18n::language::Localised as _;
use crate::page::PageResult;

pub(in crate::admin) const PATH: &str = "/share/jobs/address";

const IS_CATALOGUE: Words = words("Adressen leder till en katalog", "The URL leads to a catalogue");
const COUNT: Words = words("Antal datamängder:", "Number of datasets:");
const EFFECT: Words = words(
    "Om du lägger till katalogen publiceras alla dess datamängder här, och hålls aktuella.",
    "If you add the catalogue, all its datasets are published here and kept up to date.",
);
const AS_FILE: Words =
    words("Det är ingen katalog, hämta som en fil", "It is no catalogue, fetch it as a file");

/// Offers to harvest a catalogue. Anything else gets a job's first run, which explains any failure.
pub(in crate::admin) async fn identify(
    app: App,
    Submitted { signed, fields }: Submitted,
) -> PageResult {
    let address = address_meant(fields.sent("from").unwrap_or(fields.value("address")));
    let specification = signed.param("specification");

    // A URL that is meant for a certain dataset or specification is that of a file.
    let is_placed = !fields.value("dataset").is_empty()
        || !fields.value("draft").is_empty()
        || !specification.is_empty();
    let mut catalogue = None;
    if !is_placed && !address.is_empty() {
        catalogue = Box::pin(app.scheduler()?.find_catalogue(&address)).await?;
    }

    let Some(catalogue) = catalogue else {
        let fields = job_form_fields(&fields, &address, &specification);
        return Box::pin(connect::begin(app, Submitted { signed, fields })).await;
    };

    let others = catalogue.other_publishers.clone();
    let typed = RejectedInput { address: address.clone(), others, ..RejectedInput::default() };
    let rendering = signed.show(app, move |_, ui| {
        let main = html! {
            h1 { (ui.text(IS_CATALOGUE)) }
            p { (ui.text(COUNT)) " " (ui.language().number(catalogue.datasets)) }
            ul {
                @for title in &catalogue.titles { li { (title) } }
                @if catalogue.datasets > catalogue.titles.len() as u64 { li { "…" } }
            }
            p { (ui.text(EFFECT)) }
            (sources::form(ui, &typed, ""))
            (ui.form(connect::PATH, &[("source", &""), ("from", &address)], &html! {
                button.plain type="submit" { (ui.text(AS_FILE)) }
            }))
        };
        Ok(ui.in_layout(ui.text(IS_CATALOGUE), super::PATH, &main))
    });
    Ok(rendering.await)
}

/// Returns the fields of the job form for a URL, with the other fields that were sent.
fn job_form_fields(fields: &Fields, address: &str, specification: &str) -> Fields {
    // In the entrance, the field `file` has the name of a file that was chosen for upload.
    let is_from_job_form = fields.sent("from").is_some();
    let file = if is_from_job_form { fields.sent("file").unwrap_or_default() } else { "" };

    let job = [("source", ""), ("from", address), ("file", file), ("specification", specification)];
    let others = fields.pairs().filter(|(name, _)| !["source", "from", "file"].contains(name));
    Fields::from_query(&url::query(job.into_iter().chain(others)))
}
