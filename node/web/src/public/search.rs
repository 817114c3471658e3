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
    let page = |after: Option<&str>| address(frame, query, &filters(query), after);

    let main = html! {
        div.hero.compact[!is_blank] {
            div.wide {
                h1 { @if is_blank { (frame.text(general::TAGLINE)) } @else { (frame.text(general::SEARCH_LABEL)) } }
                (form(frame, query))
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
                (chosen(frame, query, found))
                (word_notices(frame, query, found, words))
                (count(frame, query, found, is_blank))
                @for value in unmatched { (suggestions(frame, query, value)) }
                (notes_link(frame, query, found))
                @if found.total > 0 && !found.facets.is_empty() {
                    p.jump { a href="#filters" { (frame.text(general::FILTERS)) " ↓" } }
                }
                @if found.total == 0 && !leads.has_specifications() { (nothing(frame, query, is_blank)) }
                (hits(frame, query, found, leads))
                (paging(frame, query.after.is_none(), found.next.as_deref(), page))
                p.quiet { a href=(feed(frame, query)) rel="nofollow" { (frame.text(general::FOLLOW_SEARCH)) } }
            }
        }
    };

    let head = html! {
        @for (media_type, extension) in FORMS {
            link rel="alternate" type=(media_type) href=(as_rdf(query, extension));
        }
        link rel="alternate" type="application/atom+xml" title=(title) href=(feed(frame, query));
    };
    frame.around(&title, &head, &main)
}

/// Shows the hits and the specifications, which must not push a value's hit off a phone's screen.
fn hits(frame: &Frame, query: &SearchRequest, found: &SearchPage, leads: &Leads) -> Html {
    let mut highlighter = Highlighter::new(found.corrected.as_deref().unwrap_or(&query.words));
    let (first, rest) = found.datasets.split_at(leads.hits_before_specifications(&found.datasets));
    html! {
        @if !first.is_empty() {
            ol.hits { @for hit in first { li { (show(frame, hit, leads, &mut highlighter)) } } }
        }
        (leads.specifications(frame))
        @if leads.has_specifications() && !rest.is_empty() {
            h2.count { (frame.text(search::DATASETS)) }
        }
        ol.hits start=[(!first.is_empty()).then_some(first.len() + 1)] {
            @for hit in rest { li { (show(frame, hit, leads, &mut highlighter)) } }
        }
    }
}

/// Links to the same search with similar values in place of one that matches nothing.
fn suggestions(frame: &Frame, query: &SearchRequest, unmatched: &Unmatched) -> Html {
    let Unmatched { term, value, suggestions, .. } = unmatched;
    let with = |meant: &str| {
        let mut pairs = filters(query);
        pairs.retain(|pair| *pair != (term.name(), value.as_str()));
        pairs.push((term.name(), meant));
        address(frame, query, &pairs, None)
    };
    html! {
        @if !suggestions.is_empty() {
            p.meant {
                (frame.text(general::NOTHING_FOR)) " " q { (value) } ". " (frame.text(general::DID_YOU_MEAN)) " "
                @for (place, meant) in suggestions.iter().enumerate() {
                    @if place > 0 { ", " }
                    a href=(with(meant)) rel="nofollow" { (term.label(meant, frame.language)) }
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
    let is_said = found.total == 0 && query.words.split_whitespace().nth(1).is_none();
    let names_words = !words.unmatched.is_empty() && !is_said;
    html! {
        @if names_words || words.suggested.is_some() {
            p.meant {
                @if names_words {
                    (frame.text(general::NOTHING_FOR)) " "
                    @for (place, word) in words.unmatched.iter().enumerate() {
                        @if place > 0 { ", " }
                        q { (word) }
                    }
                    ". "
                }
                @if let Some(meant) = &words.suggested {
                    @let other = SearchRequest { words: meant.clone(), ..query.clone() };
                    (frame.text(general::DID_YOU_MEAN)) " "
                    a href=(address(frame, &other, &filters(query), None)) rel="nofollow" { (meant) } "?"
                }
            }
        }
    }
}

/// Suggests next steps for a search without hits.
fn nothing(frame: &Frame, query: &SearchRequest, is_blank: bool) -> Html {
    let everything = &SearchRequest::default();
    html! {
        @if is_blank { (start::for_staff(frame)) } @else { p { (frame.text(general::NO_HITS_HINT)) } }
        @if !query.filters.is_empty() && !query.words.is_empty() {
            p { a.button.second href=(address(frame, query, &[], None)) { (frame.text(general::WITHOUT_FILTERS)) } }
        }
        @if !is_blank {
            @let wish = [("lang", frame.language.tag()), ("kind", "request"), ("title", &query.words)];
            p { a.button.second href=(url::with_query("/ask", wish)) rel="nofollow" { (frame.text(msg::ask::WISH)) } }
            // Browsing by theme helps a visitor who cannot think of another word.
            p { (frame.text(general::BY_THEME)) }
            ul.themes {
                @for theme in vocabulary::THEMES.iter().filter(|theme| theme.code != "OP_DATPRO") {
                    li {
                        a href=(address(frame, everything, &[("theme", theme.code)], None)) {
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
    url::with_query(&format!("/catalog.{extension}"), words.into_iter().chain(filters(query)))
}

/// Returns the address of the feed of a search.
fn feed(frame: &Frame, query: &SearchRequest) -> String {
    let words = Some(("q", query.words.as_str())).filter(|(_, words)| !words.is_empty());
    let pairs = words.into_iter().chain(filters(query));
    url::with_query("/feeds/search.atom", pairs.chain([("lang", frame.language.tag())]))
}

fn form(frame: &Frame, query: &SearchRequest) -> Html {
    html! {
        form.search role="search" action="/search" method="get" {
            input type="hidden" name="lang" value=(frame.language.tag());
            @for (name, value) in filters(query) {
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

fn count(frame: &Frame, query: &SearchRequest, found: &SearchPage, is_blank: bool) -> Html {
    html! {
        @if let Some(meant) = &found.corrected {
            p.meant {
                (frame.text(general::NOTHING_FOR)) " " q { (query.words) } ". " (frame.text(general::SHOWN_INSTEAD)) " "
                strong { (meant) } "."
            }
        }
        @if let Some(all) = found.with_all_words {
            p.meant {
                @if all == 0 { (frame.text(general::NONE_HAS_ALL)) }
                @else if query.sort == Sort::Relevance { (frame.text(general::BEST_FIRST)) }
                @else { (frame.language.number(all)) " " (frame.text(search::HAVE_ALL)) }
            }
        }
        h2.count {
            @if found.total == 0 {
                @if is_blank { (frame.text(general::EMPTY)) } @else { (frame.text(general::NO_HITS)) }
            } @else {
                (frame.counted(found.total, [general::HIT, general::HITS]))
            }
            @if let Some(searched) = found.corrected.as_ref().or(Some(&query.words)) {
                @if !searched.is_empty() { " " (frame.text(general::HITS_FOR)) " " q { (searched) } }
            }
        }
    }
}

/// Shows one link to the matching notes, with their number as its text. Shows nothing if no note
/// matches, or if the search has neither words nor a theme.
fn notes_link(frame: &Frame, query: &SearchRequest, found: &SearchPage) -> Html {
    let kinds = found.facets.iter().find(|facet| facet.name == Term::Kind.name());
    let note = kind_name(DatasetKind::Note);
    let notes = kinds.and_then(|kinds| kinds.values.iter().find(|kind| kind.value == note));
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
fn filters(query: &SearchRequest) -> Vec<(&'static str, &str)> {
    query.filters.selected().map(|(filter, value)| (filter.name(), value)).collect()
}

/// Returns the address of a search with other filters or another page.
fn address(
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
    let active = filters(query);
    let count = |term: Term| {
        let facet = facets.iter().find(|facet| facet.name == term.name());
        facet.map_or(0, |facet| facet.values.len())
    };
    // The publisher facet only repeats the agency facet if every agency publishes for itself.
    let has_other_publishers = count(Term::Publisher) > count(Term::Agency)
        || facets.iter().any(|facet| facet.name == "listed_by");

    let mut open: Vec<(Filter, Vec<&FacetValue>)> = facets
        .iter()
        .filter(|facet| has_other_publishers || facet.name != Term::Publisher.name())
        .filter_map(|facet| {
            let filter = Filter::of_facet(&facet.name)?;
            // Notes have a page of their own.
            let is_note = |value: &FacetValue| {
                filter == Filter::Term(Term::Kind) && value.value == kind_name(DatasetKind::Note)
            };
            let is_open = |value: &&FacetValue| {
                !active.contains(&(filter.name(), &value.value)) && !is_note(value)
            };
            let values: Vec<_> = facet.values.iter().filter(is_open).collect();
            if values.is_empty() { None } else { Some((filter, values)) }
        })
        .collect();

    // The table filter is a single line, and comes first in addition to the others.
    open.sort_by_key(|(filter, _)| *filter != Filter::HasTable);
    let has_table = open.iter().any(|(filter, _)| *filter == Filter::HasTable);
    let (first, others) = open.split_at(open.len().min(FACETS_SHOWN + usize::from(has_table)));

    html! {
        h2 { (frame.text(general::FILTERS)) }
        @for (filter, values) in first { (choices(frame, query, *filter, values)) }
        @if !others.is_empty() {
            details.others {
                summary { (frame.text(general::MORE_FILTERS)) }
                @for (filter, values) in others { (choices(frame, query, *filter, values)) }
            }
        }
    }
}

fn heading(frame: &Frame, filter: Filter) -> &'static str {
    match filter {
        Filter::Term(term) => frame.language.facet(term),
        Filter::HasTable => frame.text(general::HAS_TABLE),
    }
}

fn choices(frame: &Frame, query: &SearchRequest, filter: Filter, values: &[&FacetValue]) -> Html {
    let (shown, more) = values.split_at(values.len().min(FACET_VALUES_SHOWN));
    html! {
        h3 { (heading(frame, filter)) }
        ul { @for value in shown { (choice(frame, query, filter, value)) } }
        @if !more.is_empty() {
            details {
                summary {
                    "+ " (more.len()) span.hidden { " " (heading(frame, filter)) }
                }
                ul { @for value in more { (choice(frame, query, filter, value)) } }
            }
        }
    }
}

fn choice(frame: &Frame, query: &SearchRequest, filter: Filter, value: &FacetValue) -> Html {
    let mut with = filters(query);
    with.push((filter.name(), &value.value));
    html! {
        li {
            a href=(address(frame, query, &with, None)) rel="nofollow" {
                span { (label(frame, filter, value)) }
                " " span.number { (frame.language.number(value.count)) }
            }
        }
    }
}

fn label(frame: &Frame, filter: Filter, value: &FacetValue) -> String {
    match filter {
        Filter::Term(Term::Agency) => value.label.clone(),
        other => other.label(&value.value, frame.language),
    }
}

/// Shows the active filters, each with a link that removes it.
fn chosen(frame: &Frame, query: &SearchRequest, found: &SearchPage) -> Html {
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

    let without = |index: usize| -> Vec<(&'static str, &str)> {
        let others = active.iter().enumerate().filter(|(place, _)| *place != index);
        others.map(|(_, (filter, value))| (filter.name(), *value)).collect()
    };

    html! {
        @if !active.is_empty() {
            ul.chosen {
                @for (index, (filter, value)) in active.iter().enumerate() {
                    li {
                        a href=(address(frame, query, &without(index), None)) {
                            span.hidden { (frame.text(general::REMOVE_FILTER)) " " }
                            (heading(frame, *filter)) ": " strong { (name_of(*filter, value)) }
                            span aria-hidden="true" { " ×" }
                        }
                    }
                }
                @if active.len() > 1 {
                    li { a.plain href=(address(frame, query, &[], None)) { (frame.text(general::REMOVE_ALL)) } }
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

fn show(frame: &Frame, hit: &DatasetSummary, leads: &Leads, highlighter: &mut Highlighter) -> Html {
    let (title, title_language) = frame.title(&hit.title);
    // Many titles are the description with a year after it.
    let description =
        frame.language.choose_text(&hit.description).filter(|(text, _)| !title.starts_with(text));

    html! {
        article.hit {
            h3 {
                a href=(frame.path(&url::entry_page(hit.kind, &hit.id))) {
                    span lang=[title_language] { (marked(title, highlighter)) }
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
                @for keyword in matching(hit.keyword.iter().map(|word| word.text.as_str()), highlighter) {
                    span.tag.keyword { mark { (keyword) } }
                }
                @for column in matching(hit.columns.iter().map(String::as_str), highlighter) {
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
fn matching<'a>(
    texts: impl Iterator<Item = &'a str>,
    highlighter: &mut Highlighter,
) -> Vec<&'a str> {
    let mut found: Vec<&str> = Vec::new();
    for text in texts {
        if found.len() < KEYWORDS_SHOWN
            && !found.contains(&text)
            && !highlighter.marks(text).is_empty()
        {
            found.push(text);
        }
    }
    found
}

/// Shows a text with the words of the search marked.
fn marked(text: &str, highlighter: &mut Highlighter) -> Html {
    let mut parts = Vec::new();
    let mut done = 0;
    for Range { start, end } in highlighter.marks(text) {
        if let (Some(before), Some(word)) = (text.get(done..start), text.get(start..end)) {
            parts.push((before, word));
            done = end;
        }
    }
    html! {
        @for (before, word) in parts { (before) mark { (word) } }
        (text.get(done..).unwrap_or_default())
    }
}

/// Shows the part of a description around its first match, or else its beginning.
fn excerpt(text: &str, highlighter: &mut Highlighter) -> Html {
    let flat = one_line(text);
    let first = highlighter.marks(&flat).first().map_or(0, |mark| mark.start);
    let before = flat.get(..first).unwrap_or_default();
    let lead = before.char_indices().rev().nth(LEAD_CHARS_MAX).map_or(0, |(at, _)| at);

    // If the match is within the first lines, the excerpt starts at the beginning.
    let begin = if before.chars().count() < EXCERPT_CHARS_MAX - LEAD_CHARS_MAX {
        0
    } else {
        before.get(lead..).and_then(|rest| rest.find(' ')).map_or(lead, |space| lead + space + 1)
    };

    let rest = flat.get(begin..).unwrap_or_default();
    let (shown, is_cut) = match rest.char_indices().nth(EXCERPT_CHARS_MAX) {
        None => (rest, false),
        Some((end, _)) => {
            let cut = rest.get(..end).unwrap_or_default();
            (cut.rsplit_once(' ').map_or(cut, |(words, _)| words), true)
        }
    };

    html! {
        @if begin > 0 { "… " }
        (marked(shown, highlighter))
        @if is_cut { " …" }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn highlighted_text_is_escaped() {
        let mut highlighter = Highlighter::new("luft script");
        let shown = marked("Luft & <script>luft</script>", &mut highlighter).into_string();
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
