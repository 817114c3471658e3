//! Saves the review's form, whichever button was pressed, and finds the page that comes next.

use dela_catalogue::compose::draft::Draft;
use dela_core::publish::{blocking, follow_other_file};
use dela_http::App;
use dela_tables::About;

use super::edits::{Edits, Effect};
use super::notices;
use super::view::{GO, Panel, View};
use super::{
    LOOK_AGAIN, PATH, find, grid, is_current, reading_failed, redaction, redirect_after_end, store,
};
use super::{sheets, total_row};
use crate::admin::auth::{Fields, Submitted};
use crate::admin::draft::{find_draft, save_draft};
use crate::admin::files::{UploadTarget, own_dataset};
use crate::admin::layout::{redirect, redirect_to_fragment};
use crate::admin::waiting::{Placement, WaitingFile};
use crate::admin::{dataset, entrance, joining};
use crate::i18n::language::Language;
use crate::page::PageResult;

/// The start of the action of a button that leads to a privacy finding. Its number follows.
pub(super) const FINDING: &str = "finding:";

/// The field with the view that the form was shown in.
pub(super) const VIEW_FIELD: &str = "at";

/// The result of saving the form.
pub(super) struct Saved {
    pub(super) file: WaitingFile,
    effect: Effect,
    view: View,
    /// Whether the form changed the title or the description.
    has_new_texts: bool,
    /// The part of the description that a button has added or removed.
    edited_part: Option<String>,
}

/// Saves the description of a draft, and reads the file again if the form changes it.
pub(super) async fn save(
    app: &App,
    submitted: &Submitted,
    target: UploadTarget<'_>,
) -> PageResult<Saved> {
    let Submitted { signed, fields } = submitted;
    let file = find(app, signed, target).ok_or_else(|| redirect_after_end(app, signed, target))?;
    let view = View::parse(fields.value(VIEW_FIELD));
    let mut saved =
        Saved { file, effect: Effect::default(), view, has_new_texts: false, edited_part: None };
    if let UploadTarget::Draft(id) = target
        && dataset::has_description(fields)
    {
        let draft = find_draft(app, signed, id).unwrap_or_default().draft;
        saved.has_new_texts = changes_texts(fields, &draft);
        (_, saved.edited_part) = dataset::save_fields(app, signed, fields)?;
    }
    if !is_current(&saved.file, fields.value("shown")) {
        saved.effect.fault = Some(LOOK_AGAIN);
        return Ok(saved);
    }

    let before = saved.file.clone();
    if before.placement == Placement::Undecided || fields.value("do") == "ask-again" {
        Box::pin(saved.place(app, submitted, target)).await?;
    } else {
        Box::pin(saved.apply_edits(app, submitted, target)).await?;
    }

    if let UploadTarget::Dataset(dataset) = target
        && saved.file.rules() != before.rules()
    {
        let id = own_dataset(app, dataset, signed.language()).await?;
        let index = app.index.clone();
        let files = blocking(move || Ok(index.public_files(&index.own(), &id)?)).await?;
        let columns_still_public = |file| notices::still_public(file, &files, |_| false).len();
        saved.effect.needs_look |=
            columns_still_public(&saved.file) > columns_still_public(&before);
    }
    if saved.file.has_only_findings_of(&before) {
        saved.effect.keep(&["anyway"]);
    }

    super::scope::apply(&mut saved.file, fields);
    saved.file.unapplied = fields.only(&saved.effect.unapplied);
    store(app, signed, target, saved.file.clone());

    if let UploadTarget::Draft(id) = target
        && let Some(mut draft) = find_draft(app, signed, id)
    {
        // The period may have come from a column that is now left out.
        let about = &before.read.contents.about;
        let period = saved.file.read.contents.about.period.clone();
        follow_other_file(&mut draft.draft, about, &About { period, ..about.clone() });
        save_draft(app, signed, draft)?;
    }
    Ok(saved)
}

/// Returns whether a form has another title or description than the draft.
fn changes_texts(fields: &Fields, draft: &Draft) -> bool {
    let texts = [
        ("title_sv", &draft.title_sv),
        ("title_en", &draft.title_en),
        ("description_sv", &draft.description_sv),
        ("description_en", &draft.description_en),
    ];
    texts
        .into_iter()
        .any(|(name, old)| fields.sent(name).is_some_and(|new| new.trim() != old.trim()))
}

fn wants_to_publish(fields: &Fields) -> bool {
    matches!(fields.value("do"), "" | "publish")
}

impl Saved {
    /// Reads the file again with the form's corrections and rules.
    async fn apply_edits(
        &mut self,
        app: &App,
        Submitted { signed, fields }: &Submitted,
        target: UploadTarget<'_>,
    ) -> PageResult<()> {
        let file = self.file.clone();
        let view = self.view;
        let form = fields.clone();
        let edits = blocking(move || Ok(Edits::read(&file, view, &form))).await?;
        let applied = Box::pin(edits.apply(&app.publisher, &self.file)).await;
        (self.file, self.effect) =
            applied.map_err(|error| reading_failed(signed, target, error))?;

        if fields.value("do") == total_row::ACTION {
            let table = sheets::all(&self.file).get(view.sheet).and_then(|sheet| sheet.table);
            if let Some(schema) = table.and_then(|table| self.file.schemas.get(table)) {
                let shorter =
                    total_row::leave_out(&app.publisher, self.file.clone(), &schema.source);
                self.file = Box::pin(shorter)
                    .await
                    .map_err(|error| reading_failed(signed, target, error))?;
            }
        }
        Ok(())
    }

    /// Records whether an upload replaces one of its dataset's files.
    async fn place(
        &mut self,
        app: &App,
        Submitted { signed, fields }: &Submitted,
        target: UploadTarget<'_>,
    ) -> PageResult<()> {
        let Some(placement) = Placement::from_answer(fields) else {
            let is_asked = fields.value("do") == "place" || wants_to_publish(fields);
            self.effect.fault = is_asked.then_some("unanswered");
            return Ok(());
        };

        let (_, dataset) = target.pair();
        let id = own_dataset(app, dataset, signed.language()).await?;
        let placed = Box::pin(self.file.clone().placed(app, id, placement)).await;
        self.file = placed.map_err(|error| reading_failed(signed, target, error))?;
        self.effect.needs_look = true;
        Ok(())
    }

    /// Returns whether the form asks to publish, and nothing needs another look. A form that was
    /// sent without a button publishes only texts that have been shown.
    pub(super) fn is_ready(&self, fields: &Fields) -> bool {
        wants_to_publish(fields)
            && self.effect.fault.is_none()
            && !self.effect.needs_look
            && !redaction::is_offer_pending(&self.file)
            && !(self.has_new_texts && fields.sent("do").is_none())
    }

    /// Redirects to the page that the form's button leads to, or to the review with a fault.
    pub(super) async fn next_page(
        self,
        language: Language,
        target: UploadTarget<'_>,
        fields: &Fields,
    ) -> PageResult {
        let action = fields.value("do");
        let to_review = |view: View, extra_parameter: Option<(&str, &str)>, anchor| {
            let parameters = view.parameters();
            let parameters = parameters.iter().map(|(name, value)| (*name, value.as_str()));
            let pairs = [target.pair()].into_iter().chain(parameters).chain(extra_parameter);
            redirect_to_fragment(language, PATH, pairs, anchor)
        };
        let done = |done| Some(("done", done));

        if let Some(fault) = self.effect.fault {
            return to_review(self.view, done(fault), "");
        }
        if let Some(part) = &self.edited_part {
            return to_review(self.view, Some(("open", part)), part);
        }

        if let Some(view) = action.strip_prefix(GO).map(View::parse) {
            let anchor = match (self.view.panel, view.panel) {
                (before, Some(_)) if before != view.panel => "panel",
                (Some(Panel::Chart), None) => "chart",
                _ => "sheet",
            };
            return to_review(view, None, anchor);
        }

        if let Some(finding) = action.strip_prefix(FINDING).and_then(|number| number.parse().ok()) {
            let view = blocking(move || Ok(grid::locate(&self.file, finding))).await?;
            return to_review(view.unwrap_or_default(), None, grid::FIRST_MARK);
        }

        let specification = if action == "specification" {
            Some(fields.value("specification"))
        } else {
            action.strip_prefix("specification:")
        };
        if let Some(chosen) = specification {
            let pairs = [target.pair(), ("specification", chosen)];
            return redirect(language, joining::page::PATH, pairs);
        }

        match action {
            "other-file" => redirect(language, entrance::PATH, [target.pair()]),
            "preview" => to_review(self.view, Some(("check", "1")), ""),
            "show-chart" | "chart" | "suggest-chart" => to_review(self.view, None, "chart"),
            "place" | "ask-again" | "start-over" => to_review(View::default(), None, ""),
            "publish" if redaction::is_offer_pending(&self.file) => {
                to_review(self.view, done(redaction::PENDING), "")
            }
            "publish" => to_review(self.view, done("unpublished"), ""),
            _ => to_review(self.view, done("saved"), ""),
        }
    }
}
