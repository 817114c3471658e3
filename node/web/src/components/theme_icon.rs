//! Icons for the EU data themes. Each is a single SVG path in the colour of the surrounding text.
//!
//! Invariant: icons are decorative, and add no information to the theme name beside them.

use maud::{Html, html};

/// The SVG path of each theme's icon, in a square of 24 by 24.
const PATHS: [(&str, &str); 14] = [
    ("AGRI", "M12 21v-9m0 0c0-4-3-6-8-6 0 4 3 6 8 6Zm0-3c0-3 2.5-5 7-5 0 4-2.5 6-7 6"),
    ("ECON", "M4 20.5h16M7 17v-4m5 4V9m5 8V4"),
    ("EDUC", "M12 7C10 5.4 7 5 4 5v13c3 0 6 .4 8 2 2-1.6 5-2 8-2V5c-3 0-6 .4-8 2Zm0 0v13"),
    ("ENER", "M13 3 5 14h6l-1 7 8-11h-6l1-7Z"),
    ("ENVI", "M6 18C4 9 10 4 20 4c0 10-5 16-14 14Zm-2 3c1-5 4-8 9-10"),
    ("GOVE", "m4 9 8-5 8 5H4Zm2 3v5m4-5v5m4-5v5m4-5v5M4 20.5h16"),
    (
        "HEAL",
        "M12 20C6 15.5 3.5 12.5 3.5 9A4.3 4.3 0 0 1 12 7.5 4.3 4.3 0 0 1 20.5 9c0 3.5-2.5 6.5-8.5 11Z",
    ),
    (
        "INTR",
        "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18ZM3 12h18M12 3c2.5 2.6 3.5 5.6 3.5 9S14.5 18.4 12 21c-2.5-2.6-3.5-5.6-3.5-9S9.5 5.6 12 3Z",
    ),
    (
        "JUST",
        "M12 4v16m-4 .5h8M5 7h14M5 7l-2.5 6a2.6 2.6 0 0 0 5 0L5 7Zm14 0-2.5 6a2.6 2.6 0 0 0 5 0L19 7Z",
    ),
    ("OP_DATPRO", "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18Zm0 4v5l3 2"),
    ("REGI", "M3 20.5h18M5 20V10h6m0 10V4h8v16M14 8h2m-2 4h2m-2 4h2m-8-2h.5m-.5 3h.5"),
    (
        "SOCI",
        "M9 11a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7Zm-6.5 9c0-4 3-6 6.5-6s6.5 2 6.5 6M16 4.3a3.5 3.5 0 0 1 0 6.4m2 3.6c2.2.8 3.5 2.7 3.5 5.7",
    ),
    (
        "TECH",
        "M9 3h6m-5 0v6L4.5 18.5A1.7 1.7 0 0 0 6 21h12a1.7 1.7 0 0 0 1.5-2.5L14 9V3M7.5 14.5h9",
    ),
    (
        "TRAN",
        "M6.5 4h11a2 2 0 0 1 2 2v11h-15V6a2 2 0 0 1 2-2Zm-2 8h15M7.5 17v3m9-3v3M8 14.5h.5m7 0h.5",
    ),
];

/// Returns the icon of the theme with this code.
pub(crate) fn picture(code: &str) -> Html {
    let drawn = PATHS.iter().find(|(theme, _)| *theme == code);
    html! {
        @if let Some((_, path)) = drawn {
            svg.picture viewBox="0 0 24 24" aria-hidden="true" { path d=(path) {} }
        }
    }
}

#[cfg(test)]
mod tests {
    use dela_catalogue::vocabulary::THEMES;

    use super::*;

    #[test]
    fn every_theme_has_a_picture() {
        let themes: Vec<&str> = THEMES.iter().map(|theme| theme.code).collect();
        assert_eq!(PATHS.map(|(code, _)| code).to_vec(), themes);
    }
}
