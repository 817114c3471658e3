//! The content of an error page: the explanation, the next step and the technical details.
//!
//! Invariant: the API's English message and the status code appear only in the folded details.

use axum::http::Uri;
use dela_catalogue::calendar::Day;
use dela_catalogue::language::{Language, Words};
use dela_core::publish::{HINT_CLOCK, HINT_DISK, in_language};
use dela_http::error::{ApiError, Cause, Kind, ParameterFault, Situation};
use dela_http::paths::is_admin_path;
use dela_http::request::shown;
use dela_http::request::table::latest_version;
use dela_http::url;
use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;
use maud::{Html, html};

use crate::components::layout::{search_form, sentence};
use crate::i18n::errors::{self as msg, ErrorText};
use crate::i18n::{general, quote};

/// An error, with the request that caused it.
#[derive(Debug, Clone)]
pub(super) struct Failure {
    pub(super) error: ApiError,
    pub(super) language: Language,
    pub(super) uri: Uri,
    /// Whether a link can repeat the request, which is not so for a submitted form.
    pub(super) can_repeat: bool,
    pub(super) request_id: Option<String>,
}

/// The facts that are still known about a withdrawn entry.
#[derive(Debug)]
pub(super) struct WithdrawnEntry {
    pub(super) agency: AgencyId,
    pub(super) agency_name: String,
    pub(super) title: Option<String>,
}

impl Failure {
    /// Returns the title and the main part of the page.
    pub(super) fn content(&self, withdrawn: Option<&WithdrawnEntry>) -> (&'static str, Html) {
        let cause = self.cause();
        let cause = cause.as_ref();
        let texts = self.texts(cause);
        let is_removed = matches!(cause, Some(Cause::Withdrawn { .. } | Cause::Hidden { .. }));
        let offers_search = matches!(self.error.kind, Kind::NotFound | Kind::Gone);
        let search_text = withdrawn.and_then(|entry| entry.title.as_deref()).unwrap_or_default();

        let main = html! {
            div.wide.narrow.failure {
                h1 { (self.text(texts.title)) }
                @if !is_removed { p { (self.text(texts.explanation)) } }
                @if let Some(cause) = cause { (self.cause_details(cause, withdrawn)) }
                @if let Some(line) = self.error.problem.line {
                    p { (self.text(general::ON_LINE)) " " (line) "." }
                }
                h2 { (self.text(msg::WHAT_TO_DO)) }
                p { (self.text(texts.next_step)) }
                @if offers_search { (search_form(self.language, search_text)) }
                p.actions {
                    @for (index, (href, label)) in self.next_step_links(cause, withdrawn).iter().enumerate() {
                        a.button.second[offers_search || index > 0] href=(href) { (self.text(*label)) }
                    }
                }
                @if !is_removed { (self.technical_details()) }
            }
        };
        (self.text(texts.title), main)
    }

    /// Returns the explanation without its links to other pages.
    pub(super) fn summary(&self) -> Html {
        let cause = self.cause();
        html! {
            div.errors role="alert" {
                h2 { (self.text(self.texts(cause.as_ref()).title)) }
                @if let Some(cause) = &cause { (self.cause_details(cause, None)) }
                (self.technical_details())
            }
        }
    }

    const fn text(&self, words: Words) -> &'static str {
        words.text(self.language)
    }

    fn query_pairs(&self) -> form_urlencoded::Parse<'_> {
        form_urlencoded::parse(self.uri.query().unwrap_or_default().as_bytes())
    }

    /// Returns the error's cause, or else one that its hint or its message identifies.
    fn cause(&self) -> Option<Cause> {
        if let Some(cause) = &self.error.cause {
            return Some(Cause::clone(cause));
        }
        let problem = &self.error.problem;
        match problem.hint.as_deref() {
            Some(HINT_DISK) => Some(Situation::DiskFull.into()),
            Some(HINT_CLOCK) => Some(Situation::WrongClock.into()),
            // A message about a parameter begins with the parameter's name.
            _ if self.error.kind == Kind::BadRequest => {
                let first_word = problem.detail.split([' ', '=', ',']).next()?.trim_matches('`');
                let (name, _) = self.query_pairs().find(|(name, _)| name == first_word)?;
                Some(Cause::Parameter { name: name.into_owned(), fault: ParameterFault::Invalid })
            }
            _ => None,
        }
    }

    fn texts(&self, cause: Option<&Cause>) -> ErrorText {
        let by_kind = msg::of_kind(self.error.kind);
        match cause {
            Some(Cause::Known(situation)) => msg::of_situation(*situation),
            Some(Cause::CitationEnded(end)) => msg::of_ended_citation(*end),
            Some(Cause::Parameter { .. }) if self.can_repeat => msg::PARAMETER,
            Some(Cause::Table(_)) if self.error.kind == Kind::NotFound => {
                msg::of_situation(Situation::NoTable)
            }
            Some(Cause::Withdrawn { .. }) if self.is_about_dataset() => {
                ErrorText { title: msg::DATASET_WITHDRAWN, ..by_kind }
            }
            Some(Cause::Withdrawn { .. }) => ErrorText { title: msg::WITHDRAWN, ..by_kind },
            _ => by_kind,
        }
    }

    fn is_about_dataset(&self) -> bool {
        self.uri.path().starts_with("/dataset/")
    }

    /// Returns the dataset's path segment, if the request was for its table, its file or another
    /// page below it.
    fn parent_dataset(&self) -> Option<&str> {
        let (id, _) = self.uri.path().strip_prefix("/dataset/")?.split_once('/')?;
        Some(id)
    }

    /// States the parameter, the limit or the removal that caused the error.
    fn cause_details(&self, cause: &Cause, withdrawn: Option<&WithdrawnEntry>) -> Html {
        let unnamed_entry = if self.is_about_dataset() { msg::THE_DATASET } else { msg::THIS };
        let agency =
            withdrawn.map_or(self.text(msg::THE_AGENCY), |entry| entry.agency_name.as_str());

        html! {
            @match cause {
                Cause::Withdrawn { at, reason, .. } => {
                    p {
                        (agency) " " (self.text(msg::WITHDREW)) " "
                        @if let Some(title) = withdrawn.and_then(|entry| entry.title.as_deref()) {
                            strong { (title) }
                        } @else {
                            (self.text(unnamed_entry))
                        }
                        " " (self.text(msg::ON)) " " (self.day(*at)) "."
                    }
                    (self.reason(reason))
                },
                Cause::Hidden { at, reason } => {
                    p { (self.text(msg::HIDDEN_ON)) " " (self.day(*at)) "." }
                    (self.reason(reason))
                },
                Cause::Parameter { name, fault } => {
                    p { (self.text(msg::OPTION)) " " code { (shown(name)) } " " (self.fault_text(fault)) }
                },
                Cause::BodyLimit(bytes) => { p { (self.text(msg::LIMIT_IS)) " " (format_size_limit(*bytes)) "." } },
                Cause::Table(refusal) => {
                    @for message in [Some(&refusal.message), refusal.hint.as_ref()].into_iter().flatten() {
                        p { (sentence(&in_language(message, self.language))) }
                    }
                },
                Cause::Known(_) | Cause::Field { .. } | Cause::CitationEnded(_) => {},
            }
        }
    }

    fn fault_text(&self, fault: &ParameterFault) -> String {
        match fault {
            ParameterFault::Invalid => self.text(msg::IS_INVALID).to_owned(),
            ParameterFault::Repeated => self.text(msg::IS_REPEATED).to_owned(),
            ParameterFault::Unknown => self.text(msg::IS_UNKNOWN).to_owned(),
            ParameterFault::NotOneOf(values) => {
                format!("{} {}.", self.text(msg::MUST_BE_ONE_OF), values.join(", "))
            }
            ParameterFault::OutOfRange(limit) => {
                format!("{} {limit}.", self.text(msg::MUST_BE_UP_TO))
            }
        }
    }

    fn day(&self, at: Timestamp) -> Html {
        let day = Day::of(at);
        html! { time datetime=(day) { (day.long(self.language)) } }
    }

    fn reason(&self, reason: &str) -> Html {
        html! { @if !reason.is_empty() { p { (self.text(msg::REASON)) " " (reason) } } }
    }

    /// Returns the links to the next step, the most useful first.
    fn next_step_links(
        &self,
        cause: Option<&Cause>,
        withdrawn: Option<&WithdrawnEntry>,
    ) -> Vec<(String, Words)> {
        let kind = self.error.kind;
        let mut links = Vec::new();
        if kind == Kind::WrongHost {
            return links;
        }

        let localised = |path: &str| url::in_language(path, self.language.tag());
        if self.can_repeat {
            links.extend(self.retry_link(cause));
        }

        let lacks_dataset = matches!(
            cause,
            Some(
                Cause::Withdrawn { .. }
                    | Cause::Hidden { .. }
                    | Cause::Known(Situation::NoDataset | Situation::BadId)
            )
        );
        if !lacks_dataset && let Some(id) = self.parent_dataset() {
            links.push((localised(&format!("/dataset/{id}")), msg::TO_DATASET));
        }
        if let Some(entry) = withdrawn {
            links.push((localised(&format!("/agency/{}", entry.agency)), msg::TO_AGENCY));
        }

        let is_outside_staff_networks =
            matches!(cause, Some(Cause::Known(Situation::OutsideStaffNetworks)));
        if (is_admin_path(self.uri.path()) && !is_outside_staff_networks)
            || kind == Kind::Unauthorized
        {
            links.push((localised("/share"), msg::TO_OVERVIEW));
        } else if self.is_temporary() {
            links.push((format!("{}#contact", localised("/about")), msg::CONTACT_US));
        } else {
            links.push((localised("/"), msg::TO_START));
        }
        links
    }

    /// Returns a link to the same request, or to a variant of it that can succeed.
    fn retry_link(&self, cause: Option<&Cause>) -> Option<(String, Words)> {
        let localised = |path: &str| url::in_language(path, self.language.tag());
        // A path that begins with two slashes would be a link to another site.
        let path = format!("/{}", self.uri.path().trim_start_matches(['/', '\\']));

        match cause {
            Some(Cause::Parameter { name, .. }) => {
                Some((localised(&self.with_query_except(&path, Some(name))), msg::WITHOUT_OPTION))
            }
            Some(cause) if cause.is_ended_state() => {
                let latest = latest_version(&path, self.uri.query().unwrap_or_default())?;
                Some((localised(&latest), quote::SEE_LATEST))
            }
            _ if self.is_temporary() => {
                Some((localised(&self.with_query_except(&path, None)), msg::TRY_AGAIN))
            }
            _ => None,
        }
    }

    fn with_query_except(&self, path: &str, omitted: Option<&str>) -> String {
        let pairs: Vec<_> =
            self.query_pairs().filter(|(name, _)| Some(name.as_ref()) != omitted).collect();
        url::with_query(path, pairs.iter().map(|(name, value)| (&**name, &**value)))
    }

    fn is_temporary(&self) -> bool {
        self.error.status().is_server_error() || self.error.kind == Kind::Timeout
    }

    fn technical_details(&self) -> Html {
        let problem = &self.error.problem;
        // A hint about the API does not help someone who is looking for a page.
        let is_useful = |hint: &&str| {
            !hint.is_empty() && (self.error.kind != Kind::NotFound || !hint.contains("/api/"))
        };
        html! {
            details.checkers {
                summary { (self.text(general::TECHNICAL)) }
                p lang="en" { (sentence(&problem.detail)) }
                @if let Some(hint) = problem.hint.as_deref().filter(is_useful) {
                    p lang="en" { (sentence(hint)) }
                }
                @for finding in &problem.findings { p { (finding.message) " " (finding.remedy) } }
                p.quiet lang="en" {
                    "HTTP " (problem.status) ", " code { (problem.problem_type) }
                    @if let Some(id) = &self.request_id { ", request " (id) }
                }
            }
        }
    }
}

/// Formats a size limit, rounded down so that anything within the stated size is accepted.
fn format_size_limit(bytes: u64) -> String {
    match (bytes >> 30, bytes >> 20) {
        (0, 0) => format!("{} kB", bytes >> 10),
        (0, megabytes) => format!("{megabytes} MB"),
        (gigabytes, _) => format!("{gigabytes} GB"),
    }
}

#[cfg(test)]
mod tests {
    use axum::http::StatusCode;
    use dela_core::query::IndexError;
    use dela_http::limits::busy;

    use super::*;

    /// A Swedish error page.
    struct Page {
        /// The part before the technical details.
        visible: String,
        details: String,
    }

    fn page_for(error: ApiError, uri: &'static str, can_repeat: bool) -> Page {
        let language = Language::Swedish;
        let uri = Uri::from_static(uri);
        let failure = Failure { error, language, uri, can_repeat, request_id: None };
        let html = failure.content(None).1.into_string();
        let (visible, details) = html.split_once("<details").unwrap_or((&html, ""));
        Page { visible: visible.to_owned(), details: details.to_owned() }
    }

    fn page_after_get(uri: &'static str, error: ApiError) -> Page {
        page_for(error, uri, true)
    }

    fn page_after_post(uri: &'static str, error: ApiError) -> Page {
        page_for(error, uri, false)
    }

    #[test]
    fn a_temporary_error_offers_a_retry_unless_a_form_was_submitted() {
        for error in [busy("the node is busy"), Kind::of_status(StatusCode::REQUEST_TIMEOUT)] {
            let search = page_after_get("/search?q=bad", error.clone()).visible;
            assert!(search.contains("href=\"/search?q=bad&amp;lang=sv\">Försök igen"), "{search}");

            let form = page_after_post("/ask", error).visible;
            assert!(!form.contains("href=\"/ask"));
        }
    }

    #[test]
    fn the_english_message_is_only_in_the_technical_details() {
        for error in [busy("the node is busy"), Kind::of_status(StatusCode::REQUEST_TIMEOUT)] {
            let Page { visible, details } = page_after_get("/search?q=bad", error);
            assert!(!visible.contains("node"), "{visible}");
            assert!(details.contains("lang=\"en\""), "{details}");
        }
    }

    #[test]
    fn the_retry_link_cannot_lead_to_another_site() {
        let visible = page_after_get("http://localhost//other.example", busy("busy")).visible;
        assert!(visible.contains("href=\"/other.example?lang=sv\""), "{visible}");
    }

    #[test]
    fn a_full_disk_and_a_wrong_clock_are_named() {
        let full = ApiError::new(Kind::Unavailable, "no space", HINT_DISK);
        assert!(page_after_post("/share", full).visible.contains("Utrymmet kan vara slut"));
        let clock = ApiError::from(IndexError::OutOfStep("off".to_owned()));
        assert!(page_after_get("/", clock).visible.contains("klocka går fel"));
    }

    #[test]
    fn a_hidden_entry_has_its_date_and_reason_but_no_identifier() {
        let at = Timestamp::parse_rfc3339("2024-05-01T10:00:00Z").unwrap();
        let hidden = IndexError::Hidden { iri: "urn:x:a".to_owned(), at, reason: "Fel".to_owned() };

        let Page { visible, details } = page_after_get("/dataset/0badc0de/table", hidden.into());

        assert!(visible.contains("1 maj 2024"), "{visible}");
        assert!(visible.contains("Orsak: Fel"), "{visible}");
        assert!(!visible.contains("urn:"));
        assert!(!visible.contains("/dataset/"));
        assert!(details.is_empty());
    }
}
