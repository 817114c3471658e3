//! The one field for a URL, which leads on to a catalogue's source or to a job.

use dela_catalogue::compose::address_meant;
use dela_catalogue::language::{Words, words};
use dela_http::{App, url};
use maud::{Markup, html};

use super::{connect, controls};
use crate::admin::auth::{Fields, Submitted};
use crate::admin::field::Line;
use crate::admin::{AdminUi, RejectedInput, sources};
use crate::i18n::language::Localised as _;
use crate::i18n::{general, jobs};
use crate::page::PageResult;

pub(in crate::admin) const PATH: &str = "/share/jobs/address";

const HINT: Words = words(
    "Klistra in adressen till en fil, ett API eller en katalog. Du får se vad som finns \
     där innan något publiceras.",
    "Paste the URL of a file, an API or a whole catalogue. You will see what is there before \
     anything is published.",
);
const MORE: Words =
    words("Databas, mapp eller eget schema", "Database, folder or your own schedule"); // typos: svenska
const IS_CATALOGUE: Words = words("Adressen leder till en katalog", "The URL leads to a catalogue");
const COUNT: Words = words("Antal datamängder:", "Number of datasets:");
const EFFECT: Words = words(
    "Om du lägger till katalogen publiceras alla dess datamängder här, och hålls aktuella.",
    "If you add the catalogue, all its datasets are published here and kept up to date.",
);
const AS_FILE: Words =
    words("Det är ingen katalog, hämta som en fil", "It is no catalogue, fetch it as a file");

pub(super) fn form(ui: &AdminUi<'_>) -> Markup {
    ui.form(
        PATH,
        &[],
        &html! {
            (controls(ui).line(Line::new("address", jobs::URL, "").hint(HINT).kind("url")))
            p.buttons {
                button.button type="submit" { (ui.text(general::CONTINUE)) }
                a href=(ui.path(connect::PATH)) { (ui.text(MORE)) }
            }
        },
    )
}

/// Offers to harvest a catalogue. Anything else gets a job's first run, which explains any failure.
pub(in crate::admin) async fn identify(
    app: App,
    Submitted { signed, fields }: Submitted,
) -> PageResult {
    let address = address_meant(fields.sent("from").unwrap_or(fields.one("address")));
    let Some(catalogue) = Box::pin(app.scheduler()?.find_catalogue(&address)).await? else {
        let others = fields.pairs().filter(|(name, _)| !["source", "from"].contains(name));
        let fields =
            Fields::from_query(&url::query(others.chain([("source", ""), ("from", &address)])));
        return Box::pin(connect::begin(app, Submitted { signed, fields })).await;
    };
    let others = catalogue.other_publishers.clone();
    let typed = RejectedInput { address: address.clone(), others, ..RejectedInput::default() };
    let shown = signed.show(app, move |_, ui| {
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
        Ok(ui.around(ui.text(IS_CATALOGUE), super::PATH, &main))
    });
    Ok(shown.await)
}
