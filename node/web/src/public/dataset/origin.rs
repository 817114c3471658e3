//! Shows the origin of a shared file that the agency's node fetched from one of the dataset's
//! distributions.
//!
//! Invariant: the origin is derived from the signed description and file name, without any network
//! request.

use dela_catalogue::links::{Link, links};
use dela_protocol::api::DatasetView;
use dela_protocol::dcat::Distribution;
use dela_protocol::edition::{DataFile, TableOutline};
use dela_tables::pxweb::Extent;
use maud::{Html, html};

use super::files::table_page;
use crate::components::external_link;
use crate::components::layout::Frame;
use crate::components::time;
use crate::i18n::language::Language;
use crate::i18n::{general, links as msg};

/// The files of a dataset that were fetched from its distributions.
pub(super) struct Origins<'a>(Vec<(Link<'a>, &'a DataFile)>);

impl<'a> Origins<'a> {
    /// Matches the dataset's files with the links in its description.
    pub(super) fn of(view: &'a DatasetView) -> Self {
        if view.files.is_empty() {
            return Self(Vec::new());
        }
        let with_file = |link: Link<'a>| {
            let file = view.files.iter().find(|file| file.name == link.file_name)?;
            Some((link, file))
        };
        Self(links(&view.resource).into_iter().filter_map(with_file).collect())
    }

    /// Returns the link from which a file was fetched, if any.
    pub(super) fn of_file(&self, name: &str) -> Option<&Link<'a>> {
        self.0.iter().find(|(_, file)| file.name == name).map(|(link, _)| link)
    }

    /// Returns the file that was fetched from a distribution, if any.
    pub(super) fn of_distribution(&self, one: &Distribution) -> Option<&'a DataFile> {
        let read = self.0.iter().find(|(link, _)| core::ptr::eq(link.distribution, one));
        read.map(|(_, file)| *file)
    }
}

/// Returns a fetched file's original name, without the prefix that the node adds.
pub(super) fn original_name(file: &DataFile) -> &str {
    file.name.split_once('_').map_or(&file.name, |(_, name)| name)
}

/// States when the agency fetched a distribution, and links to its table.
pub(super) fn read_here(frame: &Frame, view: &DatasetView, file: &DataFile) -> Html {
    let Some(edition) = file.newest() else { return html! {} };
    html! {
        p.quiet {
            "✓ " (frame.text(msg::READ_HERE)) " " (time::day(edition.issued_at)) ". "
            @if !edition.tables.is_empty() {
                a href=(table_page(frame, view, &file.name, 0)) {
                    (frame.text(msg::SHOW_TABLE)) span.hidden { ": " (original_name(file)) }
                }
            }
        }
    }
}

/// States where a table was fetched from, and warns if it is an extract.
pub(crate) fn above_table(frame: &Frame, view: &DatasetView, name: &str, table: usize) -> Html {
    let origins = Origins::of(view);
    let Some(origin) = origins.of_file(name) else { return html! {} };
    let file = view.files.iter().find(|file| file.name == name);
    let newest = file.and_then(DataFile::newest);
    html! {
        @if let Some(edition) = newest {
            p.quiet {
                (frame.text(msg::READ)) " " (time::day(edition.issued_at)) " "
                (frame.text(general::FROM)) " " (external_link::address(&origin.address))
            }
            @if let Some(table) = edition.tables.get(table) { (extract_warning(frame, origin, table)) }
        }
    }
}

/// Names the restricted columns of a table that is only an extract of its source.
pub(crate) fn extract(frame: &Frame, table: &TableOutline) -> Option<String> {
    let is_swedish = frame.language == Language::Swedish;
    let parts = table.columns.iter().filter_map(|column| {
        let extent = Extent::read(&column.description).filter(Extent::is_part)?;
        Some(format!("{} ({})", column.name, extent.words(is_swedish)))
    });
    let parts: Vec<String> = parts.collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

/// Warns that a table is only an extract of its source.
pub(super) fn extract_warning(frame: &Frame, origin: &Link<'_>, table: &TableOutline) -> Html {
    html! {
        @if let Some(parts) = extract(frame, table) {
            p.warning role="note" {
                strong { (frame.text(msg::PART)) } ": " (parts) ". "
                (frame.text(msg::WHOLE)) " " (external_link::address(&origin.address))
            }
        }
    }
}
