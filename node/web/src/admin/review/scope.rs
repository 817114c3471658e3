//! Asks whether the corrections of one shared file apply to its whole multi-file table.

use dela_catalogue::language::{Words, words};
use dela_core::publish::series::{Series, SeriesFinder};
use dela_core::query::file_groups::FileGroups;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::blocking;
use dela_protocol::id::EntityId;
use maud::{Html, html};

use crate::admin::AdminUi;
use crate::admin::auth::Fields;
use crate::admin::waiting::WaitingFile;
use crate::i18n::multi_file::FILES;

const FIELD: &str = "scope";
const ONE_FILE: &str = "file";

const QUESTION: Words = words(
    "Ändringar av kolumner och diagram gäller",
    "Changes to the columns and the chart apply to",
);
const WHOLE_TABLE: Words = words("hela tabellen", "the whole table");
const THIS_FILE: Words = words("bara den här filen", "only this file");

/// Shows the question, if the file is a shared part of a table.
pub(super) fn question(ui: &AdminUi<'_>, groups: &FileGroups<'_>, file: &WaitingFile) -> Html {
    let parts = groups.table_of(file.name()).map_or(0, |table| table.files.len());
    html! {
        @if file.upload().is_none() && parts > 1 {
            fieldset.field {
                legend { (ui.text(QUESTION)) }
                div.choice {
                    input #scope-table type="radio" name=(FIELD) value="table" checked[!file.is_corrected_alone];
                    label for="scope-table" { (ui.text(WHOLE_TABLE)) " (" (ui.frame.counted(parts as u64, FILES)) ")" }
                }
                div.choice {
                    input #scope-file type="radio" name=(FIELD) value=(ONE_FILE) checked[file.is_corrected_alone];
                    label for="scope-file" { (ui.text(THIS_FILE)) }
                }
            }
        }
    }
}

/// Returns whether the changes to a file also apply to the file with this name.
pub(super) fn covers(groups: &FileGroups<'_>, file: &WaitingFile, name: &str) -> bool {
    let is_for_table = file.upload().is_none() && !file.is_corrected_alone;
    let table = groups.table_of(file.name()).filter(|_| is_for_table);
    table.is_some_and(|table| table.files.iter().any(|part| part == name))
}

/// Stores the answer, if the form has one.
pub(super) fn apply(file: &mut WaitingFile, fields: &Fields) {
    if let Some(answer) = fields.sent(FIELD) {
        file.is_corrected_alone = answer == ONE_FILE;
    }
}

/// Returns the parts of the file's table, if the changes apply to all of them.
pub(in crate::admin) async fn whole_table(
    app: &App,
    dataset: EntityId,
    file: &WaitingFile,
) -> Result<Option<Series>, ApiError> {
    if file.upload().is_some() || file.is_corrected_alone {
        return Ok(None);
    }
    let index = app.index.clone();
    let name = file.name().to_owned();
    blocking(move || {
        let files = index.public_files(&index.own(), &dataset)?;
        Ok::<_, ApiError>(SeriesFinder::new(&index, dataset, &files, &[])?.table_of(&name))
    })
    .await
}
