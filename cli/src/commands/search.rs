//! `dela search`: full-text search with filters and facets.

use clap::{Args, ValueEnum};
use dela_protocol::api::{EntryListing, Facet, SearchPage};
use dela_protocol::id::EntityId;
use serde::Deserialize;

use crate::args::Global;
use crate::client::{Client, SearchQuery};
use crate::error::Error;
use crate::lookup;
use crate::output::{
    Cut, Left, Output, Right, Table, clean, count, number, pages, shell_word, title,
};

/// The API's maximum page size.
const PAGE_HITS_MAX: usize = 100;

/// Search the datasets of all agencies
///
/// Accepts keywords or a natural question such as "hur många bor i Umeå". Datasets that have all
/// the words come first. The others follow by how rare their matching words are, and weak matches are
/// left out. Without words, lists all datasets, most recently changed first. Exits with 1 if nothing
/// is found. Filter values may be in any letter case, and may be Swedish or English labels.
///
/// A name in a table, such as a supplier or a school, also finds its dataset. Such values are listed
/// after the results, each with the command that shows its rows.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a command-line flag")]
pub(crate) struct SearchArgs {
    /// The words to search for
    words: Vec<String>,
    /// Filter by agency: its name, organisation number, id or id prefix (can be repeated)
    #[arg(long, value_name = "AGENCY")]
    agency: Vec<String>,
    /// Filter by the agency that lists other organisations' datasets (can be repeated)
    #[arg(long, value_name = "AGENCY")]
    listed_by: Vec<String>,

    /// Show only the datasets of this node's own agency
    #[arg(long)]
    mine: bool,
    /// Show only datasets that match every word, and none that match only some words or synonyms
    #[arg(long, alias = "every-word")]
    match_all: bool,
    /// Filter by publisher name or organisation number, even if another agency lists the dataset
    /// (can be repeated)
    #[arg(long, value_name = "NAME")]
    publisher: Vec<String>,
    /// Filter by the IRI of a specification that the dataset conforms to (can be repeated)
    #[arg(long, value_name = "IRI")]
    conforms_to: Vec<String>,
    /// Filter by a word in one of the dataset's URLs, such as pxweb or wfs (can be repeated)
    #[arg(long, alias = "address", value_name = "WORD")]
    url_word: Vec<String>,
    /// Filter by EU theme code, such as ENVI (can be repeated)
    #[arg(long)]
    theme: Vec<String>,
    /// Filter by licence, such as CC0-1.0 (can be repeated)
    #[arg(long, alias = "license")]
    licence: Vec<String>,
    /// Filter by file format, such as CSV (can be repeated)
    #[arg(long)]
    format: Vec<String>,
    /// Show only datasets that are available through an API
    #[arg(long)]
    api: bool,
    /// Show only datasets that have a table, which `dela rows` can query
    #[arg(long)]
    has_table: bool,
    /// Filter by EU access rights code, such as PUBLIC (can be repeated)
    #[arg(long, value_name = "CODE")]
    access_rights: Vec<String>,
    /// Filter by EU update frequency code, such as MONTHLY (can be repeated)
    #[arg(long, value_name = "CODE")]
    frequency: Vec<String>,
    /// Filter by the code of a high-value dataset category (can be repeated)
    #[arg(long, value_name = "CODE")]
    high_value: Vec<String>,
    /// Filter by the EU code of the data's language, such as SWE (can be repeated)
    #[arg(long, value_name = "CODE")]
    language: Vec<String>,
    /// Filter by metadata quality rating (can be repeated)
    #[arg(long, ignore_case = true)]
    quality: Vec<Rating>,
    /// Filter by kind of entry (can be repeated)
    #[arg(long, ignore_case = true)]
    kind: Vec<EntryKind>,
    /// Sort the results in this order
    #[arg(long, value_name = "ORDER")]
    sort: Option<SortOrder>,
    /// Show at most this many results
    #[arg(long, value_name = "N", default_value = "20", value_parser = parse_limit)]
    limit: usize,
    /// Show all results
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Show the number of results per agency, theme, format and so on, instead of the results
    #[arg(long)]
    facets: bool,
}

fn parse_limit(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(limit) if limit > 0 => Ok(limit),
        _ => Err("expected a number of at least 1; use `--all` to show all results".to_owned()),
    }
}

/// The values of `--kind`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum EntryKind {
    /// A dataset
    Dataset,
    /// A data service
    #[value(alias = "data_service")]
    DataService,
    /// A series of datasets
    #[value(alias = "dataset_series")]
    DatasetSeries,
    /// A catalogue
    #[value(alias = "catalog")]
    Catalogue,
}

impl EntryKind {
    const fn name(self) -> &'static str {
        match self {
            Self::Dataset => "dataset",
            Self::DataService => "data_service",
            Self::DatasetSeries => "dataset_series",
            Self::Catalogue => "catalogue",
        }
    }
}

/// The values of `--quality`: the metadata quality ratings of the EU's data portal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Rating {
    /// 351 to 405 points
    Excellent,
    /// 221 to 350 points
    Good,
    /// 121 to 220 points
    Sufficient,
    /// At most 120 points
    Bad,
}

impl Rating {
    const fn name(self) -> &'static str {
        match self {
            Self::Excellent => "excellent",
            Self::Good => "good",
            Self::Sufficient => "sufficient",
            Self::Bad => "bad",
        }
    }
}

/// The values of `--sort`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum SortOrder {
    /// Best match first
    Relevance,
    /// Most recently changed first
    Modified,
    /// By title
    Title,
}

impl SortOrder {
    const fn name(self) -> &'static str {
        match self {
            Self::Relevance => "relevance",
            Self::Modified => "modified",
            Self::Title => "title",
        }
    }
}

/// The node's remarks on the words and the filters of a search.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Notices {
    unmatched_filters: Vec<UnmatchedFilter>,
    unmatched_words: Vec<String>,
    did_you_mean: Option<String>,
}

impl Notices {
    fn messages(&self) -> impl Iterator<Item = String> {
        let words = Some(&self.unmatched_words).filter(|words| !words.is_empty());
        let words = words.map(|words| format!("nothing matches \"{}\"", words.join("\", \"")));
        let meant = self.did_you_mean.as_ref().map(|meant| format!("did you mean \"{meant}\"?"));
        let about_words = words.into_iter().chain(meant).map(|it| clean(&it).into_owned());
        about_words.chain(self.unmatched_filters.iter().map(UnmatchedFilter::message))
    }
}

/// A filter value that no entry has, and similar values that entries do have.
#[derive(Debug, Deserialize)]
struct UnmatchedFilter {
    filter: String,
    value: String,
    suggestions: Vec<String>,
}

/// The lister of each result.
#[derive(Debug, Default, Deserialize)]
struct Listings {
    datasets: Vec<EntryListing>,
}

/// The cell values by which the results were found.
#[derive(Debug, Default, Deserialize)]
struct MatchingValues {
    values: Vec<MatchingValue>,
}

#[derive(Debug, Deserialize)]
struct MatchingValue {
    dataset: EntityId,
    file: String,
    table: usize,
    column: String,
    value: String,
    rows: u64,
}

impl MatchingValue {
    /// Returns the command that shows its rows.
    fn command(&self) -> String {
        let id = self.dataset.short();
        let file = shell_word(&self.file);
        let table = if self.table > 0 { format!(" --table={}", self.table) } else { String::new() };
        let mark = if self.column.contains(['=', '<', '>', '~', '!']) { "\"" } else { "" };
        let condition = shell_word(&format!("{mark}{}{mark}={}", self.column, self.value));
        format!("dela rows {id} --file={file}{table} --where={condition}")
    }
}

impl UnmatchedFilter {
    fn message(&self) -> String {
        let unmatched =
            format!("nothing matches {} \"{}\"", flag_for_facet(&self.filter), self.value);
        let message = if self.suggestions.is_empty() {
            unmatched
        } else {
            format!("{unmatched}; did you mean \"{}\"?", self.suggestions.join("\" or \""))
        };
        clean(&message).into_owned()
    }
}

impl SearchArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        let query = self.query(&client)?;
        let (page, json) = fetch(&client, query, self.results_wanted(), output)?;

        if output.is_json() {
            output.json(&json)?;
        } else if page.total > 0 && self.facets {
            show_facets(&page.facets, output)?;
        } else if !page.datasets.is_empty() {
            let listings: Listings = serde_json::from_str(&json).unwrap_or_default();
            let values: MatchingValues = serde_json::from_str(&json).unwrap_or_default();
            show_hits(&page, &listings, output)?;
            show_values(&values, output)?;
        }

        // A node of an earlier release sends no notices.
        let notices: Notices = serde_json::from_str(&json).unwrap_or_default();
        // The total can still count datasets that were withdrawn a moment ago.
        let has_nothing_to_list = page.datasets.is_empty() && !self.facets;
        if page.total == 0 || has_nothing_to_list {
            return Err(self.nothing_found().hints(notices.messages()));
        }

        for message in notices.messages() {
            output.warning(&message);
        }
        if !self.facets && !output.is_json() {
            self.print_summary(&page, output);
        }
        Ok(())
    }

    const fn results_wanted(&self) -> usize {
        if self.facets {
            // The facets come with any page, so the smallest is enough.
            1
        } else if self.all {
            usize::MAX
        } else {
            self.limit
        }
    }

    fn query(&self, client: &Client) -> Result<SearchQuery, Error> {
        let mut filters = Vec::new();
        if self.mine {
            filters.push(("agency", client.status()?.value.agency.to_string()));
        }
        for agency in &self.agency {
            filters.push(("agency", lookup::resolve_agency(client, agency)?.to_string()));
        }
        for agency in &self.listed_by {
            filters.push(("listed_by", lookup::resolve_agency(client, agency)?.to_string()));
        }
        for (name, values) in self.verbatim_filters() {
            filters.extend(values.iter().map(|value| (name, value.clone())));
        }

        if self.match_all {
            filters.push(("match", "all".to_owned()));
        }
        if self.api {
            filters.push(("api", "true".to_owned()));
        }
        if self.has_table {
            filters.push(("has_table", "true".to_owned()));
        }
        filters.extend(self.quality.iter().map(|rating| ("quality", rating.name().to_owned())));
        filters.extend(self.kind.iter().map(|kind| ("kind", kind.name().to_owned())));
        Ok(SearchQuery {
            words: self.words.join(" "),
            filters,
            sort: self.sort.map(SortOrder::name),
            ..SearchQuery::default()
        })
    }

    /// Returns the filters whose values are sent unchanged.
    fn verbatim_filters(&self) -> [(&'static str, &[String]); 10] {
        [
            ("publisher", &self.publisher),
            ("conforms_to", &self.conforms_to),
            ("address", &self.url_word),
            ("theme", &self.theme),
            ("licence", &self.licence),
            ("format", &self.format),
            ("access_rights", &self.access_rights),
            ("frequency", &self.frequency),
            ("high_value", &self.high_value),
            ("language", &self.language),
        ]
    }

    fn nothing_found(&self) -> Error {
        let words = self.words.join(" ");
        let is_narrowed = self.verbatim_filters().iter().any(|(_, values)| !values.is_empty())
            || !self.agency.is_empty()
            || !self.listed_by.is_empty()
            || !self.quality.is_empty()
            || !self.kind.is_empty()
            || self.api
            || self.has_table;
        let filter_hint = "remove a filter; `dela search --facets` lists their values";
        match (words.is_empty(), is_narrowed) {
            (false, false) => Error::refused(format!("no results for \"{words}\""))
                .hint("try fewer or shorter words; `dela search` alone lists everything"),
            (false, true) => {
                Error::refused(format!("no results for \"{words}\" with these filters"))
                    .hint(filter_hint)
            }
            (true, true) => Error::refused("no results with these filters").hint(filter_hint),
            (true, false) if self.mine => Error::refused("your agency has no datasets of its own")
                .hint("publish with `dela put FILE --new` or `dela import FILE`"),
            (true, false) => Error::refused("this node has no datasets").hint(
                "publish with `dela import FILE`, or check the node's connections with \
                 `dela status`",
            ),
        }
    }

    fn print_summary(&self, page: &SearchPage, output: &mut Output) {
        if let Some(spelling) = &page.corrected {
            output
                .say(&format!("no results for that spelling; searched for \"{spelling}\" instead"));
        }
        match page.with_all_words {
            Some(0) => output.say("no result matches all the words; these are the closest"),
            Some(complete_matches)
                if self.sort.is_some_and(|sort| sort != SortOrder::Relevance) =>
            {
                output.say(&format!(
                    "results that match all the words: {}",
                    number(complete_matches)
                ));
            }
            Some(complete_matches) => output.say(&format!(
                "results that match all the words ({}) come first",
                number(complete_matches)
            )),
            None => {}
        }
        let shown = page.datasets.len() as u64;
        if shown < page.total {
            output.say(&format!("{} of {} shown", number(shown), number(page.total)));
            output.suggest("`--all` shows all results, and `--facets` counts them by filter value");
        } else {
            output.say(&format!("{} found", number(page.total)));
        }
        if let Some(first) = page.datasets.first() {
            output.suggest(&format!(
                "`dela show {}` shows the details of the first result",
                first.id.short()
            ));
        }
    }
}

/// Fetches pages until there are `wanted` results, and returns them with their JSON. A single page
/// keeps the node's JSON; several are joined.
fn fetch(
    client: &Client,
    mut query: SearchQuery,
    wanted: usize,
    output: &Output,
) -> Result<(SearchPage, String), Error> {
    query.limit = Some(wanted.min(PAGE_HITS_MAX));
    let first_page = client.search(&query)?;
    let mut results = first_page.value;
    if results.datasets.len() >= wanted || results.next.is_none() {
        return Ok((results, first_page.json));
    }

    let mut json_pages = vec![first_page.json];
    let bar = output.item_progress(results.total.min(wanted as u64), "Fetching");
    while results.datasets.len() < wanted
        && let Some(cursor) = results.next.take()
    {
        let missing = wanted - results.datasets.len();
        query.limit = Some(missing.min(PAGE_HITS_MAX));
        query.after = Some(cursor);
        let page = client.search(&query)?;
        json_pages.push(page.json);
        // Stop at an empty page, so that a faulty node cannot cause an endless loop.
        results.next = if page.value.datasets.is_empty() { None } else { page.value.next };
        results.datasets.extend(page.value.datasets);
        bar.set_position(results.datasets.len() as u64);
    }
    bar.finish_and_clear();

    let json = join(json_pages, results.next.as_deref()).map_err(std::io::Error::from)?;
    Ok((results, json))
}

/// Joins the results of several pages, and their values if they have any.
fn join(mut json_pages: Vec<String>, next_cursor: Option<&str>) -> serde_json::Result<String> {
    let with_all_datasets = pages::join(&json_pages, "datasets", next_cursor)?;
    let lacks_values =
        |page: &String| pages::elements(page, "values").is_ok_and(|values| values.is_empty());
    if json_pages.iter().all(lacks_values) {
        return Ok(with_all_datasets);
    }

    // A join keeps the other fields of the first page, so that page is given all the datasets.
    if let Some(first_page) = json_pages.first_mut() {
        *first_page = with_all_datasets;
    }
    pages::join(&json_pages, "values", next_cursor)
}

fn show_values(matching: &MatchingValues, output: &mut Output) -> Result<(), Error> {
    for matched in &matching.values {
        let value = &matched.value;
        let column = &matched.column;
        let rows = count(matched.rows, "row", "rows");
        output.line("")?;
        output.line(&clean(&format!("\"{value}\" in column {column}: {rows}")))?;
        output.line(&format!("  {}", clean(&matched.command())))?;
    }
    Ok(())
}

fn show_hits(page: &SearchPage, listings: &Listings, output: &mut Output) -> Result<(), Error> {
    let has_publishers = page.datasets.iter().any(|hit| !hit.publisher.is_empty());
    let owner_column = Cut(if has_publishers { "PUBLISHER" } else { "AGENCY" });
    let mut columns = vec![
        Left("ID"),
        Cut("TITLE"),
        owner_column,
        Cut("FORMATS"),
        Cut("LICENCE"),
        Left("CHANGED"),
    ];
    // An empty column would only take room from the titles.
    let has_tables = page.datasets.iter().any(|hit| !hit.columns.is_empty());
    if has_tables {
        columns.push(Left("TABLE"));
    }

    let mut table = Table::new(columns);
    for (index, hit) in page.datasets.iter().enumerate() {
        let lister = listings.datasets.get(index).and_then(|listing| listing.listed_by.as_ref());
        let publisher = match (hit.publisher.first(), lister) {
            (Some(publisher), Some(lister)) => format!("{publisher}, listed by {lister}"),
            (Some(publisher), None) => format!("{publisher}, via {}", hit.agency_name),
            (None, _) => hit.agency_name.clone(),
        };
        let cells = [
            hit.id.short(),
            title(&hit.title, output.languages(), &hit.iri),
            publisher,
            hit.formats.join(", "),
            hit.licences.join(", "),
            hit.modified.chars().take("2026-01-01".len()).collect(),
        ];
        let table_marker = if hit.columns.is_empty() { "" } else { "yes" };
        table.row(cells.into_iter().chain(has_tables.then(|| table_marker.to_owned())));
    }
    Ok(output.table(&table)?)
}

fn show_facets(facets: &[Facet], output: &mut Output) -> Result<(), Error> {
    let mut table = Table::new([Left("FILTER"), Right("RESULTS"), Cut("VALUE"), Cut("LABEL")]);
    for facet in facets {
        let has_agency_ids = ["agency", "listed_by"].contains(&facet.name.as_str());
        for entry in &facet.values {
            let value =
                if has_agency_ids { format!("{:.8}", entry.value) } else { entry.value.clone() };
            let label = if entry.label == entry.value { "" } else { &entry.label };
            table.row([flag_for_facet(&facet.name), number(entry.count), value, label.to_owned()]);
        }
    }
    output.table(&table)?;
    suggest_example_filter(facets, output);
    Ok(())
}

fn suggest_example_filter(facets: &[Facet], output: &mut Output) {
    // An id is hard to read, and the other two flags take no value.
    const POOR_EXAMPLES: [&str; 3] = ["agency", "api", "has_table"];

    for facet in facets.iter().filter(|facet| !POOR_EXAMPLES.contains(&facet.name.as_str())) {
        if let Some(example) = facet.values.first() {
            let flag = flag_for_facet(&facet.name);
            output.suggest(&format!(
                "`{flag} '{}'` narrows the search to those results",
                example.value
            ));
            return;
        }
    }
}

/// Returns the flag that narrows a search by a facet.
fn flag_for_facet(facet: &str) -> String {
    format!("--{}", facet.replace('_', "-"))
}
