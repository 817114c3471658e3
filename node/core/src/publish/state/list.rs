//! Writes the statements that publish a state's files. No other code adds an edition to a signed list.

use std::collections::BTreeMap;

use dela_dataset::{File, State};
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::record::Statement;

use super::Change;
use crate::publish::editions::schemas::schemas_statement;
use crate::publish::editions::without_files;
use crate::publish::storage::own_files::OwnFiles;
use crate::publish::{PublishError, ReadFile};

impl OwnFiles {
    /// Returns the statements that take a dataset from one state to the next.
    pub(super) fn statements_between(
        &self,
        before: &State,
        after: &State,
        change: &Change,
    ) -> Result<Vec<Statement>, PublishError> {
        let dataset = change.dataset;
        let signed = self.signed(&dataset)?;
        let mut statements = change.statements.clone();
        if let Some(copied) = &change.copied {
            let mut files = Vec::new();
            for (file, copy) in after.public_files().zip(copied) {
                files.push(list_file(file, Some(copy), &[])?);
            }
            if !files.is_empty() || !signed.is_empty() {
                statements.push(without_files(&Editions { dataset, files }));
            }
            return Ok(statements);
        }

        let read_files: Vec<&ReadFile> = change.files.iter().collect();
        let mut editions =
            Editions { dataset, files: list_files(before, after, &signed, &read_files)? };
        self.fit_list(&mut editions, &signed, &read_files)?;
        for (file, listed) in after.public_files().zip(&editions.files) {
            let new_editions: Vec<&ReadFile> = read_files
                .iter()
                .copied()
                .filter(|read_file| read_file.name == file.name)
                .collect();
            if !new_editions.is_empty() {
                let signed_name = signed_name(before, file).unwrap_or(&file.name);
                let names = (signed_name, file.former_names.as_slice());
                statements.extend(schemas_statement(
                    &self.index,
                    dataset,
                    names,
                    (listed, &file.kept),
                    &new_editions,
                )?);
            }
        }

        // The schemas come first, so that no node reads a new edition without them.
        if editions.files != signed {
            statements.push(without_files(&editions));
        }
        Ok(statements)
    }
}

/// Returns the list of a state's public files. The details of each edition come from the `signed` list,
/// which belongs to the state `before`, or from the `read_files`.
pub(in crate::publish) fn list_files(
    before: &State,
    after: &State,
    signed: &[DataFile],
    read_files: &[&ReadFile],
) -> Result<Vec<DataFile>, PublishError> {
    let former_names: BTreeMap<_, _> =
        before.public_files().map(|file| (file.key, &file.name)).collect();
    let signed: BTreeMap<_, _> = signed.iter().map(|file| (&file.name, file)).collect();
    let list = |file: &File| {
        let signed = former_names.get(&file.key).and_then(|name| signed.get(name).copied());
        let new_editions: Vec<&ReadFile> =
            read_files.iter().copied().filter(|read_file| read_file.name == file.name).collect();
        list_file(file, signed, &new_editions)
    };
    after.public_files().map(list).collect()
}

fn signed_name<'a>(before: &'a State, file: &File) -> Option<&'a str> {
    let old = before.file_by_key(file.key).filter(|old| old.is_public())?;
    Some(&old.name)
}

fn list_file(
    file: &File,
    signed: Option<&DataFile>,
    read_files: &[&ReadFile],
) -> Result<DataFile, PublishError> {
    if let Some(signed) = signed.filter(|signed| read_files.is_empty() && file.agrees_with(signed))
    {
        return Ok(signed.clone());
    }

    let signed_editions = signed.map_or(&[][..], |signed| &signed.editions);
    let mut editions: Vec<Edition> = Vec::new();
    for edition_state in &file.editions {
        let signed_position =
            signed_editions.iter().position(|edition| edition.file == edition_state.hash);
        let read_file =
            read_files.iter().find(|read_file| read_file.edition.file == edition_state.hash);
        let details = match (signed_position, read_file) {
            // The newest edition keeps its outlines unless it has got another schema.
            (Some(0), Some(read_file)) if !read_file.has_new_schema => &signed_editions[0],
            (_, Some(read_file)) => &read_file.edition,
            (Some(position), None) => &signed_editions[position],
            (None, None) => return Err(dela_dataset::Refusal::Outdated(file.name.clone()).into()),
        };

        // Only the newest edition is listed with its outlines.
        let is_newest = editions.is_empty();
        let tables = if is_newest { details.tables.clone() } else { Vec::new() };
        let media_type = edition_state.media_type.clone();
        editions.push(Edition {
            issued_at: edition_state.issued_at,
            media_type,
            tables,
            ..*details
        });
    }
    Ok(DataFile { name: file.name.clone(), editions })
}
