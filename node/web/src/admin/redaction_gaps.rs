//! Offers a file's redaction rules to the other files of its dataset.

use dela_catalogue::language::{Words, words};
use dela_core::publish::{RedactionGaps, in_language};
use dela_http::App;
use dela_http::request::run_to_completion;
use maud::{Markup, html};

use super::auth::Submitted;
use super::layout::redirect;
use super::{AdminUi, files, review};
use crate::page::PageResult;

pub(super) const ACCEPT_PATH: &str = "/share/files/accept-gaps";

const LACKS: Words = words(
    "saknar regler som en liknande fil har, så uppgifterna är offentliga här:",
    "lacks rules that a similar file has, so the data are public here:",
);
const APPLY: Words = words("Granska med samma regler", "Review with the same rules");
const ACCEPT: Words = words(
    "Det är avsiktligt att reglerna inte gäller alla filer och utgåvor",
    "It is intended that the rules do not cover all files and editions",
);

pub(super) fn section(ui: &AdminUi<'_>, dataset: &str, gaps: &RedactionGaps) -> Markup {
    html! {
        @for (name, rules) in &gaps.files {
            div.errors role="alert" {
                p { strong { (name) } " " (ui.text(LACKS)) }
                ul { @for rule in rules { li { (in_language(&rule.describe(), ui.language())) } } }
                (ui.form(
                    review::PATH,
                    &[("dataset", &dataset), ("name", name), ("do", &"inherit")],
                    &ui.button(APPLY, name),
                ))
            }
        }
        @if !gaps.is_empty() {
            (ui.form(ACCEPT_PATH, &[("dataset", &dataset)], &html! {
                button.plain type="submit" { (ui.text(ACCEPT)) }
            }))
        }
    }
}

pub(super) async fn accept(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let dataset = fields.one("dataset");
    let id = files::own_dataset(&app, dataset, signed.language()).await?;
    run_to_completion(async move { app.publisher.accept_redaction_gaps(id).await }).await?;
    redirect(signed.language(), files::PATH, [("dataset", dataset)], "")
}
