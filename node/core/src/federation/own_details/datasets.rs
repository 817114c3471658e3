//! Passes changed details on to the agency's datasets, whether they were saved or set.

use core::time::Duration;

use dela_catalogue::language::words;
use dela_os::state_file::StateFile;
use dela_protocol::federation::card;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use super::OwnDetails;
use crate::publish::descriptions::filled_in::AgencyValues;
use crate::publish::{PublishError, Publisher, blocking};
use crate::site::details::Field;
use crate::tasks::{Backoff, Work};

const FILE_NAME: &str = "filled-in";
const FILE: StateFile<Progress> = StateFile::declared(FILE_NAME);

const RETRY_MIN: Duration = Duration::from_secs(5);

/// The most unfinished changes that are remembered. Each is a save or a start without a network.
const UNFINISHED_MAX: usize = 8;

/// The details that the datasets may have.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Progress {
    /// Those that were last passed on to all of them.
    #[serde(flatten)]
    finished: AgencyValues,
    /// Those that the agency has had since, the latest first. Datasets may have them after a crash
    /// or a restore.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    unfinished: Vec<AgencyValues>,
}

static UPDATING: Work = Work {
    id: "dataset-details",
    what: words(
        "föra in organisationens nya uppgifter i datamängderna",
        "give the datasets the agency's new details",
    ),
    backoff: Backoff::new(RETRY_MIN, Duration::from_secs(10 * 60)),
};

impl OwnDetails {
    /// Updates the datasets now and after each change, until `stop` is cancelled.
    #[doc(hidden)]
    pub async fn follow_in_datasets(self, publisher: Publisher, stop: CancellationToken) {
        let reporter = UPDATING.reporter();
        let mut changes = self.introductions();
        loop {
            let pause = match self.update_datasets(&publisher).await {
                Ok(()) => {
                    reporter.succeeded();
                    Duration::MAX
                }
                Err(error) if error.is_not_ready() => RETRY_MIN,
                Err(error) => reporter.failed(&error),
            };
            let change_or_retry = tokio::time::timeout(pause, changes.changed());
            if stop.run_until_cancelled(change_or_retry).await.is_none() {
                return;
            }
        }
    }

    fn current_values(&self) -> AgencyValues {
        let details = self.current();
        let value = |field| details.get(field).unwrap_or_default().to_owned();
        AgencyValues {
            name: value(Field::Name),
            number: card::organisation_number(&value(Field::OrganisationNumber))
                .unwrap_or_default(),
            kind: value(Field::Kind),
            email: value(Field::Email),
        }
    }

    /// Updates the datasets, if the details have changed since the last call.
    #[doc(hidden)]
    pub async fn update_datasets(&self, publisher: &Publisher) -> Result<(), PublishError> {
        let current = self.current_values();
        let path = self.folder().join(FILE_NAME);
        let stored_path = path.clone();
        let save = |progress: Progress| {
            let path = path.clone();
            blocking(move || Ok(FILE.write(&path, &progress)?))
        };

        let stored_progress = blocking(move || Ok(FILE.read(&stored_path)?.present())).await?;
        if let Some(mut progress) = stored_progress {
            if progress.finished == current && progress.unfinished.is_empty() {
                return Ok(());
            }
            // An interrupted update leaves datasets with different values. Each set of values is
            // therefore saved before it is applied, and later updates replace all of them.
            if !progress.unfinished.contains(&current) {
                progress.unfinished.insert(0, current.clone());
                progress.unfinished.truncate(UNFINISHED_MAX);
                save(progress.clone()).await?;
            }
            let former_values = progress.unfinished.into_iter().chain([progress.finished]);
            for former in former_values.filter(|former| *former != current) {
                Box::pin(publisher.follow_agency(former, current.clone())).await?;
            }
        }
        save(Progress { finished: current, unfinished: Vec::new() }).await
    }
}
