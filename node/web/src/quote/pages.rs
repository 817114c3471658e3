//! The embedded figure, and the page with its embed codes, downloads and citation.

use dela_catalogue::language::Words;
use dela_http::error::{ApiError, Cause, Kind};
use dela_http::request::table::EDITION;
use dela_http::request::table::latest_version;
use dela_http::url;
use maud::{DOCTYPE, Html, html};

use super::{Quoted, TITLE};
use crate::components::map::{self, Links};
use crate::components::ranking::Bar;
use crate::components::visualisation::Figure;
use crate::i18n::language::Language;
use crate::i18n::multi_file::WHOLE_TABLE;
use crate::i18n::table::COPY_CITATION;
use crate::i18n::{general, quote as msg};
use crate::page::PageRequest;
use crate::public::table::files::other_table;
use crate::public::table::snapshots::Snapshots;

fn document(language: Language, title: &str, main: &Html) -> Html {
    html! {
        (DOCTYPE)
        html lang=(language.tag()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="robots" content="noindex";
                title { (title) }
                link rel="stylesheet" href=(crate::assets::plain_style_path());
                link rel="icon" href="/icon.svg" type="image/svg+xml";
                script src=(crate::assets::script_path()) defer {}
            }
            body.embed { main { h1 { (title) } (main) } }
        }
    }
}

/// Adds the title that the author of an embed has written to its URL.
fn with_title(link: &str, title: &str) -> String {
    if title.is_empty() {
        link.to_owned()
    } else {
        format!("{link}&{}", url::query([(TITLE, title)]))
    }
}

/// Returns the page that other sites show in a frame. A `title` replaces the dataset's.
pub(super) fn embed(quoted: &Quoted, title: &str) -> Result<Html, ApiError> {
    let Quoted { frame, sheet, source, picture } = quoted;
    let embed_url = with_title(&quoted.link("embed", map::PARAMETER), title);
    let mut links = picture.links(frame, sheet).at(embed_url);
    links.window = Some("_blank");
    let main = html! {
        (crate::components::layout::rehearsal_notice(frame.site(), frame.language))
        @if let Some(snapshots) = quoted.period_choice() {
            (snapshots.form(frame, sheet, &format!("{}/embed", sheet.quote_path().unwrap_or_default())))
        }
        (quoted.figure_with_warnings(Some(&links))?)
        p.credit {
            @if !title.is_empty() { (source.heading) ". " }
            (source.credit) " "
            @if let Some(whole_table) = &sheet.table.notices().part_of {
                a href=(other_table(frame, sheet, &whole_table.address)) target="_blank" { (frame.text(WHOLE_TABLE)) } " · "
            }
            a href=(quoted.table_page_url()) target="_blank" { (frame.text(msg::EXPLORE)) } " · "
            a href={ (quoted.link("quote", "")) "#report" } target="_blank" { (frame.text(msg::REPORT)) }
        }
    };
    Ok(document(frame.language, if title.is_empty() { &source.heading } else { title }, &main))
}

/// Returns the page that takes the place of an embed without a figure.
pub(super) fn embed_without_figure(
    request: &PageRequest,
    error: &ApiError,
    has_table: bool,
) -> Html {
    let language = request.language;
    let is_fixed = request.table_request().is_ok_and(|table_request| table_request.is_fixed());
    let message = match error.kind {
        _ if error.status().is_server_error() => msg::UNAVAILABLE,
        Kind::Gone | Kind::NotFound if is_fixed && !has_table => msg::GONE,
        _ => msg::NOT_SHOWN,
    };

    let table_path = request.here.split("/embed").next().unwrap_or("/");
    let ended_cause = error.cause.as_deref().filter(|ended_cause| ended_cause.is_ended_state());
    let latest =
        ended_cause.and_then(|_| latest_version(&format!("{table_path}/table"), &request.query));
    let main = html! {
        @if let Some(Cause::CitationEnded(end)) = ended_cause { p { (end.explanation().text(language)) } }
        @if let Some(latest) = latest {
            p { a href=(latest) target="_blank" { (msg::SEE_LATEST.text(language)) } }
        } @else {
            p { a href=(table_path) target="_blank" { (msg::EXPLORE.text(language)) } }
        }
    };
    document(language, message.text(language), &main)
}

pub(super) fn quote(quoted: &Quoted, custom_title: &str) -> Result<Html, ApiError> {
    let Quoted { frame, sheet, source, picture } = quoted;
    let title = format!("{} {}", frame.text(msg::QUOTE), frame.text(msg::OR_EMBED));
    let cited_link = |form| picture.cited_link(frame, sheet, form);
    let hint = match cited_link("table") {
        Some(_) => msg::FIXED_HINT,
        None if sheet.combined().is_some() => msg::COMBINED_HINT,
        None => msg::NOT_CITABLE,
    };

    // A dataset's rows can be cited without a chart.
    let has_figure = !picture.figures.is_empty() || sheet.combined().is_some();
    let main = html! {
        div.wide.narrow.sheet.quote {
            p.by { a href=(quoted.table_page_url()) { (source.heading) } }
            h1 { (title) }
            @if has_figure {
                (quoted.title_form(custom_title))
                (quoted.embed_code_field("latest", msg::LATEST, &quoted.link("embed", EDITION), custom_title)?)
                @if let Some(fixed) = cited_link("embed") { (quoted.embed_code_field("fixed", msg::FIXED, &fixed, custom_title)?) }
                (quoted.download_links())
                section.preview { h2 { (source.heading) } (quoted.figure_with_warnings(None)?) p.credit { (source.credit) } }
            } @else {
                @for warning in &source.warnings { p.warning.rests role="note" { (warning) } }
            }
            h2 { (frame.text(msg::CITATION)) }
            p #citation { (source.citation) }
            p.quiet.rests { (frame.text(hint)) }
            (quoted.copy_button(&source.citation, COPY_CITATION))
            p { a href=(frame.path(&format!("/feeds/editions/{}.atom", source.id))) { (frame.text(msg::FEED)) } }
            (quoted.report_form())
        }
    };
    let head = html! { meta name="robots" content="noindex"; };
    Ok(picture.previewed(frame, sheet).in_layout(
        &format!("{title} – {}", source.heading),
        &head,
        &main,
    ))
}

impl Quoted {
    fn link(&self, form: &str, without: &str) -> String {
        self.picture.link(&self.frame, &self.sheet, form, without).unwrap_or_default()
    }

    fn download_links(&self) -> Html {
        let Self { frame, sheet, picture, .. } = self;
        let mut files =
            vec![("chart.png", msg::PNG), ("chart.svg", msg::SVG), ("chart.csv", msg::CSV)];
        if picture.is_cross_table() {
            files.retain(|(file, _)| *file == "chart.csv");
        }
        html! {
            div.toolbar {
                @for (file, label) in files {
                    @let cited_link = picture.cited_link(frame, sheet, file);
                    a href=(cited_link.unwrap_or_else(|| self.link(file, ""))) download rel="nofollow" {
                        (frame.text(label))
                    }
                }
            }
        }
    }

    /// Returns the periods to choose from, unless the figure is a line over all of them.
    fn period_choice(&self) -> Option<&Snapshots> {
        let is_line = matches!(self.picture.figures.first(), Some(Figure::Lines(_)));
        if is_line { None } else { self.sheet.snapshots.as_ref() }
    }

    fn table_page_url(&self) -> String {
        self.sheet.link_with(&self.frame, None)
    }

    fn figure_with_warnings(&self, links: Option<&Links>) -> Result<Html, ApiError> {
        Ok(html! {
            @for warning in &self.source.warnings { p.warning.rests role="note" { (warning) } }
            (self.figure()?.show(&self.frame, links))
        })
    }

    fn copy_button(&self, text: &str, name: Words) -> Html {
        html! { button.small type="button" hidden data-copy=(text) data-copied=(self.frame.text(general::COPIED)) { (self.frame.text(name)) } }
    }

    /// Shows the form that gives the embed codes a title.
    fn title_form(&self, title: &str) -> Html {
        let link = self.link("quote", "");
        let (path, query) = link.split_once('?').unwrap_or((&link, ""));
        html! {
            div.change { form method="get" action=(path) {
                @for (name, value) in form_urlencoded::parse(query.as_bytes()) { input type="hidden" name=(name) value=(value); }
                div {
                    label for="own-title" { (self.frame.text(msg::OWN_TITLE)) }
                    input #own-title type="text" name=(TITLE) value=(title) autocomplete="off";
                }
                button.button.second type="submit" { (self.frame.text(msg::USE_TITLE)) }
            } }
        }
    }

    /// Returns a height in pixels at which the embed fits a phone, for a page that allows no script.
    fn embed_height(&self) -> Result<usize, ApiError> {
        // The numbers are estimates of each part's height on a phone, where 40 characters fill a
        // line.
        let figure_pixels = match self.figure()? {
            Figure::Lines(_) => 680,
            Figure::Bars(ranking) => {
                let bars = ranking.largest(self.frame.language).bars;
                let text_lines =
                    |bar: &Bar| (bar.label.chars().count() + bar.note.chars().count()).div_ceil(40);
                340 + bars.iter().map(|bar| 32 + 20 * text_lines(bar)).sum::<usize>()
            }
            Figure::Map(_) => 900,
            Figure::Cross(table) => 320 + 44 * table.height_in_rows(),
        };
        let warning_pixels = 70 * self.source.warnings.len().min(4);
        let period_choice_pixels = if self.period_choice().is_some() { 120 } else { 0 };
        Ok(figure_pixels + warning_pixels + period_choice_pixels)
    }

    fn embed_code_field(
        &self,
        id: &str,
        label: Words,
        link: &str,
        custom_title: &str,
    ) -> Result<Html, ApiError> {
        let frame = &self.frame;
        let title = match custom_title {
            "" => format!("{}: {}", self.source.heading, self.figure()?.texts(frame).0),
            custom => custom.to_owned(),
        };
        let link = frame.absolute(&with_title(link, custom_title));

        let code = html! {
            iframe src=[link] title=(title) width="100%" height=(self.embed_height()?) style="border:0" loading="lazy" {}
            script src=[frame.absolute("/embed.js")] async {}
        };
        let code = code.into_string();

        Ok(html! {
            div.field {
                label for=(id) { (frame.text(label)) }
                textarea id=(id) readonly rows="3" { (code) }
                (self.copy_button(&code, msg::COPY))
            }
        })
    }

    /// Shows the form that opens a submission about the data.
    fn report_form(&self) -> Html {
        let Self { frame, source, .. } = self;
        let title = format!("{} {}", frame.text(msg::ERROR_IN), source.heading);
        html! {
            div.change #report { form method="get" action="/ask" {
                input type="hidden" name="lang" value=(frame.language.tag());
                input type="hidden" name="title" value=(title);
                input type="hidden" name="text" value=[frame.absolute(&self.table_page_url())];
                @if self.sheet.combined().is_none() {
                    input type="hidden" name="about" value=(source.id);
                } @else { div {
                    label for="about" { (frame.text(msg::WHOSE)) }
                    select #about name="about" { @for (name, id) in source.datasets.iter().take(400) { option value=(id) { (name) } } }
                } }
                button.button.second type="submit" { (frame.text(msg::REPORT)) }
            } }
        }
    }
}
