//! Client methods for link checking. All of them need a token.

use dela_protocol::api::{LinkList, LinksChange};
use ureq::http::Method;

use super::{Answer, Client, ClientError};

impl Client {
    /// `GET /api/v1/links`: lists all links, or only the broken ones.
    pub fn links(&self, gone: bool) -> Result<Answer<LinkList>, ClientError> {
        let gone: &[_] = if gone { &[("gone", "true")] } else { &[] };
        self.with_the_token(Method::GET, &["links"], gone, None::<&()>)
    }

    /// `PUT /api/v1/links`: turns link checking on or off.
    pub fn turn_links(&self, is_on: bool) -> Result<Answer<LinkList>, ClientError> {
        self.with_the_token(Method::PUT, &["links"], &[], Some(&LinksChange { is_on }))
    }
}
