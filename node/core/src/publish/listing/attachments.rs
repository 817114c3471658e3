//! Attaches listed and harvested datasets to specifications. The choice is a record of its own, so a harvest cannot
//! undo it.
//!
//! Invariant: an attachment has the lister's mapping of columns, so the mapping also outlasts a file
//! that is taken down and returns.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::language::Language;
use dela_catalogue::vocabulary::names::fold;
use dela_protocol::api::{AttachmentCandidate, AttachmentReport, CandidateList, NewAttachment};
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::limits::{ATTACHED_SPECIFICATIONS_MAX, LISTING_BYTES_MAX};
use dela_protocol::listing::{Attachment, ListingBody as _};
use dela_protocol::record::{RecordKind, Statement};
use dela_tables::schema::TableSchema;

use crate::publish::editions::mappings::with_mapping;
use crate::publish::{
    EditionOptions, EditionPlan, EditionSource, PublishError, Publisher, Submitter, refused,
};
use crate::query::listings::columns::{has_column, header, outlined_table};
use crate::query::listings::twins::twin_id;
use crate::query::specifications::Specification;
use crate::query::{DatasetName, IndexError, printable};

/// The most candidates that are returned. Staff work through the closest ones first.
const CANDIDATES_MAX: usize = 200;

/// Returns a table with an attachment's mapping, or `None` if that maps none of its columns.
pub(crate) fn with_columns(table: &TableSchema, attachment: &Attachment) -> Option<TableSchema> {
    let columns = attachment.columns.iter().map(|(heading, term)| (heading.as_str(), term));
    with_mapping(table, &columns.collect())
}

/// Returns the specification that a table most likely follows, and the number of matching columns.
fn closest_specification<'a>(
    table: &TableSchema,
    specifications: &'a [Arc<Specification>],
) -> Option<(usize, &'a Arc<Specification>)> {
    let likely = specifications.iter().filter_map(|specification| {
        let mapping = specification.definition.mapping(table);
        let lacks_only_one = mapping.absent.len() == 1 && mapping.matched.len() > 1;
        let is_likely = lacks_only_one || mapping.is_likely(&specification.definition);
        is_likely.then_some((mapping.matched.len(), specification))
    });
    likely.max_by_key(|(matched_count, _)| *matched_count)
}

impl Publisher {
    /// Returns the listed datasets that follow no specification, but whose columns resemble one.
    #[doc(hidden)]
    pub fn attachment_candidates(&self) -> Result<CandidateList, IndexError> {
        let index = &self.index;
        let marks = index.own_marks()?;
        let specifications = index.specifications()?;
        let mut list = CandidateList::default();
        if !marks.has_entries() || specifications.is_empty() {
            return Ok(list);
        }

        for record in index.reader().records_of_kind(&index.own(), RecordKind::Editions) {
            let Ok(Editions { dataset, files }) = Editions::decode(record?.body()) else {
                continue;
            };
            let Some(publisher) = marks.publisher(&dataset) else { continue };
            let Some(table) = files.iter().find_map(outlined_table) else { continue };
            let Some((matched, specification)) = closest_specification(&table, &specifications)
            else {
                continue;
            };
            if index.hidden().hides(&dataset)
                || !index.specifications_of(&index.own(), &dataset)?.is_empty()
            {
                continue;
            }

            let mut candidate = AttachmentCandidate::default();
            candidate.dataset = dataset.to_string();
            candidate.title = self.dataset_title(dataset);
            candidate.publisher.clone_from(&publisher.name);
            candidate.specification = specification.id.to_string();
            candidate.specification_title.clone_from(&specification.title);
            candidate.matched = matched as u64;
            candidate.columns = specification.definition.columns.len() as u64;
            list.candidates.push(candidate);
        }

        list.candidates.sort_by_cached_key(|candidate| {
            let percent_matched = candidate.matched * 100 / candidate.columns.max(1);
            (Reverse(percent_matched), candidate.publisher.clone(), candidate.dataset.clone())
        });
        list.candidates.truncate(CANDIDATES_MAX);
        Ok(list)
    }

    /// Resolves a name to the agency's listing of that dataset. A search may show another member's.
    pub(crate) fn own_listing(&self, name: &str) -> Result<EntityId, PublishError> {
        let index = &self.index;
        let described = index.described(&index.own_first(name.parse::<DatasetName>()?)?)?;
        let listing =
            twin_id(described.description.iri(), &described.record.agency(), &index.own());
        if described.record.kind() == RecordKind::Dataset && self.is_listed(&listing)? {
            return Ok(listing);
        }
        Err(refused(
            "your agency does not list that dataset, and does not harvest it",
            "a dataset of your own joins a specification with `dela edit DATASET --conforms-to`",
        ))
    }

    /// Resolves a name to a dataset that the agency lists or harvests.
    fn attachable_dataset(&self, name: &str) -> Result<EntityId, PublishError> {
        let index = &self.index;
        let id = index.described(&index.own_first(name.parse::<DatasetName>()?)?)?.record.entity();
        if self.shares.keeper(&id).is_some() && index.visible_dataset(&index.own(), &id)?.is_some()
        {
            return Ok(id);
        }
        self.own_listing(name)
    }

    /// Like [`Self::attachable_dataset`], but accepts the id of an attached dataset that is gone.
    fn detachable_dataset(&self, name: &str) -> Result<EntityId, PublishError> {
        match name.parse::<EntityId>() {
            Ok(id) if !self.index.own_attachment(id)?.specifications.is_empty() => Ok(id),
            _ => self.attachable_dataset(name),
        }
    }

    /// Attaches a listed or harvested dataset to a specification, and maps the columns of its files.
    #[doc(hidden)]
    pub async fn attach(
        &self,
        new: NewAttachment,
        specification: Arc<Specification>,
    ) -> Result<AttachmentReport, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let chosen = Arc::clone(&specification);
        let attachment = self.blocking(move |this| this.plan_attachment(&new, &chosen)).await?;
        let new_description =
            locked.joining_statement(attachment.dataset, attachment.specifications.clone()).await?;
        locked
            .send([attachment_statement(&attachment)?].into_iter().chain(new_description).collect())
            .await?;
        drop(locked);

        self.map_files(&attachment).await?;
        self.wait_for_participants().await?;
        self.blocking(move |this| this.attachment_report(attachment.dataset, &specification)).await
    }

    /// Returns a dataset's attachment with a further specification and its mapping. Reads the disk.
    fn plan_attachment(
        &self,
        new: &NewAttachment,
        specification: &Specification,
    ) -> Result<Attachment, PublishError> {
        let dataset = self.attachable_dataset(&new.dataset)?;
        let mut attachment = self.attached_to(dataset, &[specification.iri().to_owned()])?;

        for (heading, term) in self.resolve_column_mapping(dataset, &new.columns, specification)? {
            let tables = self.main_tables(dataset)?;
            let is_in_same_file = |other: &str| {
                tables
                    .iter()
                    .any(|(_, table)| has_column(table, other) && has_column(table, &heading))
            };
            attachment.columns.retain(|(other_heading, other_term)| {
                // A column of the specification is served by one column of each file.
                let competes = *other_term == term && is_in_same_file(other_heading);
                *other_heading != heading && !competes
            });
            attachment.columns.push((heading, term));
        }
        attachment.columns.sort();
        Ok(attachment)
    }

    /// Takes back the attachment of a dataset to a specification.
    #[doc(hidden)]
    pub async fn detach(
        &self,
        dataset: String,
        specification: Arc<Specification>,
    ) -> Result<AttachmentReport, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let chosen = Arc::clone(&specification);
        let attachment = self.blocking(move |this| {
            let mut attachment = this.index.own_attachment(this.detachable_dataset(&dataset)?)?;
            let detached = attachment.specifications.extract_if(.., |iri| chosen.claims(iri));
            if detached.count() == 0 {
                return Err(refused(
                    "your agency has not attached the dataset to that specification",
                    "if its description names the specification, change that in the catalogue that it comes from",
                ));
            }
            let has_own_description = !this.is_listed(&attachment.dataset)?;
            let new_description = if has_own_description {
                this.without_specification(attachment.dataset, &chosen)?
            } else {
                None
            };
            Ok((attachment, new_description))
        });
        let (attachment, new_description) = attachment.await?;
        locked.send([attachment.statement()].into_iter().chain(new_description).collect()).await?;
        drop(locked);

        self.wait_for_participants().await?;
        self.blocking(move |this| this.attachment_report(attachment.dataset, &specification)).await
    }

    /// Returns a dataset's attachment, with these specifications too.
    pub(in crate::publish) fn attached_to(
        &self,
        dataset: EntityId,
        iris: &[String],
    ) -> Result<Attachment, PublishError> {
        let mut attachment = self.index.own_attachment(dataset)?;
        attachment.specifications.extend_from_slice(iris);
        attachment.specifications.sort();
        attachment.specifications.dedup();
        Ok(attachment)
    }

    /// Returns the attachment that a person's new reading of a listed file leads to, if it changes.
    pub(in crate::publish) fn attachment_after(
        &self,
        dataset: EntityId,
        plan: &EditionPlan,
    ) -> Result<Option<Statement>, PublishError> {
        if plan.options.submitter.is_unattended() || !self.needs_attachment(&dataset)? {
            return Ok(None);
        }

        let mut attachment = self.attached_to(dataset, &plan.joining.iris)?;
        if attachment.specifications.is_empty() && !self.is_listed(&dataset)? {
            return Ok(None);
        }

        if let Some(table) = plan.file.schemas().first() {
            attachment.columns.retain(|(heading, _)| !has_column(table, heading));
            let mapped = table
                .columns
                .iter()
                .filter_map(|column| Some((header(column).to_owned(), column.maps_to.clone()?)));
            attachment.columns.extend(mapped);
            attachment.columns.sort();
        }

        if attachment == self.index.own_attachment(dataset)? {
            return Ok(None);
        }
        attachment_statement(&attachment).map(Some)
    }

    /// Returns the main table of each of a dataset's files, by the file's name.
    fn main_tables(&self, dataset: EntityId) -> Result<Vec<(String, TableSchema)>, PublishError> {
        let mut tables = Vec::new();
        for file in self.own_files.signed(&dataset)? {
            let main = self.index.main_table((&self.index.own(), &dataset), &file)?;
            tables.extend(main.map(|table| (file.name.clone(), table)));
        }
        Ok(tables)
    }

    /// Returns a typed mapping with the headings and the names as the files and the specification
    /// spell them. Without files, any heading is accepted.
    fn resolve_column_mapping(
        &self,
        dataset: EntityId,
        typed_mapping: &BTreeMap<String, String>,
        specification: &Specification,
    ) -> Result<Vec<(String, String)>, PublishError> {
        let tables = self.main_tables(dataset)?;
        let columns = || tables.iter().flat_map(|(_, table)| &table.columns);
        let terms = || specification.definition.columns.iter().map(|term| term.name.as_str());
        let no_such_column = |owner: &str, name: &str, known: BTreeSet<&str>| {
            let known = printable(&Vec::from_iter(known).join(", "), 1_000);
            refused(
                format!("{owner} has no column \"{}\"", printable(name, 100)),
                format!("its columns are {known}"),
            )
        };

        let mut mapping = Vec::new();
        for (heading, name) in typed_mapping {
            let term = terms().find(|term| fold(term) == fold(name));
            let term =
                term.ok_or_else(|| no_such_column("the specification", name, terms().collect()))?;
            let is_meant = |text: &str| fold(text) == fold(heading);
            let column =
                columns().find(|column| is_meant(header(column)) || is_meant(&column.name));
            let heading = match column {
                Some(column) => header(column),
                None if tables.is_empty() => heading,
                None => {
                    return Err(no_such_column(
                        "the dataset",
                        heading,
                        columns().map(header).collect(),
                    ));
                }
            };
            mapping.push((heading.to_owned(), term.to_owned()));
        }
        Ok(mapping)
    }

    /// Reads again those of a dataset's files whose schemas lack the attachment's mapping.
    pub(crate) async fn map_files(&self, attachment: &Attachment) -> Result<(), PublishError> {
        let dataset = attachment.dataset;
        let files = self.blocking(move |this| Ok(this.own_files.signed(&dataset)?)).await?;
        for file in files {
            let Some(hash) = file.newest().map(|edition| edition.file) else { continue };
            let name = file.name.clone();
            let mut schemas = self
                .blocking(move |this| Ok(this.own_files.signed_schemas(dataset, &name, &hash)?))
                .await?;
            let Some(main) = schemas.first_mut() else { continue };
            let Some(mapped) = with_columns(main, attachment) else { continue };
            if mapped.columns == main.columns {
                continue;
            }
            *main = mapped;

            let mut options = EditionOptions::new(
                Some(dataset),
                &file.name,
                Submitter::Reviewer,
                Language::English,
            );
            options.file.schemas = Some(schemas);
            let plan = Box::pin(self.prepare(EditionSource::Current, options)).await?;
            Box::pin(self.commit(plan)).await?;
        }
        Ok(())
    }

    fn attachment_report(
        &self,
        dataset: EntityId,
        specification: &Specification,
    ) -> Result<AttachmentReport, PublishError> {
        let definition = &specification.definition;
        let tables = self.main_tables(dataset)?;
        let mappings: Vec<_> = tables.iter().map(|(_, table)| definition.mapping(table)).collect();

        let mut report = AttachmentReport::default();
        report.dataset = dataset.to_string();
        report.attached_to = self.index.own_attachment(dataset)?.specifications;
        report.fitting_files =
            mappings.iter().filter(|mapping| mapping.is_usable(definition)).count() as u64;
        // A column is missing only if every file lacks it.
        if let Some((first, others)) = mappings.split_first() {
            report.missing_columns.clone_from(&first.absent);
            report
                .missing_columns
                .retain(|term| others.iter().all(|other| other.absent.contains(term)));
        }
        Ok(report)
    }
}

/// Returns the statement of an attachment, unless other nodes would ignore it.
pub(in crate::publish) fn attachment_statement(
    attachment: &Attachment,
) -> Result<Statement, PublishError> {
    let statement = attachment.statement();
    if attachment.is_valid() && statement.body.len() <= LISTING_BYTES_MAX {
        return Ok(statement);
    }
    Err(refused(
        format!(
            "the dataset would have more than {ATTACHED_SPECIFICATIONS_MAX} specifications, or too many columns"
        ),
        "detach it from one with `dela spec detach`",
    ))
}
