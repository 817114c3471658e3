//! Selects the cell values by which a file can be found: the names in its short text columns.
//!
//! Invariants:
//! - The values cost at most the given budget, which the columns share equally. A column that needs
//!   less than its share leaves the rest to the others.
//! - A value's number of rows is that of an exact filter on its column.
//! - No value is a number, a date, a code, a URL or an email address, or has an identity number.

use core::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::store::scan::{BLOCK, Cells};
use crate::store::{QueryError, TableFile};
use crate::text::kind::{self, Kind, Writing};

/// The cost of a value besides its text, in bytes: its number of rows and its place in an index.
pub const VALUE_OVERHEAD_BYTES: usize = 16;

/// The longest value. Names of firms and sites are shorter, and longer cells are prose.
pub const VALUE_CHARS_MAX: usize = 80;

/// The most words in a value, for the same reason.
pub const VALUE_WORDS_MAX: usize = 12;

/// The most text columns of a file that are read. Each takes memory until the budget is shared.
pub const COLUMNS_MAX: usize = 64;

/// The most distinct cells of a column that is read. The largest ledgers have 50,000 suppliers.
pub const DISTINCT_MAX: usize = 200_000;

/// The longest name of a column that is read. It is stored with the values and shown in a hit.
const KEY_BYTES_MAX: usize = 200;

/// The most digits in a value. Identity, organisation and phone numbers have more.
const DIGITS_MAX: usize = 8;

/// The searchable values of one column.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ColumnValues {
    /// The index of the table in its file.
    pub table: usize,
    /// The column's name in queries.
    pub column: String,
    /// The values with their numbers of rows, the most frequent first.
    pub values: Vec<(String, u32)>,
}

impl ColumnValues {
    /// Returns how much of a budget the values take.
    pub fn cost_bytes(&self) -> usize {
        self.values.iter().map(|(text, _)| text.len() + VALUE_OVERHEAD_BYTES).sum()
    }

    /// Keeps the most frequent values that fit a budget.
    fn shrink_to(&mut self, budget_bytes: usize) {
        let mut cost = 0;
        let fits = |(text, _): &&(String, u32)| {
            cost += text.len() + VALUE_OVERHEAD_BYTES;
            cost <= budget_bytes
        };
        let count = self.values.iter().take_while(fits).count();
        self.values.truncate(count);
        self.values.shrink_to_fit();
    }
}

/// Returns the searchable values of a file's tables, in the order of their columns.
pub fn values(tables: &[TableFile], budget_bytes: usize) -> Result<Vec<ColumnValues>, QueryError> {
    let mut columns = Vec::new();
    for (index, table) in tables.iter().enumerate() {
        let scan = table.scan();
        for cells in scan.columns().filter(may_have_names) {
            if columns.len() == COLUMNS_MAX {
                break;
            }
            let column = cells.column.key().to_owned();
            let values = names_by_frequency(cells, table.rows());
            let mut column_values = ColumnValues { table: index, column, values };
            column_values.shrink_to(budget_bytes);
            if !column_values.values.is_empty() {
                columns.push(column_values);
            }
        }
        scan.finish(Ok(()))?;
    }

    share_budget(&mut columns, budget_bytes);
    columns.retain(|column| !column.values.is_empty());
    Ok(columns)
}

/// Shrinks the columns until they fit a budget together.
fn share_budget(columns: &mut [ColumnValues], budget_bytes: usize) {
    // The cheapest columns go first, so that what they do not need is shared among the rest.
    let mut by_cost: Vec<&mut ColumnValues> = columns.iter_mut().collect();
    by_cost.sort_by_cached_key(|column| column.cost_bytes());
    let mut bytes_left = budget_bytes;
    let column_count = by_cost.len();
    for (columns_done, column) in by_cost.into_iter().enumerate() {
        let equal_share = bytes_left / (column_count - columns_done);
        column.shrink_to(equal_share);
        bytes_left -= column.cost_bytes();
    }
}

/// Returns whether a column has text, and its cells are short on average.
fn may_have_names(cells: &Cells<'_>) -> bool {
    let distinct = cells.len() as usize;
    cells.column.kind() == Kind::Text
        && cells.column.key().len() <= KEY_BYTES_MAX
        && distinct <= DISTINCT_MAX
        && cells.text_bytes() <= distinct * VALUE_CHARS_MAX
}

/// Returns the names in a column: the most frequent first, and then the shortest.
fn names_by_frequency(cells: Cells<'_>, rows: usize) -> Vec<(String, u32)> {
    let mut counts = vec![0_u32; cells.len() as usize];
    let mut codes = Vec::new();
    for start in (0..rows).step_by(BLOCK) {
        cells.codes(start..rows.min(start + BLOCK), &mut codes);
        for code in &codes {
            if let Some(count) = counts.get_mut(*code as usize) {
                *count += 1;
            }
        }
    }

    // Filters ignore the spaces around a cell.
    let mut names: BTreeMap<String, u32> = BTreeMap::new();
    cells.each(0..cells.len(), |code, text| {
        let count = counts.get(code as usize).copied().unwrap_or(0);
        if count > 0 && is_name(text.trim()) {
            *names.entry(text.trim().to_owned()).or_default() += count;
        }
    });

    let mut names = Vec::from_iter(names);
    names.sort_by_key(|(text, rows)| (Reverse(*rows), text.len()));
    names
}

fn is_name(text: &str) -> bool {
    let digits = text.chars().filter(|c| c.is_numeric()).count();
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    let longest_word =
        text.split(|c: char| !c.is_alphabetic()).map(|run| run.chars().count()).max();
    // `KS-2023-17` is a code and `12 st` an amount, but `Ön` and `Skolgatan 23` are names.
    let has_word = if digits == 0 {
        longest_word >= Some(2)
    } else {
        longest_word >= Some(3) && text.contains(char::is_whitespace)
    };

    let is_short = || text.chars().count() <= VALUE_CHARS_MAX && words.count() <= VALUE_WORDS_MAX;
    let is_date = || digits > 0 && kind::rank(text, Kind::Date, Writing::default()).is_some();

    has_word
        && digits <= DIGITS_MAX
        && is_short()
        && !text.contains(|c: char| c == '@' || c.is_control())
        && !has_url(text)
        && !kind::is_missing(text)
        && !is_date()
}

fn has_url(text: &str) -> bool {
    text.contains("://") || text.to_ascii_lowercase().contains("www.")
}

#[cfg(test)]
mod tests {
    use core::fmt::Write as _;

    use super::*;
    use crate::{Hint, read};

    fn stored_table(csv: &str) -> TableFile {
        TableFile::of(&read(csv.as_bytes(), Hint::default()).unwrap()[0])
    }

    #[test]
    fn names_of_places_and_firms_are_searchable() {
        for name in ["Ön", "Skolgatan 23", "Möbler & Miljö AB", "2480 Umeå", "Hotels.example"] {
            assert!(is_name(name), "{name}");
        }
    }

    #[test]
    fn codes_dates_links_and_personal_details_are_not_searchable() {
        let others = "B|12 st|KS-2023-17|ABC123|17 May 2024|N/A|https://provby.example/a|\
            WWW.provby.example|anna@provby.example|Anna Prov 121212-1212|Ring 070-174 06 05|a\nbcd";
        for other in others.split('|') {
            assert!(!is_name(other), "{other}");
        }
    }

    #[test]
    fn long_texts_are_not_searchable() {
        assert!(is_name(&"å".repeat(VALUE_CHARS_MAX)));
        assert!(!is_name(&"å".repeat(VALUE_CHARS_MAX + 1)));
        assert!(!is_name(&"ord ".repeat(VALUE_WORDS_MAX + 1)));
    }

    #[test]
    fn a_value_has_the_rows_that_its_filter_returns() {
        let file = stored_table(
            "Plats;Dag;Halt;Kod\nÅviken;2024-06-01;1;0164\n\" Åviken \";2024-06-02;2;0164\n\
             åviken;2024-06-03;3;0020\nAlsjön;2024-06-04;4;0020\n;2024-06-05;5;0020\n",
        );

        let columns = values(core::slice::from_ref(&file), 1_000).unwrap();

        // Spaces around a name do not make it another value, but its case does.
        let [places] = &columns[..] else { panic!("only one column has names: {columns:?}") };
        assert_eq!(places.values.len(), 3);
        assert_eq!(places.values[0], ("Åviken".to_owned(), 2));
        for (value, rows) in &places.values {
            let request = file.request([(places.column.as_str(), value.as_str())]).unwrap();
            assert_eq!(file.run(&request).unwrap().total(), *rows as usize, "{value}");
        }
    }

    #[test]
    fn columns_share_the_budget_and_keep_their_most_frequent_values() {
        // There are 900 firms, 1,000 texts and 3 committees. Firm 999 has 101 rows.
        let mut csv = "Firma;Text;Nämnd;Belopp\n".to_owned();
        for row in 0..1_000 {
            let firm = if row % 10 == 0 { 999 } else { row };
            writeln!(csv, "Firma {firm:03};Varor {row:03};Nämnd {};{row}", row % 3).unwrap();
        }
        let tables = [stored_table(&csv), stored_table("Plats;Halt\nÅviken;1\nAlsjön;2\n")];
        let budget_bytes = 2_000;

        let columns = values(&tables, budget_bytes).unwrap();

        // The small columns are whole, and the two large ones share the rest of the budget.
        let tables_and_sizes: Vec<_> =
            columns.iter().map(|column| (column.table, column.values.len())).collect();
        assert_eq!(tables_and_sizes, [(0, 37), (0, 38), (0, 3), (1, 2)]);
        assert_eq!(columns[0].values[0], ("Firma 999".to_owned(), 101));
        assert!(columns.iter().map(ColumnValues::cost_bytes).sum::<usize>() <= budget_bytes);

        assert_eq!(values(&tables, 0).unwrap(), []);
    }
}
