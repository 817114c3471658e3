//! The choice to compare per inhabitant, by share, by change or among publishers of a similar size.

use dela_catalogue::language::Words;
use dela_core::combined::CombinedTable;
use dela_core::combined::periods::Periods;
use dela_core::tables::OpenTable;
use dela_core::tables::comparison::Basis;
use dela_core::tables::population::Population;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::request::table::TableRequest;
use dela_http::request::{blocking, word};
use dela_protocol::api::SqlSource;
use dela_tables::specification::PopulationTable;
use dela_tables::{QueryError, Refusal, Request, Sentence};
use maud::{Markup, html};

use super::publishers;
use crate::components::layout::Frame;
use crate::i18n::specification as msg;
use crate::public::dataset::reading;
use crate::public::table::sheet::TableView;
use crate::public::table::{cut, grouping};

const BASIS: &str = "_as";
const SIMILAR: &str = "_similar_to";

const BASES: [(&str, (Basis, Words)); 4] = [
    ("total", (Basis::Total, msg::TOTAL)),
    ("per-inhabitant", (Basis::PerInhabitant, msg::PER_INHABITANT)),
    ("share", (Basis::Share, msg::SHARE)),
    ("change", (Basis::Change, msg::CHANGE)),
];

/// A reader's choice, with the population table if it needs one.
pub(crate) struct Relation {
    pub(super) basis: Basis,
    pub(super) name: Words,
    pub(super) similar_to: Option<String>,
    chosen: PopulationTable,
    table: Option<(SqlSource, OpenTable)>,
}

pub(super) fn refusal(Words { swedish, english }: Words) -> QueryError {
    QueryError::Refused(Refusal {
        message: Sentence { swedish: swedish.to_owned(), english: english.to_owned() },
        hint: None,
    })
}

impl Relation {
    /// Moves its parameters from the sheet's query to its options, and opens the population table.
    pub(crate) async fn take(
        app: &App,
        source: &CombinedTable,
        sheet: &mut TableView,
    ) -> Result<Self, ApiError> {
        let [basis, similar_to] =
            [BASIS, SIMILAR].map(|name| sheet.chart.take_also(name, &mut sheet.question));
        let (basis, name) = word(BASIS, basis.as_deref().unwrap_or("total"), &BASES)?;
        let chosen = if app.population.dataset.is_empty() {
            &source.specification.definition.population
        } else {
            &app.population
        };
        let mut relation = Self { basis, name, similar_to, chosen: chosen.clone(), table: None };
        let file = TableRequest {
            file: Some(chosen.file.clone()).filter(|it| !it.is_empty()),
            ..TableRequest::default()
        };
        if relation.needs_population()
            && let Ok(dataset) = chosen.dataset.parse()
            && let Ok((_, table)) = app.find_table(dataset, &file).await
        {
            let tables = app.tables.clone();
            relation.table = Some(
                blocking(move || tables.source("", &table).map(|source| (source, table))).await?,
            );
        }
        Ok(relation)
    }

    pub(super) fn needs_population(&self) -> bool {
        self.basis == Basis::PerInhabitant || self.similar_to.is_some()
    }

    /// Reads the population in the last year of the selected rows, if it is needed.
    pub(super) fn population(
        &self,
        source: &CombinedTable,
        request: &Request,
    ) -> Result<Population, QueryError> {
        let Some((_, table)) = &self.table else {
            return if self.needs_population() {
                Err(refusal(msg::NO_POPULATION))
            } else {
                Ok(Population::default())
            };
        };
        let year = Periods::of(source, request).extent().map_or(u32::MAX, |(_, last)| last / 12);
        Population::read(table, &self.chosen, &publishers(source), year)
    }

    /// Shows its fields of the form.
    pub(super) fn fields(&self, frame: &Frame, source: &CombinedTable) -> Markup {
        let has_population = !self.chosen.dataset.is_empty();
        let is_offered = |basis| match basis {
            Basis::PerInhabitant => has_population,
            Basis::Change => source.specification.definition.event_columns().is_some(),
            Basis::Total | Basis::Share => true,
        };
        let option = |(value, (_, name)): &(&str, (Basis, Words))| {
            ((*value).to_owned(), frame.text(*name).to_owned())
        };
        let bases: Vec<_> = BASES.iter().filter(|it| is_offered(it.1.0)).map(option).collect();
        html! {
            (grouping::select(frame, (BASIS, msg::BASIS), &bases, BASES.iter().find(|it| it.1.0 == self.basis).map(option).as_ref()))
            @if has_population { div {
                label for="similar" { (frame.text(msg::SIMILAR_SIZE)) }
                select #similar name=(SIMILAR) {
                    option value="" { (frame.text(msg::ANY_SIZE)) }
                    @for name in publishers(source).into_iter().take(super::UNMATCHED_MAX) {
                        option selected[self.similar_to.as_deref() == Some(name)] { (name) }
                    }
                }
            } }
        }
    }

    /// Returns [`Self::source`] as text, for a figure that is shown on its own.
    pub(super) fn source_text(&self, frame: &Frame, population: &Population) -> Option<String> {
        let (source, table) = self.table.as_ref()?;
        let year = population
            .year
            .map_or_else(|| frame.text(msg::NO_YEAR).to_owned(), |it| it.to_string());
        let mut parts = vec![format!(
            "{} {} ({}), {year}.",
            frame.text(msg::POPULATION),
            cut(&source.title),
            cut(&source.rows.editions.first()?.origin.publisher)
        )];
        parts.extend(
            self.similar_to
                .iter()
                .map(|it| format!("{} {}.", frame.text(msg::SIMILAR_SIZE), cut(it))),
        );
        parts.extend(
            table.outline().warnings().iter().map(|it| reading::message(frame, &it.message)),
        );
        Some(parts.join(" "))
    }

    /// Names the population table and its year, and the rule for similar sizes.
    pub(super) fn source(&self, frame: &Frame, population: &Population) -> Markup {
        html! {
            @if let Some((source, table)) = &self.table { @for file in &source.rows.editions {
                p.quiet.rests #population {
                    (frame.text(msg::POPULATION)) " "
                    a href=(frame.path(&format!("/dataset/{}", file.origin.dataset))) { (cut(&source.title)) }
                    " (" (cut(&file.origin.publisher)) "), " (cut(&population.column)) ", "
                    @if let Some(year) = population.year { (year) } @else { (frame.text(msg::NO_YEAR)) } ". "
                    @if let Some(name) = &self.similar_to {
                        (frame.text(msg::SIMILAR_SIZE)) " " (cut(name)) ": "
                        (frame.text(if population.inhabitants.contains_key(name) { msg::SIMILAR_RULE } else { msg::NO_INHABITANTS }))
                    }
                }
                (reading::warnings(frame, table.outline().warnings()))
            } }
        }
    }
}
