//! Gives the agency's own datasets the specifications and the mappings that their listings have.

use std::collections::BTreeMap;

use dela_protocol::api::TakeoverReport;
use dela_protocol::id::EntityId;
use dela_protocol::listing::Attachment;

use super::attachments::attachment_statement;
use crate::publish::{PublishError, Publisher};
use crate::query::specifications::conforms_to;

impl Publisher {
    /// Attaches each dataset that a member lists too, as its listing is attached.
    pub(crate) async fn adopt_attachments(&self) -> Result<TakeoverReport, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let (mut report, attachments) = self.blocking(Self::listed_attachments).await?;

        let mut statements = Vec::new();
        for attachment in attachments.values() {
            statements.push(attachment_statement(attachment)?);
            statements.extend(
                locked
                    .joining_statement(attachment.dataset, attachment.specifications.clone())
                    .await?,
            );
        }
        if !statements.is_empty() {
            locked.send(statements).await?;
        }
        drop(locked);

        for attachment in attachments.values() {
            self.map_files(attachment).await?;
        }
        self.wait_for_participants().await?;
        report.attached = attachments.len() as u64;
        Ok(report)
    }

    /// Counts the agency's listings, and returns the attachments that its own datasets lack.
    fn listed_attachments(
        &self,
    ) -> Result<(TakeoverReport, BTreeMap<EntityId, Attachment>), PublishError> {
        let index = &self.index;
        let agency = index.own();
        let mut report = TakeoverReport::default();
        let mut attachments = BTreeMap::new();
        let mut lacks_files_by_dataset = BTreeMap::new();

        for (lister, marks) in index.listers()?.iter().filter(|(lister, _)| !index.has_left(lister))
        {
            let unclaimed = index.unclaimed_listings((lister, marks), &agency)?;
            report.unmatched = report.unmatched.max(unclaimed);
            let claims = index.claims((lister, marks), &agency)?;
            if claims.iter().any(|claim| claim.publisher.decision(&agency).is_none()) {
                report.awaited_listers.push(index.profile(lister)?.name);
            }

            for claim in claims.iter() {
                let Some(description) = index.visible_dataset(&agency, &claim.entry)? else {
                    continue;
                };
                let lacks_files = index.public_files(&agency, &claim.entry)?.is_empty()
                    && !index.public_files(lister, &claim.listing)?.is_empty();
                *lacks_files_by_dataset.entry(claim.entry).or_insert(false) |= lacks_files;

                let listing_attachment = index.attachment(lister, claim.listing)?;
                let before = match attachments.get(&claim.entry) {
                    Some(attachment) => Attachment::clone(attachment),
                    None => index.own_attachment(claim.entry)?,
                };
                let after = merge_attachments(before.clone(), listing_attachment);
                let stated_iris = conforms_to(&description);
                let lacks_link = after.specifications.iter().any(|iri| !stated_iris.contains(iri));
                if after != before || lacks_link {
                    attachments.insert(claim.entry, after);
                }
            }
        }
        report.datasets = lacks_files_by_dataset.len() as u64;
        report.without_files =
            lacks_files_by_dataset.values().filter(|lacks_files| **lacks_files).count() as u64;
        Ok((report, attachments))
    }
}

/// Adds a listing's attachment to a dataset's own. The dataset's own mapping of a heading wins.
fn merge_attachments(mut own: Attachment, listed: Attachment) -> Attachment {
    own.specifications.extend(listed.specifications);
    own.specifications.sort();
    own.specifications.dedup();
    for (heading, term) in listed.columns {
        if own.columns.iter().all(|(known, _)| *known != heading) {
            own.columns.push((heading, term));
        }
    }
    own.columns.sort();
    own
}
