//! The button that reads a table's last row as a note, because it is a total of the others.

use dela_core::publish::{PublishError, Publisher};
use dela_tables::WarningCode;
use dela_tables::schema::TableSchema;
use maud::{Html, html};

use super::form::Form;
use super::layout::infer_texts_again;
use crate::admin::waiting::WaitingFile;
use crate::i18n::review as msg;

/// The action of the button.
pub(super) const ACTION: &str = "total-row";

pub(super) fn button(form: &Form<'_>) -> Html {
    let warnings = form.table.map_or_default(|table| table.outline().warnings());
    html! {
        @if form.is_editable() && warnings.iter().any(|it| it.is(WarningCode::TotalRow)) {
            p.remedy { (form.button(ACTION, msg::LEAVE_OUT_TOTAL)) }
        }
    }
}

/// Ends the table with this `source` one row earlier.
pub(super) async fn leave_out(
    publisher: &Publisher,
    file: WaitingFile,
    source: &str,
) -> Result<WaitingFile, PublishError> {
    // Only the original's layout can be corrected, so the rules are set aside meanwhile.
    let rules = file.read.redacted().is_some().then(|| file.rules().to_vec());
    let original = match rules {
        Some(_) => Box::pin(file.changed(publisher, None, Some(Vec::new()))).await?,
        None => file.clone(),
    };
    let Some(schemas) = with_shorter_table(&original, source) else { return Ok(file) };
    Box::pin(original.changed(publisher, Some(schemas), rules)).await
}

/// Returns the file's schemas, with one more footer row in the table of `source`.
fn with_shorter_table(file: &WaitingFile, source: &str) -> Option<Vec<TableSchema>> {
    let has_one_table = file.schemas.len() == 1;
    let index = file.schemas.iter().position(|schema| has_one_table || schema.source == source)?;
    let footer_rows = file.schemas.get(index)?.dialect.footer_rows.unwrap_or_default();
    let mut schema = file.editable_schema(index)?;
    infer_texts_again(&mut schema);
    schema.dialect.footer_rows = Some(footer_rows + 1);
    schema.dialect.footer_label = None;

    let mut schemas = file.with_main(file.editable_schema(0)?);
    *schemas.get_mut(index)? = schema;
    Some(schemas)
}
