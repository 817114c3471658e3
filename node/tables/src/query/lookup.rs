//! Looks up single values and rows of a stored table, for a person who reviews how it was read.

use crate::model::role::Role;
use crate::query::group::totals::Detector;
use crate::query::{Query, Request};
use crate::store::{QueryError, TableFile};

impl TableFile {
    /// Returns the values of a column that are stated to be totals, or that look like totals.
    pub fn possible_totals(&self, name: &str) -> Result<Vec<String>, QueryError> {
        let scan = self.scan();
        let cells = scan.named(name)?;

        let mut codes = Vec::<u32>::new();
        if let Some(field) = self.field(name) {
            codes.extend(&field.facts.stated_totals);
            codes.extend(&field.facts.likely_totals);
        }
        if let Some(measure) = scan.columns().find(|cells| cells.role() == Role::Measure) {
            codes.extend(Detector::new(&scan, measure).unlabelled(cells).into_keys());
        }

        codes.sort_unstable();
        codes.dedup();
        let values = codes.into_iter().map(|code| cells.text(code).into_owned()).collect();
        scan.finish(Ok(values))
    }

    /// Finds a value in a column, ignoring letter case and surrounding spaces.
    pub fn find_value(&self, name: &str, typed: &str) -> Result<Option<String>, QueryError> {
        let scan = self.scan();
        let cells = scan.named(name)?;
        let typed = typed.trim().to_lowercase();
        let mut found = None;
        cells.each(0..cells.len(), |_, text| {
            if found.is_none() && text.trim().to_lowercase() == typed {
                found = Some(text.to_owned());
            }
        });
        scan.finish(Ok(found))
    }

    /// Returns the cells of the last row, or none if the table has no rows.
    pub fn last_row(&self) -> Result<Vec<String>, QueryError> {
        let query = Query { after: self.rows().saturating_sub(1), limit: 1, ..Query::default() };
        let batch = self.run(&Request::from(query))?.next_batch()?;
        Ok(batch.iter().flat_map(|batch| batch.table().row(0)).map(str::to_owned).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Hint, read};

    fn three_places_and_a_total() -> TableFile {
        let file = "Ort;Antal\nÅviken;1\nTotalt;6\nAlsjön;2\nEkudden;3\n";
        TableFile::of(&read(file.as_bytes(), Hint::default()).unwrap()[0])
    }

    #[test]
    fn the_possible_totals_of_an_existing_column_are_found() {
        let table = three_places_and_a_total();

        assert_eq!(table.possible_totals("Ort").unwrap(), ["Totalt"]);
        assert!(table.possible_totals("Län").is_err());
    }

    #[test]
    fn a_typed_value_is_found_in_any_case_but_only_whole() {
        let table = three_places_and_a_total();

        assert_eq!(table.find_value("Ort", " åVIKEN").unwrap().as_deref(), Some("Åviken"));
        assert_eq!(table.find_value("Ort", "Åvik").unwrap(), None);
    }

    #[test]
    fn the_last_row_is_found() {
        assert_eq!(three_places_and_a_total().last_row().unwrap(), ["Ekudden", "3"]);
    }
}
