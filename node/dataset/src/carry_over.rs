//! What a restored state keeps of the later state that it replaces.

use crate::State;

impl State {
    /// Adds the redaction rules and the restriction that a later state of the dataset has.
    pub fn carry_over(&mut self, later: &Self) {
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
                self.rules.merge(self.files[position].key, &later.rules, file.key);
            }
        }
        self.rules.was_lost |= later.rules.was_lost;

        if later.withdrawn_rights.is_some() {
            self.may_be_restricted = true;
            self.withdrawn_rights.clone_from(&later.withdrawn_rights);
        }
    }
}
