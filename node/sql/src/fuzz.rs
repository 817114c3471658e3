//! The fuzz target for the text of a query.

use crate::dialect::clauses;
use crate::parse::{self, Names};

/// A name and its function.
pub type Target = (&'static str, fn(&[u8]));

/// Every target by its name, which is also the name of its fuzzer and of its corpus.
pub const TARGETS: &[Target] = &[("sql", sql)];

/// Parses and rewrites a query. Planning and running it are left out, since only the sandbox limits
/// their time and memory.
pub fn sql(data: &[u8]) {
    let Ok(text) = core::str::from_utf8(data) else { return };
    let text = dela_tables::sql::normalised(text);
    let Ok(mut query) = parse::query(&text, &Names::default()) else { return };
    core::hint::black_box(parse::headings(&query.body, 3));
    core::hint::black_box(clauses::rewrite(&mut query).is_ok());
}
