//! Confirmation pages for governance actions: preview the impact, then execute.
//!
//! Invariants:
//! - Submitting an action's form only opens a page that shows the consequences, who is affected and
//!   how many datasets are involved. Only the form on that page executes the action.
//! - If the action causes an irreversible loss, the user must type the affected party's name.

use dela_catalogue::language::Words;
use dela_core::federation::council::{Council, CouncilError};
use dela_core::membership::Invitation;
use dela_core::publish::in_language;
use dela_core::query::{DatasetName, IndexError};
use dela_core::reports::notices::motion_name;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::Segment;
use dela_os::clock::now;
use dela_protocol::api::{
    CharterView, Foresight, HiddenEntry, MotionKind, MotionProgress, MotionView, NewKey, NewMotion,
    NewResignation, NewVote, Resignation, Voted, is_typed,
};
use dela_protocol::federation::decision::Disposition;
use maud::{Html, html};

use super::auth::{Fields, SignedIn, Submitted, run_blocking};
use super::govern::{self, PATH, invite, join};
use super::layout::{redirect, redirect_to_fragment};
use super::{AdminUi, Language, TYPED_CHARS_MAX};
use crate::i18n::language::Localised as _;
use crate::i18n::{admin, council as msg, general};
use crate::page::{PageResult, PathId, Rejection, page_not_found};
use crate::public::council as shown;

/// The options for an expelled agency's records, by their values in the form.
pub(super) const DISPOSITIONS: [(&str, Disposition); 3] =
    [("keep", Disposition::Keep), ("hide", Disposition::Hide), ("purge", Disposition::Purge)];

/// The form fields that belong to the confirmation page, and are not parameters of the action.
const PAGE_FIELDS: [&str; 4] = ["lang", "secret", "typed", "fault"];

/// A governance action that needs confirmation.
#[derive(Debug, Clone)]
enum Action {
    Motion(NewMotion),
    Vote(NewVote),
    /// Rotate the agency's key.
    Key,
    /// Move the node to the federation in this invitation.
    Join(String),
    /// Leave the federation.
    Resign,
    /// Hide an entry on this node.
    Hide {
        /// The possible readings of the name that was typed, the likeliest first.
        names: Vec<DatasetName>,
        reason: String,
    },
}

impl Action {
    /// Parses the fields of the form called `name`. An invalid field redirects back to the form.
    fn read(name: &str, fields: &Fields, language: Language) -> PageResult<Self> {
        let invalid = |fault| Rejection::with(redirect(language, PATH, [("fault", fault)]));
        let agency = fields.value("agency").to_owned();
        let reason = fields.trimmed("reason", TYPED_CHARS_MAX);

        Ok(match name {
            "admit" => Self::Motion(NewMotion::Admit { agency: Some(agency), card: None, reason }),
            "refuse" => Self::Motion(NewMotion::Refuse { agency, reason }),
            "suspend" => Self::Motion(NewMotion::Suspend { agency, reason }),
            "revoke" => {
                let wanted = fields.value("records");
                let found = DISPOSITIONS.into_iter().find(|(key, _)| *key == wanted);
                let (_, disposition) = found.ok_or_else(|| invalid("records"))?;
                Self::Motion(NewMotion::Revoke { agency, disposition, successor: None, reason })
            }
            "quota" => {
                let digits = fields.value("records").chars().filter(|c| !c.is_whitespace());
                let number: String = digits.collect();
                let records_max = number.parse().map_err(|_| invalid("number"))?;
                Self::Motion(NewMotion::Quota { agency, records_max, reason })
            }
            "amend" => Self::Motion(amendment(fields, reason)),
            "vote" => Self::Vote(NewVote {
                motion: fields.value("motion").to_owned(),
                is_for: fields.value("for") == "yes",
                anyway: fields.value("anyway") == "yes",
            }),
            "key" => Self::Key,
            "join" => Self::Join(fields.value("invitation").to_owned()),
            "resign" => Self::Resign,
            "hide" => Self::Hide { names: possible_dataset_names(fields.value("dataset")), reason },
            _ => return Err(page_not_found().into()),
        })
    }

    /// Computes the action's impact without executing it.
    fn predict(&self, council: &Council) -> Result<Impact, CouncilError> {
        Ok(match self {
            Self::Motion(proposal) => {
                Impact::Voted(council.foresee_motion(proposal.clone(), now())?)
            }
            Self::Vote(proposal) => Impact::Voted(council.foresee_vote(proposal, now())?),
            Self::Key => Impact::Key(council.own_name()),
            Self::Join(text) => Impact::Moved(Invitation::parse(text)?, council.datasets_of_own()),
            Self::Resign => {
                Impact::Resigned(council.foresee_resignation(NewResignation::default(), now())?)
            }
            Self::Hide { names, reason } => {
                Impact::Hidden(first_hideable_entry(council, names, reason)?)
            }
        })
    }
}

/// Returns the entry of the first name that can be hidden. If none can, returns the first error.
fn first_hideable_entry(
    council: &Council,
    names: &[DatasetName],
    reason: &str,
) -> Result<HiddenEntry, CouncilError> {
    let mut first_error = None;
    for name in names {
        match council.to_hide(name, reason, now()) {
            Ok(entry) => return Ok(entry),
            Err(error) => first_error = first_error.or(Some(error)),
        }
    }
    Err(first_error.unwrap_or_else(|| IndexError::BadName(String::new()).into()))
}

/// Returns the dataset names that a text may stand for: an id, an IRI, or the id in the URL of a
/// dataset's page on any node.
fn possible_dataset_names(text: &str) -> Vec<DatasetName> {
    let text = text.trim();
    let of_page = text.rsplit_once("/dataset/").map(|(_, rest)| rest);
    let of_page = of_page.and_then(|rest| rest.split(['?', '#', '.', '/']).next());
    let of_page = of_page.and_then(|id| id.parse().ok()).map(DatasetName::Id);
    text.parse().ok().into_iter().chain(of_page).collect()
}

fn amendment(fields: &Fields, reason: String) -> NewMotion {
    let seats = fields.pairs().filter(|(name, _)| *name == "seat");
    NewMotion::Amend {
        seats: Some(seats.map(|(_, id)| id.to_owned()).collect()),
        name: Some(fields.value("name").trim().to_owned()),
        purpose: Some(fields.value("purpose").trim().to_owned()),
        admit: None,
        revoke: None,
        amend: None,
        guests_read: None,
        anyway: fields.value("anyway") == "yes",
        reason,
    }
}

/// The predicted impact of an action.
enum Impact {
    Voted(Voted),
    /// The key of the agency with this name is rotated.
    Key(String),
    /// The node moves to this federation, with this number of its agency's datasets.
    Moved(Invitation, Option<u64>),
    /// The agency ceases to be a member.
    Resigned(Resignation),
    /// This entry is hidden on this node.
    Hidden(HiddenEntry),
}

impl Impact {
    /// Returns the name that the user must type to confirm: that of the agency which suffers an
    /// irreversible loss.
    fn name_to_type(&self) -> Option<&str> {
        match self {
            Self::Voted(voted) => voted.foresight.as_ref()?.loses.as_deref(),
            Self::Key(name) => Some(name),
            Self::Resigned(resigned) => Some(&resigned.name),
            Self::Moved(..) | Self::Hidden(_) => None,
        }
    }
}

/// Shows an action's impact, and asks for confirmation.
pub(super) async fn ask(app: App, id: PathId, signed: SignedIn) -> PageResult {
    let fields = Fields::from_query(&signed.request.query);
    let Segment(name) = id?;
    let council = app.council()?;
    let action = Action::read(&name, &fields, signed.language())?;
    let signed = match &action {
        Action::Join(invitation) => {
            let (signed, _) = join::accept(&app, signed, invitation).await?;
            signed
        }
        _ => signed,
    };

    let predictor = council.clone();
    let predict = move || Ok(action.predict(&predictor).map_err(ApiError::from));
    let impact = match run_blocking(predict).await? {
        // The forms with a reason have fields to correct.
        Err(error) if error.status().is_client_error() && fields.sent("reason").is_some() => {
            return Ok(govern::refused(app, signed, council, (name, fields), error).await);
        }
        impact => impact?,
    };

    let node = app.clone();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let current_charter = council.report().charter;
        let mut preview = match &impact {
            Impact::Moved(destination, _)
                if council.way_back().is_some_and(|previous| previous == *destination) =>
            {
                Preview {
                    title: format!("{}?", ui.text(msg::MOVE_BACK)),
                    text: html! { p { (ui.text(msg::MOVE_BACK_TEXT)) } },
                }
            }
            _ => explain(ui, &node, &impact, current_charter.as_ref()),
        };

        let warnings = match &impact {
            Impact::Voted(Voted { motion: Some(motion), .. }) => council.consequences(motion)?,
            Impact::Resigned(_) => council.consequences_of_resigning()?,
            _ => Vec::new(),
        };
        preview.text = html! {
            (preview.text)
            @for warning in &warnings {
                p.warning role="note" { "⚠ " (in_language(warning, ui.language())) }
            }
        };
        Ok(page(ui, &name, &fields, &preview, &impact))
    };
    Ok(signed.show(app, render).await)
}

/// Executes a confirmed action.
pub(super) async fn execute(
    app: App,
    id: PathId,
    Submitted { signed, fields }: Submitted,
) -> PageResult {
    let language = signed.language();
    let Segment(name) = id?;
    let council = app.council()?;
    let action = Action::read(&name, &fields, language)?;

    if let Action::Join(text) = &action {
        return join::execute(app, signed, text).await;
    }

    // Some actions cannot be undone, and the user confirms those by typing a name.
    let predicted_action = action.clone();
    let predictor = council.clone();
    let impact = run_blocking(move || Ok(predicted_action.predict(&predictor)?)).await?;
    if impact.name_to_type().is_some_and(|name| !is_typed(name, fields.value("typed"))) {
        let parameters = fields.pairs().filter(|(name, _)| !PAGE_FIELDS.contains(name));
        return redirect(
            language,
            &format!("{PATH}/{name}"),
            parameters.chain([("fault", "typed")]),
        );
    }

    if let Impact::Hidden(entry) = impact {
        council.hide(entry).await?;
        return redirect_to_fragment(language, PATH, [("done", "hidden")], "hidden");
    }

    // The next page reports the result by `done`: a motion's id, or the key of a fixed message.
    let done = match action {
        Action::Motion(proposal) => done_parameter(&council.move_motion(proposal, now()).await?),
        Action::Vote(proposal) => done_parameter(&council.vote(proposal, now()).await?),
        Action::Key => council.rotate(NewKey::default(), now()).await.map(|_| "key".to_owned())?,
        Action::Resign => {
            council.resign(NewResignation::default(), now()).await.map(|_| "resigned".to_owned())?
        }
        Action::Hide { .. } | Action::Join(_) => return redirect(language, PATH, []),
    };
    redirect(language, PATH, [("done", done.as_str())])
}

/// Returns the `done` parameter for a vote: the motion's id, or `charter` for a founding signature.
fn done_parameter(voted: &Voted) -> String {
    voted.motion.as_ref().map_or_else(|| "charter".to_owned(), |motion| motion.id.to_string())
}

/// The heading and the explanation on a confirmation page.
struct Preview {
    title: String,
    text: Html,
}

fn page(ui: &AdminUi<'_>, name: &str, fields: &Fields, preview: &Preview, impact: &Impact) -> Html {
    let is_wrong = fields.value("fault") == "typed";
    let parameters = fields.pairs().filter(|(name, _)| !PAGE_FIELDS.contains(name));
    let main = html! {
        h1 { (preview.title) }
        (preview.text)
        (ui.form(&format!("{PATH}/{name}"), &[], &html! {
            @for (name, value) in parameters { input type="hidden" name=(name) value=(value); }
            @if let Some(name_to_type) = impact.name_to_type() {
                p.warning role="note" { "⚠ " (ui.text(msg::NOT_UNDONE)) }
                div.field {
                    label for="typed" { (ui.text(msg::TYPE_NAME)) " " strong { (name_to_type) } }
                    @if is_wrong {
                        p.error #typed-error { span aria-hidden="true" { "⚠ " } (ui.text(msg::TYPED_WRONG)) }
                    }
                    input #typed type="text" name="typed" autocomplete="off" required
                        aria-invalid=[is_wrong.then_some("true")]
                        aria-describedby=[is_wrong.then_some("typed-error")];
                }
            }
            p.buttons {
                button.button #confirm type="submit" { (ui.text(msg::DO)) }
                " " a href=(ui.path(PATH)) { (ui.text(admin::CANCEL)) }
            }
        }))
    };
    ui.in_layout(&preview.title, PATH, &main)
}

/// Returns the title and text that describe an action's impact. An amendment is compared with the
/// charter `before`.
fn explain(ui: &AdminUi<'_>, app: &App, impact: &Impact, before: Option<&CharterView>) -> Preview {
    let text = |words| ui.text(words);
    match impact {
        Impact::Voted(Voted { motion: Some(motion), foresight, .. }) => Preview {
            title: format!("{} {}?", text(motion_name(motion.kind)), motion.name),
            text: motion_explanation(ui, motion, foresight.as_ref(), before),
        },
        Impact::Voted(voted) => Preview {
            title: format!("{}?", text(msg::SIGN)),
            text: html! {
                p { (text(msg::SIGN_MEANS)) }
                p { (text(if voted.is_founded { msg::FOUNDED_AT_ONCE } else { msg::NOT_FOUNDED })) }
            },
        },
        Impact::Hidden(entry) => Preview {
            title: format!("{} {}?", text(msg::HIDE_ENTRY), named(entry)),
            text: html! {
                p { (text(msg::HIDE_ENTRY_MEANS)) }
                dl { dt { (text(msg::HIDE_REASON)) } dd { (entry.reason) } }
            },
        },
        Impact::Key(_) => Preview {
            title: format!("{}?", text(msg::ROTATE)),
            text: html! { p { (text(msg::KEY_TEXT)) } },
        },
        Impact::Resigned(resigned) => Preview {
            title: format!("{}?", text(msg::RESIGN)),
            text: resignation_explanation(ui, resigned),
        },
        Impact::Moved(invitation, datasets) => Preview {
            title: match invitation.name.as_str() {
                "" => format!("{}?", text(msg::ELSEWHERE)),
                name => format!("{} {name}?", text(msg::JOIN)),
            },
            text: html! {
                (invite::unnamed(ui, app))
                (join::reach_warning(ui, invitation))
                @if app.council().is_ok_and(|council| council.report().needs_own_seat()) {
                    p.warning role="note" { "⚠ " (text(msg::SEAT_NEEDED)) }
                }
                p { (text(msg::ELSEWHERE_TEXT)) }
                dl {
                    (ui.frame.fact(general::FEDERATION_NAME, &invitation.name))
                    (count_fact(ui, msg::DATASETS_ALONG, *datasets))
                }
                details.checkers {
                    summary { (ui.text(general::TECHNICAL)) }
                    p { code.id { (invitation.home.federation) } }
                }
            },
        },
    }
}

/// Explains how a resignation affects the agency's datasets and its council seat.
fn resignation_explanation(ui: &AdminUi<'_>, resigned: &Resignation) -> Html {
    html! {
        p { (ui.text(msg::RESIGN_MEANS)) }
        dl {
            dt { (ui.text(general::AGENCY)) }
            dd { strong { (resigned.name) } " " code { (resigned.agency.short()) } }
            (count_fact(ui, msg::DATASETS_GO, resigned.datasets))
            (ui.frame.fact(msg::WHO_DECIDES, ui.text(msg::AT_ONCE)))
        }
        @if let Some(amendment) = &resigned.amendment {
            p.warning role="note" {
                "⚠ " (ui.text(msg::RESIGN_SEAT)) " " (shown::awaited(ui.frame, amendment))
            }
        }
    }
}

/// Returns a hidden entry's title, or its IRI if it has none.
pub(super) fn named(entry: &HiddenEntry) -> &str {
    if entry.title.is_empty() { &entry.iri } else { &entry.title }
}

/// Explains a motion's effect, who is affected and who decides.
fn motion_explanation(
    ui: &AdminUi<'_>,
    motion: &MotionView,
    foresight: Option<&Foresight>,
    before: Option<&CharterView>,
) -> Html {
    let (explanation, datasets_label) = match (motion.kind, motion.disposition) {
        (MotionKind::Admit, _) => (msg::ADMIT_MEANS, None),
        (MotionKind::Refuse, _) => (msg::REFUSE_MEANS, None),
        (MotionKind::Suspend, _) => (msg::SUSPEND_MEANS, Some(msg::DATASETS_STAY)),
        (MotionKind::Revoke, Some(Disposition::Purge)) => {
            (msg::PURGE_MEANS, Some(msg::DATASETS_GO))
        }
        (MotionKind::Revoke, Some(Disposition::Hide)) => {
            (msg::HIDE_MEANS, Some(msg::DATASETS_HIDDEN))
        }
        (MotionKind::Revoke, _) => (msg::KEEP_MEANS, Some(msg::DATASETS_STAY)),
        (MotionKind::Quota, _) => (msg::QUOTA_MEANS, Some(msg::DATASETS_NOW)),
        (MotionKind::Amend, _) => (msg::AMEND_MEANS, None),
    };

    html! {
        p { (ui.text(explanation)) }
        dl {
            @if let Some(agency) = motion.agency {
                dt { (ui.text(general::AGENCY)) }
                dd { strong { (motion.name) } " " code { (agency.short()) } }
            }
            @if let Some(records) = motion.records_max {
                (count_fact(ui, msg::MOST_RECORDS, Some(records)))
            }
            @if let Some(label) = datasets_label {
                (count_fact(ui, label, foresight.and_then(|known| known.datasets)))
            }
            @if let (Some(before), Some(after)) = (before, &motion.charter) { (charter_differences(ui, before, after)) }
            @if !motion.reason.is_empty() {
                (ui.frame.fact(msg::REASON, html! { q { (motion.reason) } p.warning { (ui.text(msg::REASON_IS_PUBLIC)) } }))
            }
            (ui.frame.fact(msg::WHO_DECIDES, who_decides(ui, motion)))
        }
        @if !motion.ends.is_empty() { (shown::ends(ui.frame, &motion.ends)) }
    }
}

fn count_fact(ui: &AdminUi<'_>, label: Words, count: Option<u64>) -> Html {
    html! {
        dt { (ui.text(label)) }
        dd {
            @match count {
                Some(count) => strong { (ui.language().number(count)) },
                None => (ui.text(msg::UNKNOWN_NOW)),
            }
        }
    }
}

/// States whether this vote passes the motion, or else who has yet to vote.
fn who_decides(ui: &AdminUi<'_>, motion: &MotionView) -> Html {
    html! {
        @if motion.progress == MotionProgress::Passed { (ui.text(msg::AT_ONCE)) }
        @else { (shown::awaited(ui.frame, motion)) }
    }
}

/// Lists the differences between two charters.
fn charter_differences(ui: &AdminUi<'_>, before: &CharterView, after: &CharterView) -> Html {
    let seats_added = |from: &CharterView, to: &CharterView| {
        let had_seat = |agency| from.seats.iter().any(|seat| seat.agency == agency);
        let added = to.seats.iter().filter(|seat| !had_seat(seat.agency));
        added.map(|seat| seat.name.clone()).collect::<Vec<String>>().join(", ")
    };
    let thresholds_of = |charter: &CharterView| {
        let seats = charter.seats.len();
        format!("{}, {}, {} / {seats}", charter.admit, charter.revoke, charter.amend)
    };
    let if_changed =
        |before: &str, after: &str| if before == after { "" } else { after }.to_owned();

    let thresholds = if_changed(&thresholds_of(before), &thresholds_of(after));
    let rows = [
        (general::FEDERATION_NAME, if_changed(&before.name, &after.name)),
        (msg::PURPOSE, if_changed(&before.purpose, &after.purpose)),
        (msg::SEATS_NEW, seats_added(before, after)),
        (msg::SEATS_GONE, seats_added(after, before)),
        (msg::THRESHOLDS, thresholds),
    ];

    html! {
        @for (label, value) in rows.into_iter().filter(|(_, value)| !value.is_empty()) {
            (ui.frame.fact(label, &value))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typed_text_names_a_dataset_by_its_id_or_iri() {
        let id = "ab".repeat(16);
        assert_eq!(
            possible_dataset_names(&format!(" {id} ")),
            [DatasetName::Id(id.parse().unwrap())]
        );
        assert_eq!(possible_dataset_names("urn:x"), [DatasetName::Iri("urn:x".to_owned())]);
        assert!(possible_dataset_names("cyklar").is_empty());
    }

    #[test]
    fn the_url_of_a_page_is_tried_as_an_iri_and_then_by_its_id() {
        let id = "ab".repeat(16);
        for suffix in ["", "?lang=sv", ".ttl", "#main"] {
            let url = format!("https://nod.example/dataset/{id}{suffix}");
            let expected = [DatasetName::Iri(url.clone()), DatasetName::Id(id.parse().unwrap())];
            assert_eq!(possible_dataset_names(&url), expected);
        }
    }
}
