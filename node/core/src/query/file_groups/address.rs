//! The lasting address of a table, which links to the latest data use in place of a file's name.
//!
//! A lone file's address is made from the hash of its first name, so it needs no record until the
//! file is renamed or gets a second part. A table that has had a name from the start uses that name.
//!
//! Invariant: an address leads to the same table after a new name, a second part and the removal of
//! the first.

use dela_protocol::edition::DataFile;
use dela_protocol::id::Digest;
use dela_protocol::removal::name_hash;

use super::{FileGroups, MultiFileTable};

const PREFIX: &str = "t-";

/// The hexadecimal digits of an address. They need only tell the files of one dataset apart.
const DIGITS: usize = 10;

/// The table that an address leads to.
#[derive(Debug, Clone)]
pub enum Addressed<'a> {
    /// A file that is a part of no multi-file table.
    File(&'a DataFile),
    /// A multi-file table, which may have only one file.
    Table(Box<MultiFileTable>),
}

pub(super) fn address_text(address: &Digest) -> String {
    format!("{PREFIX}{:.DIGITS$}", blake3::Hash::from_bytes(*address.as_bytes()).to_hex().as_str())
}

impl<'a> FileGroups<'a> {
    /// Returns the address of the table that a file is, or is a part of.
    pub fn address_of(&self, file: &str) -> String {
        match self.grouping.table_of(file) {
            Some(table) => self.address_of_table(&table.name),
            None => address_text(&self.own_address(name_hash(file))),
        }
    }

    pub(super) fn address_of_table(&self, name: &str) -> String {
        let inherited = self.details.table(name).and_then(|table| table.address);
        inherited.map_or_else(|| name.to_owned(), |address| address_text(&address))
    }

    /// Returns the address that a file has while it is alone, given the hash of its name.
    pub(crate) fn own_address(&self, file: Digest) -> Digest {
        let moved = &self.details.moved;
        if let Some((address, _)) = moved.iter().find(|(_, present)| *present == file) {
            return *address;
        }
        // A renamed file has kept the address of this name, so a new file of that name needs another.
        let mut address = file;
        while moved.iter().any(|(taken, _)| *taken == address) {
            address = Digest::from_bytes(blake3::hash(address.as_bytes()).into());
        }
        address
    }

    /// Returns the table that an address leads to.
    pub fn addressed(&self, address: &str) -> Option<Addressed<'a>> {
        let table_named = |name: &str| Some(Addressed::Table(Box::new(self.table(name)?)));
        if self.grouping.tables.iter().any(|stated| stated.name == address) {
            return table_named(address);
        }
        if !address.starts_with(PREFIX) {
            return None;
        }

        let is_address = |digest: &Digest| address_text(digest) == address;
        let mut detailed = self.details.tables.iter();
        let heir = detailed.find(|table| table.address.as_ref().is_some_and(is_address));
        if let Some(found) = heir.and_then(|heir| table_named(&heir.name)) {
            return Some(found);
        }

        // A table remembers the parts that were removed, so their addresses still lead to it.
        let had_address = |file: &Digest| is_address(&self.own_address(*file));
        match self.grouping.tables.iter().find(|stated| stated.parts.iter().any(had_address)) {
            Some(stated) => table_named(&stated.name),
            None => self
                .files
                .iter()
                .find(|file| had_address(&name_hash(&file.name)))
                .map(Addressed::File),
        }
    }
}
