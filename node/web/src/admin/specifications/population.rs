//! The choice of a specification's population table, which gives its figures per inhabitant.

use std::sync::Arc;

use dela_catalogue::language::{Words, words};
use dela_core::query::{Index, SearchRequest};
use dela_http::error::ApiError;
use dela_search::Filters;
use dela_tables::specification::{Definition, PopulationTable};
use maud::{Html, html};

use crate::admin::AdminUi;
use crate::i18n::language::Localised as _;
use crate::public::table::truncate;

pub(super) const FIELD: &str = "population";

pub(super) const LABEL: Words = words("Befolkningstabell", "Population table");
pub(super) const HINT: Words = words(
    "Med en tabell över kommunernas folkmängd kan läsarna jämföra per invånare. Listan har nätverkets \
     tabeller om folkmängd.",
    "With a table of the municipalities' inhabitants, readers can compare per inhabitant. The list has \
     the network's tables about population.",
);
const COVERAGE: Words = words(
    "Bara de kommuner och regioner som finns i den får siffror per invånare.",
    "Only the municipalities and regions that it has get figures per inhabitant.",
);
const NOT_FOUND: Words =
    words("Tabellen finns inte i nätverket.", "The network has no such table.");
const NONE: Words = words("Ingen", "None");

/// The searches that find the candidates, the most specific first.
const SEARCHES: [&str; 5] = ["folkmängd", "invånare", "befolkning", "inhabitants", "population"];

/// How many datasets of each search are offered, and how many files of each dataset.
const DATASETS_OFFERED: usize = 15;
const FILES_OFFERED: usize = 5;

/// Returns the form's value for a choice: the dataset and the file, separated by a space.
pub(super) fn value_of(chosen: &PopulationTable) -> String {
    format!("{} {}", chosen.dataset, chosen.file).trim().to_owned()
}

/// Returns the value and the label of each option, including the present choice. Reads the disk.
pub(super) fn options(
    index: &Index,
    ui: &AdminUi<'_>,
    present: &str,
) -> Result<Vec<(String, String)>, ApiError> {
    let mut options = vec![(String::new(), ui.text(NONE).to_owned())];
    for words in SEARCHES {
        let request = SearchRequest {
            words: words.to_owned(),
            filters: Filters::default().with_table(true),
            limit: DATASETS_OFFERED,
            ..SearchRequest::default()
        };
        for dataset in index.search(&request)?.datasets {
            let title = ui.language().choose_text(&dataset.title).map_or("", |(title, _)| title);
            let label = format!("{} ({})", truncate(title), truncate(dataset.publisher_name()));
            let mut files = index.public_files(&dataset.agency, &dataset.id)?;
            files.retain(dela_protocol::edition::DataFile::has_table);

            // Without a file's name, the choice follows the dataset's table to next year's file.
            let mut choices = vec![(dataset.id.to_string(), label.clone())];
            if files.len() > 1 {
                for file in files.iter().take(FILES_OFFERED) {
                    let value = format!("{} {}", dataset.id, file.name);
                    choices.push((value, format!("{label}: {}", truncate(&file.name))));
                }
            }
            choices.retain(|(value, _)| options.iter().all(|(listed, _)| listed != value));
            options.extend(choices);
        }
    }

    if options.iter().all(|(value, _)| value != present) {
        options.push((present.to_owned(), truncate(present)));
    }
    Ok(options)
}

/// Names the chosen table in a review, with a link to it. Reads the disk.
pub(super) fn summary(
    index: &Index,
    ui: &AdminUi<'_>,
    chosen: &PopulationTable,
) -> Result<Html, ApiError> {
    let name = index.population_dataset(&chosen.dataset)?;
    let Some(name) = name else { return Ok(html! {}) };
    if chosen.dataset.is_empty() {
        return Ok(html! {});
    }
    Ok(html! {
        p {
            strong { (ui.text(LABEL)) ": " }
            @if let Ok(dataset) = index.dataset(&name) {
                @let title = ui.language().choose_text(&dataset.resource.title).map_or("", |(title, _)| title);
                a href=(ui.path(&format!("/dataset/{}", dataset.summary.id))) { (truncate(title)) }
                ". " (ui.text(COVERAGE))
            } @else { (ui.text(NOT_FOUND)) }
        }
    })
}

/// Gives a definition the chosen table. An unchanged choice keeps its column and filters.
pub(super) fn choose(definition: &mut Arc<Definition>, value: &str) {
    if value_of(&definition.population) == value {
        return;
    }
    let (dataset, file) = value.split_once(' ').unwrap_or((value, ""));
    let mut chosen = PopulationTable::default();
    dataset.clone_into(&mut chosen.dataset);
    file.clone_into(&mut chosen.file);
    Arc::make_mut(definition).population = chosen;
}
