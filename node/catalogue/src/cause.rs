//! The typed causes of failures, by which the node chooses a status, a translation or a remedy.
//!
//! Released error types such as `FetchError`, `ParseError` and `SourceError` can get no field or
//! variant, and stored links and sources have only a reason. A cause passes through those as a
//! [`phrase`] in the message, or as the template of a [`CellFault`].
//!
//! Invariant: only [`from_message`] reads those messages, and it uses the constants that wrote it.
//! Rewording a message therefore changes no behaviour.

mod cell;
pub mod from_message;
pub mod phrase;

pub use cell::{CellError, CellFault};

/// Why a request was refused or got no response, where the `FetchError` variant is not enough.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum FetchCause {
    /// The proxy cannot be reached, which reveals nothing about the URL.
    ProxyDown,
    /// Another failure that an `outbound` setting would remedy.
    OutboundSetting,
    /// This node could not write the download to its disk.
    NotSaved,
    /// The host has a private address, to which this node does not connect.
    NotPublic,
    /// The server failed to give its `robots.txt`.
    RulesUnknown,
    /// The server accepted the connection, but sent no whole response.
    NoResponse,
}

/// Why a catalogue or a link could not be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ReadingCause {
    /// The description has a mark that needs a review.
    MaybeNotPublic,
    /// An inventory has rows, but none is marked for publication.
    NoRowMarked,
    /// The site's `robots.txt` disallows the request, or could not be read.
    Robots,
    /// The server returned this status.
    Status(u16),
    /// The connection failed.
    Unreachable,
    /// The node may not fetch the URL.
    Refused,
    /// The content exceeds a limit.
    TooLarge,
    /// The content is one page of several.
    OnePage,
    /// The server did not deliver all its entries.
    Incomplete,
    /// The file is a table of data.
    NotAnInventory,
    /// The content describes no dataset.
    NoDatasets,
    /// Several sheets list datasets.
    SeveralSheets,
    /// A part of a spreadsheet could not be read.
    PartlyRead,
    /// A PxWeb server returned no table.
    NoPxWebTable,
}
