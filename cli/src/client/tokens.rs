//! Client methods for named API tokens, sessions and the audit log.

use dela_protocol::api::{
    CurrentToken, Extended, MadeToken, NamedToken, NewToken, Resumed, SessionList, TokenList,
    TokenScope, Trace, UserAccess,
};
use ureq::http::Method;

use super::{ApiResult, Client, ClientError, build_query};

impl Client {
    /// `GET /api/v1/tokens`: lists the named tokens.
    pub fn tokens(&self) -> ApiResult<TokenList> {
        self.call(Method::GET, &["tokens"], &[])
    }

    /// `POST /api/v1/tokens`: creates a token.
    pub fn add_token(&self, new: &NewToken) -> ApiResult<MadeToken> {
        self.call_with(Method::POST, &["tokens"], &[], new)
    }

    /// Like [`Self::add_token`]. With a dataset, the token can only upload files to that.
    pub(crate) fn add_token_for(
        &self,
        dataset: Option<String>,
        new: NewToken,
    ) -> ApiResult<MadeToken> {
        self.call_with(
            Method::POST,
            &["tokens"],
            &[],
            &Extended { base: new, more: TokenScope::new(dataset) },
        )
    }

    /// `GET /api/v1/token`: describes the client's token.
    pub(crate) fn current_token(&self) -> ApiResult<CurrentToken> {
        self.call(Method::GET, &["token"], &[])
    }

    /// Returns the client's token itself.
    pub(crate) fn secret(&self) -> Result<String, ClientError> {
        Ok(self.token.find(self)?.value)
    }

    /// Returns whether the client was given a token for one dataset.
    pub(crate) fn has_dataset_token(&self) -> bool {
        !self.token.is_empty()
            && self.secret().is_ok_and(|secret| secret.starts_with(TokenScope::SECRET_PREFIX))
    }

    /// `DELETE /api/v1/tokens/{name}`: revokes a token.
    pub fn revoke_token(&self, name: &str) -> ApiResult<NamedToken> {
        self.call(Method::DELETE, &["tokens", name], &[])
    }

    /// `POST /api/v1/tokens/{name}/enable`: enables a disabled token.
    pub(crate) fn enable_token(&self, name: &str) -> ApiResult<NamedToken> {
        self.call(Method::POST, &["tokens", name, "enable"], &[])
    }

    /// `POST /api/v1/resume`: lets a node continue after it has gone back in time.
    pub(crate) fn resume(&self) -> ApiResult<Resumed> {
        self.call(Method::POST, &["resume"], &[])
    }

    /// `POST /api/v1/resume?dry_run`: lists what waits.
    pub(crate) fn preview_resume(&self) -> ApiResult<Resumed> {
        self.call(Method::POST, &["resume"], &[("dry_run", "true")])
    }

    /// `POST /api/v1/resume/only-node`: confirms that no other node has the agency's keys.
    pub(crate) fn confirm_only_node(&self) -> ApiResult<Resumed> {
        self.call(Method::POST, &["resume", "only-node"], &[])
    }

    /// `POST /api/v1/resume?accept_loss=true`: ends the wait for members that have not answered.
    pub(crate) fn accept_loss(&self) -> ApiResult<Resumed> {
        self.call(Method::POST, &["resume"], &[("accept_loss", "true")])
    }

    /// `GET /api/v1/sessions`: lists the sessions and tokens of all users, or of one.
    pub(crate) fn sessions(&self, user: Option<&str>) -> ApiResult<SessionList> {
        self.call(Method::GET, &["sessions"], &build_query(&[("user", user)]))
    }

    /// `DELETE /api/v1/sessions`: ends a user's sessions and revokes their tokens.
    pub(crate) fn end_sessions(&self, user: &str) -> ApiResult<UserAccess> {
        self.call(Method::DELETE, &["sessions"], &[("user", user)])
    }

    /// `GET /api/v1/trace`: returns the audit log, newest first. `after` is the pagination cursor.
    pub fn trace(&self, after: Option<u64>) -> ApiResult<Trace> {
        let after = after.map(|after| after.to_string());
        self.call(Method::GET, &["trace"], &build_query(&[("after", after.as_deref())]))
    }
}
