//! Moderation: hiding and unhiding individual entries on this node.
//!
//! Invariant: the file of hidden entries is authoritative, even after a crash. An entry is added to
//! the file before it is removed from the search index, and is queued for indexing again before it
//! is removed from the file.

use dela_protocol::api::{HiddenEntry, HiddenList};
use dela_protocol::campaign::CampaignBody;
use dela_protocol::dcat::Resource;
use dela_protocol::limits::{HIDDEN_MAX, REASON_BYTES_MAX};
use dela_protocol::notice::NoticeBody;
use dela_protocol::time::Timestamp;

use super::{Council, CouncilError};
use crate::control::command::Command;
use crate::query::DatasetName;
use crate::query::hidden::Hidden;
use crate::tasks::{spawn_blocking, spawn_state_change};

impl Council {
    /// Builds the record for hiding an entry, without hiding it.
    ///
    /// # Errors
    ///
    /// Fails if there is no such entry, or the reason is empty, too long or has control characters.
    pub fn to_hide(
        &self,
        name: &DatasetName,
        reason: &str,
        now: Timestamp,
    ) -> Result<HiddenEntry, CouncilError> {
        let reason = reason.trim();
        let is_readable = !reason.is_empty()
            && reason.len() <= REASON_BYTES_MAX
            && !reason.contains(|c: char| c.is_control() && c != '\n');
        if !is_readable {
            return Err(CouncilError::NoReason);
        }

        let record = self.index.record(name)?;
        let specification =
            record.specification().map(|body| (body.iri(&record.agency()), body.title));
        let campaign = || CampaignBody::of(&record).map(|body| (body.iri(), body.title));
        let notice = || NoticeBody::of(&record).map(|body| (body.iri(), body.title));
        if let Some((iri, title)) = specification.or_else(campaign).or_else(notice) {
            let id = record.entity();
            let agency = record.agency();
            let reason = reason.to_owned();
            return Ok(HiddenEntry { id, agency, iri, title, reason, at: now });
        }

        let described = self.index.described(name)?;
        let resource = Resource::of(&described.description);
        let title = resource.title_in(&["sv", "en"]).unwrap_or_default();
        Ok(HiddenEntry {
            id: described.record.entity(),
            agency: described.record.agency(),
            title: title.chars().take(TITLE_CHARS_MAX).collect(),
            iri: resource.iri,
            reason: reason.to_owned(),
            at: now,
        })
    }

    /// Hides an entry on this node. It is still stored and replicated.
    ///
    /// # Errors
    ///
    /// Fails if the limit on hidden entries is reached, or the list cannot be saved.
    pub async fn hide(&self, entry: HiddenEntry) -> Result<HiddenEntry, CouncilError> {
        let council = self.clone();
        spawn_state_change(async move {
            let _turn = council.changing.lock().await;
            let mut list = council.index.hidden().list();
            list.hidden.retain(|other| other.id != entry.id);
            if list.hidden.len() >= HIDDEN_MAX {
                return Err(CouncilError::HidesTooMany);
            }

            list.hidden.push(entry.clone());
            council.save_hidden(list.clone()).await?;
            council.index.hidden().replace(&list);
            council.reindex(&entry).await?;
            Ok(entry)
        })
        .await?
    }

    /// Unhides an entry, and returns its record from the list.
    ///
    /// # Errors
    ///
    /// Fails unless exactly one hidden entry has that name.
    pub async fn show_again(&self, name: &DatasetName) -> Result<HiddenEntry, CouncilError> {
        let entry = self.index.hidden_as(name)?;
        let council = self.clone();
        spawn_state_change(async move {
            let _turn = council.changing.lock().await;
            let before = council.index.hidden().list();
            let mut list = before.clone();
            list.hidden.retain(|other| other.id != entry.id);

            council.index.hidden().replace(&list);
            council.reindex(&entry).await?;
            if let Err(error) = council.save_hidden(list).await {
                // The file is authoritative, so the entry is hidden again.
                council.index.hidden().replace(&before);
                council.reindex(&entry).await?;
                return Err(error);
            }
            Ok(entry)
        })
        .await?
    }

    async fn save_hidden(&self, list: HiddenList) -> Result<(), CouncilError> {
        let folder = self.keys().folder.clone();
        Ok(spawn_blocking(move || Hidden::write(&folder, &list)).await??)
    }

    /// Adds an entry to the change log, so that the search index and other followers process it
    /// again.
    async fn reindex(&self, entry: &HiddenEntry) -> Result<(), CouncilError> {
        let agency = entry.agency;
        let entity = entry.id;
        self.request(|reply| Command::Shown { agency, entity, reply }).await??;
        Ok(self.index.record_own_write()?)
    }
}

/// The most characters of a title kept to identify a hidden entry: two lines.
const TITLE_CHARS_MAX: usize = 200;
