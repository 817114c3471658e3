//! The source, licence, date and warnings of a quoted figure.

use dela_core::combined::{CombinedTable, MergedFiles};
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_protocol::api::DatasetView;
use dela_protocol::time::Timestamp;
use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{Table, WarningCode};
use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::calendar::Day;
use dela_catalogue::vocabulary::licence_label;
use dela_core::publish::in_language;
use dela_core::query::DatasetName;
use dela_core::tables::Origin;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::tables::citation_text;
use dela_os::clock::now;
use dela_protocol::id::EntityId;

use crate::components::layout::Frame;
use crate::i18n::{general, links, multi_file, quote as msg};
use crate::page::page_not_found;
use crate::public::dataset::{extract, licences};
use crate::public::specification::{gaps, names};
use crate::public::table::sheet::TableView;
use crate::public::table::{files, truncate};

#[derive(Default)]
pub(super) struct Source {
    /// The id of the dataset or specification.
    pub(super) id: String,
    pub(super) heading: String,
    pub(super) warnings: Vec<String>,
    /// The publishers, the licences and the date.
    pub(super) credit: String,
    /// The lines below the credit in a picture.
    pub(super) identity: Vec<String>,
    pub(super) citation: String,
    /// The URL in the citation.
    link: String,
    /// A dataset of each publisher, for reports of errors.
    pub(super) datasets: BTreeMap<String, EntityId>,
}

impl Source {
    /// Reads the disk. `cautions` are the warnings about the cells that the figure used, and `cited`
    /// is the lasting link to it, if there is one. A comparison credits only its `shown_publishers`.
    pub(super) fn new(
        app: &App,
        frame: &Frame,
        sheet: &TableView,
        cautions: Vec<String>,
        cited: Option<String>,
        shown_publishers: Option<&BTreeSet<String>>,
    ) -> Result<Self, ApiError> {
        let language = frame.language;
        let outline = sheet.table.outline();
        let mut source = Self::default();
        let rows = app.tables.source("", &sheet.table)?.rows;
        let origins = rows.editions.into_iter().map(|edition| edition.origin);
        source.datasets = origins.map(|origin| (origin.publisher, origin.dataset)).collect();
        if let Some(shown) = shown_publishers {
            source.datasets.retain(|name, _| shown.contains(name));
        }
        // A figure that is filtered to one publisher credits only that publisher.
        if source.datasets.contains_key(sheet.parameter(PUBLISHER)) {
            source.datasets.retain(|name, _| name == sheet.parameter(PUBLISHER));
        }

        let publishers = names(frame, &source.datasets.keys().map(String::as_str).collect());
        let mut page_url =
            sheet.quote_path().and_then(|path| frame.absolute(path)).unwrap_or_default();
        let link = cited.unwrap_or_else(|| sheet.link_with(frame, None));
        source.link = frame.absolute(&link).unwrap_or(link);

        let mut warnings = Vec::new();
        let (after_publishers, licences): (_, Vec<_>) = match sheet.table.origin() {
            Origin::Edition(shared, index) => {
                source.describe_edition(app, frame, (shared, *index, outline), &publishers)?
            }
            Origin::MultiFile(merged) => {
                source.describe_merged_files(app, frame, merged, &publishers)?
            }
            Origin::Combined(combined) => {
                let as_of = source.describe_combined(frame, combined, &publishers);
                // No other link leads to the same selection.
                page_url.clone_from(&source.link);
                let all_warnings = combined.warnings.iter();
                warnings.extend(
                    all_warnings.filter(|warning| warning.is(WarningCode::NoLicence)).cloned(),
                );
                let licences = rows.licences.iter().map(|licence| licence_label(licence, language));
                (as_of, licences.collect())
            }
            Origin::Sql(_) => return Err(page_not_found()),
        };

        if let Some(whole) = &sheet.table.notices().part_of {
            source.warnings.push(format!(
                "{} {}. {} {}.",
                frame.text(multi_file::ONLY),
                sheet.table.name().unwrap_or_default(),
                frame.text(multi_file::PART_OF),
                frame.counted(whole.files as u64, multi_file::FILES)
            ));
        }

        let licences = if licences.is_empty() {
            frame.text(general::NO_LICENCE).to_owned()
        } else {
            truncate(&licences.join(", "))
        };
        source.credit = format!(
            "{} {publishers}{after_publishers}. {}: {licences}.",
            frame.text(msg::SOURCE),
            frame.text(general::LICENCE)
        );
        source.identity.push(page_url);

        let mut seen = BTreeSet::new();
        source.warnings.extend(
            warnings
                .iter()
                .map(|warning| in_language(&warning.message, language))
                .chain(cautions)
                .filter(|text| seen.insert(text.clone())),
        );
        Ok(source)
    }

    /// Describes a combined table. Returns the text after its publishers.
    fn describe_combined(
        &mut self,
        frame: &Frame,
        combined: &CombinedTable,
        publishers: &str,
    ) -> String {
        let day = Day::of(combined.as_of.unwrap_or_else(now));
        let as_of = format!(". {} {}", frame.text(msg::AS_OF), day.long(frame.language));
        self.id = combined.specification.id.to_string();
        self.heading = truncate(&combined.specification.title);
        self.citation = format!("{publishers}. {}{as_of}. {}", self.heading, self.link);
        self.warnings = gaps(frame, combined);
        as_of
    }

    /// Describes a table of an edition. Returns the text after its publisher, and its licences.
    fn describe_edition(
        &mut self,
        app: &App,
        frame: &Frame,
        (shared, index, outline): (&SharedEdition, usize, &Table),
        publishers: &str,
    ) -> Result<(String, Vec<String>), ApiError> {
        let language = frame.language;
        let view = app.index.dataset(&DatasetName::Id(shared.dataset()))?;
        let edition = &shared.edition;
        let file = view
            .files
            .iter()
            .find(|listed| listed.name == shared.name)
            .ok_or_else(page_not_found)?;

        let (dataset_title, _) = frame.title(&view.summary.title);
        let mut title = truncate(dataset_title);
        // The dataset's title would present one month as the whole year.
        if app.index.file_groups(&view)?.is_one_of_several(&file.name) {
            title = format!("{title} ({})", file.name);
        }
        let is_informative = |table_title: &str| {
            table_title != title && (edition.tables.len() > 1 || table_title != outline.source())
        };
        self.heading = match outline.title() {
            Some(table_title) if is_informative(table_title) => {
                format!("{title}: {}", truncate(table_title))
            }
            _ => title.clone(),
        };

        self.id = view.summary.id.to_string();
        self.citation = citation_text(&view, &file.name, edition.issued_at, &self.link, language);
        if let Some(table) = edition.tables.get(index)
            && let Some(part) = extract(frame, table)
        {
            self.warnings.push(format!("{}: {part}.", frame.text(links::PART)));
        }
        Ok(edition_credit(frame, &view, publishers, edition.issued_at))
    }

    /// Like [`Self::describe_edition`], for a multi-file table.
    fn describe_merged_files(
        &mut self,
        app: &App,
        frame: &Frame,
        merged: &MergedFiles,
        publishers: &str,
    ) -> Result<(String, Vec<String>), ApiError> {
        let table = merged.description();
        let view = app.index.dataset(&DatasetName::Id(table.named.dataset))?;
        self.id = view.summary.id.to_string();
        self.heading = truncate(frame.title(&view.summary.title).0);
        if table.is_stated() && app.index.file_groups(&view)?.tables().count() > 1 {
            self.heading = format!("{}: {}", self.heading, truncate(&table.name));
        }
        self.citation =
            citation_text(&view, &table.name, table.issued_at, &self.link, frame.language);
        self.identity.push(files::count(frame, table));
        Ok(edition_credit(frame, &view, publishers, table.issued_at))
    }
}

/// Returns the text after the publisher of a dataset's table, and its licences.
fn edition_credit(
    frame: &Frame,
    view: &DatasetView,
    publishers: &str,
    issued_at: Timestamp,
) -> (String, Vec<String>) {
    let agency = &view.summary.agency_name;
    // Any agency can name any publisher.
    let signer = if *agency == publishers {
        String::new()
    } else {
        format!(", {} {}", frame.via(&view.summary.agency, &view.summary.id), truncate(agency))
    };
    let day = Day::of(issued_at).long(frame.language);
    let after_publishers = format!("{signer}. {} {day}", frame.text(msg::EDITION));
    let licences = licences(frame.language, &view.resource);
    (after_publishers, licences.into_iter().map(|licence| licence.label).collect())
}
