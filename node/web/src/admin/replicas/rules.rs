//! The forms that pin or exclude an agency or a dataset, and the list of rules.

use axum::http::{Method, StatusCode};
use dela_catalogue::language::Words;
use dela_core::query::DatasetName;
use dela_core::reports::replicas::rules::{RULES, RuleChange, SubjectName};
use dela_http::App;
use dela_http::paths::required_role;
use dela_http::request::word;
use dela_protocol::api::{ReplicaOverview, ReplicaRuleReport, ReplicaScope};
use maud::{Html, html};

use super::{PATH, omitted_note};
use crate::admin::auth::{SignedIn, Submitted};
use crate::admin::field::Fields;
use crate::admin::layout::redirect_to_fragment;
use crate::admin::{AdminUi, TYPED_CHARS_MAX, Workspaces as _};
use crate::i18n::{general, replicas as msg};
use crate::page::PageResult;

pub(in crate::admin) const RULE_PATH: &str = "/share/replicas/rule";

/// How many rules are listed, to keep the page small.
const RULES_SHOWN: usize = 100;

/// The result of the last change, which the session keeps until it has been shown.
#[derive(Debug, Default)]
pub(in crate::admin) enum Outcome {
    #[default]
    None,
    Done(Box<ReplicaRuleReport>),
    /// The subject was rejected. The form is shown again as it was filled in.
    Rejected {
        error: Words,
        scope: String,
        subject: String,
        rule: String,
    },
}

impl Outcome {
    /// Takes the outcome from the session.
    pub(super) fn of(app: &App, signed: &SignedIn) -> Self {
        let taken = app.with_workspace(&signed.key, |it| core::mem::take(&mut it.replica_rule));
        taken.unwrap_or_default()
    }

    /// Reports a successful change.
    pub(super) fn notice(&self, ui: &AdminUi<'_>) -> Html {
        let Self::Done(report) = self else { return html! {} };
        html! {
            p.done role="status" {
                "✓ " (name_of(&report.subject)) ": "
                (ui.text(if report.rule.is_some() { msg::SAVED } else { msg::UNDONE }))
                @if report.deleted_files > 0 {
                    " " (ui.text(msg::DELETED)) " " (report.deleted_files) "."
                }
            }
            @for warning in &report.warnings { p.warning { (warning) } }
        }
    }
}

fn name_of(subject: &ReplicaScope) -> &str {
    if subject.name.is_empty() { &subject.id } else { &subject.name }
}

fn may_change(ui: &AdminUi<'_>) -> bool {
    ui.holder.role >= required_role(&Method::POST, RULE_PATH)
}

/// Returns a form whose subject, a scope and an id, is already known.
fn rule_form(ui: &AdminUi<'_>, (scope, id): (&str, &str), rule: &str, content: &Html) -> Html {
    ui.form(RULE_PATH, &[("scope", &scope), ("subject", &id), ("rule", &rule)], content)
}

/// Returns a disclosure that explains an exclusion and has the button for it.
pub(super) fn exclude_form(
    ui: &AdminUi<'_>,
    label: Words,
    subject: (&str, &str),
    name: &str,
) -> Html {
    html! {
        @if may_change(ui) {
            details {
                summary { (ui.text(label)) span.hidden { " " (name) } }
                (rule_form(ui, subject, "exclude", &html! {
                    p { (ui.text(msg::EXCLUDE_TEXT)) }
                    (ui.button(msg::EXCLUDE_NOW, &name))
                }))
            }
        }
    }
}

/// Lists the rules, with the form for a new one.
pub(super) fn section(ui: &AdminUi<'_>, overview: &ReplicaOverview, outcome: &Outcome) -> Html {
    let pins = overview.pins.iter().map(|subject| (subject, "pin", msg::PINNED));
    let exclusions = overview.exclusions.iter().map(|subject| (subject, "exclude", msg::EXCLUDED));
    let total = u64::try_from(overview.pins.len() + overview.exclusions.len()).unwrap_or(u64::MAX);

    html! {
        section #rules {
            h2 { (ui.text(msg::RULES)) }
            @if total == 0 { p { (ui.text(msg::NO_RULES)) } } @else {
                ul.own { @for (subject, rule, state) in pins.chain(exclusions).take(RULES_SHOWN) { li {
                    div {
                        (name_of(subject))
                        div.quiet {
                            (ui.text(if subject.scope == "agency" { general::AGENCY } else { general::DATASET }))
                            " · " (ui.text(state))
                        }
                    }
                    @if may_change(ui) {
                        (rule_form(ui, (&subject.scope, &subject.id), rule, &html! {
                            button.button.second type="submit" name="do" value="undo" {
                                (ui.text(msg::UNDO)) span.hidden { " " (name_of(subject)) }
                            }
                        }))
                    }
                } } }
            }
            (omitted_note(ui, (RULES_SHOWN, total), "dela replicas"))
            @if may_change(ui) { (new_rule_form(ui, outcome)) }
        }
    }
}

fn new_rule_form(ui: &AdminUi<'_>, outcome: &Outcome) -> Html {
    let (error, scope, subject, rule) = match outcome {
        Outcome::Rejected { error, scope, subject, rule } => {
            (Some(*error), scope.as_str(), subject.as_str(), rule.as_str())
        }
        Outcome::None | Outcome::Done(_) => (None, "agency", "", "pin"),
    };
    let fields = Fields { language: ui.language(), faults: &[], kept: &[] };
    let scopes = [("agency", general::AGENCY, None), ("dataset", general::DATASET, None)];
    let rules = [
        ("pin", msg::PIN, Some(msg::PIN_TEXT)),
        ("exclude", msg::EXCLUDE, Some(msg::EXCLUDE_TEXT)),
    ];
    html! {
        h3 { (ui.text(msg::NEW_RULE)) }
        form #new-rule method="post" action=(ui.path(RULE_PATH)) {
            (ui.csrf_field())
            (fields.radios("scope", msg::APPLIES_TO, None, scope, &scopes))
            (ui.field("subject", msg::SUBJECT, Some(msg::SUBJECT_HINT), &html! {
                @if let Some(error) = error { p.error #subject-error role="alert" { "⚠ " (ui.text(error)) } }
                input #subject type="text" name="subject" value=(subject) autocomplete="off"
                    aria-required="true" aria-invalid=[error.map(|_| "true")]
                    aria-describedby=(if error.is_some() { "subject-hint subject-error" } else { "subject-hint" });
            }))
            (fields.radios("rule", msg::RULE, None, rule, &rules))
            p { button.button type="submit" { (ui.text(msg::SAVE)) } }
        }
    }
}

/// Returns the id in the URL of a dataset's page, or else the text.
fn without_page_url(text: &str) -> &str {
    let id = text.split_once("/dataset/").and_then(|(_, rest)| rest.split(['/', '?', '#']).next());
    id.filter(|id| matches!(id.parse(), Ok(DatasetName::Id(_)))).unwrap_or(text)
}

/// Sets or removes a rule.
pub(in crate::admin) async fn change(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let scope = fields.value("scope");
    let rule = fields.value("rule");
    let subject = fields.trimmed("subject", TYPED_CHARS_MAX);
    let is_undo = fields.value("do") == "undo";

    let parsed_rule = word("rule", rule, &RULES)?;
    let (change, audit_prefix) = if is_undo {
        (RuleChange::Remove(Some(parsed_rule)), "undo ")
    } else {
        (RuleChange::Set(parsed_rule), "")
    };

    let is_agency = word("scope", scope, &[("agency", true), ("dataset", false)])?;
    let names: Vec<SubjectName> = if subject.is_empty() {
        Vec::new()
    } else if is_agency {
        vec![SubjectName::Agency(subject.clone())]
    } else {
        // A dataset's own IRI may look like the URL of a page, so it is tried first.
        let names = [subject.as_str(), without_page_url(&subject)].into_iter();
        names.filter_map(|name| name.parse().ok().map(SubjectName::Dataset)).collect()
    };
    signed.about.set_target(format_args!("{audit_prefix}{rule} {scope} {subject}"));

    let rejected = |error| Outcome::Rejected {
        error,
        scope: scope.to_owned(),
        subject: subject.clone(),
        rule: rule.to_owned(),
    };
    let mut outcome = rejected(msg::NOT_FOUND);
    // The first name that exists decides the outcome.
    for name in names {
        outcome = match app.change_replica_rule(name, change, language).await {
            Ok(report) => Outcome::Done(Box::new(report)),
            // Somebody else has removed the rule already.
            Err(error) if is_undo && error.status() == StatusCode::NOT_FOUND => Outcome::None,
            Err(error) if error.status() == StatusCode::NOT_FOUND => continue,
            Err(error) if error.status() == StatusCode::UNPROCESSABLE_ENTITY => {
                rejected(msg::IS_OWN)
            }
            Err(error) => return Err(error.into()),
        };
        break;
    }

    let anchor = if matches!(outcome, Outcome::Rejected { .. }) { "subject" } else { "" };
    app.with_workspace(&signed.key, |workspace| workspace.replica_rule = outcome);
    redirect_to_fragment(language, PATH, [], anchor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pasted_page_url_names_its_dataset() {
        let id = "3fa4b21c".repeat(4);
        for end in ["", "?lang=sv", "/table?_file=a.csv", "#files"] {
            assert_eq!(without_page_url(&format!("https://dela.example/dataset/{id}{end}")), id);
        }
        let iri = "https://data.example.org/dataset/1";
        assert_eq!(without_page_url(iri), iri);
    }
}
