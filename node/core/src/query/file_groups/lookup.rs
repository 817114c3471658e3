//! Finds a table by any name that a request may give: its own, or its lasting address.

use dela_protocol::edition::DataFile;

use super::{Addressed, FileGroups, MultiFileTable, like_sheets};

impl<'a> FileGroups<'a> {
    /// Returns the multi-file table with this name or address, unless a file has the name.
    pub fn find_table(&self, name: &str) -> Option<MultiFileTable> {
        if self.file(name).is_some() {
            return None;
        }
        match self.addressed(name) {
            Some(Addressed::Table(table)) => Some(*table),
            Some(Addressed::File(_)) => None,
            None => self.table(name),
        }
    }

    /// Returns the file with this name, or the only file of the table with this name or address.
    pub fn find_file(&self, name: &str) -> Option<&'a DataFile> {
        self.file(name).or_else(|| match self.addressed(name)? {
            Addressed::File(file) => Some(file),
            Addressed::Table(table) => match table.files.as_slice() {
                [only] => self.file(only),
                _ => None,
            },
        })
    }

    /// Returns the table that answers a request which names none.
    pub fn main_table(&self) -> Option<Addressed<'a>> {
        match self.tables().next() {
            Some(table) => Some(Addressed::Table(Box::new(table))),
            None => self.first_table_file().map(Addressed::File),
        }
    }

    /// Returns how many rows the outlines of a table's files state, with their like sheets.
    pub fn signed_rows(&self, table: &MultiFileTable) -> u64 {
        let editions = table.files.iter().filter_map(|name| self.file(name)?.newest());
        let sheets = editions.flat_map(|edition| {
            let indices = [0].into_iter().chain(like_sheets(&edition.tables));
            indices.filter_map(|index| edition.tables.get(index))
        });
        sheets.map(|sheet| sheet.rows).fold(0, u64::saturating_add)
    }

    /// Returns the table that has a file's rows among others.
    pub fn larger_table(&self, file: &str) -> Option<MultiFileTable> {
        self.table_of(file).filter(|table| table.lone_file().is_none())
    }

    /// Returns the name by which a link leads to a file's rows: the address of its table, or the file's
    /// own name if that table has more rows.
    pub fn link_name(&self, file: &str) -> String {
        let stated = self.grouping.table_of(file);
        // Most parts are recognised without listing their table, which is slow for hundreds of them.
        let has_other_part = stated.is_some_and(|stated| {
            let mut others = self.files.iter().filter(|other| other.name != file);
            others.any(|other| stated.parts.contains(&super::name_hash(&other.name)))
        });
        if has_other_part || self.larger_table(file).is_some() {
            file.to_owned()
        } else {
            self.address_of(file)
        }
    }
}
