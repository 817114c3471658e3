//! Changes to listed organisations that also concern their sources: taking one out, and following the
//! members that listings give way to.

use core::time::Duration;
use std::collections::BTreeSet;

use dela_catalogue::language::{Language, words};
use dela_os::clock::now;
use dela_protocol::api::{ListingSettings, OrganisationReport};
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;

use super::choice::{Meaning, Meanings};
use super::{Scheduler, SourceFault, Sources};
use crate::files::cache::Revision;
use crate::publish::{PublishError, Publisher};
use crate::query::DatasetName;
use crate::query::listings::identity::DatasetKeys;
use crate::tasks::{Backoff, Work, blocking};

/// How long changes gather before the listings are compared with them. A catalogue arrives in parts.
const BURST: Duration = Duration::from_secs(1);

static FOLLOWING: Work = Work {
    id: "listed-members",
    what: words(
        "lämna över listade datamängder till medlemmar",
        "hand listed datasets over to members",
    ),
    backoff: Backoff::new(Duration::from_secs(10), Duration::from_secs(10 * 60)),
};

impl Sources {
    fn listed_sources(&self) -> Vec<String> {
        let state = self.state();
        let listed = state.entries.values().filter(|source| source.is_listed());
        listed.map(|source| source.id.clone()).collect()
    }

    /// Returns the names that the other sources exclude. Such a name is no slip in a source that lacks it.
    pub(super) fn excluded_elsewhere(&self, id: &str) -> BTreeSet<String> {
        let state = self.state();
        let others = state.entries.values().filter(|source| source.id != id);
        others
            .flat_map(|source| source.listing.excluded_publishers.iter().flatten())
            .cloned()
            .collect()
    }

    pub(super) fn meanings(&self, id: &str) -> Meanings {
        self.state().find(id).map_or_default(|entry| entry.meanings.clone())
    }

    /// Excludes an organisation or a dataset from every listed source. Writes to the disk.
    fn exclude(&self, name: &str, meaning: &Meaning) -> Result<(), SourceFault> {
        for id in self.listed_sources() {
            let mut change = ListingSettings::default();
            change.excluded_publishers = self.listing(&id).base.excluded_publishers;
            change.excluded_publishers.get_or_insert_default().push(name.to_owned());
            self.set_listing(&id, &change, now())?;
            self.update(&id, |entry| {
                entry.meanings.insert(name.to_owned(), meaning.clone());
            })?;
        }
        Ok(())
    }

    /// Makes every listed source due for a full harvest.
    fn repeat_listed(&self) -> Result<(), SourceFault> {
        for id in self.listed_sources() {
            self.update(&id, |entry| entry.repeat_harvest(now()))?;
        }
        Ok(())
    }
}

/// Returns the IRI and the identity of a dataset, if the agency lists it.
fn listing_named(
    publisher: &Publisher,
    name: &DatasetName,
) -> Result<Option<(String, Meaning)>, PublishError> {
    let index = publisher.index();
    // The withdrawal reports what is wrong with the name.
    let Ok(described) = index.own_first(name.clone()).and_then(|name| index.described(&name))
    else {
        return Ok(None);
    };
    let marks = index.own_marks()?;
    if described.record.kind() != RecordKind::Dataset {
        return Ok(None);
    }
    Ok(marks.publisher(&described.record.entity()).map(|listed| {
        let meaning = Meaning::of_dataset(DatasetKeys::of(&described.description), listed);
        (described.description.iri().to_owned(), meaning)
    }))
}

/// Returns the IRIs and the numbers of the listed publishers that have a name.
fn organisation_meaning(publisher: &Publisher, name: &str) -> Result<Meaning, PublishError> {
    let mut meaning = Meaning::default();
    for listed in &publisher.index().own_marks()?.publishers {
        if listed.is_named(name) {
            meaning.learn(name, listed);
        }
    }
    Ok(meaning)
}

/// Returns the listings that gave way to a member which has left, or which the lister has since denied.
fn due_to_return(publisher: &Publisher) -> Result<BTreeSet<EntityId>, PublishError> {
    let index = publisher.index();
    let marks = index.own_marks()?;
    let due = marks
        .yielded()
        .filter(|(_, listed, _)| !listed.confirmed().any(|member| index.is_present(member)));
    Ok(due.map(|(listing, ..)| listing).collect())
}

impl Scheduler {
    /// Stops listing an organisation or a dataset: withdraws its entries, and excludes it from every
    /// listed source.
    #[doc(hidden)]
    pub async fn exclude<E>(&self, typed: &str) -> Result<OrganisationReport, E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        let typed_name = typed.to_owned();
        let found =
            self.publisher().blocking(move |publisher| publisher.listed_publisher(&typed_name));
        let name = match found.await {
            Ok((name, _)) => name,
            Err(unknown) => return self.exclude_dataset(typed, unknown).await,
        };
        let learned_name = name.clone();
        let meaning = self
            .publisher()
            .blocking(move |publisher| organisation_meaning(publisher, &learned_name))
            .await?;

        // The sources come first, so that no harvest publishes the entries again.
        let sources = self.sources().clone();
        let excluded = name.clone();
        blocking(move || sources.exclude(&excluded, &meaning)).await?;
        Ok(self.publisher().withdraw_organisation(name).await?)
    }

    /// Stops listing the dataset with a name. Fails with `unknown` if the agency lists no such dataset.
    async fn exclude_dataset<E>(
        &self,
        typed: &str,
        unknown: PublishError,
    ) -> Result<OrganisationReport, E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        let typed_name = typed.to_owned();
        let Ok(id) =
            self.publisher().blocking(move |publisher| publisher.own_listing(&typed_name)).await
        else {
            return Err(unknown.into());
        };
        let mut report = OrganisationReport::default();
        report.organisation =
            self.publisher().blocking(move |publisher| Ok(publisher.dataset_title(id))).await?;
        report.withdrawn = 1;

        let withdrawal =
            self.publisher().withdraw(DatasetName::Id(id), String::new(), Language::English);
        self.withdraw_for_good::<_, E>(DatasetName::Id(id), withdrawal).await?;
        Ok(report)
    }

    /// Performs the withdrawal of an entry. If that is a listed dataset, no harvest lists it again.
    #[doc(hidden)]
    pub async fn withdraw_for_good<T, E>(
        &self,
        name: DatasetName,
        withdrawal: impl Future<Output = Result<T, impl Into<E>>>,
    ) -> Result<T, E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        let listing =
            self.publisher().blocking(move |publisher| listing_named(publisher, &name)).await?;
        let withdrawn = Box::pin(withdrawal).await.map_err(Into::into)?;
        if let Some((iri, meaning)) = listing {
            // This makes the sources due, so a harvest that has just listed it again is undone.
            let sources = self.sources().clone();
            blocking(move || sources.exclude(&iri, &meaning)).await?;
        }
        Ok(withdrawn)
    }

    /// Makes listings give way when a confirmed member publishes them, and return when it has left.
    pub(super) async fn follow_members(self) {
        let mut live = self.publisher().index().live();
        let reporter = FOLLOWING.reporter();
        let mut returning = BTreeSet::new();
        loop {
            let seen = Revision::of(&live.borrow());
            match self.settle_listings(&mut returning).await {
                Ok(()) => reporter.succeeded(),
                Err(error) => {
                    let pause = if error.is_not_ready() { BURST } else { reporter.failed(&error) };
                    tokio::time::sleep(pause).await;
                    continue;
                }
            }
            if live.wait_for(|status| !seen.is_current(status)).await.is_err() {
                return;
            }
            tokio::time::sleep(BURST).await;
        }
    }

    /// `requested_listings` has the listings for which a harvest has been requested.
    async fn settle_listings(
        &self,
        requested_listings: &mut BTreeSet<EntityId>,
    ) -> Result<(), PublishError> {
        self.publisher().give_way().await?;

        let due = self.publisher().blocking(due_to_return).await?;
        // A source may have lost such a listing, so a harvest is requested only once for each.
        if !due.is_subset(requested_listings) {
            let sources = self.sources().clone();
            let repeated = blocking(move || sources.repeat_listed()).await;
            repeated.map_err(|fault| PublishError::Disk(std::io::Error::other(fault)))?;
        }
        *requested_listings = due;
        Ok(())
    }
}
