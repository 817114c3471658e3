//! The text and the cells of a sheet that are outside its table, with their "publish" tick.

use dela_tables::redaction::{Action, Rule, lines_outside};
use dela_tables::{CellRange, Table, TableFile};
use maud::{Html, html};

use super::form::Form;
use crate::admin::auth::Fields;
use crate::i18n::admin::form::PUBLISH;
use crate::i18n::review as msg;

/// The tick, and the field that shows that a form has it.
const TICK: &str = "outside";
const HAS_TICK: &str = "has_outside";

/// How many of the cells beside a range are quoted.
const CELLS_QUOTED: usize = 12;

fn drops_outside(rule: &Rule) -> bool {
    rule.action == Action::DropOutside
}

fn is_workbook(name: &str) -> bool {
    let extension = name.rsplit('.').next().unwrap_or_default().to_ascii_lowercase();
    ["xlsx", "xlsm", "xlsb", "xls", "ods"].contains(&&*extension)
}

/// Returns the first cells beside a range, in the rows of its table.
fn cells_beside<'t>(table: &'t Table, range: &CellRange) -> Vec<&'t str> {
    let mut cells = Vec::new();
    for row in table.head() {
        let is_inside = |column: usize| range.contains(row.number, column);
        if (0..row.cells.len()).any(is_inside) {
            let beside = row.cells.iter().enumerate().filter(|(column, _)| !is_inside(*column));
            cells.extend(beside.map(|(_, cell)| cell.trim()).filter(|cell| !cell.is_empty()));
        }
    }
    cells.truncate(CELLS_QUOTED);
    cells
}

/// Shows what the file has beside the table in view, if it has anything.
pub(super) fn show(form: &Form<'_>) -> Html {
    let Some(table) = form.table.map(TableFile::outline) else { return html! {} };
    let is_ticked = !form.file.rules().iter().any(drops_outside);
    let range = form.schema().and_then(|schema| CellRange::parse(schema.dialect.range.as_ref()?));
    let mut texts = lines_outside(table);

    // The reader shortens long lines, and counts the lines after the first. A file that the node has
    // written has nothing else.
    let is_original = form.file.read.redacted().is_none() && form.file.upload().is_some();
    let is_line_count = |line: &str| line.ends_with(" more lines.");
    let has_more =
        is_original && texts.iter().any(|line| is_line_count(line) || line.ends_with('…'));
    let has_properties = is_original && is_workbook(form.file.name());
    texts.retain(|line| !is_line_count(line));
    texts.extend(range.iter().flat_map(|range| cells_beside(table, range)));

    let has_outside_content = !texts.is_empty() || range.is_some() || has_properties;
    if is_ticked && !has_outside_content {
        return html! {};
    }

    let may_have_unseen_content = has_more || range.is_some();
    html! {
        div.outside.warning[may_have_unseen_content] {
            @if form.is_editable() {
                input type="hidden" name=(HAS_TICK) value="yes";
                label {
                    input type="checkbox" name=(TICK) value="yes" checked[is_ticked];
                    (form.text(PUBLISH)) span.hidden { " " (form.text(msg::OUTSIDE)) }
                }
            }
            p {
                strong { (form.text(msg::OUTSIDE)) ": " }
                @if !is_ticked { (form.text(msg::LEFT_OUT)) }
                (texts.join(" · "))
                @if has_more { " " (form.text(msg::MORE_OUTSIDE)) }
                @if has_properties { @if !texts.is_empty() { " · " } (form.text(msg::PROPERTIES)) }
                @if has_properties && !form.file.has_lost_authors() { ". " (form.text(msg::MAY_NAME_AUTHOR)) }
                @if let Some(range) = range {
                    " … " (form.text(msg::BESIDE_RANGE).replace("{}", &range.to_string()))
                }
            }
        }
    }
}

/// Changes the rules by the tick.
pub(super) fn apply(rules: &mut Vec<Rule>, fields: &Fields) {
    if fields.sent(TICK).is_some() {
        rules.retain(|rule| !drops_outside(rule));
    } else if fields.sent(HAS_TICK).is_some() && !rules.iter().any(drops_outside) {
        rules.push(Rule::new(Action::DropOutside, Vec::new()));
    }
}
