//! The correction that limits a table to a range of cells, which the publisher picks in a grid.

use dela_tables::schema::{Dialect, TableSchema};
use dela_tables::{CellRange, HeadRow, column_letters};
use maud::{Html, html};

use super::edits::Effect;
use super::form::Form;
use super::layout::infer_texts_again;
use crate::admin::auth::Fields;
use crate::admin::field::Input;
use crate::admin::waiting::layout_only;
use crate::i18n::{general, review as msg};

/// The outcome of a form whose range cannot be read.
pub(super) const BAD_RANGE: &str = "bad-range";

pub(super) fn field(form: &Form<'_>, dialect: &Dialect) -> Html {
    let head = form.table.map_or_default(|table| table.outline().head());
    if head.is_empty() {
        return html! {};
    }
    let range = dialect.range.as_deref().unwrap_or_default();
    html! {
        p.hint.pick hidden { (form.text(msg::PICK_CORNERS)) }
        (grid(form, head, CellRange::parse(range).as_ref()))
        (form.fields().input(Input::new("range", msg::RANGE, form.typed("range", range)).hint(msg::RANGE_HINT)))
    }
}

/// Shows the first rows of the sheet as a spreadsheet does.
fn grid(form: &Form<'_>, head: &[HeadRow], range: Option<&CellRange>) -> Html {
    let width = head.iter().map(|row| row.cells.len()).max().unwrap_or(0);
    html! {
        div.sheet-grid role="region" tabindex="0" aria-label=(form.text(msg::FILE_BEGINS)) {
            table {
                caption { (form.text(msg::FILE_BEGINS)) }
                thead { tr {
                    th scope="col" { (form.text(general::ROW_HEADING)) }
                    @for column in 0..width { th scope="col" { (column_letters(column)) } }
                } }
                tbody { @for row in head { tr {
                    th scope="row" { (row.number) }
                    @for column in 0..width {
                        @let is_picked = range.is_some_and(|range| range.contains(row.number, column));
                        td class=[is_picked.then_some("picked")] { (row.cells.get(column).map_or("", String::as_str)) }
                    }
                } } }
            }
        }
    }
}

/// States the range, and leaves the rows within it to inference.
pub(super) fn apply(
    schema: &mut TableSchema,
    read: &Dialect,
    fields: &Fields,
    effect: &mut Effect,
) {
    let Some(typed) = fields.sent("range").map(str::trim) else { return };
    let range = CellRange::parse(typed).map(|range| range.to_string());
    if range.is_none() && !typed.is_empty() {
        return effect.refuse(BAD_RANGE, &["range"]);
    }
    if range == read.range {
        return;
    }

    // Without its last row number, "A3:F20" is "A3:F". If that part is unchanged, the header is
    // too, and the columns keep their settings.
    let without_last_row =
        |range: Option<&str>| Some(range?.trim_end_matches(char::is_numeric).to_owned());
    if without_last_row(range.as_deref()) == without_last_row(read.range.as_deref()) {
        infer_texts_again(schema);
        schema.dialect.range = range;
        schema.dialect.label_below_range = None;
        schema.dialect.footer_rows = None;
    } else {
        let mut dialect = Dialect::default();
        dialect.encoding = schema.dialect.encoding.take();
        dialect.delimiter = schema.dialect.delimiter;
        dialect.range = range;
        *schema = layout_only(&schema.source, dialect);
    }
}
