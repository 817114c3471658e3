//! Renders the SVG of a figure as PNG.

use std::sync::LazyLock;

use axum::body::Bytes;
use dela_http::error::{ApiError, Kind};
use dela_http::request::blocking_picture;
use resvg::tiny_skia::{Pixmap, Transform};
use resvg::usvg::{FontdbResolver, Options, Resolvers, Tree, fontdb};

/// The pixels for each unit of the SVG, which makes a picture 1,440 wide.
const SCALE: f32 = 1.5;
/// The most bytes of SVG, and the most rows of pixels. Only pages of warnings reach them.
const SVG_BYTES_MAX: usize = 200_000;
const HEIGHT_MAX: u32 = 6_000;

static FONTS: LazyLock<FontdbResolver> = LazyLock::new(|| {
    FontdbResolver::new(|| {
        let mut fonts = fontdb::Database::new();
        fonts.load_font_data(dejavu::sans::regular().to_vec());
        fonts.set_sans_serif_family("DejaVu Sans");
        fonts
    })
});

/// Renders a picture, within the client's rate limit.
pub(super) async fn of_svg(svg: String) -> Result<Bytes, ApiError> {
    let too_large = || {
        ApiError::new(
            Kind::BadRequest,
            "the picture has too much text",
            "download chart.svg instead",
        )
    };
    blocking_picture(move || render(&svg).ok_or_else(too_large)).await
}

fn render(svg: &str) -> Option<Bytes> {
    if svg.len() > SVG_BYTES_MAX {
        return None;
    }

    // This runs in the node's own process, so text from files is kept away from the complex parts of
    // text shaping: Latin, Greek, Cyrillic and symbols remain.
    let svg = svg.replace(|c| !is_simple_to_shape(c), "\u{fffd}");

    let tree = Tree::from_str(
        &svg,
        &Options::default(),
        &Resolvers { font: &*FONTS, ..Resolvers::default() },
    )
    .ok()?;
    let size =
        tree.size().to_int_size().scale_by(SCALE).filter(|scaled| scaled.height() <= HEIGHT_MAX)?;

    let mut pixels = Pixmap::new(size.width(), size.height())?;
    pixels.data_mut().fill(u8::MAX);
    resvg::render(&tree, Transform::from_scale(SCALE, SCALE), &mut pixels.as_mut());
    pixels.encode_png().ok().map(Bytes::from)
}

fn is_simple_to_shape(character: char) -> bool {
    matches!(
        character,
        '\0'..='\u{2ff}'
            | '\u{370}'..='\u{482}'
            | '\u{1e00}'..='\u{200a}'
            | '\u{2010}'..='\u{2027}'
            | '\u{202f}'..='\u{205e}'
            | '\u{2070}'..='\u{20bf}'
            | '\u{2100}'..='\u{27bf}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn svg(height: u32, text: &str) -> String {
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="90" height="{height}" font-family="sans-serif"><text y="15">{text}</text></svg>"#
        )
    }

    #[test]
    fn a_picture_shows_its_text() {
        assert_ne!(render(&svg(20, "Aby")).unwrap(), render(&svg(20, "Åby")).unwrap());
    }

    #[test]
    fn any_character_is_rendered() {
        let characters: String = ('\u{a0}'..'\u{2800}').chain(['漢', '🙂']).collect();
        assert!(render(&svg(20, &characters)).is_some());
    }

    #[test]
    fn a_picture_that_is_too_tall_is_refused() {
        assert!(render(&svg(HEIGHT_MAX, "")).is_none());
    }
}
