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
    fn text_that_is_no_web_address_is_shown_as_it_was_written() {
        let html = |raw: &str| address(raw).into_string();
        assert_eq!(html("http://relative.invalid/se%20bilaga"), "<span>se bilaga</span>");
        assert_eq!(html("javascript:alert(1)"), "<span>javascript:alert(1)</span>");
    }

    #[test]
    fn a_bare_host_name_becomes_a_link() {
        // A relative IRI is stored with the base `http://relative.invalid/`.
        assert_eq!(
            address("http://relative.invalid/www.norrvik.example").into_string(),
            "<a href=\"https://www.norrvik.example\" rel=\"external noopener\">\
                https://www.norrvik.example</a>"
        );
    }
}
