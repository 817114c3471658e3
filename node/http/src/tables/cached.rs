//! Checks that a table may be read, and then takes a response about it from the cache.

use axum::http::HeaderMap;
use axum::response::Response;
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
        let Ok(Some(state)) = self.state_of(subject.clone()).await else { return compute.await };

        let key = inputs.with(&state).entity_tag();
        let app = self.clone();
        let checked = async move {
            let mut response = compute.await;
            if app.state_of(subject).await.ok().flatten() != Some(state) {
                response.extensions_mut().insert(Unsettled);
            }
            response
        };
        self.results.respond(key, headers, Box::pin(checked)).await
    }

    /// Identifies the version of a table and counts its use, if it may be read and is at hand.
    async fn state_of(&self, subject: Subject) -> ApiResult<Option<String>> {
        let app = self.clone();
        let usage = UsageRecorder::here();
        blocking(move || match &subject {
            Subject::Dataset(name, query) => {
                let wanted = TableRequest::read(query)?.wanted()?;
                let Some((dataset, state)) = app.tables.fingerprint(&name.parse()?, &wanted)?
                else {
                    return Ok(None);
                };
                usage.put(Use::Of(dataset, UsageKind::Table));
                Ok(Some(state.to_string()))
            }
            Subject::Combined(name) => app.combined_state(name, false),
            Subject::Comparison(name) => app.combined_state(name, true),
        })
        .await
    }

    /// Returns the fingerprint of a combined table and, with `has_population`, of its population
    /// table. Returns `None` if one is not at hand.
    fn combined_state(&self, name: &str, has_population: bool) -> ApiResult<Option<String>> {
        let Some(table) = self.combiner().at_hand(&*self.index.specification(name)?)? else {
            return Ok(None);
        };
        let mut state = table.fingerprint().to_string();
        let population = self.population_of(&table);
        let name = Some(population.file.clone()).filter(|name| !name.is_empty());
        if has_population
            && let Some(dataset) = self.index.population_dataset(&population.dataset)?
            && let Ok(found) =
                self.tables.fingerprint(&dataset, &Wanted { name, ..Wanted::default() })
        {
            let Some((_, fingerprint)) = found else { return Ok(None) };
            state.push_str(&fingerprint.to_hex());
        }
        Ok(Some(state))
    }
}
