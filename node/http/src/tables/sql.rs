//! Opens the tables of an SQL query and runs it, within the limits of the request's client.

use dela_core::sandbox::SqlFailure;
use dela_core::tables::{Conditions, OpenTable, sql};
use dela_protocol::api::{SqlQuery, SqlTable};
use dela_tables::sql::SqlError;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::limits::acquire_permit;
use crate::request::blocking_query;
use crate::request::table::{EDITION, TableRequest};
use crate::url;

/// Removes an SQL query from the parameters of a URL. The others apply to its result.
pub fn take_query(parameters: &mut TableRequest) -> SqlQuery {
    let mut query = SqlQuery::default();
    parameters.rest.retain(|(name, value)| value.is_empty() || !query.set(name, value));
    query
}

/// Returns the URL of a query at a path, with more parameters.
pub fn link(path: &str, query: &SqlQuery, more: &[(&str, &str)]) -> String {
    let own = query.parameters();
    url::with_query(
        path,
        more.iter().copied().chain(own.iter().map(|(name, value)| (&**name, &**value))),
    )
}

#[doc(hidden)]
impl App {
    /// Opens the tables of a query. With `is_complete`, none may be partial.
    pub async fn sql_tables(
        &self,
        query: &SqlQuery,
        is_complete: bool,
    ) -> ApiResult<Vec<(String, OpenTable)>> {
        self.sql.admit(query)?;
        let mut tables = Vec::new();
        for (name, table) in &query.tables {
            let name_the_table = |mut error: ApiError| {
                error.problem.detail = format!("{name}: {}", error.problem.detail);
                error
            };
            let opened = Box::pin(self.open_sql_table(table.clone(), is_complete)).await;
            tables.push((name.clone(), opened.map_err(name_the_table)?));
        }
        Ok(tables)
    }

    async fn open_sql_table(&self, source: SqlTable, is_complete: bool) -> ApiResult<OpenTable> {
        let mut conditions = Conditions::default();
        conditions.is_complete = is_complete;
        if let Some(specification) = &source.specification {
            conditions.version = source.version;
            return Ok(self.combined_if(specification, &conditions).await?.into());
        }
        let rest = Vec::from_iter(source.edition.map(|hash| (EDITION.to_owned(), hash)));
        let request =
            TableRequest { file: source.file, table: source.table.map(usize::from), rest };
        let table = self.find_table(source.dataset.unwrap_or_default().parse()?, &request).await?;
        table.require(&conditions)?;
        Ok(table)
    }

    /// Runs a query on its open tables. The inner error is one that its author can correct.
    pub async fn run_sql(
        &self,
        query: SqlQuery,
        tables: Vec<(String, OpenTable)>,
    ) -> ApiResult<Result<OpenTable, SqlError>> {
        let _permit = acquire_permit(|all| &all.sql).await?;
        let (file, report) =
            match Box::pin(self.tables.run_sql(self.sql, &query.sql, &tables)).await {
                Err(SqlFailure::Refused(error)) => return Ok(Err(error)),
                result => result?,
            };
        let service = self.tables.clone();
        blocking_query(move || -> ApiResult<_> {
            let basis = sql::basis(&tables, &report)?;
            Ok(Ok(service.sql_result(query, &tables, file, basis)?))
        })
        .await
    }

    /// Returns the result of a query.
    pub(crate) async fn sql_result(
        &self,
        query: SqlQuery,
        is_complete: bool,
    ) -> ApiResult<OpenTable> {
        let tables = self.sql_tables(&query, is_complete).await?;
        Ok(self.run_sql(query, tables).await?.map_err(SqlFailure::Refused)?)
    }
}
