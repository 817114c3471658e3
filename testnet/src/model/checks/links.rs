//! Checks that every URL which a node has handed out keeps its promise.

use super::Check;
use crate::model::edition::markers;
use crate::model::links::{Cited, Link, Links, Promise, figure_in, latest_editions};
use crate::model::operation::NODES;
use crate::model::state::{Access, Job, Model, Standing};
use crate::model::system::{Response, System};
use crate::model::violation::Invariant;

/// Checks each link at its publisher's node and at the next one.
pub(in crate::model) fn check_links(
    system: &System,
    model: &Model,
    links: &mut Links,
) -> anyhow::Result<()> {
    for (path, link) in &mut links.all {
        let mut nodes = vec![link.publisher, model.successor(link.publisher)];
        nodes.dedup();
        for node in nodes.into_iter().filter(|node| model.nodes[*node].is_running()) {
            let check = Check { system, model, node };
            let is_shown = system.wait(|| check.check_link(path, link))?;
            if is_shown && let Promise::Citation(cited) = &mut link.promise {
                cited.shown_at.insert(node);
            }
        }
    }
    Ok(())
}

impl Check<'_> {
    /// Returns whether the link gives rows.
    fn check_link(self, path: &str, link: &Link) -> anyhow::Result<bool> {
        let response = self.system.apis[self.node].get(path)?;
        let shown = markers(&response.body);
        let secrets = self.secret_editions();
        let leak = shown.iter().find_map(|edition| secrets.get_key_value(edition));
        Invariant::NothingPrivate
            .require(leak.is_none(), || format!("{leak:?} is in {response}"))?;

        match &link.promise {
            Promise::Citation(cited) => self.check_citation(path, link, cited, &response)?,
            Promise::Latest(file) if !link.has_ended && self.knows_dataset(link) => {
                let expected = latest_editions(link.dataset(self.model), *file);
                let may_change = link.holders(self.model).iter().any(|holder| {
                    matches!(self.model.nodes[*holder].local.job, Some(Job::Behind { .. }))
                });
                let is_whole = response.is_success() && shown == expected;
                Invariant::LastingLinks.require(is_whole || may_change, || {
                    format!("the editions {expected:?} are due, not {shown:?}: {response}")
                })?;
            }
            Promise::Latest(_) => {}
        }
        Ok(response.is_success())
    }

    fn check_citation(
        self,
        path: &str,
        link: &Link,
        cited: &Cited,
        response: &Response,
    ) -> anyhow::Result<()> {
        if response.is_success() {
            return self.check_served_citation(path, link, cited, response);
        }

        // A node that lags behind must still have what it has shown before.
        let was_handed_over = link.holders(self.model).len() != 1;
        let is_reachable = self.model.is_calm()
            && self.model.nodes[link.publisher].standing == Standing::Member
            && self.model.nodes[self.node].is_in_federation();
        let has_shown = cited.shown_at.contains(&self.node) && !was_handed_over && is_reachable;
        let is_known = self.knows_dataset(link);
        let may_fail = if link.has_ended {
            // A restore without peers forgets the datasets that its backup lacks.
            let is_forgotten = link.dataset(self.model).access == Access::Unpublished
                || (response.status == 404
                    && self.model.forgotten.contains(&(link.publisher, link.dataset)));
            response.status == 410 || !is_known || is_forgotten
        } else {
            !is_known && !has_shown
        };
        Invariant::LastingLinks.require(may_fail, || {
            let node = NODES[self.node];
            format!("the citation of {:?} fails at {node}: {response}", cited.editions)
        })
    }

    fn check_served_citation(
        self,
        path: &str,
        link: &Link,
        cited: &Cited,
        response: &Response,
    ) -> anyhow::Result<()> {
        let holders = link.holders(self.model);
        let knows_mask = holders.last().is_some_and(|holder| self.has_latest_records_of(*holder));
        let outlasts_mask = knows_mask && cited.is_masked_since(self.model);
        Invariant::NothingPrivate
            .require(!outlasts_mask, || format!("a citation outlasts a new mask: {response}"))?;

        let has_same_figure = figure_in(path, &response.body) == cited.figure;
        Invariant::LastingLinks.require(has_same_figure, || {
            format!("the citation of {:?} has another figure: {response}", cited.editions)
        })
    }

    /// Returns whether this node must know a link's dataset as it is now, and can get its files.
    fn knows_dataset(self, link: &Link) -> bool {
        let holders = link.holders(self.model);
        self.model.is_calm()
            && holders.iter().all(|holder| self.has_records(*holder))
            && holders.last().is_some_and(|holder| self.has_latest_records_of(*holder))
    }
}
