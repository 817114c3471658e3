//! The one request that a token for one dataset may make: an upload to that dataset.
//!
//! Invariant: the route and its parameters are listed here, so one that is added later is refused.
//! Resumable uploads are not among them, because all tokens share those and their quota.

use axum::http::Method;
use axum::http::request::Parts;
use dela_core::identity::tokens::DatasetToken;
use dela_core::query::DatasetName;

use crate::access::only_for_dataset;
use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind, shown};

const UPLOAD_ROUTE: &str = "/api/v1/datasets/{id}/files";

/// The parameters that neither change the rules of a file nor override its checks.
const PARAMETERS: [&str; 7] = ["name", "part_of", "period", "guard", "ask", "dry_run", "language"];

/// Checks a request for `route`, whose first variable segment is `dataset_name`.
pub(super) async fn authorise(
    app: &App,
    token: &DatasetToken,
    request: &Parts,
    route: &str,
    dataset_name: &str,
) -> ApiResult<()> {
    if request.method != Method::POST || route != UPLOAD_ROUTE {
        return Err(only_for_dataset(token));
    }

    let query = request.uri.query().unwrap_or_default();
    let mut names = form_urlencoded::parse(query.as_bytes()).map(|(name, _)| name);
    if let Some(name) = names.find(|name| !PARAMETERS.contains(&&**name)) {
        let detail = format!(
            "the token `{}` is for one dataset, and cannot use the parameter {}",
            token.name,
            shown(&name)
        );
        let hint = "nothing was changed; to change a file's rules or override its checks, use a token with the role `publish`";
        return Err(ApiError::new(Kind::Forbidden, detail, hint));
    }

    let dataset = app.publisher.own_dataset(dataset_name.parse::<DatasetName>()?).await?;
    if dataset == token.dataset { Ok(()) } else { Err(only_for_dataset(token)) }
}
