//! Checks what the members share: the specification's author, and the notices.

use super::Check;
use crate::model::operation::NODES;
use crate::model::state::Standing;
use crate::model::system::text;
use crate::model::violation::Invariant;

impl Check<'_> {
    /// Checks that the specification's first id leads to its present author.
    pub(super) fn check_author(self) -> anyhow::Result<()> {
        if !self.model.is_calm() || !self.model.nodes[self.node].is_in_federation() {
            return Ok(());
        }
        let path = format!("/api/v1/specifications/{}", self.system.specification);
        self.system.wait(|| {
            let specification = self.system.apis[self.node].get(&path)?.json()?;
            let names_author = specification["agency"] == self.system.agencies[self.model.author];
            Invariant::OneAnswer.require(names_author, || {
                let [node, author] = [NODES[self.node], NODES[self.model.author]];
                format!(
                    "the specification at {node} is by {}, not {author}",
                    specification["agency_name"]
                )
            })
        })
    }

    /// Checks that each member's latest notice is shown, and no leaver's.
    pub(super) fn check_notices(self) -> anyhow::Result<()> {
        // Releases up to 0.5.0 have no such route.
        if !self.model.has_notices {
            return Ok(());
        }
        for (author, agency) in self.model.nodes.iter().enumerate() {
            let expected = match agency.standing {
                Standing::Revoked if author != self.node => None,
                Standing::Member | Standing::Moved if self.has_latest_records_of(author) => {
                    agency.catalogue.notice
                }
                _ => continue,
            };
            self.system.wait(|| {
                let notice = self.system.notice(self.node, author)?;
                let shown = notice.and_then(|notice| text(&notice["text"]).parse().ok());
                Invariant::OneAnswer.require(shown == expected, || {
                    let [node, author] = [NODES[self.node], NODES[author]];
                    format!("{node} shows the notice {shown:?} of {author}, not {expected:?}")
                })
            })?;
        }
        Ok(())
    }
}
