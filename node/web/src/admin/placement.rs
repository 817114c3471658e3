//! Asks whether an upload replaces one of its dataset's files or is added to them.
//!
//! Invariant: no answer is preselected, because either mistake publishes wrong figures.

use core::cmp::Reverse;

use dela_core::publish::PublishError;
use dela_core::publish::grouping::Membership;
use dela_core::query::Index;
use dela_core::query::similar_files::{Appearance, like_files};
use dela_core::query::upload_names::has_namesake;
use dela_core::tasks::blocking;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use maud::{Html, html};

use super::auth::Fields;
use super::waiting::{Placement, WaitingFile};
use super::{AdminUi, review};
use crate::i18n::{general, review as msg};

impl Placement {
    /// Returns the placement of an upload among `files`, or `Undecided` if the publisher must
    /// choose.
    pub(super) fn of_upload(name: &str, files: &[DataFile]) -> Self {
        if files.iter().any(|file| file.name == name) && !has_namesake(name, files) {
            Self::Replaces(name.to_owned())
        } else if files.is_empty() {
            Self::Adds(None)
        } else {
            Self::Undecided
        }
    }

    /// Returns the answer in a form, or `Undecided` if the publisher wants to answer again.
    pub(super) fn from_answer(fields: &Fields) -> Option<Self> {
        if fields.value("do") == "ask-again" {
            return Some(Self::Undecided);
        }
        let answer = fields.value("placement");
        Some(match answer.split_once(':').unwrap_or((answer, "")) {
            ("replaces", name) => Self::Replaces(name.to_owned()),
            ("adds", _) => Self::Adds(None),
            ("separate", _) => Self::Adds(Some(Membership::Separate)),
            ("joins", name) => Self::Adds(Some(Membership::PartOf(name.to_owned()))),
            _ => return None,
        })
    }

    /// Returns the placement of a file that can only replace one with its own name.
    pub(super) async fn by_name(
        index: Index,
        dataset: Option<EntityId>,
        name: &str,
    ) -> Result<Self, PublishError> {
        let Some(dataset) = dataset else { return Ok(Self::Adds(None)) };
        let read = move || index.public_files(&index.own(), &dataset).map_err(PublishError::from);
        let mut files = blocking(read).await?;
        files.retain(|file| file.name == name);
        Ok(Self::of_upload(name, &files))
    }
}

/// Asks the question, or states its answer.
pub(super) fn question(
    ui: &AdminUi<'_>,
    others: &[DataFile],
    file: &WaitingFile,
    is_unanswered: bool,
) -> Html {
    if file.upload().is_none() || others.is_empty() {
        return html! {};
    }

    let (answer, can_change) = match &file.placement {
        Placement::Undecided => {
            (placement_choices(ui, &file.listed(), others, is_unanswered), false)
        }
        Placement::Adds(membership) => {
            let has_nothing_like_it = Appearance::of(&file.listed())
                .is_some_and(|upload| like_files(&upload, others).is_empty());
            let text = html! {
                p { strong { (ui.text(msg::ADDS)) } @if has_nothing_like_it { " " (ui.text(msg::NOTHING_LIKE_IT)) } }
                @match membership {
                    Some(Membership::PartOf(other)) => p { (ui.text(msg::JOINS).replace("{}", other)) },
                    Some(_) => p { (ui.text(msg::STAYS_APART)) },
                    None => {},
                }
            };
            (text, true)
        }
        Placement::Replaces(name) => {
            let text = html! {
                p { strong { (ui.text(msg::REPLACES)) " " (name) "." } " " (ui.text(msg::REPLACES_HINT)) }
            };
            // A job's file always replaces the one with its name.
            let is_fixed_by_job = name == file.name() && file.job().is_some();
            (text, !is_fixed_by_job)
        }
    };

    html! {
        (answer)
        @if let Some(period) = &file.period { p #period { (ui.text(msg::COVERS).replace("{}", period)) } }
        @if can_change { (review::button(ui, "plain", "ask-again", &ui.text(msg::CHANGE_ANSWER))) }
    }
}

fn placement_choices(
    ui: &AdminUi<'_>,
    upload: &DataFile,
    others: &[DataFile],
    is_unanswered: bool,
) -> Html {
    let name = &upload.name;
    let mut names: Vec<&str> = others.iter().map(|other| other.name.as_str()).collect();
    // The file with the most similar name is offered first.
    names.sort_by_key(|other| Reverse((similarity(name, other), *other)));

    let replace_option = |other: &str| {
        (format!("replaces:{other}"), format!("{} {other}", ui.text(msg::YES_REPLACES)))
    };
    let similar =
        Appearance::of(upload).map_or_default(|appearance| like_files(&appearance, others));
    let additions = match similar.first() {
        Some(similar) => vec![
            (
                format!("joins:{}", similar.name),
                format!("{} {}", ui.text(msg::NO_JOINS), similar.name),
            ),
            ("separate".to_owned(), ui.text(msg::NO_SEPARATE).to_owned()),
        ],
        None => vec![("adds".to_owned(), ui.text(msg::NO_ADDS).to_owned())],
    };

    let described_by =
        if is_unanswered { "placement-hint placement-error" } else { "placement-hint" };
    html! {
        fieldset.field aria-describedby=(described_by) {
            legend { (ui.text(msg::REPLACES_OR_ADDS)) }
            p.hint #placement-hint { (ui.text(msg::REPLACES_HINT)) }
            @if is_unanswered { p.error #placement-error { "⚠ " (ui.text(msg::ANSWER_NEEDED)) } }
            @for (number, (value, label)) in names.into_iter().map(replace_option).chain(additions).enumerate() {
                @let id = format!("placement-{number}");
                div.choice {
                    input id=(id) type="radio" name="placement" value=(value);
                    label for=(id) { (label) }
                }
            }
        }
        p { (review::button(ui, "button", "place", &ui.text(general::CONTINUE))) }
    }
}

/// Returns how many characters two names have in common at their beginnings and their ends.
fn similarity(one: &str, other: &str) -> usize {
    let one = one.to_lowercase();
    let other = other.to_lowercase();
    let is_equal = |(one, other): &(char, char)| one == other;
    let prefix = one.chars().zip(other.chars()).take_while(is_equal).count();
    prefix + one.chars().rev().zip(other.chars().rev()).take_while(is_equal).count()
}
