//! `delad sign-in-link`: creates a link that signs in to the web UI once.

use std::{fs, io};

use dela_core::config::FullConfig;
use dela_core::fetch::HttpEndpoint;
use dela_core::identity::sign_in_links::SignInLinks;
use dela_os::clock::now;
use dela_os::data_folder;

use super::backup::connectable;

/// Creates a link for the node that listens at `address`, and returns its URL. The node may be
/// running or stopped.
pub(super) fn link(config: &FullConfig, address: &HttpEndpoint) -> io::Result<String> {
    let data = &config.base.data;
    let failed = |reason: String| {
        io::Error::other(format!("cannot create a sign-in link in {}: {reason}", data.display()))
    };

    // The token file shows that a node has run here, and as which user.
    let token_metadata = fs::metadata(data.join(data_folder::TOKEN)).map_err(|error| {
        failed(if error.kind() == io::ErrorKind::NotFound {
            "no node has run there; start it first, or name its folder with --data".to_owned()
        } else {
            format!("{error}; {AS_OWNER}")
        })
    })?;
    if !is_owned_by_this_user(&token_metadata) {
        return Err(failed(format!("the node could not use another user's link; {AS_OWNER}")));
    }
    let code = SignInLinks::new(data).create(now()).map_err(|error| failed(error.to_string()))?;
    let base = base_url(config.base.public_url.as_deref(), address);
    Ok(format!("{base}/share/sign-in/link?code={code}"))
}

const AS_OWNER: &str = "run this as the node's user, for example with `sudo -u USER`";

fn is_owned_by_this_user(file: &fs::Metadata) -> bool {
    std::os::unix::fs::MetadataExt::uid(file) == rustix::process::geteuid().as_raw()
}

/// Returns the URL at which a browser reaches the node, without a final slash.
fn base_url(public_url: Option<&str>, address: &HttpEndpoint) -> String {
    match (public_url, address) {
        (Some(url), _) => url.trim_end_matches('/').to_owned(),
        (None, HttpEndpoint::Tcp(address)) => format!("http://{}", connectable(*address)),
        (None, socket) => socket.url(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_link_has_an_address_that_a_browser_can_open() {
        let url = |public_url, address: &str| {
            base_url(public_url, &HttpEndpoint::parse(address).unwrap())
        };
        assert_eq!(url(Some("https://data.example/"), "0.0.0.0:4800"), "https://data.example");
        assert_eq!(url(None, "0.0.0.0:4800"), "http://127.0.0.1:4800");
        assert_eq!(url(None, "[::]:4800"), "http://[::1]:4800");
    }
}
