//! What a restored state keeps of the later state that it replaces.

use dela_protocol::id::EntityId;
use dela_protocol::removal::Removal;
use dela_protocol::time::Timestamp;

use crate::{Removals, State};

impl State {
    /// Adds the redaction rules and the restriction that a later state of the dataset has. Returns the
    /// removals of the public editions that those rules have since superseded.
    pub fn carry_over(&mut self, later: &Self, dataset: EntityId, now: Timestamp) -> Vec<Removal> {
        let no_removals = Removals::new(dataset, None);
        let still_public = later.public_hashes();
        let mut removals = Vec::new();

        for file in later.files.iter().filter(|file| later.rules.file(file.key).is_some()) {
            // The backup may know the file by an earlier name.
            let mut positions: Vec<usize> =
                file.former_names.iter().filter_map(|name| self.position(name)).collect();
            positions.push(if file.name.is_empty() {
                self.ensure_unnamed_file(file.name_hash, None)
            } else {
                self.ensure_file(&file.name, None)
            });

            for position in positions {
                let restored = &self.files[position];
                let rules_before = self.rules.rules_of(restored.key).count();
                self.rules.merge(restored.key, &later.rules, file.key);
                if self.rules.rules_of(restored.key).count() == rules_before {
                    continue;
                }

                let superseded = restored
                    .editions
                    .iter()
                    .filter(|edition| !still_public.contains(&edition.hash));
                removals.extend(superseded.map(|edition| {
                    no_removals.removal(&restored.name, edition.hash, edition.issued_at, now)
                }));
            }
        }
        self.rules.was_lost |= later.rules.was_lost;

        if later.withdrawn_rights.is_some() {
            self.may_be_restricted = true;
            self.withdrawn_rights.clone_from(&later.withdrawn_rights);
        }
        removals
    }
}
