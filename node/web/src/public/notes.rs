//! The pages for notes (questions, requests, answers and experience reports): the list, a single
//! note, and the excerpts on dataset and agency pages.
//!
//! Invariant: a note is always shown with the agency that signed it, and its author is shown
//! separately from the signer.

use dela_catalogue::language::Words;
use dela_core::query::NotesRequest;
use dela_http::url;
use dela_protocol::api::{NoteList, NoteSummary, NoteView, Subject, SubjectKind};
use dela_protocol::dcat::Text;
use dela_protocol::id::AgencyId;
use dela_protocol::note::{Benefit, NoteKind, RequestState};
use dela_search::{Term, note_words};
use maud::{Html, html};

use super::dataset::prose;
use crate::components::external_link;
use crate::components::layout::Frame;
use crate::components::text::{one_line, shorten_trimmed};
use crate::components::time;
use crate::i18n::language::Localised as _;
use crate::i18n::notes::{ask, moderation};
use crate::i18n::{general, notes as msg};

/// How much of a text is shown in a list.
const EXCERPT_CHARS_MAX: usize = 220;

/// How much of a note's text is used as its title, if it has none.
const TITLE_CHARS_MAX: usize = 80;

/// How many of a note's subjects a list shows.
const SUBJECTS_SHOWN: usize = 3;

/// The kinds that can be chosen, in the order they are shown.
const CHOICES: [NoteKind; 5] =
    [NoteKind::Request, NoteKind::Question, NoteKind::Lesson, NoteKind::Use, NoteKind::Tool];

/// The content of the front page of notes.
pub(crate) struct Front {
    /// The unanswered requests and questions.
    pub(crate) waiting: NoteList,
    /// The newest lessons, uses and tools. Kinds without notes are omitted.
    pub(crate) known: Vec<(NoteKind, NoteList)>,
}

/// How many notes each section of the front page has.
pub(crate) const FRONT_SHOWN: usize = 5;

/// The kinds of note that share experience, in the order of their sections.
pub(crate) const KNOWN: [NoteKind; 3] = [NoteKind::Lesson, NoteKind::Use, NoteKind::Tool];

/// Returns the front page of notes, which begins with the unanswered ones.
pub(crate) fn front(frame: &Frame, front: &Front) -> Html {
    let is_empty = front.waiting.notes.is_empty() && front.known.is_empty();

    let main = html! {
        (heading_and_tabs(frame, &NotesRequest::default()))
        div.wide {
            p { (frame.text(msg::LEDE)) }
            p { a.button href=(frame.path("/ask")) { (frame.text(ask::TITLE)) } }
            @if is_empty { p { (frame.text(msg::NONE)) } } @else {
                section {
                    h2 { (frame.text(msg::WAITING)) }
                    @if front.waiting.notes.is_empty() { p { (frame.text(msg::NOBODY_WAITS)) } }
                    (rows(frame, &front.waiting))
                    @if front.waiting.next.is_some() {
                        p { a href=(address(frame, &[("unanswered", "true")])) { (frame.text(msg::SHOW_ALL)) } }
                    }
                }
            }
            @for (kind, list) in &front.known {
                section {
                    h2 { (frame.text(msg::several(*kind))) }
                    (rows(frame, list))
                    @if list.next.is_some() {
                        p { a href=(address(frame, &[("kind", kind.name())])) { (frame.text(msg::SHOW_ALL)) } }
                    }
                }
            }
            (feed_link(frame, &[]))
        }
    };

    frame.with_preview(frame.text(msg::LEDE), "/notes").in_layout(
        frame.text(msg::TITLE),
        &html! {},
        &main,
    )
}

/// Returns a page of the notes that match a request.
pub(crate) fn list(frame: &Frame, query: &NotesRequest, about: &[String], list: &NoteList) -> Html {
    let mut pairs = query_pairs(query, about);
    let feed_filters: Vec<_> = pairs.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let feed = feed_link(frame, &feed_filters);
    let next_page_url = list.next.as_ref().map(|next_page_url| {
        pairs.push(("after", next_page_url.clone()));
        let pairs: Vec<_> = pairs.iter().map(|(name, value)| (*name, value.as_str())).collect();
        address(frame, &pairs)
    });

    let main = html! {
        (heading_and_tabs(frame, query))
        div.wide {
            @if let Some(total) = list.total.filter(|total| *total > 0) {
                h2.count { (frame.counted(total, [general::HIT, general::HITS])) }
            } @else {
                h2.hidden { (frame.text(general::HITS)) }
            }
            @if list.notes.is_empty() {
                @match next_page_url {
                    Some(_) => p { (frame.text(msg::MORE_MAY_FOLLOW)) },
                    None => p { (frame.text(msg::NOT_FOUND)) },
                }
            }
            (rows(frame, list))
            @if let Some(next_page_url) = next_page_url {
                nav.paging aria-label=(frame.text(general::PAGING)) { a.next href=(next_page_url) rel="next nofollow" { (frame.text(general::NEXT_PAGE)) " →" } }
            }
            (feed)
        }
    };
    frame.in_layout(frame.text(msg::TITLE), &html! {}, &main)
}

/// Returns the query parameters of a list of notes, without its cursor.
fn query_pairs(query: &NotesRequest, about: &[String]) -> Vec<(&'static str, String)> {
    let filters = &query.search.filters;
    let words = &query.search.words;

    let mut pairs = Vec::new();
    if !words.is_empty() {
        pairs.push(("q", words.clone()));
    }
    pairs.extend(filters.of(Term::Note).iter().map(|kind| ("kind", kind.clone())));
    pairs.extend(filters.of(Term::Agency).iter().map(|agency| ("agency", agency.clone())));
    pairs.extend(about.iter().map(|about| ("about", about.clone())));
    if let Some(state) = query.state {
        pairs.push(("state", state.name().to_owned()));
    }
    if query.is_unanswered {
        pairs.push(("unanswered", "true".to_owned()));
    }
    pairs
}

/// Returns the address of a list of notes.
pub(crate) fn address(frame: &Frame, pairs: &[(&str, &str)]) -> String {
    frame.url("/notes", pairs.iter().copied())
}

/// Links to the feed of a list, with those of its filters that feeds support.
fn feed_link(frame: &Frame, pairs: &[(&str, &str)]) -> Html {
    let supported_filters = pairs.iter().filter_map(|(name, value)| match *name {
        "kind" => Some(("note", *value)),
        "q" | "agency" => Some((*name, *value)),
        "about" if value.contains(':') => Some((*name, *value)),
        _ => None,
    });
    let parameters =
        [("lang", frame.language.tag()), ("kind", "note")].into_iter().chain(supported_filters);
    html! {
        p.quiet {
            a href=(url::with_query("/feeds/search.atom", parameters)) rel="nofollow" {
                (frame.text(general::FOLLOW_SEARCH))
            }
        }
    }
}

/// Shows the title, the search field and the tabs for the kinds of note.
fn heading_and_tabs(frame: &Frame, query: &NotesRequest) -> Html {
    let kinds = query.search.filters.of(Term::Note);
    let tab = |name: Words, pairs: &[(&str, &str)], is_chosen: bool| {
        html! {
            a.tag href=(address(frame, pairs)) aria-current=[is_chosen.then_some("page")] { (frame.text(name)) }
        }
    };
    html! {
        div.wide {
            h1 { (frame.text(msg::TITLE)) }
            form.search role="search" action="/notes" method="get" {
                input type="hidden" name="lang" value=(frame.language.tag());
                @for kind in kinds { input type="hidden" name="kind" value=(kind); }
                label.hidden for="q" { (frame.text(msg::SEARCH)) }
                input #q type="search" name="q" value=(query.search.words) autocomplete="off"
                    placeholder=(frame.text(msg::SEARCH));
                button type="submit" { (frame.text(general::SEARCH_BUTTON)) }
            }
            nav.tags.kinds aria-label=(frame.language.facet(Term::Note)) {
                (tab(msg::ALL, &[], kinds.is_empty() && !query.is_unanswered))
                (tab(msg::WAITING, &[("unanswered", "true")], query.is_unanswered))
                @for kind in CHOICES {
                    (tab(msg::several(kind), &[("kind", kind.name())], kinds == [kind.name()]))
                }
            }
        }
    }
}

/// Shows the notes about a dataset, and links to the submission form.
pub(crate) fn on_dataset(frame: &Frame, iri: &str, id: &str, list: &NoteList) -> Html {
    html! {
        (section(frame, msg::ON_DATASET, &[("about", iri)], list))
        p { a href=(frame.url("/ask", [("about", id)])) rel="nofollow" { (frame.text(ask::OF_DATASET)) } }
    }
}

/// Shows a section of notes on a dataset's or an agency's page, or nothing if there are none.
pub(crate) fn section(frame: &Frame, title: Words, all: &[(&str, &str)], list: &NoteList) -> Html {
    html! {
        @if !list.notes.is_empty() {
            section {
                h2 { (frame.text(title)) }
                (rows(frame, list))
                @if list.next.is_some() {
                    p { a href=(address(frame, all)) { (frame.text(msg::SHOW_ALL)) } }
                }
            }
        }
    }
}

pub(crate) fn rows(frame: &Frame, list: &NoteList) -> Html {
    html! { ul.hits { @for note in &list.notes { li { (list_entry(frame, note)) } } } }
}

/// Shows a note in a list. An answer is headed by the note that it answers.
fn list_entry(frame: &Frame, summary: &NoteSummary) -> Html {
    let answered = if summary.note.kind == NoteKind::Answer {
        summary.subjects.iter().find(|subject| subject.kind == SubjectKind::Note)
    } else {
        None
    };
    let (title, lang) = title(frame, summary);
    let text = frame.language.choose_text(&summary.note.text);
    let has_excerpt = !summary.note.title.is_empty() || answered.is_some();

    html! {
        article.hit {
            h3 {
                @if let Some(request) = answered && let Some(id) = &request.id {
                    (frame.text(msg::ANSWERS_REQUEST)) ": "
                    a href=(frame.path(&format!("/note/{id}"))) { (subject_name(frame, request)) }
                } @else {
                    a href=(frame.path(&format!("/note/{}", summary.id))) lang=[lang] { (title) }
                }
            }
            (byline(frame, summary))
            @if has_excerpt && let Some((text, lang)) = text {
                p lang=[lang] { (excerpt(text, EXCERPT_CHARS_MAX)) }
            }
            p.tags {
                (standing(frame, summary))
                @if answered.is_none() {
                    @for subject in summary.subjects.iter().take(SUBJECTS_SHOWN) {
                        (subject_tag(frame, subject))
                    }
                }
            }
        }
    }
}

/// Shows a note's kind, author, signing agency and date.
fn byline(frame: &Frame, summary: &NoteSummary) -> Html {
    html! {
        p.by {
            (frame.text(note_words(summary.note.kind))) " · "
            (sender(frame, summary))
            " · " (time::day(summary.signed_at))
        }
    }
}

fn sender(frame: &Frame, summary: &NoteSummary) -> Html {
    html! {
        @if let Some(creator) = &summary.note.creator { (creator) ", " (frame.text(general::PASSED_ON_BY)) " " }
        a href=(frame.path(&format!("/agency/{}", summary.agency))) { (summary.agency_name) }
    }
}

/// Shows the state of a request or a question, and how many have answered or joined it.
pub(crate) fn standing(frame: &Frame, summary: &NoteSummary) -> Html {
    let kind = summary.note.kind;
    let answers = summary.answer_count;
    let expects_answer = matches!(kind, NoteKind::Request | NoteKind::Question);
    html! {
        @if let Some(state) = summary.state.or(summary.note.state) { (state_tag(frame, state)) }
        @else if expects_answer && answers == 0 { span.tag { (frame.text(msg::UNANSWERED)) } }
        @if answers > 0 {
            span.quiet { (frame.counted(answers, [msg::ANSWER, msg::ANSWERS])) }
        }
        @if summary.joined_count > 0 {
            span.quiet { (frame.language.number(summary.joined_count)) " " (frame.text(msg::ALSO_WAITS)) }
        }
    }
}

fn state_tag(frame: &Frame, state: RequestState) -> Html {
    let text = frame.text(msg::state(state));
    html! {
        @match state {
            RequestState::Published => span.tag.good { "✓ " (text) },
            RequestState::Declined => span.tag.stale { (text) },
            RequestState::Seen | RequestState::Planned => span.tag.licence { (text) },
        }
    }
}

/// Returns a title, or the beginning of the text where there is none.
fn title(frame: &Frame, summary: &NoteSummary) -> (String, Option<String>) {
    let shortened = |texts: &[Text], chars_max| {
        let (text, lang) = frame.language.choose_text(texts)?;
        Some((excerpt(text, chars_max), lang.map(str::to_owned)))
            .filter(|(text, _)| !text.is_empty())
    };
    let note = &summary.note;
    let found =
        shortened(&note.title, usize::MAX).or_else(|| shortened(&note.text, TITLE_CHARS_MAX));
    found.unwrap_or_else(|| (frame.text(general::UNTITLED).to_owned(), None))
}

/// Returns the beginning of a text, on one line.
fn excerpt(text: &str, chars_max: usize) -> String {
    shorten_trimmed(&one_line(text), chars_max)
}

/// Returns the path of a subject's page, if it has one.
fn subject_path(frame: &Frame, subject: &Subject) -> Option<String> {
    let id = subject.id.as_deref()?;
    match subject.kind {
        SubjectKind::Dataset => Some(frame.path(&format!("/dataset/{id}"))),
        SubjectKind::Agency => Some(frame.path(&format!("/agency/{id}"))),
        SubjectKind::Note => Some(frame.path(&format!("/note/{id}"))),
        SubjectKind::Theme => Some(frame.url("/search", [("theme", id)])),
        SubjectKind::Unknown => None,
    }
}

fn subject_name(frame: &Frame, subject: &Subject) -> Html {
    html! {
        @match frame.language.choose_text(&subject.title) {
            Some((text, lang)) => span lang=[lang] { (text) },
            None => (frame.text(general::UNTITLED)),
        }
    }
}

fn subject_tag(frame: &Frame, subject: &Subject) -> Html {
    html! {
        @if let Some(path) = subject_path(frame, subject) { a.tag href=(path) { (subject_name(frame, subject)) } }
    }
}

/// Links to the form that corrects a note, for the staff of the agency that signed it.
fn edit_link(frame: &Frame, summary: &NoteSummary, staff_of: Option<AgencyId>) -> Html {
    let href = frame.url("/share/note/edit", [("id", &*summary.id.to_string())]);
    html! {
        @if staff_of == Some(summary.agency) {
            p { a href=(href) { (frame.text(moderation::EDIT)) span.hidden { ": " (title(frame, summary).0) } } }
        }
    }
}

/// Returns the page of one note. `staff_of` is the agency for which the reader may publish.
pub(crate) fn page(frame: &Frame, view: &NoteView, staff_of: Option<AgencyId>) -> Html {
    let summary = &view.summary;
    let note = &summary.note;
    let (heading, lang) = title(frame, summary);
    let text = frame.language.choose_text(&note.text);

    let main = html! {
        div.wide.dataset {
            article {
                p.by {
                    a href=(frame.path("/notes")) { (frame.text(msg::TITLE)) } " · "
                    (frame.text(note_words(note.kind)))
                }
                h1 lang=[lang] { (heading) }
                p.tags {
                    (standing(frame, summary))
                }
                @if let Some((text, lang)) = text { div.description lang=[lang] { (prose(text)) } }
                (edit_link(frame, summary, staff_of))
                @if note.kind == NoteKind::Request { (request_stages(frame, summary)) }
                @if matches!(note.kind, NoteKind::Request | NoteKind::Question) {
                    section #answers {
                        h2 { (frame.text(msg::HEADING_ANSWERS)) }
                        @if view.answers.is_empty() { p { (frame.text(msg::NO_ANSWERS)) } }
                        @for answer in &view.answers { (reply(frame, answer)) (edit_link(frame, answer, staff_of)) }
                        (note_actions(frame, summary, staff_of.is_some()))
                        (follow(frame, summary))
                    }
                }
                @if !view.joined.is_empty() {
                    section {
                        h2 { (frame.text(msg::HEADING_JOINED)) }
                        @for joined in &view.joined { (reply(frame, joined)) (edit_link(frame, joined, staff_of)) }
                    }
                }
            }
            aside aria-label=(frame.text(general::ABOUT)) { (facts(frame, summary)) (signature_section(frame, summary)) }
        }
    };

    let head = html! {
        link rel="alternate" type="text/turtle" href=(format!("/dataset/{}.ttl", summary.id));
    };
    let description = text.map_or("", |(text, _)| text);
    let path = format!("/note/{}", summary.id);
    frame.with_preview(description, &path).in_layout(&heading, &head, &main)
}

/// Shows the buttons for answering a note and for joining a request.
fn note_actions(frame: &Frame, summary: &NoteSummary, may_answer: bool) -> Html {
    let id = summary.id.to_string();
    let lang = ("lang", frame.language.tag());
    let join_parameters = [lang, ("kind", "request"), ("about", &id)];
    let is_settled =
        matches!(summary.state, Some(RequestState::Published | RequestState::Declined));
    html! {
        p.actions {
            @if may_answer {
                a.button href=(url::with_query("/share/note", [lang, ("answers", &id)])) { (frame.text(moderation::ANSWER)) }
            }
            @if summary.note.kind == NoteKind::Request && !is_settled {
                a.button.second href=(url::with_query("/ask", join_parameters)) rel="nofollow" { (frame.text(ask::JOIN)) }
            }
        }
    }
}

/// Shows the stages of a request, and marks the current one.
fn request_stages(frame: &Frame, summary: &NoteSummary) -> Html {
    let final_state = match summary.state {
        Some(RequestState::Declined) => RequestState::Declined,
        _ => RequestState::Published,
    };
    let steps = [None, Some(RequestState::Seen), Some(RequestState::Planned), Some(final_state)];
    html! {
        section {
            h2 { (frame.text(msg::WAY)) }
            ol.way {
                @for step in steps {
                    li aria-current=[(step == summary.state).then_some("step")] {
                        (frame.text(step.map_or(msg::ASKED, msg::state)))
                    }
                }
            }
        }
    }
}

/// Links to the feed of the answers to a note.
pub(crate) fn follow(frame: &Frame, summary: &NoteSummary) -> Html {
    let pairs = [("lang", frame.language.tag()), ("kind", "note"), ("about", &summary.note.iri)];
    html! {
        p.quiet {
            a href=(url::with_query("/feeds/search.atom", pairs)) rel="nofollow" { (frame.text(msg::FOLLOW)) }
        }
    }
}

/// Shows an answer to a note, or a request that joined it.
pub(crate) fn reply(frame: &Frame, summary: &NoteSummary) -> Html {
    html! {
        article.hit id=(summary.id) {
            p.by {
                (sender(frame, summary)) " · " (time::day(summary.signed_at))
                @if let Some(state) = summary.note.state { " " (state_tag(frame, state)) }
            }
            @if let Some((text, lang)) = frame.language.choose_text(&summary.note.text) {
                div.description lang=[lang] { (prose(text)) }
            }
            @for dataset in &summary.answered_with {
                p { (frame.text(msg::ANSWERED_WITH)) ": " (subject(frame, dataset)) }
            }
        }
    }
}

pub(crate) fn subject(frame: &Frame, subject: &Subject) -> Html {
    html! {
        @match subject_path(frame, subject) {
            Some(path) => a href=(path) { (subject_name(frame, subject)) },
            None => { (external_link::address(&subject.iri)) " " span.quiet { "(" (frame.text(msg::UNKNOWN)) ")" } },
        }
    }
}

fn facts(frame: &Frame, summary: &NoteSummary) -> Html {
    let note = &summary.note;
    let code = note.code_repository.as_ref();
    html! {
        section {
            h2 { (frame.text(general::ABOUT)) }
            dl {
                (frame.fact(msg::FROM, sender(frame, summary)))
                @if !summary.subjects.is_empty() {
                    dt { (frame.text(msg::ABOUT)) }
                    dd { @for one in &summary.subjects { div { (subject(frame, one)) } } }
                }
                @if let Some(benefit) = &note.benefit {
                    (frame.fact(msg::BENEFIT, benefit_text(benefit)))
                }
                @if let Some(cost) = &note.cost { dt { (frame.text(msg::COST)) } dd { (cost) } }
                @if !note.page.is_empty() {
                    dt { (frame.text(msg::PAGE)) }
                    dd { @for page in note.page.iter().take(SUBJECTS_SHOWN) { div { (external_link::address(page)) } } }
                }
                @if let Some(code) = code { dt { (frame.text(msg::CODE)) } dd { (external_link::address(code)) } }
                @if let Some(licence) = &note.license {
                    (frame.fact(general::LICENCE, external_link::address(licence)))
                }
            }
        }
    }
}

/// Shows the benefit of a use: `1200 timmar, 2026 (färre samtal)`.
fn benefit_text(benefit: &Benefit) -> Html {
    html! {
        (benefit.value) " " (benefit.unit)
        @if let Some(period) = &benefit.period { ", " (period) }
        @if let Some(measured) = &benefit.measured { div.quiet { (measured) } }
    }
}

fn signature_section(frame: &Frame, summary: &NoteSummary) -> Html {
    let id = summary.id;
    html! {
        section.trust {
            h2 { (frame.text(general::TRUST)) }
            dl {
                (frame.fact(general::SIGNED_BY, &summary.agency_name))
                (frame.fact(general::SIGNED_AT, time::day(summary.signed_at)))
            }
            details.technical {
                summary { (frame.text(general::TECHNICAL)) }
                p {
                    a href=(format!("/api/v1/datasets/{id}/proof")) { (frame.text(general::PROOF)) } " · "
                    a href=(format!("/dataset/{id}.ttl")) { "Turtle" } " · "
                    a href=(format!("/api/v1/notes/{id}")) { "JSON" }
                }
            }
        }
    }
}
