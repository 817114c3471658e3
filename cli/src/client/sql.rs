//! Client methods that run SQL.

use std::io::Read;

use dela_protocol::api::{SqlQuery, SqlSource};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use ureq::Body;
use ureq::http::{Request, Response, StatusCode, header};

use super::{ApiResult, Client, ClientError, PreparedFirst, RowColumn};

/// The result of a query.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct SqlRows {
    pub(crate) total: u64,
    pub(crate) columns: Vec<RowColumn>,
    pub(crate) rows: Vec<Vec<Box<RawValue>>>,
    pub(crate) warnings: Vec<dela_tables::Warning>,
    pub(crate) sources: Vec<SqlSource>,
}

impl Client {
    fn send_sql(
        &self,
        query: &SqlQuery,
        options: &[(&str, &str)],
    ) -> Result<Response<Body>, ClientError> {
        let request = Request::post(self.api_url(&["sql"], options))
            .header(header::CONTENT_TYPE, "application/json");
        self.send(request.extension(PreparedFirst), serde_json::json!(query).to_string(), None)
    }

    /// `POST /api/v1/sql`: returns the result of a query.
    pub(crate) fn sql(&self, query: &SqlQuery, options: &[(&str, &str)]) -> ApiResult<SqlRows> {
        self.read_json(self.send_sql(query, options)?, None)
    }

    /// Like [`Self::sql`], in the `_format` among the options.
    pub(crate) fn sql_download(
        &self,
        query: &SqlQuery,
        options: &[(&str, &str)],
    ) -> Result<impl Read + use<>, ClientError> {
        let response = self.send_sql(query, options)?;
        Ok(self.body_reader(self.require_status(response, StatusCode::OK, None)?))
    }
}
