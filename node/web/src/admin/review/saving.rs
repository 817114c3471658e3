//! Saves the review's form, whichever button was pressed, and finds the page that comes next.

use dela_core::publish::{blocking, follow_other_file};
use dela_http::App;
use dela_tables::About;

use super::edits::{Edits, Effect};
use super::notices;
use super::view::{GO, Panel, View};
use super::{LOOK_AGAIN, PATH, ended, failed, find, grid, is_current, redaction, store};
use super::{sheets, total_row};
use crate::admin::auth::{Fields, Submitted};
use crate::admin::draft::{find_draft, save_draft};
use crate::admin::files::{Chosen, own_dataset};
use crate::admin::layout::redirect;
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
    target: Chosen<'_>,
) -> PageResult<Saved> {
    let Submitted { signed, fields } = submitted;
    let file = find(app, signed, target).ok_or_else(|| ended(app, signed, target))?;
    let view = View::parse(fields.one(VIEW_FIELD));
    let mut saved =
        Saved { file, effect: Effect::default(), view, has_new_texts: false, edited_part: None };
    if let Chosen::Draft(id) = target
        && dataset::has_description(fields)
    {
        let before = find_draft(app, signed, id).unwrap_or_default().draft;
        let texts = [
            ("title_sv", &before.title_sv),
            ("title_en", &before.title_en),
            ("description_sv", &before.description_sv),
            ("description_en", &before.description_en),
        ];
        let mut sent = texts.into_iter().filter_map(|(name, old)| Some((fields.sent(name)?, old)));
        saved.has_new_texts = sent.any(|(new, old)| new.trim() != old.trim());
        (_, saved.edited_part) = dataset::save_fields(app, signed, fields)?;
    }
    if !is_current(&saved.file, fields.one("shown")) {
        saved.effect.fault = Some(LOOK_AGAIN);
        return Ok(saved);
    }

    let before = saved.file.clone();
    if before.placement == Placement::Undecided || fields.one("do") == "ask-again" {
        Box::pin(saved.place(app, submitted, target)).await?;
    } else {
        let file = before.clone();
        let form = fields.clone();
        let edits = blocking(move || Ok(Edits::read(&file, view, &form))).await?;
        let applied = Box::pin(edits.apply(&app.publisher, &before)).await;
        (saved.file, saved.effect) = applied.map_err(|error| failed(signed, target, error))?;
        if fields.one("do") == total_row::ACTION {
            let table = sheets::all(&saved.file).get(view.sheet).and_then(|sheet| sheet.table);
            if let Some(schema) = table.and_then(|table| saved.file.schemas.get(table)) {
                let shorter =
                    total_row::leave_out(&app.publisher, saved.file.clone(), &schema.source);
                saved.file =
                    Box::pin(shorter).await.map_err(|error| failed(signed, target, error))?;
            }
        }
    }

    if let Chosen::Dataset(dataset) = target
        && saved.file.rules() != before.rules()
    {
        let id = own_dataset(app, dataset, signed.language()).await?;
        let index = app.index.clone();
        let files = blocking(move || Ok(index.public_files(&index.own(), &id)?)).await?;
        let count = |file| notices::still_public(file, &files).len();
        saved.effect.needs_look |= count(&saved.file) > count(&before);
    }
    if saved.file.has_only_findings_of(&before) {
        saved.effect.keep(&["anyway"]);
    }

    super::scope::apply(&mut saved.file, fields);
    saved.file.unapplied = fields.only(&saved.effect.unapplied);
    store(app, signed, target, saved.file.clone());

    if let Chosen::Draft(id) = target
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

fn wants_to_publish(fields: &Fields) -> bool {
    matches!(fields.one("do"), "" | "publish")
}

impl Saved {
    /// Records whether an upload replaces one of its dataset's files.
    async fn place(
        &mut self,
        app: &App,
        Submitted { signed, fields }: &Submitted,
        target: Chosen<'_>,
    ) -> PageResult<()> {
        let Some(placement) = Placement::from_answer(fields) else {
            let is_asked = fields.one("do") == "place" || wants_to_publish(fields);
            self.effect.fault = is_asked.then_some("unanswered");
            return Ok(());
        };

        let (_, dataset) = target.pair();
        let id = own_dataset(app, dataset, signed.language()).await?;
        let placed = Box::pin(self.file.clone().placed(app, id, placement)).await;
        self.file = placed.map_err(|error| failed(signed, target, error))?;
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
        target: Chosen<'_>,
        fields: &Fields,
    ) -> PageResult {
        let action = fields.one("do");
        let review = |view: View, last: Option<(&str, &str)>, anchor| {
            let parameters = view.parameters();
            let parameters = parameters.iter().map(|(name, value)| (*name, value.as_str()));
            let pairs = [target.pair()].into_iter().chain(parameters).chain(last);
            redirect(language, PATH, pairs, anchor)
        };
        let done = |done| Some(("done", done));

        if let Some(fault) = self.effect.fault {
            return review(self.view, done(fault), "");
        }
        if let Some(part) = &self.edited_part {
            return review(self.view, Some(("open", part)), part);
        }

        if let Some(view) = action.strip_prefix(GO).map(View::parse) {
            let anchor = match (self.view.panel, view.panel) {
                (before, Some(_)) if before != view.panel => "panel",
                (Some(Panel::Chart), None) => "chart",
                _ => "sheet",
            };
            return review(view, None, anchor);
        }

        if let Some(finding) = action.strip_prefix(FINDING).and_then(|number| number.parse().ok()) {
            let view = blocking(move || Ok(grid::locate(&self.file, finding))).await?;
            return review(view.unwrap_or_default(), None, grid::FIRST_MARK);
        }

        let specification = if action == "specification" {
            Some(fields.one("specification"))
        } else {
            action.strip_prefix("specification:")
        };
        if let Some(chosen) = specification {
            let pairs = [target.pair(), ("specification", chosen)];
            return redirect(language, joining::page::PATH, pairs, "");
        }

        match action {
            "other-file" => redirect(language, entrance::PATH, [target.pair()], ""),
            "preview" => review(self.view, Some(("check", "1")), ""),
            "show-chart" | "chart" | "suggest-chart" => review(self.view, None, "chart"),
            "place" | "ask-again" | "start-over" => review(View::default(), None, ""),
            "publish" if redaction::is_offer_pending(&self.file) => {
                review(self.view, done(redaction::PENDING), "")
            }
            "publish" => review(self.view, done("unpublished"), ""),
            _ => review(self.view, done("saved"), ""),
        }
    }
}
