//! The model of listed data: one catalogue, which members list and which its owner may publish itself.

use std::collections::BTreeSet;

use super::operation::{Kind, Operation};
use super::state::{Model, Standing};

/// The index of the node whose agency owns the catalogue. A run with one node only lists it.
pub const OWNER: usize = 2;

/// The members that list and publish the catalogue.
#[derive(Debug, Clone, Default)]
pub struct Listing {
    /// The nodes that list it.
    pub listers: BTreeSet<usize>,
    /// Those that have confirmed its owner.
    pub confirmed: BTreeSet<usize>,
    /// The nodes that have ever listed or published it, or one of its IRIs.
    pub involved: BTreeSet<usize>,
    /// The member that publishes one of its IRIs without being its owner.
    pub claimant: Option<usize>,
    /// The number of times that the catalogue's IRIs have changed, in all and before the claim.
    pub iri_changes: usize,
    pub iri_changes_at_claim: usize,
    /// Whether the owner has removed the second file.
    pub is_file_removed: bool,
    /// Whether the owner has uploaded the first file, in place of harvesting the catalogue.
    pub has_upload: bool,
    /// Whether the owner has another name than the catalogue gives it.
    pub is_owner_renamed: bool,
}

impl Model {
    /// Returns whether the owner is a member that publishes the catalogue.
    pub fn owner_publishes(&self) -> bool {
        self.listing.involved.contains(&OWNER)
            && !self.listing.has_upload
            && self.nodes[OWNER].standing == Standing::Member
    }

    /// Returns whether the owner is a member that has uploaded the first file.
    pub fn owner_has_upload(&self) -> bool {
        self.listing.has_upload && self.nodes[OWNER].standing == Standing::Member
    }

    /// Returns the listers whose listings have not given way to the owner.
    pub fn active_listers(&self) -> Vec<usize> {
        let is_active =
            |node: &usize| !self.owner_publishes() || !self.listing.confirmed.contains(node);
        self.listing.listers.iter().copied().filter(is_active).collect()
    }

    /// Returns whether a lister must answer whether a member is the owner.
    pub fn has_claim(&self, node: usize) -> bool {
        let Listing { claimant, iri_changes, iri_changes_at_claim, .. } = self.listing;
        let is_claimed =
            self.owner_publishes() || (claimant.is_some() && iri_changes == iri_changes_at_claim);
        is_claimed && self.active_listers().contains(&node)
    }

    /// Returns the number of the catalogue's datasets that count as a node's own.
    pub fn claimed_datasets(&self, node: usize) -> usize {
        let has_owner_joined = node == OWNER && self.listing.involved.contains(&OWNER);
        // The owner has either uploaded one dataset, or harvested both.
        let owners_datasets = if self.listing.has_upload { 1 } else { 2 };
        let owned = if has_owner_joined { owners_datasets } else { 0 };
        owned + usize::from(self.listing.claimant == Some(node))
    }

    /// Decides on the operations on the catalogue, and on those whose effects on it are not modelled.
    /// Returns `None` for any other.
    pub(super) fn allows_listing(&self, Operation { kind, node, .. }: Operation) -> Option<bool> {
        let Listing { listers, confirmed, involved, claimant, is_file_removed, .. } = &self.listing;
        let are_all_members = self.nodes.iter().all(|node| node.standing == Standing::Member);
        let are_all_undamaged = self.nodes.iter().all(|node| !node.is_damaged());
        let is_ready = self.is_calm() && are_all_members && are_all_undamaged;
        let is_catalogue_in_use = !involved.is_empty();
        let is_uninvolved = !involved.contains(&node);

        Some(match kind {
            Kind::List => {
                is_ready
                    && node != OWNER
                    && is_uninvolved
                    && !self.owner_publishes()
                    && !is_file_removed
            }
            Kind::Unlist => is_ready && listers.contains(&node),
            Kind::OwnerJoins | Kind::OwnerUploads => {
                is_ready
                    && node == OWNER
                    && is_uninvolved
                    && is_catalogue_in_use
                    && !is_file_removed
            }
            Kind::OwnerRemoves => is_ready && is_catalogue_in_use && !is_file_removed,
            Kind::ChangeIris => is_ready && is_catalogue_in_use,
            Kind::Confirm => {
                is_ready
                    && (self.owner_publishes() || self.owner_has_upload())
                    && listers.contains(&node)
                    && !confirmed.contains(&node)
            }
            Kind::Claim => {
                is_ready
                    && node != OWNER
                    && is_uninvolved
                    && is_catalogue_in_use
                    && claimant.is_none()
            }
            Kind::Suspend | Kind::Move if is_catalogue_in_use => false,
            Kind::Revoke | Kind::Resign if is_catalogue_in_use && node != OWNER => false,
            // A restored source waits for a person, so its listings would not return.
            Kind::Restore | Kind::RollBack
                if is_catalogue_in_use && (self.is_alone(node) || confirmed.contains(&node)) =>
            {
                false
            }
            Kind::DamageSource if involved.contains(&node) => false,
            _ => return None,
        })
    }

    pub(super) fn apply_to_listing(&mut self, Operation { kind, node, .. }: Operation) {
        let listing = &mut self.listing;
        match kind {
            Kind::List => listing.listers.extend([node]),
            Kind::Unlist => listing.listers.retain(|lister| *lister != node),
            Kind::Confirm => listing.confirmed.extend([node]),
            Kind::Claim => {
                listing.claimant = Some(node);
                listing.iri_changes_at_claim = listing.iri_changes;
            }
            Kind::OwnerJoins => {}
            Kind::OwnerUploads => listing.has_upload = true,
            Kind::OwnerRemoves | Kind::ChangeIris => {
                listing.is_file_removed |= kind == Kind::OwnerRemoves;
                listing.iri_changes += usize::from(kind == Kind::ChangeIris);
                listing.involved.iter().for_each(|node| self.nodes[*node].backup = None);
                return;
            }
            Kind::RenameAgency => {
                listing.is_owner_renamed |= node == OWNER;
                return;
            }
            Kind::Restore | Kind::RollBack => {
                self.nodes[node].may_need_person |= listing.involved.contains(&node);
                return;
            }
            _ => return,
        }

        listing.involved.insert(node);
        // An earlier backup would have other sources.
        self.nodes[node].backup = None;
    }
}
