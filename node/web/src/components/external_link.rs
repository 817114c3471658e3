//! URLs that agencies publish, as links or as text.

use dela_catalogue::vocabulary;
use dela_http::url::followable;
use maud::{Html, html};

/// Shows a URL as a link if it is safe to follow, and otherwise as the text that the agency wrote.
pub(crate) fn address(address: &str) -> Html {
    html! {
        @match followable(address) {
            Some(href) => a href=(href) rel="external noopener" { (href) },
            None => span { (vocabulary::written(address)) },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_a_link_or_the_text_that_was_written() {
        let shown = |raw: &str| address(raw).into_string();
        assert_eq!(shown("http://relative.invalid/se%20bilaga"), "<span>se bilaga</span>");
        assert_eq!(shown("javascript:alert(1)"), "<span>javascript:alert(1)</span>");
        assert_eq!(
            shown("http://relative.invalid/www.norrvik.example"),
            "<a href=\"https://www.norrvik.example\" rel=\"external noopener\">\
             https://www.norrvik.example</a>"
        );
    }
}
