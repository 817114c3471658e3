//! Sweden's 290 municipalities and 21 counties, with their codes, names and borders.
//!
//! The data is Statistics Sweden's, and `scripts/geodata.py` generates the files. The borders are
//! drawn for overview maps, and can be a few kilometres off.

use std::sync::LazyLock;

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use crate::geometry::Bounds;

/// How far outside all borders a position still belongs to the nearest municipality, in degrees of
/// latitude: 3 km. The coasts are simplified, so beaches and harbours are often just outside.
const MARGIN_DEGREES: f64 = 0.027;

/// The longest name of a publisher that is examined. Real ones stay below a hundred characters.
const PUBLISHER_CHARS_MAX: usize = 300;

/// The words that follow a municipality's name in the name of its organisation.
const FORMS: [&str; 6] = ["kommun", "kommuns", "stad", "stads", "municipality", "city"];

/// Names that are not a municipality's own with or without a genitive `s`.
const OTHER_NAMES: [(&str, &str); 3] =
    [("falu", "falun"), ("gothenburg", "göteborg"), ("region gotland", "gotland")];

/// What an encoded polyline adds to each digit to make it printable.
const POLYLINE_OFFSET: u8 = 63;

/// The bit of a polyline's digit which says that the number has more digits.
const POLYLINE_CONTINUES: u8 = 32;

/// A municipality (kommun).
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Municipality {
    /// Its code of four digits, such as `2480`.
    pub code: &'static str,
    /// Its short name, such as `Umeå`.
    pub name: &'static str,
    /// The code of its county.
    pub county: &'static str,
    /// The longitude and latitude of a point in the middle of it.
    pub centre: (f64, f64),
    /// The box around it.
    pub bounds: Bounds,
    rings: Vec<Vec<(f64, f64)>>,
    /// Its name as [`words`] writes it, and that without accents.
    keys: [String; 2],
}

/// A county (län).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct County {
    /// Its code of two digits, such as `24`.
    pub code: &'static str,
    /// Its name, such as `Västerbottens län`.
    pub name: &'static str,
}

/// Returns all municipalities, in the order of their codes.
pub fn all() -> &'static [Municipality] {
    static ALL: LazyLock<Vec<Municipality>> = LazyLock::new(|| {
        let lines = include_str!("municipalities/municipalities.tsv").lines().skip(1);
        lines.filter_map(Municipality::parse).collect()
    });
    &ALL
}

/// Returns all counties, in the order of their codes.
pub fn counties() -> &'static [County] {
    static ALL: LazyLock<Vec<County>> = LazyLock::new(|| {
        let lines = include_str!("municipalities/counties.tsv").lines().skip(1);
        let fields = lines.filter_map(|line| line.split_once('\t'));
        fields.map(|(code, name)| County { code, name }).collect()
    });
    &ALL
}

/// Finds the municipality that a publisher is, or is a department of: `Umeå kommun`, `Stockholms
/// stad`, `City of Malmö` or `Miljöförvaltningen, Göteborgs Stad`. Regions other than Gotland, and
/// universities and companies that are named after a town, do not match.
pub fn of_publisher(name: &str) -> Option<&'static Municipality> {
    let municipality = named_in(name)?;
    if is_separate_body(name) { None } else { Some(municipality) }
}

/// Returns whether a name has the legal form of a company, a foundation or an association.
pub(crate) fn is_separate_body(name: &str) -> bool {
    const ENDINGS: [&str; 8] = [
        "bolag",
        "bolaget",
        "stiftelse",
        "stiftelsen",
        "förbund",
        "förbundet",
        "förening",
        "föreningen",
    ];
    let name = words(&format!("{name:.PUBLISHER_CHARS_MAX$}"));
    name.split(' ').any(|word| {
        ["ab", "hb", "kb", "ltd"].contains(&word) || ENDINGS.iter().any(|end| word.ends_with(end))
    })
}

/// Finds the municipality whose organisation is a part of a name, as in the names of its
/// departments and of some of its companies.
#[doc(hidden)]
pub fn named_in(name: &str) -> Option<&'static Municipality> {
    let name: String = name.chars().take(PUBLISHER_CHARS_MAX).collect();
    if let Some(municipality) = named(&words(&name)) {
        return Some(municipality);
    }

    let parts = name.split([',', '/', '(', ':', '|', '–']).flat_map(|part| part.split(" - "));
    parts.map(words).find_map(|part| {
        // The organisation may follow "in" or "at", as in `Biblioteket i Umeå kommun`.
        let named_after = |preposition| named_with_form(part.rsplit_once(preposition)?.1);
        named_with_form(&part).or_else(|| named_after(" i ")).or_else(|| named_after(" vid "))
    })
}

/// Returns whether a publisher has the name of a municipality, known or not.
#[doc(hidden)]
pub fn is_named_as_one(name: &str) -> bool {
    name.ends_with(" kommun") || of_publisher(name).is_some()
}

/// Finds the municipality that a table's cell stands for: `2480`, `Umeå`, `2480 Umeå` or `Umeå kommun`.
#[doc(hidden)]
pub fn of_label(label: &str) -> Option<&'static Municipality> {
    let label = label.trim();
    let (code, name) = label.split_at(label.bytes().take_while(u8::is_ascii_digit).count());
    if name.is_empty() {
        // Spreadsheets drop the leading zero.
        return all().iter().find(|municipality| {
            municipality.code == code || municipality.code.strip_prefix('0') == Some(code)
        });
    }
    let exact = all().iter().find(|municipality| municipality.name == name.trim_start());
    let municipality = exact.or_else(|| of_publisher(name))?;
    let has_that_code = code.len() > 2 && municipality.code.ends_with(code);
    (code.is_empty() || has_that_code).then_some(municipality)
}

/// Finds the municipality at a longitude and latitude. Near a border it may be the neighbour.
pub fn at(position: (f64, f64)) -> Option<&'static Municipality> {
    let (longitude, latitude) = position;
    let near = all().iter().filter(|municipality| {
        let Bounds { west, south, east, north } = municipality.bounds;
        // In Sweden, a degree of longitude is up to three times shorter than one of latitude.
        (west - 3.0 * MARGIN_DEGREES..=east + 3.0 * MARGIN_DEGREES).contains(&longitude)
            && (south - MARGIN_DEGREES..=north + MARGIN_DEGREES).contains(&latitude)
    });
    if let Some(containing) = near.clone().find(|candidate| candidate.contains(position)) {
        return Some(containing);
    }

    let distances = near.map(|candidate| (candidate.distance(position), candidate));
    let (distance, nearest) = distances.min_by(|(left, _), (right, _)| left.total_cmp(right))?;
    (distance <= MARGIN_DEGREES).then_some(nearest)
}

/// Decodes a line of the generated files: an encoded polyline of longitudes and latitudes, in
/// thousandths of a degree.
pub fn decode_line(text: &str) -> Vec<(f64, f64)> {
    let numbers =
        text.as_bytes().split_inclusive(|byte| *byte < POLYLINE_OFFSET + POLYLINE_CONTINUES);
    let mut steps = numbers.map(decode_polyline_number).fuse();

    let mut line = Vec::new();
    let mut longitude = 0.0;
    let mut latitude = 0.0;
    while let (Some(east), Some(north)) = (steps.next(), steps.next()) {
        longitude += east;
        latitude += north;
        line.push((longitude / 1_000.0, latitude / 1_000.0));
    }
    line
}

fn decode_polyline_number(digits: &[u8]) -> f64 {
    // Each digit has five bits, and the least significant digit comes first.
    let add_digit =
        |sum: i32, byte: &u8| (sum << 5) | i32::from(byte.wrapping_sub(POLYLINE_OFFSET) & 31);
    let zigzag = digits.iter().rev().fold(0, add_digit);
    let is_negative = zigzag & 1 == 1;
    f64::from(if is_negative { !(zigzag >> 1) } else { zigzag >> 1 })
}

/// Returns the words of a name in lower case, with one space between them.
pub(crate) fn words(name: &str) -> String {
    let name = name.nfc().collect::<String>().to_lowercase();
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

fn without_accents(name: &str) -> String {
    name.nfd().filter(|letter| !is_combining_mark(*letter)).collect()
}

/// Finds a municipality by its name, which may be in the genitive or lack its accents.
pub(crate) fn named(name: &str) -> Option<&'static Municipality> {
    let name = OTHER_NAMES.iter().find(|(other, _)| *other == name).map_or(name, |(_, own)| own);
    let names = [name, name.strip_suffix('s').unwrap_or(name)];
    // Habo and Håbo are different municipalities, so the exact spelling comes first.
    let find =
        |form: usize| all().iter().find(|municipality| names.contains(&&*municipality.keys[form]));
    find(0).or_else(|| find(1))
}

/// Finds a municipality in words that begin with the name of its organisation.
fn named_with_form(words: &str) -> Option<&'static Municipality> {
    let words: Vec<&str> = words.strip_prefix("the ").unwrap_or(words).split(' ').collect();
    let name = match words.as_slice() {
        ["city" | "municipality", "of", name @ ..] => name,
        ["region", "gotland", ..] => &["gotland"],
        _ => words.get(..words.iter().position(|word| FORMS.contains(word))?)?,
    };
    named(&name.join(" "))
}

/// Returns the distance from the origin to the segment that goes one step from its start.
fn distance_from_origin((x, y): (f64, f64), (step_x, step_y): (f64, f64)) -> f64 {
    let nearest_on_line = -(x * step_x + y * step_y) / step_x.hypot(step_y).powi(2);
    let fraction = nearest_on_line.clamp(0.0, 1.0);
    (x + fraction * step_x).hypot(y + fraction * step_y)
}

impl Municipality {
    /// Returns its borders, as rings of longitudes and latitudes.
    #[doc(hidden)]
    pub fn rings(&self) -> &[Vec<(f64, f64)>] {
        &self.rings
    }

    fn parse(line: &'static str) -> Option<Self> {
        let mut fields = line.split('\t');
        let code = fields.next()?;
        let name = fields.next()?;
        let centre = (fields.next()?.parse().ok()?, fields.next()?.parse().ok()?);
        let rings: Vec<_> = fields.map(decode_line).collect();
        let point_bounds = |&(x, y): &(f64, f64)| Bounds { west: x, south: y, east: x, north: y };
        let bounds = rings.iter().flatten().map(point_bounds).reduce(Bounds::and)?;
        let keys = [words(name), without_accents(&words(name))];
        Some(Self { code, name, county: code.get(..2)?, centre, bounds, rings, keys })
    }

    fn edges(&self) -> impl Iterator<Item = (&(f64, f64), &(f64, f64))> {
        self.rings.iter().flat_map(|ring| ring.iter().zip(ring.iter().skip(1)))
    }

    fn contains(&self, (x, y): (f64, f64)) -> bool {
        let crossed = self.edges().filter(|(from, to)| {
            (from.1 > y) != (to.1 > y)
                && x < from.0 + (to.0 - from.0) * (y - from.1) / (to.1 - from.1)
        });
        crossed.count() % 2 == 1
    }

    /// Returns the distance to its border, in degrees of latitude.
    fn distance(&self, (longitude, latitude): (f64, f64)) -> f64 {
        // The position is the origin, and longitudes are scaled to the length of latitudes there.
        let longitude_scale = latitude.to_radians().cos();
        let distances = self.edges().map(|(from, to)| {
            let start = ((from.0 - longitude) * longitude_scale, from.1 - latitude);
            let step = ((to.0 - from.0) * longitude_scale, to.1 - from.1);
            distance_from_origin(start, step)
        });
        distances.fold(f64::INFINITY, f64::min)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_municipality_is_in_one_of_the_counties() {
        assert_eq!(all().len(), 290);
        assert_eq!(counties().len(), 21);

        let county_codes: Vec<_> = counties().iter().map(|county| county.code).collect();
        for municipality in all() {
            assert!(county_codes.contains(&municipality.county), "{}", municipality.name);
        }
    }

    #[test]
    fn every_municipality_is_found_at_its_centre() {
        for municipality in all() {
            assert_eq!(at(municipality.centre).map(|found| found.code), Some(municipality.code));
        }
    }

    #[test]
    fn every_municipality_is_found_by_its_name() {
        for municipality in all() {
            for suffix in ["", " kommun", "s kommun", "s stad"] {
                let publisher = format!("{}{suffix}", municipality.name);
                let found = of_publisher(&publisher).expect(&publisher);
                assert_eq!(found.code, municipality.code, "{publisher}");
            }
        }
    }

    #[test]
    fn publishers_are_recognised_as_they_write_their_names() {
        for (publisher, name) in [
            ("Falu kommun", Some("Falun")),
            ("Region Gotland", Some("Gotland")),
            ("City of Malmö", Some("Malmö")),
            ("The City of Gothenburg", Some("Göteborg")),
            ("Umea Municipality", Some("Umeå")),
            (" UMEA\u{30a}  KOMMUN ", Some("Umeå")),
            ("Miljöförvaltningen, Göteborgs Stad", Some("Göteborg")),
            ("Kulturförvaltningen i Lunds kommun", Some("Lund")),
            ("Stockholms stad - Trafikkontoret", Some("Stockholm")),
            ("Upplands-Väsby kommun", Some("Upplands Väsby")),
            ("Habo kommun", Some("Habo")),
            ("Håbo kommun", Some("Håbo")),
            ("Region Stockholm", None),
            ("Uppsala universitet", None),
            ("Länsstyrelsen i Kalmar", None),
            ("Umeå Energi AB", None),
            ("Göteborgs Stads Provbolag AB", None),
            ("Havsviks kommun", None),
            ("kommun", None),
            ("", None),
        ] {
            assert_eq!(of_publisher(publisher).map(|found| found.name), name, "{publisher}");
        }
    }

    #[test]
    fn positions_are_in_their_municipality_or_just_off_its_coast() {
        assert_eq!(at((20.263, 63.826)).unwrap().name, "Umeå");
        assert_eq!(at((18.294, 57.641)).unwrap().name, "Gotland");
        assert_eq!(at((13.82, 55.415)).unwrap().name, "Ystad", "the harbour's entrance");
    }

    #[test]
    fn positions_outside_sweden_are_in_no_municipality() {
        for abroad in [(10.75, 59.91), (12.57, 55.68), (19.5, 56.0), (f64::NAN, 60.0)] {
            assert!(at(abroad).is_none(), "{abroad:?}");
        }
    }

    #[test]
    fn a_line_is_decoded_from_its_steps() {
        assert_eq!(decode_line("_p~iF~ps|U_ulLnnqC"), [(3850.0, -12020.0), (4070.0, -12095.0)]);
        assert_eq!(decode_line("").len() + decode_line("~~~~~~~~~~~~").len(), 0);
    }
}
