//! The web UI: the public pages, and the pages on which staff manage their agency's data.
//!
//! Pages are rendered on the server in Swedish or English. They work without JavaScript, and one
//! small script makes them faster. They are built to WCAG 2.1 AA, with landmarks, labels, a skip
//! link, visible focus, sufficient contrast in light and dark mode, and no information conveyed by
//! colour alone.
//!
//! Invariants:
//! - Content written by agencies is treated as text and is always escaped. A URL from an agency
//!   becomes a link only if it points to a web or FTP server.
//! - Apart from code samples and the help with signing in, pages show RDF terms, commands, status
//!   codes and English API messages only under "Technical details".

mod admin;
mod assets;
mod components;
mod error_page;
#[cfg(feature = "fuzz")]
pub mod fuzz;
mod i18n;
mod page;
mod public;
mod quote;
mod routes;
mod specification_page;
mod sql_page;
mod table_page;

use page::{PageRequest, respond};
pub use routes::router;
