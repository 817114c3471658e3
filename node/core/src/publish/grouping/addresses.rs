//! Signs what a table's address needs to outlast a new name or a second part.

use std::collections::BTreeSet;

use dela_protocol::removal::name_hash;
use dela_protocol::table_details::DetailedTable;

use super::{Editor, REMEMBERED_MAX};

impl Editor<'_> {
    /// Returns the details of a table, which are added if it has none.
    pub(super) fn details_mut(&mut self, table: usize) -> &mut DetailedTable {
        let name = &self.groups.grouping.tables[table].name;
        let tables = &mut self.groups.details.tables;
        let index = tables.iter().position(|known| known.name == *name).unwrap_or_else(|| {
            let mut details = DetailedTable::default();
            details.name.clone_from(name);
            tables.push(details);
            tables.len() - 1
        });
        &mut tables[index]
    }

    /// Gives a file's address, its place and its period to its new name.
    pub(super) fn follow_renaming(&mut self, former: &str, name: &str) {
        if self.signed.is_decided(former) {
            self.assign(name, self.table_index_of_file(former));
        }

        let old_hash = name_hash(former);
        let new_hash = name_hash(name);
        let address = self.groups.own_address(old_hash);
        let details = &mut self.groups.details;

        // Each entry of `moved` leads from an address to the file that has it now.
        details.moved.retain(|(_, target)| *target != old_hash && *target != new_hash);
        if address != new_hash {
            details.moved.push((address, new_hash));
        }

        for calendar in details.tables.iter_mut().filter_map(|table| table.calendar.as_mut()) {
            calendar.parts.retain(|part| part.file != new_hash);
            for part in calendar.parts.iter_mut().filter(|part| part.file == old_hash) {
                part.file = new_hash;
            }
        }
    }

    /// Gives a new table that nobody has named the address of its first published file.
    pub(super) fn inherit_address(&mut self) {
        let Some(table) = self.auto_named_table.take().and_then(|name| self.table_index(&name))
        else {
            return;
        };
        let files = self.groups.files().iter();
        let published = files.filter(|file| Some(&file.name) != self.new_file.as_ref());
        let mut hashes = published.map(|file| name_hash(&file.name));
        if let Some(first) = hashes.find(|file| self.tables()[table].parts.contains(file)) {
            self.details_mut(table).address = Some(self.groups.own_address(first));
        }
    }

    /// Drops the details of tables that are gone, and the oldest addresses of removed files.
    pub(super) fn prune_details(&mut self) {
        let names: BTreeSet<_> = self.tables().iter().map(|table| table.name.clone()).collect();
        let present: BTreeSet<_> =
            self.groups.files().iter().map(|file| name_hash(&file.name)).collect();
        let details = &mut self.groups.details;

        details.tables.retain(|table| {
            let states_something =
                table.address.is_some() || table.calendar.is_some() || table.has_no_periods;
            states_something && names.contains(&table.name)
        });
        if details.moved.len() > REMEMBERED_MAX / 2 {
            details.moved.retain(|(_, file)| present.contains(file));
        }
    }
}
