//! The `[mail]` settings.

use std::path::{Path, PathBuf};
use std::time::Duration;

use dela_catalogue::language::Language;
use lettre::SmtpTransport;
use lettre::message::Mailbox;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use serde::{Deserialize, Serialize};

use crate::fetch::{Outbound, read_secret};

/// The SMTP server and the recipients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MailSettings {
    host: Option<String>,
    port: Option<u16>,
    security: Security,
    hello_name: Option<String>,
    user: Option<String>,
    pub(crate) password_file: Option<PathBuf>,
    from: Option<String>,
    to: Vec<Recipient>,
    /// The default outlasts a job's first retry, so that a short outage sends nothing.
    pub(super) delay_seconds: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Security {
    StartTls,
    Tls,
    None,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { address = \"data@provby.example\" }")]
struct Recipient {
    address: String,
    language: Option<String>,
}

impl Default for MailSettings {
    fn default() -> Self {
        Self {
            host: None,
            port: None,
            security: Security::StartTls,
            hello_name: None,
            user: None,
            password_file: None,
            from: None,
            to: Vec::new(),
            delay_seconds: 600,
        }
    }
}

fn mailbox(address: &str) -> Result<Mailbox, String> {
    address.trim().parse().map_err(|_| format!("\"{address}\" is not an e-mail address"))
}

impl MailSettings {
    pub(super) fn sender(&self) -> Result<Mailbox, String> {
        mailbox(self.from.as_deref().ok_or("`from` is missing")?)
    }

    /// Returns the name with which the node greets the server. RFC 5321 asks for a fully qualified one.
    pub(super) fn hello_name(&self, site: &str) -> Result<String, String> {
        let is_domain = |name: &str| {
            name.contains('.')
                && name.ends_with(char::is_alphabetic)
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte))
        };
        match &self.hello_name {
            Some(name) if is_domain(name) => Ok(name.clone()),
            Some(_) => {
                Err("`hello_name` must be a host name, such as data.provby.example".to_owned())
            }
            None => {
                let sender = self.sender()?;
                let host =
                    site.split_once("://").and_then(|(_, rest)| rest.split([':', '/']).next());
                let mut names = host.into_iter().chain([sender.email.domain()]);
                Ok(names.find(|name| is_domain(name)).unwrap_or("[127.0.0.1]").to_owned())
            }
        }
    }

    pub(super) fn recipients(&self) -> Result<Vec<(Mailbox, Language)>, String> {
        let recipient = |to: &Recipient| match to.language.as_deref() {
            None | Some("sv") => Ok((mailbox(&to.address)?, Language::Swedish)),
            Some("en") => Ok((mailbox(&to.address)?, Language::English)),
            Some(other) => Err(format!("the language \"{other}\" is neither sv nor en")),
        };
        self.to.iter().map(recipient).collect()
    }

    /// Builds the SMTP client, or returns `None` if mail is not configured.
    pub(super) fn transport(
        &self,
        data: &Path,
        site: &str,
        outbound: &Outbound,
        timeout: Duration,
    ) -> Result<Option<SmtpTransport>, String> {
        let host = match (&self.host, self.to.is_empty()) {
            (None, true) => return Ok(None),
            (Some(host), false) => host,
            _ => return Err("set both `host` and `to`, or neither".to_owned()),
        };

        let mut tls = TlsParameters::builder(host.clone());
        for authority in outbound.authorities().flat_map(|der| Certificate::from_der(der.to_vec()))
        {
            tls = tls.add_root_certificate(authority);
        }
        let tls = tls.build_rustls().map_err(|error| format!("`host`: {error}"))?;
        let (tls, port) = match self.security {
            Security::StartTls => (Tls::Required(tls), 587),
            Security::Tls => (Tls::Wrapper(tls), 465),
            Security::None => (Tls::None, 25),
        };

        // The "dangerous" builder only lacks TLS by default. The configured mode is set here.
        let builder = SmtpTransport::builder_dangerous(host)
            .hello_name(ClientId::Domain(self.hello_name(site)?))
            .tls(tls)
            .port(self.port.unwrap_or(port))
            .timeout(Some(timeout));
        Ok(Some(match (&self.user, &self.password_file) {
            (None, None) => builder.build(),
            (Some(user), Some(file)) if self.security != Security::None => {
                let password = read_secret(&data.join(file))?.to_string();
                builder.credentials(Credentials::new(user.clone(), password)).build()
            }
            _ => return Err("a login needs `user`, `password_file` and TLS".to_owned()),
        }))
    }
}
