//! Client methods for named API tokens, sessions and the audit log.

use dela_protocol::api::{
    MadeToken, NamedToken, NewToken, SessionList, TokenList, Trace, UserAccess,
};
use ureq::http::Method;

use super::{Answer, Client, ClientError};

impl Client {
    /// `GET /api/v1/tokens`: lists the named tokens.
    pub fn tokens(&self) -> Result<Answer<TokenList>, ClientError> {
        self.with_the_token(Method::GET, &["tokens"], &[], None::<&()>)
    }

    /// `POST /api/v1/tokens`: creates a token.
    pub fn add_token(&self, new: &NewToken) -> Result<Answer<MadeToken>, ClientError> {
        self.with_the_token(Method::POST, &["tokens"], &[], Some(new))
    }

    /// `DELETE /api/v1/tokens/{name}`: revokes a token.
    pub fn revoke_token(&self, name: &str) -> Result<Answer<NamedToken>, ClientError> {
        self.with_the_token(Method::DELETE, &["tokens", name], &[], None::<&()>)
    }

    /// `GET /api/v1/sessions`: lists the sessions and tokens of all users, or of one.
    pub(crate) fn sessions(&self, user: Option<&str>) -> Result<Answer<SessionList>, ClientError> {
        let query = user.map(|user| ("user", user));
        self.with_the_token(Method::GET, &["sessions"], query.as_slice(), None::<&()>)
    }

    /// `DELETE /api/v1/sessions`: ends a user's sessions and revokes their tokens.
    pub(crate) fn end_sessions(&self, user: &str) -> Result<Answer<UserAccess>, ClientError> {
        self.with_the_token(Method::DELETE, &["sessions"], &[("user", user)], None::<&()>)
    }

    /// `GET /api/v1/trace`: returns the audit log, newest first. `after` is the pagination cursor.
    pub fn trace(&self, after: Option<u64>) -> Result<Answer<Trace>, ClientError> {
        let after = after.map(|after| after.to_string());
        let query: Vec<_> = after.as_deref().map(|after| ("after", after)).into_iter().collect();
        self.with_the_token(Method::GET, &["trace"], &query, None::<&()>)
    }
}
