//! Recovers causes from messages. This is the one place in `dela` that does so.
//!
//! The released [`ClientError`] can get no field or variant, so a cause passes through it as the start
//! of a text, which is written and read with the same constant. The responses of older nodes are
//! recognised by their released wording.

use dela_outbound::{ABOUT_PROXY, ABOUT_TLS};
use dela_protocol::id::EntityId;
use ureq::http::StatusCode;

use super::ClientError;

/// The starts of the descriptions of a response that is not from the API.
pub(super) const RETURNED: &str = "it returned";
pub(super) const REDIRECTS_TO: &str = "it redirects to";

/// Why no node responded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The TLS handshake failed.
    Tls,
    /// The outbound proxy failed, or refused the request.
    Proxy,
    /// A server in front of the node refused the request for its size.
    RequestTooLarge,
    /// The dataset has been handed over, and now has this id.
    Moved(EntityId),
}

/// Returns the cause of an error, if it has one beyond its variant.
pub(crate) fn cause(error: &ClientError) -> Option<Cause> {
    match error {
        ClientError::Unreachable { reason, .. } if reason.starts_with(ABOUT_TLS) => {
            Some(Cause::Tls)
        }
        ClientError::Unreachable { reason, .. } if reason.starts_with(ABOUT_PROXY) => {
            Some(Cause::Proxy)
        }
        ClientError::NotANode { found, .. } => cause_of_response(found),
        _ => None,
    }
}

fn cause_of_response(found: &str) -> Option<Cause> {
    if found.starts_with(&format!("{RETURNED} {}", StatusCode::PAYLOAD_TOO_LARGE)) {
        return Some(Cause::RequestTooLarge);
    }

    let path = found.strip_prefix(REDIRECTS_TO)?.strip_prefix(" /")?;
    path.split(['/', '.', '?']).find_map(|part| part.parse().ok()).map(Cause::Moved)
}

/// Returns whether a node is too old to have the requested route.
pub(crate) fn older_node_lacks_route(error: &ClientError) -> bool {
    matches!(error, ClientError::Refused { problem, .. }
        if problem.status == 404 && problem.detail.starts_with("no such path"))
}

/// Returns whether a node is too old to know a parameter.
pub(super) fn older_node_lacks_parameter(error: &ClientError, name: &str) -> bool {
    matches!(error, ClientError::Refused { problem, .. }
        if problem.status == 400 && problem.detail.contains(name))
}

#[cfg(test)]
mod tests {
    use dela_outbound::ConnectError;

    use super::*;
    use crate::client::describe_network_error;

    #[test]
    fn a_failed_connection_keeps_its_cause() {
        for (failure, expected) in [
            (ConnectError::UnknownIssuer, Some(Cause::Tls)),
            (ConnectError::Tls("expired".to_owned()), Some(Cause::Tls)),
            (ConnectError::ProxyAuthentication, Some(Cause::Proxy)),
            (ConnectError::ProxyGateway(502), Some(Cause::Proxy)),
            (ConnectError::Unresolved, None),
        ] {
            let reason = describe_network_error(&failure.into());
            let error = ClientError::Unreachable { node: String::new(), reason };
            assert_eq!(cause(&error), expected, "{error}");
        }
    }
}
