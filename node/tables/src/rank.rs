//! The ranks of cells, by which callers sort rows by several columns and find duplicate rows.
//!
//! Invariant: two cells of a column have the same rank if they have the same text, or are the same
//! number, such as `1.5` and `1.50`.

use crate::column::Column;
use crate::kind::Kind;
use crate::write::plain_cell;

/// The position of a cell in the order of its column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Rank {
    /// A value of the column's kind. A greater value has a greater number.
    Value(u32),
    /// An [odd](Column::is_odd) cell, numbered in text order.
    Odd(u32),
    /// A blank cell or a marker for a missing value. Each marker has its own number.
    Missing(u32),
}

impl Column {
    /// Returns a function from the index of a row to the rank of its cell.
    pub fn ranks(&self) -> impl Fn(u32) -> Rank + '_ {
        // For each number, the code of its first spelling. Other kinds need no table.
        let mut firsts: Vec<u32> = Vec::new();
        if self.kind == Kind::Number {
            let (mut previous, mut first) = (String::new(), 0);
            for code in 0..self.ranked {
                let cell = plain_cell(self, self.values.text(code));
                let number = without_trailing_zeros(&cell);
                if number != previous {
                    number.clone_into(&mut previous);
                    first = code;
                }
                firsts.push(first);
            }
        }
        move |row| {
            let code = self.code(row as usize);
            if code < self.ranked {
                Rank::Value(firsts.get(code as usize).copied().unwrap_or(code))
            } else if self.odd_codes().contains(&code) {
                Rank::Odd(code)
            } else {
                Rank::Missing(code)
            }
        }
    }
}

fn without_trailing_zeros(number: &str) -> &str {
    if number.contains('.') && !number.contains(['e', 'E']) {
        number.trim_end_matches('0').trim_end_matches('.')
    } else {
        number
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Hint, read};

    #[test]
    fn spellings_of_one_number_share_a_rank() {
        let file = b"Plats;Halt\na;1,5\nb;10\nc;1,50\nd;\ne;100\nf;10,0\n";
        let tables = read(file, Hint::default()).unwrap();
        let rank = tables[0].columns()[1].ranks();
        assert_eq!((rank(0), rank(1)), (rank(2), rank(5)));
        assert!(matches!((rank(1), rank(4)), (Rank::Value(a), Rank::Value(b)) if a < b));
        assert!(matches!(rank(3), Rank::Missing(_)));
    }
}
