//! The search results page.

mod leads;

use core::ops::Range;
use dela_search::LISTED_BY;

use dela_catalogue::vocabulary;
use dela_core::query::SearchRequest;
use dela_http::request::lists::SORTS;
use dela_http::url;
use dela_protocol::api::{DatasetKind, DatasetSummary, Facet, FacetValue, SearchPage, Sort};
use dela_search::{Filter, Highlighter, Term, Unmatched, WordNotices, kind_name};
use maud::{Html, html};

pub(crate) use self::leads::Leads;
use super::dataset::date;
use super::federation::paging;
use super::{notes, start};
use crate::components::layout::Frame;
use crate::components::text::one_line;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, notes as msg, search};

/// How much of a description a hit shows.
const EXCERPT_CHARS_MAX: usize = 220;

/// How much context precedes the first match in an excerpt from the middle of a description.
const LEAD_CHARS_MAX: usize = 60;

/// How many values of a facet are shown at first.
const FACET_VALUES_SHOWN: usize = 6;

/// How many facets are shown unfolded. The most used ones come first.
const FACETS_SHOWN: usize = 5;

/// The RDF media types and extensions that the page links to as alternates.
const FORMS: [(&str, &str); 3] =
    [("application/rdf+xml", "rdf"), ("text/turtle", "ttl"), ("application/ld+json", "jsonld")];

/// How many matching keywords, and how many matching columns, a hit shows.
const KEYWORDS_SHOWN: usize = 3;

/// How many formats a hit shows.
const FORMATS_SHOWN: usize = 6;

/// Returns whether an unfiltered search found nothing for its words as they were typed.
pub(crate) fn found_nothing(query: &SearchRequest, found: &SearchPage) -> bool {
    let is_of_all = query.filters.is_empty() && query.after.is_none();
    !query.words.is_empty() && is_of_all && (found.total == 0 || found.corrected.is_some())
}

/// Returns the page of a search.
pub(crate) fn page(
    frame: &Frame,
    query: &SearchRequest,
    found: &SearchPage,
    words: &WordNotices,
    unmatched: &[Unmatched],
    leads: &Leads,
) -> Html {
    let is_narrowed = !query.filters.is_empty();
    let is_blank = query.words.is_empty() && !is_narrowed && query.after.is_none();
    let title = if query.words.is_empty() {
        frame.text(general::SEARCH_LABEL).to_owned()
    } else {
        format!("{} – {}", query.words, frame.text(general::SEARCH_LABEL))
    };
    let page_url = |after: Option<&str>| search_url(frame, query, &filter_pairs(query), after);

    let main = html! {
        div.hero.compact[!is_blank] {
            div.wide {
                h1 { @if is_blank { (frame.text(general::TAGLINE)) } @else { (frame.text(general::SEARCH_LABEL)) } }
                (search_form(frame, query))
            }
        }
        // The script announces the number of hits here, for screen readers.
        p.hidden #told role="status" {}
        // The script replaces this element while the user types.
        div.wide.columns #found data-in-vain[found_nothing(query, found)] {
            @if !found.facets.is_empty() && (found.total > 0 || is_narrowed) {
                aside.facets #filters aria-label=(frame.text(general::FILTERS)) { (facets(frame, query, &found.facets)) }
            }
            section.results aria-label=(frame.text(general::HITS)) {
                (active_filters(frame, query, found))
                (word_notices(frame, query, found, words))
                (hit_count(frame, query, found, is_blank))
                @for value in unmatched { (suggestions(frame, query, value)) }
                (notes_link(frame, query, found))
                @if found.total > 0 && !found.facets.is_empty() {
                    p.jump { a href="#filters" { (frame.text(general::FILTERS)) " ↓" } }
                }
                @if found.total == 0 && !leads.has_specifications() { (no_hits_advice(frame, query, is_blank)) }
                (hits(frame, query, found, leads))
                (paging(frame, query.after.is_none(), found.next.as_deref(), page_url))
                p.quiet { a href=(feed_url(frame, query)) rel="nofollow" { (frame.text(general::FOLLOW_SEARCH)) } }
            }
        }
    };

    let head = html! {
        @for (media_type, extension) in FORMS {
            link rel="alternate" type=(media_type) href=(as_rdf(query, extension));
        }
        link rel="alternate" type="application/atom+xml" title=(title) href=(feed_url(frame, query));
    };
    frame.in_layout(&title, &head, &main)
}

/// Shows the hits and the specifications, which must not push a value's hit off a phone's screen.
fn hits(frame: &Frame, query: &SearchRequest, found: &SearchPage, leads: &Leads) -> Html {
    let mut highlighter = Highlighter::new(found.corrected.as_deref().unwrap_or(&query.words));
    let (above_specifications, below_specifications) =
        found.datasets.split_at(leads.hits_before_specifications(&found.datasets));
    html! {
        @if !above_specifications.is_empty() {
            ol.hits { @for hit in above_specifications { li { (search_hit(frame, hit, leads, &mut highlighter)) } } }
        }
        (leads.specifications(frame))
        @if leads.has_specifications() && !below_specifications.is_empty() {
            h2.count { (frame.text(search::DATASETS)) }
        }
        ol.hits start=[(!above_specifications.is_empty()).then_some(above_specifications.len() + 1)] {
            @for hit in below_specifications { li { (search_hit(frame, hit, leads, &mut highlighter)) } }
        }
    }
}

/// Links to the same search with similar values in place of one that matches nothing.
fn suggestions(frame: &Frame, query: &SearchRequest, unmatched: &Unmatched) -> Html {
    let Unmatched { term, value, suggestions, .. } = unmatched;
    let url_with = |meant: &str| {
        let mut pairs = filter_pairs(query);
        pairs.retain(|pair| *pair != (term.name(), value.as_str()));
        pairs.push((term.name(), meant));
        search_url(frame, query, &pairs, None)
    };
    html! {
        @if !suggestions.is_empty() {
            p.meant {
                (frame.text(general::NOTHING_FOR)) " " q { (value) } ". " (frame.text(general::DID_YOU_MEAN)) " "
                @for (index, meant) in suggestions.iter().enumerate() {
                    @if index > 0 { ", " }
                    a href=(url_with(meant)) rel="nofollow" { (term.label(meant, frame.language)) }
                }
                "?"
            }
        }
    }
}

/// Names the words that match nothing, and links to a search for the nearest known ones.
fn word_notices(
    frame: &Frame,
    query: &SearchRequest,
    found: &SearchPage,
    words: &WordNotices,
) -> Html {
    // The heading already says so of a single word.
    let is_single_word = query.words.split_whitespace().nth(1).is_none();
    let is_in_heading = found.total == 0 && is_single_word;
    let names_words = !words.unmatched.is_empty() && !is_in_heading;
    html! {
        @if names_words || words.suggested.is_some() {
            p.meant {
                @if names_words {
                    (frame.text(general::NOTHING_FOR)) " "
                    @for (index, word) in words.unmatched.iter().enumerate() {
                        @if index > 0 { ", " }
                        q { (word) }
                    }
                    ". "
                }
                @if let Some(meant) = &words.suggested {
                    @let suggested_query = SearchRequest { words: meant.clone(), ..query.clone() };
                    (frame.text(general::DID_YOU_MEAN)) " "
                    a href=(search_url(frame, &suggested_query, &filter_pairs(query), None)) rel="nofollow" { (meant) } "?"
                }
            }
        }
    }
}

/// Suggests next steps for a search without hits.
fn no_hits_advice(frame: &Frame, query: &SearchRequest, is_blank: bool) -> Html {
    let everything = &SearchRequest::default();
    html! {
        @if is_blank { (start::for_staff(frame)) } @else { p { (frame.text(general::NO_HITS_HINT)) } }
        @if !query.filters.is_empty() && !query.words.is_empty() {
            p { a.button.second href=(search_url(frame, query, &[], None)) { (frame.text(general::WITHOUT_FILTERS)) } }
        }
        @if !is_blank {
            @let request_parameters = [("lang", frame.language.tag()), ("kind", "request"), ("title", &query.words)];
            p { a.button.second href=(url::with_query("/ask", request_parameters)) rel="nofollow" { (frame.text(msg::ask::WISH)) } }
            // Browsing by theme helps a visitor who cannot think of another word.
            p { (frame.text(general::BY_THEME)) }
            ul.themes {
                @for theme in vocabulary::THEMES.iter().filter(|theme| theme.code != "OP_DATPRO") {
                    li {
                        a href=(search_url(frame, everything, &[("theme", theme.code)], None)) {
                            (theme.label(frame.language.tag()))
                        }
                    }
                }
            }
            p { a href=(frame.path("/search")) { (frame.text(general::SHOW_ALL)) } }
        }
    }
}

/// Returns the URL of the search results as RDF.
fn as_rdf(query: &SearchRequest, extension: &str) -> String {
    let words = Some(("q", query.words.as_str())).filter(|(_, words)| !words.is_empty());
    url::with_query(&format!("/catalog.{extension}"), words.into_iter().chain(filter_pairs(query)))
}

/// Returns the address of the feed of a search.
fn feed_url(frame: &Frame, query: &SearchRequest) -> String {
    let words = Some(("q", query.words.as_str())).filter(|(_, words)| !words.is_empty());
    let pairs = words.into_iter().chain(filter_pairs(query));
    url::with_query("/feeds/search.atom", pairs.chain([("lang", frame.language.tag())]))
}

fn search_form(frame: &Frame, query: &SearchRequest) -> Html {
    html! {
        form.search role="search" action="/search" method="get" {
            input type="hidden" name="lang" value=(frame.language.tag());
            @for (name, value) in filter_pairs(query) {
                input type="hidden" name=(name) value=(value);
            }
            label.hidden for="q" { (frame.text(general::SEARCH_LABEL)) }
            input #q type="search" name="q" value=(query.words) autocomplete="off"
                placeholder=(frame.text(general::SEARCH_LABEL));
            label.hidden for="sort" { (frame.text(general::SORT_LABEL)) }
            select #sort name="sort" {
                @for (key, sort) in SORTS {
                    option value=(key) selected[sort == query.sort] { (frame.language.sort(sort)) }
                }
            }
            button type="submit" { (frame.text(general::SEARCH_BUTTON)) }
        }
    }
}

fn hit_count(frame: &Frame, query: &SearchRequest, found: &SearchPage, is_blank: bool) -> Html {
    html! {
        @if let Some(meant) = &found.corrected {
            p.meant {
                (frame.text(general::NOTHING_FOR)) " " q { (query.words) } ". " (frame.text(general::SHOWN_INSTEAD)) " "
                strong { (meant) } "."
            }
        }
        @if let Some(with_all_words) = found.with_all_words {
            p.meant {
                @if with_all_words == 0 { (frame.text(general::NONE_HAS_ALL)) }
                @else if query.sort == Sort::Relevance { (frame.text(general::BEST_FIRST)) }
                @else { (frame.language.number(with_all_words)) " " (frame.text(search::HAVE_ALL)) }
            }
        }
        h2.count {
            @if found.total == 0 {
                @if is_blank { (frame.text(general::EMPTY)) } @else { (frame.text(general::NO_HITS)) }
            } @else {
                (frame.counted(found.total, [general::HIT, general::HITS]))
            }
            @let searched = found.corrected.as_ref().unwrap_or(&query.words);
            @if !searched.is_empty() { " " (frame.text(general::HITS_FOR)) " " q { (searched) } }
        }
    }
}

/// Shows one link to the matching notes, with their number as its text. Shows nothing if no note
/// matches, or if the search has neither words nor a theme.
fn notes_link(frame: &Frame, query: &SearchRequest, found: &SearchPage) -> Html {
    let kind_facet = found.facets.iter().find(|facet| facet.name == Term::Kind.name());
    let note_kind = kind_name(DatasetKind::Note);
    let notes = kind_facet
        .and_then(|kind_facet| kind_facet.values.iter().find(|kind| kind.value == note_kind));
    let has_topic = !query.words.is_empty() || !query.filters.of(Term::Theme).is_empty();

    let about = query.filters.of(Term::Theme).iter().map(|theme| ("about", theme.as_str()));
    let agencies = query.filters.of(Term::Agency).iter().map(|id| ("agency", id.as_str()));
    let words = Some(("q", query.words.as_str())).filter(|(_, words)| !words.is_empty());
    let pairs: Vec<_> = words.into_iter().chain(about).chain(agencies).collect();
    html! {
        @if has_topic && let Some(notes) = notes {
            p.meant {
                a href=(notes::address(frame, &pairs)) {
                    (frame.counted(notes.count, [msg::ONE_FOUND, msg::FOUND]))
                }
            }
        }
    }
}

/// Returns the filters of a search as query parameters.
fn filter_pairs(query: &SearchRequest) -> Vec<(&'static str, &str)> {
    query.filters.selected().map(|(filter, value)| (filter.name(), value)).collect()
}

/// Returns the address of a search with other filters or another page.
fn search_url(
    frame: &Frame,
    query: &SearchRequest,
    filters: &[(&'static str, &str)],
    after: Option<&str>,
) -> String {
    let mut pairs: Vec<(&str, &str)> = vec![("lang", frame.language.tag())];
    if !query.words.is_empty() {
        pairs.push(("q", &query.words));
    }
    if let Some((key, _)) =
        SORTS.iter().find(|(_, sort)| *sort == query.sort && *sort != Sort::default())
    {
        pairs.push(("sort", key));
    }
    pairs.extend_from_slice(filters);
    pairs.extend(after.map(|after| ("after", after)));
    url::with_query("/search", pairs)
}

fn facets(frame: &Frame, query: &SearchRequest, facets: &[Facet]) -> Html {
    let active = filter_pairs(query);
    let value_count = |term: Term| {
        let facet = facets.iter().find(|facet| facet.name == term.name());
        facet.map_or(0, |facet| facet.values.len())
    };
    // The publisher facet only repeats the agency facet if every agency publishes for itself.
    let has_other_publishers = value_count(Term::Publisher) > value_count(Term::Agency)
        || facets.iter().any(|facet| facet.name == "listed_by");

    let mut offered = Vec::new();
    for facet in facets {
        if facet.name == Term::Publisher.name() && !has_other_publishers {
            continue;
        }
        let Some(filter) = Filter::of_facet(&facet.name) else { continue };
        let values = selectable_values(facet, filter, &active);
        if !values.is_empty() {
            offered.push((filter, values));
        }
    }

    // The table filter is a single line, and comes first in addition to the others.
    offered.sort_by_key(|(filter, _)| *filter != Filter::HasTable);
    let has_table = offered.iter().any(|(filter, _)| *filter == Filter::HasTable);
    let (unfolded, folded) =
        offered.split_at(offered.len().min(FACETS_SHOWN + usize::from(has_table)));

    html! {
        h2 { (frame.text(general::FILTERS)) }
        @for (filter, values) in unfolded { (facet_section(frame, query, *filter, values)) }
        @if !folded.is_empty() {
            details.others {
                summary { (frame.text(general::MORE_FILTERS)) }
                @for (filter, values) in folded { (facet_section(frame, query, *filter, values)) }
            }
        }
    }
}

/// Returns the values of a facet that are not among the `active` filters.
fn selectable_values<'a>(
    facet: &'a Facet,
    filter: Filter,
    active: &[(&str, &str)],
) -> Vec<&'a FacetValue> {
    let is_selectable = |value: &&FacetValue| {
        let is_active = active.contains(&(filter.name(), &value.value));
        // Notes have a page of their own.
        let is_note =
            filter == Filter::Term(Term::Kind) && value.value == kind_name(DatasetKind::Note);
        !is_active && !is_note
    };
    facet.values.iter().filter(is_selectable).collect()
}

fn filter_name(frame: &Frame, filter: Filter) -> &'static str {
    match filter {
        Filter::Term(term) => frame.language.facet(term),
        Filter::HasTable => frame.text(general::HAS_TABLE),
    }
}

fn facet_section(
    frame: &Frame,
    query: &SearchRequest,
    filter: Filter,
    values: &[&FacetValue],
) -> Html {
    let (shown, more) = values.split_at(values.len().min(FACET_VALUES_SHOWN));
    html! {
        h3 { (filter_name(frame, filter)) }
        ul { @for value in shown { (facet_link(frame, query, filter, value)) } }
        @if !more.is_empty() {
            details {
                summary {
                    "+ " (more.len()) span.hidden { " " (filter_name(frame, filter)) }
                }
                ul { @for value in more { (facet_link(frame, query, filter, value)) } }
            }
        }
    }
}

fn facet_link(frame: &Frame, query: &SearchRequest, filter: Filter, value: &FacetValue) -> Html {
    let mut narrowed_filters = filter_pairs(query);
    narrowed_filters.push((filter.name(), &value.value));
    html! {
        li {
            a href=(search_url(frame, query, &narrowed_filters, None)) rel="nofollow" {
                span { (facet_label(frame, filter, value)) }
                " " span.number { (frame.language.number(value.count)) }
            }
        }
    }
}

fn facet_label(frame: &Frame, filter: Filter, value: &FacetValue) -> String {
    match filter {
        Filter::Term(Term::Agency) => value.label.clone(),
        other => other.label(&value.value, frame.language),
    }
}

/// Shows the active filters, each with a link that removes it.
fn active_filters(frame: &Frame, query: &SearchRequest, found: &SearchPage) -> Html {
    let active: Vec<(Filter, &str)> = query.filters.selected().collect();
    let name_of = |filter: Filter, value: &str| match filter {
        Filter::Term(Term::Agency) => match value.strip_prefix(LISTED_BY) {
            Some(id) => {
                let lister = agency_name(id, found).unwrap_or(id);
                format!("{} {lister}", frame.text(crate::i18n::listings::LISTED_BY))
            }
            None => agency_name(value, found).unwrap_or(value).to_owned(),
        },
        other => other.label(value, frame.language),
    };

    let filters_without = |index: usize| -> Vec<(&'static str, &str)> {
        let others = active.iter().enumerate().filter(|(place, _)| *place != index);
        others.map(|(_, (filter, value))| (filter.name(), *value)).collect()
    };

    html! {
        @if !active.is_empty() {
            ul.chosen {
                @for (index, (filter, value)) in active.iter().enumerate() {
                    li {
                        a href=(search_url(frame, query, &filters_without(index), None)) {
                            span.hidden { (frame.text(general::REMOVE_FILTER)) " " }
                            (filter_name(frame, *filter)) ": " strong { (name_of(*filter, value)) }
                            span aria-hidden="true" { " ×" }
                        }
                    }
                }
                @if active.len() > 1 {
                    li { a.plain href=(search_url(frame, query, &[], None)) { (frame.text(general::REMOVE_ALL)) } }
                }
            }
        }
    }
}

/// Returns an agency's name from the facets, which only the first page has, or else from the hits.
fn agency_name<'a>(id: &str, found: &'a SearchPage) -> Option<&'a str> {
    let facet = found.facets.iter().find(|facet| facet.name == Term::Agency.name());
    let counted = facet.and_then(|facet| facet.values.iter().find(|known| known.value == id));
    let hit = || found.datasets.iter().find(|hit| hit.agency.to_string() == id);
    counted.map(|known| known.label.as_str()).or_else(|| Some(hit()?.agency_name.as_str()))
}

fn search_hit(
    frame: &Frame,
    hit: &DatasetSummary,
    leads: &Leads,
    highlighter: &mut Highlighter,
) -> Html {
    let (title, title_language) = frame.title(&hit.title);
    // Many titles are the description with a year after it.
    let description =
        frame.language.choose_text(&hit.description).filter(|(text, _)| !title.starts_with(text));

    html! {
        article.hit {
            h3 {
                a href=(frame.path(&url::entry_page(hit.kind, &hit.id))) {
                    span lang=[title_language] { (highlighted(title, highlighter)) }
                }
            }
            (leads.values(frame, hit))
            p.by {
                @if let Some(publisher) = hit.publisher.first() { (publisher) ", " (frame.via(&hit.agency, &hit.id)) " " }
                a href=(frame.path(&format!("/agency/{}", hit.agency))) { (hit.agency_name) }
                @if hit.kind != DatasetKind::Dataset { " · " (frame.language.kind(hit.kind)) }
                @if !hit.modified.is_empty() { " · " (frame.text(general::UPDATED)) " " (date(&hit.modified)) }
            }
            @if let Some((text, language)) = description {
                p lang=[language] { (excerpt(text, highlighter)) }
            }
            p.tags {
                @for keyword in matching_texts(hit.keyword.iter().map(|word| word.text.as_str()), highlighter) {
                    span.tag.keyword { mark { (keyword) } }
                }
                @for column in matching_texts(hit.columns.iter().map(String::as_str), highlighter) {
                    span.tag.keyword { (frame.text(general::COLUMN)) " " mark { (column) } }
                }
                @if !hit.columns.is_empty() { span.tag { strong { (frame.text(general::HAS_TABLE)) } } }
                @for format in hit.formats.iter().take(FORMATS_SHOWN) { span.tag { (format) } }
                @for licence in hit.licences.iter().take(2) { span.tag.licence { (vocabulary::licence(licence).label) } }
                @if hit.provenance.stale { span.tag.stale { "⚠ " (frame.text(general::STALE)) } }
            }
        }
    }
}

/// Returns the first few texts that have words of the search, each once.
fn matching_texts<'a>(
    texts: impl Iterator<Item = &'a str>,
    highlighter: &mut Highlighter,
) -> Vec<&'a str> {
    let mut matching: Vec<&str> = Vec::new();
    for text in texts {
        if matching.len() < KEYWORDS_SHOWN
            && !matching.contains(&text)
            && !highlighter.marks(text).is_empty()
        {
            matching.push(text);
        }
    }
    matching
}

/// Shows a text with the words of the search marked.
fn highlighted(text: &str, highlighter: &mut Highlighter) -> Html {
    let mut parts = Vec::new();
    let mut position = 0;
    for Range { start, end } in highlighter.marks(text) {
        if let (Some(before), Some(word)) = (text.get(position..start), text.get(start..end)) {
            parts.push((before, word));
            position = end;
        }
    }
    html! {
        @for (before, word) in parts { (before) mark { (word) } }
        (text.get(position..).unwrap_or_default())
    }
}

/// Shows the part of a description around its first match, or else its beginning.
fn excerpt(text: &str, highlighter: &mut Highlighter) -> Html {
    let line = one_line(text);
    let first_match = highlighter.marks(&line).first().map_or(0, |mark| mark.start);
    let start = excerpt_start(line.get(..first_match).unwrap_or_default());

    let from_start = line.get(start..).unwrap_or_default();
    let (shown, is_cut) = match from_start.char_indices().nth(EXCERPT_CHARS_MAX) {
        None => (from_start, false),
        Some((end, _)) => {
            let cut = from_start.get(..end).unwrap_or_default();
            let whole_words = cut.rsplit_once(' ').map_or(cut, |(words, _)| words);
            (whole_words, true)
        }
    };

    html! {
        @if start > 0 { "… " }
        (highlighted(shown, highlighter))
        @if is_cut { " …" }
    }
}

/// Returns the byte offset at which an excerpt starts, given the text before the first match.
fn excerpt_start(before_match: &str) -> usize {
    // If the match is within the first lines, the excerpt starts at the beginning.
    if before_match.chars().count() < EXCERPT_CHARS_MAX - LEAD_CHARS_MAX {
        return 0;
    }

    // Otherwise it starts at the first whole word of the context before the match.
    let context_start =
        before_match.char_indices().rev().nth(LEAD_CHARS_MAX).map_or(0, |(offset, _)| offset);
    match before_match.get(context_start..).and_then(|context| context.find(' ')) {
        Some(space) => context_start + space + 1,
        None => context_start,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn highlighted_text_is_escaped() {
        let mut highlighter = Highlighter::new("luft script");
        let shown = highlighted("Luft & <script>luft</script>", &mut highlighter).into_string();
        assert_eq!(
            shown,
            "<mark>Luft</mark> &amp; &lt;<mark>script</mark>&gt;<mark>luft</mark>&lt;/\
             <mark>script</mark>&gt;"
        );
    }

    fn excerpt_for(query: &str, text: &str) -> String {
        excerpt(text, &mut Highlighter::new(query)).into_string()
    }

    #[test]
    fn an_excerpt_is_taken_around_the_match_or_else_from_the_start() {
        let (before, after) = ("Å ord ".repeat(60), "b ".repeat(90));
        let text = format!("{before} slutligen mäts luften här. {after}");

        let with_match = excerpt_for("luft", &text);
        assert!(with_match.starts_with("… "), "{with_match}");
        assert!(with_match.contains("mäts <mark>luften</mark> här."), "{with_match}");
        assert!(with_match.ends_with(" …"), "{with_match}");

        let without_query = excerpt_for("", &text);
        assert!(without_query.starts_with("Å ord Å"), "{without_query}");
    }

    #[test]
    fn a_short_text_is_its_own_excerpt() {
        assert_eq!(excerpt_for("x", "Kort."), "Kort.");
    }
}
