//! Changes to listed organisations that also concern their sources: taking one out, and following the
//! members that listings give way to.

use core::time::Duration;
use std::collections::BTreeSet;

use dela_catalogue::language::words;
use dela_os::clock::now;
use dela_protocol::api::{ListingSettings, OrganisationReport};
use dela_protocol::id::EntityId;

use super::{Scheduler, SourceFault, Sources};
use crate::files::cache::Revision;
use crate::publish::{PublishError, Publisher};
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

    /// Makes every listed source due for a full harvest.
    fn repeat_listed(&self) -> Result<(), SourceFault> {
        for id in self.listed_sources() {
            self.update(&id, |entry| entry.repeat_harvest(now()))?;
        }
        Ok(())
    }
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
    /// Stops listing an organisation: withdraws its entries, and excludes it from every listed source.
    #[doc(hidden)]
    pub async fn exclude<E>(&self, typed: &str) -> Result<OrganisationReport, E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        let typed = typed.to_owned();
        let (name, _) =
            self.publisher().blocking(move |this| this.listed_publisher(&typed)).await?;

        // The sources come first, so that no harvest publishes the entries again.
        let sources = self.sources().clone();
        let excluded = name.clone();
        let exclude = move || {
            for id in sources.listed_sources() {
                let mut change = ListingSettings::default();
                change.excluded_publishers = sources.listing(&id).base.excluded_publishers;
                change.excluded_publishers.get_or_insert_default().push(excluded.clone());
                sources.set_listing(&id, &change, now())?;
            }
            Ok::<_, SourceFault>(())
        };
        blocking(exclude).await?;
        Ok(self.publisher().withdraw_organisation(name).await?)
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

    /// `returning` has the listings for which a harvest has been requested. Their source may have lost
    /// them, so it is requested only once.
    async fn settle_listings(
        &self,
        returning: &mut BTreeSet<EntityId>,
    ) -> Result<(), PublishError> {
        self.publisher().give_way().await?;

        let due = self.publisher().blocking(due_to_return).await?;
        if !due.is_subset(returning) {
            let sources = self.sources().clone();
            let repeated = blocking(move || sources.repeat_listed()).await;
            repeated.map_err(|fault| PublishError::Disk(std::io::Error::other(fault)))?;
        }
        *returning = due;
        Ok(())
    }
}
