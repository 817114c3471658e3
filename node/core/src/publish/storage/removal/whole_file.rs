//! Retracts the whole past of a removed file: its expired editions, and those under earlier names.
//!
//! Invariant: a retraction covers no edition of another file under that file's present name, shared
//! or in the trash.

use dela_os::clock::now;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::EntityId;
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::time::Timestamp;

use super::{Placed, RemovalRequest, trashed_editions};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::PublishError;
use crate::publish::storage::Storage;

impl Storage {
    /// Returns the retractions for a request whose editions are `chosen`. The removal of one edition
    /// has none.
    pub(super) fn retractions_for(
        &self,
        request: &RemovalRequest,
        chosen: &[Placed],
    ) -> Result<Vec<Retraction>, PublishError> {
        if request.edition.is_some() {
            return Ok(Vec::new());
        }
        let dataset = self.dataset_to_remove_from(&request.dataset)?;
        let own_editions =
            chosen.iter().filter(|(of, name, _)| *of == dataset && *name == request.name);

        // A retraction that reaches into the future would cover the file's later uploads. An edition
        // that a fast clock has dated is removed by its hash instead.
        let time = self.index.clock().bounds(now());
        let is_retracted_ahead = self.own_files.own_removals().is_some_and(|set| {
            set.retracting(dataset, &request.name, time.latest).next().is_some()
        });

        // Peers may have later editions than an incomplete catalogue.
        let present =
            if self.index.driver_status().is_whole() { time.earliest } else { time.latest };
        let newest = own_editions
            .map(|(.., edition)| edition.issued_at)
            .filter(|issued_at| is_retracted_ahead || !time.is_future(*issued_at))
            .fold(present, Ord::max);

        let others = self.other_names(dataset, &request.name)?;
        let retract = |name: &String| {
            let starts = others.iter().filter(|(other, _)| other == name);
            let ends =
                starts.map(|(_, at)| Timestamp::from_millis(at.as_millis().saturating_sub(1)));
            Retraction::of_file(
                dataset,
                name,
                ends.fold(newest, Ord::min),
                request.is_personal_data,
            )
        };
        let former_names = self.former_names(dataset, &request.name)?;
        Ok(former_names.iter().chain([&request.name]).map(retract).collect())
    }

    /// Retracts files that leave a dataset for the trash, as when their link is no longer public.
    pub(in crate::publish) fn retract_files(
        &self,
        dataset: EntityId,
        files: &[DataFile],
    ) -> Result<(), PublishError> {
        let mut retractions = Vec::new();
        for file in files {
            let Some(newest) = file.editions.iter().max_by_key(|edition| edition.issued_at) else {
                continue;
            };
            let former_names = self.former_names_of(dataset, &file.name, newest)?;
            for name in former_names.iter().chain([&file.name]) {
                retractions.push(Retraction::of_file(dataset, name, newest.issued_at, false));
            }
        }
        self.change_removals(|set| set.retract(&retractions, now()))
    }

    /// Returns the earlier names under which an outdated list may have an edition. A name that another
    /// file had taken by then is not among them.
    pub(super) fn former_names_of(
        &self,
        dataset: EntityId,
        name: &str,
        edition: &Edition,
    ) -> Result<Vec<String>, PublishError> {
        let mut names = self.former_names(dataset, name)?;
        for other in self.own_files.signed(&dataset)? {
            if other.editions.iter().any(|listed| listed.issued_at <= edition.issued_at) {
                names.retain(|name| *name != other.name);
            }
        }
        Ok(names)
    }

    fn former_names(&self, dataset: EntityId, name: &str) -> Result<Vec<String>, PublishError> {
        let named = DatasetRef { agency: self.index.own(), dataset };
        let schemas = file_schemas(&self.index, named, name)?;
        Ok(schemas.map(|schemas| schemas.former_names).unwrap_or_default())
    }

    /// Returns the names that the dataset's other files have or had, each with the time of an edition.
    fn other_names(
        &self,
        dataset: EntityId,
        removed: &str,
    ) -> Result<Vec<(String, Timestamp)>, PublishError> {
        let shared = self.own_files.signed(&dataset)?;
        let is_shared = shared.iter().any(|file| file.name == removed);
        let mut names = Vec::new();
        for file in shared.into_iter().filter(|file| file.name != removed) {
            let Some(oldest) = file.editions.iter().map(|edition| edition.issued_at).min() else {
                continue;
            };
            let mut former_names = self.former_names(dataset, &file.name)?;
            // The removed file took its name after this one gave it up, so it needs the retraction.
            former_names.retain(|name| !is_shared || name != removed);
            names.extend(former_names.into_iter().chain([file.name]).map(|name| (name, oldest)));
        }
        for entry in self.own_files.trash().entries()? {
            let editions = trashed_editions(&entry).into_iter();
            let others = editions.filter(|(of, name, _)| *of == dataset && name != removed);
            names.extend(others.map(|(_, name, edition)| (name, edition.issued_at)));
        }
        Ok(names)
    }
}
