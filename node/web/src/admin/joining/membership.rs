//! Which specifications a published dataset follows, and the forms that join and leave them.

use std::sync::Arc;

use dela_catalogue::language::Words;
use dela_core::files::cache::DatasetRef;
use dela_core::files::tables::edition_schema;
use dela_core::query::specifications::Specification;
use dela_core::query::{DatasetName, Index};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_tables::schema::{ColumnSchema, TableSchema};
use maud::{Html, html};

use super::{Candidates, combined_link, matched_columns, page, template_link};
use crate::admin::auth::Submitted;
use crate::admin::layout::redirect;
use crate::admin::{AdminUi, files};
use crate::i18n::joining as msg;
use crate::page::PageResult;

/// The target of the form that joins a dataset without a table.
pub(in crate::admin) const JOIN_PATH: &str = "/share/files/join";

/// The target of the form that leaves a specification.
pub(in crate::admin) const LEAVE_PATH: &str = "/share/files/leave";

/// Returns the id of the dataset that a form is about, and its specification.
async fn dataset_and_specification(
    app: &App,
    Submitted { fields, .. }: &Submitted,
) -> PageResult<(EntityId, Arc<Specification>)> {
    let name = fields.value("dataset").parse::<DatasetName>()?;
    let id = app.publisher.own_dataset(name).await?;
    Ok((id, app.specification(fields.value("specification")).await?))
}

/// Joins a dataset that has no table to map.
pub(in crate::admin) async fn join(app: App, submitted: Submitted) -> PageResult {
    let (id, specification) = dataset_and_specification(&app, &submitted).await?;
    let language = submitted.signed.language();
    let iris = vec![specification.iri().to_owned()];
    let joining = async move { app.publisher.join(id, iris).await };
    run_to_completion(joining).await?;
    redirect(language, files::PATH, [("dataset", &*id.to_string()), ("done", "joined")])
}

/// Removes a dataset from a specification's combined table.
pub(in crate::admin) async fn leave(app: App, submitted: Submitted) -> PageResult {
    let (id, specification) = dataset_and_specification(&app, &submitted).await?;
    let language = submitted.signed.language();
    let leaving = async move { app.publisher.leave(id, specification).await };
    run_to_completion(leaving).await?;
    redirect(language, files::PATH, [("dataset", &*id.to_string()), ("done", "left")])
}

/// Returns the names of the columns in a file's main table.
pub(super) fn column_names(file: &DataFile) -> Vec<&str> {
    let table = file.newest().and_then(|edition| edition.tables.first());
    table.iter().flat_map(|table| &table.columns).map(|column| column.name.as_str()).collect()
}

/// Returns the signed schema of a file's main table, or else one with the names in its outline.
fn main_table(index: &Index, named: DatasetRef, file: &DataFile) -> Option<TableSchema> {
    let signed = edition_schema(index, named, &file.name, &file.newest()?.file).ok().flatten();
    if let Some(table) = signed.and_then(|signed| signed.tables.into_iter().next()) {
        return Some(table);
    }

    let mut table = TableSchema::default();
    for name in column_names(file) {
        let mut column = ColumnSchema::default();
        name.clone_into(&mut column.name);
        table.columns.push(column);
    }
    if table.columns.is_empty() { None } else { Some(table) }
}

/// A published dataset with its tables and specifications.
pub(in crate::admin) struct Membership {
    dataset: EntityId,
    /// The name and the main table of each file that has one.
    tables: Vec<(String, TableSchema)>,
    pub(in crate::admin) followed: Vec<Arc<Specification>>,
    candidates: Candidates,
    /// Whether it may have come from a catalogue file.
    may_be_imported: bool,
}

impl Membership {
    /// Reads the disk.
    pub(in crate::admin) fn load(
        index: &Index,
        view: &DatasetView,
        is_kept_by_source: bool,
    ) -> Result<Self, ApiError> {
        let named = DatasetRef { agency: view.summary.agency, dataset: view.summary.id };
        let named_table =
            |file: &DataFile| Some((file.name.clone(), main_table(index, named, file)?));
        let tables: Vec<_> = view.files.iter().filter_map(named_table).collect();
        let followed = index.specifications_of(&named.agency, &named.dataset)?;
        let first_table = tables.first().map_or_default(|(_, named_table)| named_table.clone());
        let candidates = Candidates::find(index, &first_table, &followed)?;
        // The attachment of a harvested dataset outlasts every harvest.
        let may_be_imported = !view.summary.iri.starts_with("urn:dela:") && !is_kept_by_source;
        Ok(Self { dataset: named.dataset, tables, followed, candidates, may_be_imported })
    }

    /// The section of a dataset's page of files.
    pub(in crate::admin) fn section(&self, ui: &AdminUi<'_>) -> Html {
        let first_table = self.tables.first().map(|(name, _)| name.as_str());
        let (action, text) = if first_table.is_some() {
            (page::PATH, msg::SEE_FIT)
        } else {
            (JOIN_PATH, msg::FOLLOW)
        };
        let suggest = |specification: &Specification| {
            self.mapping_button(ui, specification, first_table.unwrap_or_default(), text)
        };
        html! {
            @if !self.followed.is_empty() || !self.candidates.offered.is_empty() {
                section #specifications tabindex="-1" {
                    h2 { (ui.text(msg::SPECIFICATIONS)) }
                    @if self.may_be_imported { p.quiet { (ui.text(msg::IMPORT_MAY_UNDO)) } }
                    @if self.followed.is_empty() { p { (ui.text(msg::FOLLOWS_NONE)) } }
                    @for specification in &self.followed { (self.followed_specification(ui, specification)) }
                    (self.candidates.suggestions(ui, suggest))
                    @if !self.candidates.offered.is_empty() {
                        details {
                            summary { (ui.text(msg::CHOOSE)) }
                            (ui.form(action, &[("dataset", &self.dataset)], &html! {
                                input type="hidden" name="name" value=[first_table];
                                (self.candidates.list(ui, "other-specification"))
                                p { button.button.second type="submit" name="do" value="begin" { (ui.text(text)) } }
                            }))
                        }
                    }
                }
            }
        }
    }

    fn followed_specification(&self, ui: &AdminUi<'_>, specification: &Specification) -> Html {
        html! {
            div.following {
                h3 { (ui.text(msg::FOLLOWS)) " " (specification.title) }
                p { (combined_link(ui, specification)) " · " (template_link(ui, specification)) }
                @if self.tables.is_empty() { p { (ui.text(msg::NO_TABLE_YET)) } }
                @else { ul.own { @for (name, table) in &self.tables { li {
                    @let mapping = specification.definition.mapping(table);
                    div {
                        (name)
                        div.quiet {
                            (matched_columns(ui, mapping.matched.len(), specification))
                            @if !mapping.is_usable(&specification.definition) { " " (ui.text(msg::LEFT_OUT)) }
                        }
                    }
                    (self.mapping_button(ui, specification, name, msg::MAP_AND_CHECK))
                } } } }
                details {
                    summary { (ui.text(msg::LEAVE)) span.hidden { " " (specification.title) } }
                    p { (ui.text(msg::LEAVE_TEXT)) }
                    (ui.form(
                        LEAVE_PATH,
                        &[("dataset", &self.dataset), ("specification", &specification.id)],
                        &html! { p { (ui.button(msg::LEAVE, &specification.title)) } },
                    ))
                }
            }
        }
    }

    /// The button that opens the mapping of a shared file.
    fn mapping_button(
        &self,
        ui: &AdminUi<'_>,
        specification: &Specification,
        file: &str,
        text: Words,
    ) -> Html {
        html! {
            (ui.form(page::PATH, &[("dataset", &self.dataset), ("specification", &specification.id)], &html! {
                input type="hidden" name="name" value=(file);
                button.button.second type="submit" name="do" value="begin" {
                    (ui.text(text)) span.hidden { " " (file) ", " (specification.title) }
                }
            }))
        }
    }
}
