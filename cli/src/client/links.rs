//! Client methods for link checking. All of them need a token.

use dela_protocol::api::{LinkList, LinksChange};
use ureq::http::Method;

use super::{ApiResult, Client, flag_parameter};

impl Client {
    /// `GET /api/v1/links`: lists all links, or only the broken ones.
    pub fn links(&self, gone: bool) -> ApiResult<LinkList> {
        self.call(Method::GET, &["links"], flag_parameter("gone", gone).as_slice())
    }

    /// `PUT /api/v1/links`: turns link checking on or off.
    pub fn turn_links(&self, is_on: bool) -> ApiResult<LinkList> {
        self.call_with(Method::PUT, &["links"], &[], &LinksChange { is_on })
    }
}
