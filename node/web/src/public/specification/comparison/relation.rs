//! The choice to compare per inhabitant, by share, by change or among publishers of a similar size.

use dela_catalogue::language::Words;
use dela_core::combined::CombinedTable;
use dela_core::tables::comparison::{ComparedAs, Method};
use dela_core::tables::population::Population;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::tables::comparison::{COMPARED_AS, SIMILAR_TO};
use dela_protocol::api::SqlSource;

use maud::{Html, html};

use super::publishers;
use crate::components::layout::Frame;
use crate::i18n::specification as msg;
use crate::public::dataset::reading;
use crate::public::table::sheet::TableView;
use crate::public::table::{grouping, truncate};

/// A reader's choice, with the origin of the population table if it needs one.
pub(crate) struct Relation {
    pub(super) method: Method,
    origin: Option<SqlSource>,
}

const fn name(compared_as: ComparedAs) -> Words {
    match compared_as {
        ComparedAs::Total => msg::TOTAL,
        ComparedAs::PerInhabitant => msg::PER_INHABITANT,
        ComparedAs::Share => msg::SHARE,
        ComparedAs::Change => msg::CHANGE,
    }
}

impl Relation {
    /// Moves its parameters from the sheet's query to its options, and opens the population table.
    pub(crate) async fn take(
        app: &App,
        source: &CombinedTable,
        sheet: &mut TableView,
    ) -> Result<Self, ApiError> {
        let [compared_as, similar_to] = [COMPARED_AS, SIMILAR_TO]
            .map(|name| sheet.chart.take_also(name, &mut sheet.table_request));
        let (method, origin) =
            app.comparison_method(source, compared_as.as_deref(), similar_to).await?;
        Ok(Self { method, origin })
    }

    pub(super) const fn name(&self) -> Words {
        name(self.method.compared_as)
    }

    /// Shows its fields of the form.
    pub(super) fn fields(&self, frame: &Frame, source: &CombinedTable) -> Html {
        let has_population = !self.method.chosen.dataset.is_empty();
        let is_offered = |basis| match basis {
            ComparedAs::PerInhabitant => has_population,
            ComparedAs::Change => source.specification.definition.time_column().is_some(),
            ComparedAs::Total | ComparedAs::Share => true,
        };

        let to_option = |(value, choice): (&str, ComparedAs)| {
            (value.to_owned(), frame.text(name(choice)).to_owned())
        };
        let offered: Vec<_> = ComparedAs::NAMED
            .into_iter()
            .filter(|(_, choice)| is_offered(*choice))
            .map(to_option)
            .collect();
        let chosen =
            ComparedAs::NAMED.into_iter().find(|(_, choice)| *choice == self.method.compared_as);

        html! {
            (grouping::select(frame, (COMPARED_AS, msg::BASIS), &offered, chosen.map(to_option).as_ref()))
            @if has_population { div {
                label for="similar" { (frame.text(msg::SIMILAR_SIZE)) }
                select #similar name=(SIMILAR_TO) {
                    option value="" { (frame.text(msg::ANY_SIZE)) }
                    @for name in publishers(source).into_iter().take(super::UNMATCHED_MAX) {
                        option selected[self.method.similar_to.as_deref() == Some(name)] { (name) }
                    }
                }
            } }
        }
    }

    /// Returns [`Self::source`] as text, for a figure that is shown on its own.
    pub(super) fn source_text(&self, frame: &Frame, population: &Population) -> Option<String> {
        let source = self.origin.as_ref()?;
        let table = self.method.population.as_ref()?;
        let year = match population.year {
            Some(year) => year.to_string(),
            None => frame.text(msg::NO_YEAR).to_owned(),
        };
        let mut parts = vec![format!(
            "{} {} ({}), {year}.",
            frame.text(msg::POPULATION),
            truncate(&source.title),
            truncate(&source.rows.editions.first()?.origin.publisher)
        )];
        if let Some(name) = &self.method.similar_to {
            parts.push(format!("{} {}.", frame.text(msg::SIMILAR_SIZE), truncate(name)));
        }
        for warning in table.outline().warnings() {
            parts.push(reading::message(frame, &warning.message));
        }
        Some(parts.join(" "))
    }

    /// Names the population table and its year, and the rule for similar sizes.
    pub(super) fn source(&self, frame: &Frame, population: &Population) -> Html {
        let (Some(source), Some(table)) = (&self.origin, &self.method.population) else {
            return html! {};
        };
        html! {
            @for file in &source.rows.editions {
                p.quiet.rests #population {
                    (frame.text(msg::POPULATION)) " "
                    a href=(frame.path(&format!("/dataset/{}", file.origin.dataset))) { (truncate(&source.title)) }
                    " (" (truncate(&file.origin.publisher)) "), " (truncate(&population.column)) ", "
                    @if let Some(year) = population.year { (year) } @else { (frame.text(msg::NO_YEAR)) } ". "
                    @if let Some(name) = &self.method.similar_to {
                        @let is_size_known = population.inhabitants.contains_key(name);
                        (frame.text(msg::SIMILAR_SIZE)) " " (truncate(name)) ": "
                        (frame.text(if is_size_known { msg::SIMILAR_RULE } else { msg::NO_INHABITANTS }))
                    }
                }
                (reading::warnings(frame, table.outline().warnings()))
            }
        }
    }
}
