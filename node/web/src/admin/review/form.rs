//! The context and the buttons that the parts of the review's form share.

use dela_catalogue::language::Words;
use dela_tables::TableFile;
use dela_tables::schema::TableSchema;
use maud::{Html, ToHtml, html};

use super::PATH;
use super::sheets::Sheet;
use super::view::{Panel, View};
use crate::admin::AdminUi;
use crate::admin::field::{Fields, Input};
use crate::admin::waiting::{Placement, WaitingFile};
use crate::i18n::review as msg;

/// Returns a button that saves the form and publishes nothing.
pub(in crate::admin) fn button(
    ui: &AdminUi<'_>,
    class: &str,
    action: &str,
    label: &impl ToHtml,
) -> Html {
    html! { button class=(class) formaction=(ui.path(PATH)) name="do" value=(action) { (label) } }
}

pub(super) struct Form<'a> {
    pub(super) ui: &'a AdminUi<'a>,
    pub(super) file: &'a WaitingFile,
    pub(super) view: View,
    pub(super) sheets: &'a [Sheet],
    /// The table of the sheet in view, which the form reads from the disk.
    pub(super) table: Option<&'a TableFile>,
    /// The file's main table.
    pub(super) main: Option<&'a TableFile>,
}

impl Form<'_> {
    pub(super) fn text(&self, words: Words) -> &'static str {
        self.ui.text(words)
    }

    pub(super) fn fields(&self) -> Fields<'static> {
        Fields { language: self.ui.language(), faults: &[], kept: &[] }
    }

    pub(super) fn sheet(&self) -> Option<&Sheet> {
        self.sheets.get(self.view.sheet)
    }

    /// Returns how the sheet in view was read.
    pub(super) fn schema(&self) -> Option<&TableSchema> {
        self.file.schemas.get(self.sheet()?.table?)
    }

    /// Returns whether the file can be changed. Its settings and rules depend on which file it
    /// replaces, so that question comes first.
    pub(super) fn is_editable(&self) -> bool {
        self.file.placement != Placement::Undecided
    }

    /// Returns what was typed in a field and could not be applied, or else `value`.
    pub(super) fn typed<'v>(&'v self, name: &str, value: &'v str) -> &'v str {
        self.file.unapplied.sent(name).unwrap_or(value)
    }

    /// Returns a secondary button.
    pub(super) fn button(&self, action: &str, label: Words) -> Html {
        button(self.ui, "button second", action, &self.text(label))
    }

    /// Returns a button that looks like a link, and leads to another view.
    pub(super) fn link(&self, view: View, label: &impl ToHtml) -> Html {
        button(self.ui, "plain", &view.action(), label)
    }

    /// Returns the button that opens a panel, unless it is open.
    pub(super) fn opener(&self, panel: Panel, label: Words) -> Html {
        html! {
            @if self.view.panel != Some(panel) {
                (self.link(self.view.with_panel(Some(panel)), &self.text(label)))
            }
        }
    }

    /// Wraps the fields of the open panel. `show` is the action that shows their result.
    pub(super) fn panel(&self, heading: &str, show: &str, fields: &Html) -> Html {
        html! {
            section.panel #panel tabindex="-1" {
                h2 { (heading) }
                (fields)
                p.buttons {
                    (self.button(show, msg::SHOW_RESULT))
                    (self.button(&self.view.with_panel(None).action(), msg::DONE))
                }
            }
        }
    }

    /// Returns a list of choices with owned texts.
    pub(super) fn select(&self, line: Input<'_>, choices: &[(String, String)]) -> Html {
        let choices = choices.iter().map(|(value, label)| (value.as_str(), label.as_str()));
        self.fields().select(line, &choices.collect::<Vec<_>>())
    }
}
