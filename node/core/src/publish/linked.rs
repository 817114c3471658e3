//! Sharing, listing and removing the files that were fetched from links.
//!
//! Invariant: a manually uploaded file is never removed automatically.

use std::collections::BTreeMap;

use dela_catalogue::language::Language;
use dela_files::Received;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::Statement;

use super::editions::without_files;
use super::{FileOptions, PublishError, Publisher, blocking};
use crate::query::DatasetName;

/// A file that was read from a link.
#[derive(Debug, Clone)]
pub(crate) struct LinkedFile {
    /// The dataset that it belongs to.
    pub(crate) dataset: EntityId,
    /// Its name.
    pub(crate) name: String,
    /// What its newest edition is, unless somebody shares another by hand.
    pub(crate) is: Vec<FileId>,
}

impl Publisher {
    /// Shares a file that was read from a link, if `judge` finds that it may follow what is shared
    /// under its name now, and says how many editions to keep. Returns whether it was new.
    pub(crate) async fn put_linked(
        &self,
        received: Received,
        (dataset, name): (EntityId, &str),
        media_type: Option<&str>,
        judge: impl FnOnce(Option<FileId>) -> Option<usize> + Send,
    ) -> Result<bool, PublishError> {
        let dataset = self.own_dataset(DatasetName::Id(dataset)).await?;
        let options = FileOptions::default();
        let file = self.read_for(received, (name, media_type), Some(dataset), &options).await?;
        let mut file = file.meant(false, Language::English)?;
        file.is_uploaded = false;
        let turn = self.turn().await?;
        let editions = turn.editions(dataset).await?;
        let is = editions.files.iter().find(|one| one.name == name).and_then(DataFile::newest);
        file.editions_max = judge(is.map(|is| is.file)).ok_or(PublishError::OtherFile)?;
        Ok(turn.share(None, dataset, Some(file)).await?.1)
    }

    /// Returns how many bytes a file takes on the disk, with all its editions.
    pub(crate) async fn bytes_of(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<u64, PublishError> {
        let (index, files, name) = (self.index.clone(), self.files.clone(), name.to_owned());
        blocking(move || {
            let editions = index.signed_editions(&index.own(), &dataset)?;
            let shared = editions.into_iter().flat_map(|editions| editions.files);
            let editions = shared.filter(|file| file.name == name).flat_map(|file| file.editions);
            Ok(editions.map(|edition| files.bytes_of(&edition.file)).sum())
        })
        .await
    }

    /// Withdraws files that were read from links, as far as they still are what was read.
    pub(crate) async fn take_back_linked(
        &self,
        linked: Vec<LinkedFile>,
    ) -> Result<(), PublishError> {
        if linked.is_empty() {
            return Ok(());
        }
        let mut by_dataset: BTreeMap<EntityId, Vec<LinkedFile>> = BTreeMap::new();
        for file in linked {
            by_dataset.entry(file.dataset).or_default().push(file);
        }
        let turn = self.turn().await?;
        let mut statements: Vec<Statement> = Vec::new();
        for (dataset, linked) in by_dataset {
            let mut editions = turn.editions(dataset).await?;
            let before = editions.files.len();
            editions.files.retain(|file| {
                let newest = file.newest().map(|newest| newest.file);
                let is_read = |one: &LinkedFile| newest.is_some_and(|is| one.is.contains(&is));
                !linked.iter().any(|one| one.name == file.name && is_read(one))
            });
            if editions.files.len() < before {
                statements.push(without_files(&editions));
            }
        }
        if statements.is_empty() {
            return Ok(());
        }
        turn.send(statements).await.map(drop)
    }
}
