//! Reads HTML that has been rendered, which maud offers only by consuming it.

use maud::Html;

pub(crate) trait HtmlSource {
    /// Returns a copy of the text, with its tags.
    fn source(&self) -> String;

    fn is_empty(&self) -> bool {
        self.source().is_empty()
    }
}

impl HtmlSource for Html {
    fn source(&self) -> String {
        self.clone().into_string()
    }
}
