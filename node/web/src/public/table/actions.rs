//! The figures of a result on its page: the switch between views, and the row of actions.

use dela_tables::{Chart, Wish};
use maud::{Html, html};

use super::picture::Picture;
use super::sheet::{TableView, is_sort};
use super::{filters, grouping};
use crate::components::layout::Frame;
use crate::components::map::{self, Links};
use crate::components::visualisation::{Figure, VIEW, View, options, thumbnail};
use crate::i18n::{groups, picture as msg, quote};
use crate::public::dataset::reading;

/// Links to the page on which a figure is embedded and cited.
pub(crate) fn quote_link(frame: &Frame, link: &str) -> Html {
    html! { a #quote href=(link) rel="nofollow" { (frame.text(quote::QUOTE)) " " (frame.text(quote::OR_EMBED)) } }
}

/// Returns an action that unfolds.
pub(crate) fn folded(class: &str, name: &str, is_open: bool, content: &Html) -> Html {
    html! { details class=(class) name="actions" open[is_open] { summary { (name) } (content) } }
}

/// Returns the parameters that choose a chart. Its fixed values become ordinary filters.
fn chart_parameters(sheet: &TableView, chart: &Chart) -> Vec<(String, String)> {
    let mut parameters = options::parameters(chart);
    for (key, value) in chart.spec().only {
        let field = sheet.table.field(&key).filter(|field| field.distinct() > 1);
        parameters.extend(field.map(|field| (filters::equal_to(field), value)));
    }
    parameters
}

/// Returns the URL of the page with an offered chart.
fn offer_link(frame: &Frame, sheet: &TableView, chart: &Chart) -> String {
    let added = chart_parameters(sheet, chart);
    let is_kept = |name: &str, _: &str| {
        name != VIEW && !is_sort(name) && added.iter().all(|(added_name, _)| added_name != name)
    };
    let added = added.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    format!("{}#result", sheet.link(frame, is_kept, added))
}

impl Picture {
    /// Returns the URL of its first figure in another form, such as `embed` or `chart.png`. The
    /// parameter `omitted_parameter` is left out.
    pub(crate) fn link(
        &self,
        frame: &Frame,
        sheet: &TableView,
        form: &str,
        omitted_parameter: &str,
    ) -> Option<String> {
        let view = self.figures.first()?.view();
        let map_view = self.state.parameter();
        let keeps_map_view = view == View::Map && omitted_parameter != map::PARAMETER;
        let map_view = if keeps_map_view { map_view.as_deref() } else { None };
        let added =
            [(VIEW, view.word())].into_iter().chain(map_view.map(|value| (map::PARAMETER, value)));

        Some(sheet.link_to(
            &format!("{}/{form}", sheet.quote_path()?),
            frame,
            |name, _| name != VIEW && name != omitted_parameter,
            added,
        ))
    }

    /// Returns the URL that cites the result with its first figure, in a form such as `table` or `embed`.
    pub(crate) fn cited_link(
        &self,
        frame: &Frame,
        sheet: &TableView,
        form: &str,
    ) -> Option<String> {
        let view = self.figures.first().map(Figure::view);
        let mut added = Vec::new();
        // A page shows its rows too, unless the reader has chosen a view.
        if form != "table" || sheet.chart.view().is_some() {
            let cited_view = view.or(sheet.chart.view());
            added.extend(cited_view.map(|view| (VIEW.to_owned(), view.word().to_owned())));
        }
        if view == Some(View::Map) {
            added.extend(
                self.state.parameter().map(|map_view| (map::PARAMETER.to_owned(), map_view)),
            );
        } else if let Some(chart) = &self.chart
            && sheet.chart.wish() == Wish::default()
        {
            // The publisher may choose another default chart later.
            added.extend(chart_parameters(sheet, chart));
        }
        sheet.cited_link(form, frame, &added)
    }

    /// Returns the URL of the page on which the result is cited, and its figure is embedded.
    fn quote_page(&self, frame: &Frame, sheet: &TableView) -> Option<String> {
        self.link(frame, sheet, "quote", "").or_else(|| {
            let path = format!("/dataset/{}/quote", sheet.table.dataset()?);
            Some(sheet.link_to(&path, frame, |_, _| true, None))
        })
    }

    /// Returns a frame whose link preview is its first figure.
    pub(crate) fn previewed(&self, frame: &Frame, sheet: &TableView) -> Frame {
        let image =
            if self.is_cross_table() { None } else { self.link(frame, sheet, "chart.png", "") };
        frame.with_image(image)
    }

    /// Links to its first figure as a file: a picture, or the numbers of a cross-table.
    pub(crate) fn download_link(&self, frame: &Frame, sheet: &TableView) -> Html {
        let (form, name) = if self.is_cross_table() {
            ("chart.csv", groups::CROSS_TABLE_CSV)
        } else {
            ("chart.png", quote::PNG)
        };
        html! { @if let Some(link) = self.link(frame, sheet, form, "") {
            p.buttons { a.button.second href=(link) download rel="nofollow" { (frame.text(name)) } }
        } }
    }

    /// Returns the links of its figures on the table's page.
    pub(crate) fn links(&self, frame: &Frame, sheet: &TableView) -> Links {
        let request = sheet.request().unwrap_or_default();
        let total = grouping::total_of(&request);
        let rows = sheet.link(frame, |name, _| grouping::leads_to_rows(sheet, name), total);
        let mut links = Links::new(frame.language.tag(), sheet.path(), &sheet.table_request)
            .with_rows_at(rows)
            .at(sheet.link_with(frame, None));
        links.has_streets = self.state.has_streets();
        links
    }

    /// Shows the links to its views, if it has several.
    pub(crate) fn switch(&self, frame: &Frame, sheet: &TableView) -> Html {
        let current = self.figures.first().map_or(View::Table, Figure::view);
        html! {
            @if self.views.len() > 1 { nav.views aria-label=(frame.text(msg::VIEWS)) {
                @for view in &self.views {
                    @let link = sheet.link(frame, |name, _| name != VIEW, [(VIEW, view.word())]);
                    a href=(link) rel="nofollow" aria-current=[(*view == current).then_some("true")] { (view.name(frame)) }
                }
            } }
        }
    }

    /// Shows its figures and their warnings.
    pub(crate) fn show(&self, frame: &Frame, sheet: &TableView) -> Html {
        let links = self.links(frame, sheet);
        html! {
            (reading::warnings(frame, &self.warnings))
            (filters::remedies(frame, sheet, &self.warnings))
            @if !self.figures.is_empty() { div.pictures #picture {
                @for figure in &self.figures { section aria-label=(figure.view().name(frame)) { (figure.show(frame, Some(&links))) } }
            } }
            @if self.has_failed(sheet) { p { (frame.text(msg::NO_CHART)) } }
            @if !self.offers.is_empty() && sheet.chart.view() != Some(View::Table) {
                nav.offers aria-label=(frame.text(msg::OFFERS)) { @for chart in &self.offers {
                    a href=(offer_link(frame, sheet, chart)) rel="nofollow" { (thumbnail::show(frame.language, chart)) }
                } }
            }
        }
    }

    /// Returns whether the reader's choice gave no chart.
    pub(super) fn has_failed(&self, sheet: &TableView) -> bool {
        self.chart.is_none() && !self.columns.is_empty() && sheet.chart.wish() != Wish::default()
    }

    /// Shows the form that makes or changes the chart.
    pub(crate) fn form(&self, frame: &Frame, sheet: &TableView) -> Html {
        // A map of municipalities shows the chart's values, so it stays when the chart changes.
        let keeps_map = !self.has_places;
        let map_view =
            sheet.chart.pairs().filter(|pair| keeps_map && *pair == (VIEW, View::Map.word()));
        let hidden_fields = sheet.hidden_fields(frame, sheet.non_empty_pairs().chain(map_view));
        let action = format!("{}#result", sheet.path());
        options::form(
            frame,
            &self.columns,
            self.chart.as_ref(),
            &sheet.chart,
            &action,
            &hidden_fields,
        )
    }

    /// Shows the row of actions: its own, and `others`.
    pub(crate) fn actions(&self, frame: &Frame, sheet: &TableView, others: &Html) -> Html {
        html! {
            div.toolbar {
                @if let Some(picker) = &self.picker { (picker.form(frame, sheet)) }
                @if let Some(link) = self.quote_page(frame, sheet) { (quote_link(frame, &link)) }
                (others)
            }
        }
    }
}
