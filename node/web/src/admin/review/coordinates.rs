//! The field in which a publisher names the coordinate system of a file that states none.

use dela_tables::Crs;
use dela_tables::schema::TableSchema;
use maud::{Html, html};

use super::edits::Effect;
use super::form::Form;
use crate::admin::auth::Fields;
use crate::admin::field::Input;
use crate::i18n::review as msg;

fn stated(schema: &TableSchema) -> &str {
    schema.columns.iter().find_map(|it| it.meaning.crs.as_deref()).unwrap_or_default()
}

pub(super) fn field(form: &Form<'_>, schema: &TableSchema) -> Html {
    let columns = form.table.map_or_default(|table| table.outline().columns_without_crs());
    let automatic = (String::new(), form.text(msg::CRS_AUTOMATIC).to_owned());
    let systems = Crs::usual().map(|(crs, name)| (crs.to_string(), name));
    let options: Vec<_> = [automatic].into_iter().chain(systems).collect();
    html! {
        @if !columns.is_empty() {
            @for name in columns { input type="hidden" name="located" value=(name); }
            (form.select(Input::new("crs", msg::CRS, stated(schema)).hint(msg::CRS_HINT), &options))
        }
    }
}

pub(super) fn apply(schema: &mut TableSchema, fields: &Fields, effect: &mut Effect) {
    let Some(chosen) = fields.sent("crs").filter(|chosen| *chosen != stated(schema)) else {
        return;
    };
    let crs = Crs::parse(chosen).map(|crs| crs.to_string());
    for column in &mut schema.columns {
        let is_located = fields.pairs().any(|pair| pair == ("located", &column.name));
        column.meaning.crs = if is_located { crs.clone() } else { None };
    }
    effect.needs_look = true;
}
