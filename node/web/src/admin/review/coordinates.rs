//! The form on which a publisher names the coordinate system of a file that states none.

use dela_tables::Crs;
use dela_tables::schema::TableSchema;
use maud::{Markup, html};

use super::corrections::Forms;
use crate::admin::auth::Fields;
use crate::admin::field::Line;
use crate::i18n::review as msg;

pub(super) fn form(forms: &Forms<'_>, schema: &TableSchema) -> Markup {
    let columns = forms.table.map(|it| it.outline().columns_without_crs()).unwrap_or_default();
    let stated = schema.columns.iter().find_map(|it| it.meaning.crs.as_deref()).unwrap_or_default();
    let systems: Vec<_> = Crs::usual().map(|(crs, name)| (crs.to_string(), name)).collect();
    let mut options = vec![("", forms.text(msg::CRS_AUTOMATIC))];
    options.extend(systems.iter().map(|(code, name)| (&**code, &**name)));
    html! {
        @if !columns.is_empty() {
            (forms.section("coordinates", msg::CRS, &html! {
                @for name in columns { input type="hidden" name="located" value=(name); }
                (forms.fields().select(Line::new("crs", msg::CRS, stated).hint(msg::CRS_HINT), &options))
                (forms.button("crs"))
            }))
        }
    }
}

pub(super) fn apply(schema: &mut TableSchema, fields: &Fields) {
    let crs = Crs::parse(fields.one("crs")).map(|crs| crs.to_string());
    for column in &mut schema.columns {
        column.meaning.crs =
            crs.clone().filter(|_| fields.pairs().any(|it| it == ("located", &column.name)));
    }
}
