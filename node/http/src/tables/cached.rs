//! Checks that a table may be read, and then takes a response about it from the cache.

use std::sync::Arc;

use axum::http::HeaderMap;
use axum::response::Response;
use dela_core::combined::CombinedTable;
use dela_core::tables::Wanted;
use dela_core::usage::UsageKind;
use futures::future::BoxFuture;

use crate::app::App;
use crate::error::ApiResult;
use crate::middleware::usage::{UsageRecorder, Use};
use crate::request::blocking;
use crate::request::table::TableRequest;
use crate::response::conditional::Version;
pub use crate::response::results::Unsettled;

/// The table that a response is computed from.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Subject {
    /// The table of this dataset that a query string selects.
    Dataset(String, String),
    /// The combined table of this specification.
    Combined(String),
    /// The same, with its population table.
    Comparison(String),
}

#[doc(hidden)]
impl App {
    /// Computes a response once for each version of its table. `inputs` has all else that it depends on.
    pub async fn once_per_version(
        &self,
        subject: Subject,
        inputs: Version,
        headers: &HeaderMap,
        compute: BoxFuture<'static, Response>,
    ) -> Response {
        // The computation builds a table that is not ready, and explains one that may not be read.
        let Ok(Some(fingerprint)) = self.table_fingerprint(subject.clone()).await else {
            return compute.await;
        };

        let key = inputs.with(&fingerprint).entity_tag();
        let app = self.clone();
        let checked = async move {
            let mut response = compute.await;
            // A response must not be cached if the table has changed while it was computed.
            let fingerprint_after = app.table_fingerprint(subject).await.ok().flatten();
            if fingerprint_after != Some(fingerprint) {
                response.extensions_mut().insert(Unsettled);
            }
            response
        };
        self.results.respond(key, headers, Box::pin(checked)).await
    }

    /// Identifies the version of a table and counts its use, if it may be read and is at hand.
    async fn table_fingerprint(&self, subject: Subject) -> ApiResult<Option<String>> {
        let app = self.clone();
        let usage = UsageRecorder::here();
        blocking(move || match &subject {
            Subject::Dataset(name, query) => {
                let wanted = TableRequest::read(query)?.wanted()?;
                let Some((dataset, fingerprint)) =
                    app.tables.fingerprint(&name.parse()?, &wanted)?
                else {
                    return Ok(None);
                };
                usage.put(Use::Of(dataset, UsageKind::Table));
                Ok(Some(fingerprint.to_string()))
            }
            Subject::Combined(name) => {
                let table = app.combined_at_hand(name)?;
                Ok(table.map(|table| table.fingerprint().to_string()))
            }
            Subject::Comparison(name) => app.comparison_fingerprint(name),
        })
        .await
    }

    /// Returns the combined table of a specification, if that needs no waiting.
    fn combined_at_hand(&self, name: &str) -> ApiResult<Option<Arc<CombinedTable>>> {
        let specification = self.index.specification(name)?;
        Ok(self.combiner().at_hand(&specification)?)
    }

    /// Returns the fingerprints of a combined table and of its population table. Returns `None` if one
    /// is not at hand.
    fn comparison_fingerprint(&self, name: &str) -> ApiResult<Option<String>> {
        let Some(table) = self.combined_at_hand(name)? else { return Ok(None) };
        let table_fingerprint = table.fingerprint().to_string();

        let population = self.population_of(&table);
        let Some(dataset) = self.index.population_dataset(&population.dataset)? else {
            return Ok(Some(table_fingerprint));
        };
        let file_name = (!population.file.is_empty()).then(|| population.file.clone());
        let wanted = Wanted { name: file_name, ..Wanted::default() };
        Ok(match self.tables.fingerprint(&dataset, &wanted) {
            Ok(Some((_, population))) => Some(table_fingerprint + population.to_hex().as_str()),
            Ok(None) => None,
            // A comparison has no population table if that cannot be read.
            Err(_) => Some(table_fingerprint),
        })
    }
}
