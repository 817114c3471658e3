//! Renders the SVG of a figure as PNG.
//!
//! Invariant: the cache is keyed by the SVG, which each request makes from the current data, so it
//! never needs to be invalidated.

use std::collections::VecDeque;
use std::sync::LazyLock;

use axum::body::Bytes;
use dela_http::error::{ApiError, Kind};
use dela_http::request::blocking_picture;
use resvg::tiny_skia::{Pixmap, Transform};
use resvg::usvg::{FontdbResolver, Options, Resolvers, Tree, fontdb};
use tokio::sync::Mutex;

/// The pixels for each unit of the SVG, which makes a picture 1,440 wide.
const SCALE: f32 = 1.5;
/// The most bytes of SVG, and the most rows of pixels. Only pages of warnings reach them.
const SVG_BYTES_MAX: usize = 200_000;
const HEIGHT_MAX: u32 = 6_000;
/// The size of the cache: about two hundred pictures.
const CACHE_BYTES_MAX: usize = 16 << 20;

/// The pictures, the most recently used first.
static CACHE: Mutex<VecDeque<(blake3::Hash, Bytes)>> = Mutex::const_new(VecDeque::new());

static FONTS: LazyLock<FontdbResolver> = LazyLock::new(|| {
    FontdbResolver::new(|| {
        let mut fonts = fontdb::Database::new();
        fonts.load_font_data(dejavu::sans::regular().to_vec());
        fonts.set_sans_serif_family("DejaVu Sans");
        fonts
    })
});

/// Returns the picture from the cache, or renders it within the client's rate limit.
pub(super) async fn cached(svg: String) -> Result<Bytes, ApiError> {
    let key = blake3::hash(svg.as_bytes());
    let known = CACHE.lock().await.iter().find(|it| it.0 == key).map(|it| it.1.clone());
    let too_large = || {
        ApiError::new(
            Kind::BadRequest,
            "the picture has too much text",
            "download chart.svg instead",
        )
    };
    let picture = match known {
        Some(picture) => picture,
        None => blocking_picture(move || render(&svg).ok_or_else(too_large)).await?,
    };
    let (mut cache, mut bytes) = (CACHE.lock().await, picture.len());
    cache.retain(|(other, kept)| {
        bytes += kept.len();
        *other != key && bytes <= CACHE_BYTES_MAX
    });
    cache.push_front((key, picture.clone()));
    Ok(picture)
}

fn render(svg: &str) -> Option<Bytes> {
    if svg.len() > SVG_BYTES_MAX {
        return None;
    }
    // This runs in the node's own process, so text from files is kept away from the complex parts of
    // text shaping: Latin, Greek, Cyrillic and symbols remain.
    let is_simple = |it: char| matches!(it, '\0'..='\u{2ff}' | '\u{370}'..='\u{482}' | '\u{1e00}'..='\u{200a}' | '\u{2010}'..='\u{2027}' | '\u{202f}'..='\u{205e}' | '\u{2070}'..='\u{20bf}' | '\u{2100}'..='\u{27bf}');
    let svg = svg.replace(|it| !is_simple(it), "\u{fffd}");
    let tree = Tree::from_str(
        &svg,
        &Options::default(),
        &Resolvers { font: &*FONTS, ..Resolvers::default() },
    )
    .ok()?;
    let size = tree.size().to_int_size().scale_by(SCALE).filter(|it| it.height() <= HEIGHT_MAX)?;
    let mut pixels = Pixmap::new(size.width(), size.height())?;
    pixels.data_mut().fill(u8::MAX);
    resvg::render(&tree, Transform::from_scale(SCALE, SCALE), &mut pixels.as_mut());
    pixels.encode_png().ok().map(Bytes::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn svg(height: u32, text: &str) -> String {
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="90" height="{height}" font-family="sans-serif"><text y="15">{text}</text></svg>"#
        )
    }

    #[tokio::test]
    async fn a_picture_is_rendered_once_and_shows_its_text() {
        let first = cached(svg(20, "Åby")).await.unwrap();
        assert_ne!(cached(svg(20, "Aby")).await.unwrap(), first);
        assert_eq!(cached(svg(20, "Åby")).await.unwrap().as_ptr(), first.as_ptr());
    }

    #[test]
    fn any_character_is_rendered_and_no_picture_is_too_tall() {
        let all: String = ('\u{a0}'..'\u{2800}').chain(['漢', '🙂']).collect();
        assert!(render(&svg(20, &all)).is_some());
        assert!(render(&svg(HEIGHT_MAX, "")).is_none());
    }
}
