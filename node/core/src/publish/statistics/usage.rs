//! Publishing the node's monthly usage counts.
//!
//! Invariants: a month is signed once, after it has ended. Counts that are too old to be included
//! in totals are withdrawn, so an agency has at most two years of monthly records.

use dela_catalogue::calendar::Day;
use dela_protocol::counts::{Counts, Uses};
use dela_protocol::id::EntityId;
use dela_protocol::record::{RecordKind, Statement};

use crate::publish::{PublishError, Publisher};
use crate::query::statistics::months::months_before;

/// How many months stay published: one year, and the previous one for comparison.
const MONTHS_PUBLISHED: usize = 24;

/// How many earlier months are checked for counts to withdraw. It matches the number of months that
/// can be waiting to be signed after a long outage.
const MONTHS_CHECKED: usize = 12;

impl Publisher {
    /// Signs the counts of a completed month, unless they are empty or already signed, and
    /// withdraws the expired ones.
    pub(crate) async fn put_counts(&self, counts: Counts) -> Result<(), PublishError> {
        let has_no_entries = counts.datasets.is_empty() && counts.searches.is_empty();
        if has_no_entries && counts.others == Uses::default() {
            return Ok(());
        }

        let locked = self.lock_for_publishing().await?;
        let statements = self.blocking(move |this| {
            let is_published = |month: &str| {
                let entity = EntityId::of(&this.index.own(), &Counts::iri(month));
                let newest = this.index.reader().newest(&entity)?;
                Ok::<_, PublishError>(
                    newest.is_some_and(|record| record.kind() == RecordKind::Counts),
                )
            };
            if is_published(&counts.month)? {
                return Ok(Vec::new());
            }

            let mut statements = vec![counts.statement()];
            for month in expired_months(&counts.month) {
                if is_published(&month)? {
                    statements.push(Statement::withdraw(&Counts::iri(&month), "two years old"));
                }
            }
            Ok(statements)
        });

        let statements = statements.await?;
        if !statements.is_empty() {
            locked.send(statements).await?;
        }
        Ok(())
    }
}

/// Returns the months whose counts have expired when those of `month` are published.
fn expired_months(month: &str) -> impl Iterator<Item = String> {
    let begin = Day::parse(&format!("{month}-01")).into_iter();
    let older = begin.flat_map(|begin| months_before(begin).skip(MONTHS_PUBLISHED - 1));
    older.take(MONTHS_CHECKED)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_stay_for_two_years() {
        let gone: Vec<String> = expired_months("2026-11").collect();
        assert_eq!(gone.len(), 12);
        assert_eq!(gone[0], "2024-11");
        assert_eq!(gone[11], "2023-12");
    }
}
