//! Lets a member take over the datasets that others have listed for its organisation.

use dela_os::clock::now;
use dela_protocol::api::{ListingSettings, NewSource, TakeoverReport};

use super::{Scheduler, SourceFault};
use crate::publish::{PublishError, refused};
use crate::tasks::blocking;

impl Scheduler {
    /// Harvests the agency's part of the catalogue at `address`, if one is given. Then gives its datasets the
    /// specifications and the mappings of their listings.
    #[doc(hidden)]
    pub async fn take_over<E>(&self, address: Option<String>) -> Result<TakeoverReport, E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        let names = self
            .publisher()
            .blocking(|publisher| Ok(publisher.index().own_listed_names()?))
            .await?;
        if names.is_empty() {
            let hint = "if it is listed under another name, ask the lister to run `dela organisations confirm`";
            return Err(refused("no member lists your organisation's data", hint).into());
        }

        let mut source = None;
        if let Some(address) = address {
            let id = self.own_source::<E>(address, names).await?;
            self.harvest_now::<E>(&id).await?;
            source = Some(id);
        }
        let mut report = self.publisher().adopt_attachments().await?;
        report.source = source;
        Ok(report)
    }

    /// Adds a source for the agency's own datasets, unless it has that one. Returns its id.
    async fn own_source<E>(&self, address: String, names: Vec<String>) -> Result<String, E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        if let Ok(known) = self.sources().source(&address) {
            if self.sources().listing(&known.id).base.listed == Some(true) {
                let hint =
                    "give the URL of your own catalogue, or run `dela sources set SOURCE --own`";
                return Err(refused("your agency lists that source for others", hint).into());
            }
            return Ok(known.id);
        }

        let preview = self.preview(&address).await?;
        let preview = preview.map_err(|error| refused(error.message, error.hint))?;
        let mut settings = ListingSettings::default();
        settings.listed = Some(false);
        // A portal has other organisations' datasets too.
        settings.publishers = (!preview.other_publishers.is_empty()).then_some(names);

        let sources = self.sources().clone();
        let new =
            NewSource { address, kind: None, every_minutes: None, grace_hours: None, strict: None };
        Ok(blocking(move || sources.add_with(&new, &settings, now())).await?.id)
    }

    /// Harvests a source once any current run has ended, and fails if the harvest does.
    async fn harvest_now<E>(&self, id: &str) -> Result<(), E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        let report = loop {
            self.sources().idle(id).await?;
            match self.run(id, false).await {
                Err(SourceFault::Busy { .. }) => {}
                ended => break ended?,
            }
        };
        match report.run.error {
            Some(error) => Err(refused(error.reason, error.hint.unwrap_or_default()).into()),
            None => Ok(()),
        }
    }
}
