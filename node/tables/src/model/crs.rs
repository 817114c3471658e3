//! Coordinate reference systems: their names, and their conversion to WGS 84.
//!
//! SWEREF 99 and ETRS89 are treated as WGS 84, from which they differ by less than a metre.

use serde::{Deserialize, Serialize};

use crate::text::sentence::beginning;

/// The GRS 80 ellipsoid.
const AXIS: f64 = 6_378_137.0;
const FLATTENING: f64 = 1.0 / 298.257_222_101;

/// The meridians of the local SWEREF 99 zones in degrees and minutes, from EPSG 3007.
const LOCAL_ZONES: [(u8, u8); 12] = [
    (12, 0),
    (13, 30),
    (15, 0),
    (16, 30),
    (18, 0),
    (14, 15),
    (15, 45),
    (17, 15),
    (18, 45),
    (20, 15),
    (21, 45),
    (23, 15),
];

/// The zones of RT 90, from EPSG 3019, with Lantmäteriet's parameters for a direct projection.
const RT90_ZONES: [(&str, Projection); 6] = [
    ("7.5 gon V", Projection::new(11.306_25, 1.000_006, -667.282, 1_500_025.141)),
    ("5 gon V", Projection::new(13.556_266_667, 1.000_005_8, -667.130, 1_500_044.695)),
    ("2.5 gon V", Projection::new(15.806_284_529, 1.000_005_610_24, -667.711, 1_500_064.274)),
    ("0 gon", Projection::new(18.056_3, 1.000_005_4, -668.844, 1_500_083.521)),
    ("2.5 gon O", Projection::new(20.306_316_667, 1.000_005_2, -670.706, 1_500_102.765)),
    ("5 gon O", Projection::new(22.556_333_333, 1.000_004_9, -672.557, 1_500_121.846)),
];

/// A coordinate reference system, by its EPSG code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Crs(pub(crate) u32);

impl core::fmt::Display for Crs {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "EPSG:{}", self.0)
    }
}

impl Crs {
    /// A system that is stated but not recognised.
    pub(crate) const UNKNOWN: Self = Self(0);
    pub(crate) const WGS84: Self = Self(4326);
    const WEB_MERCATOR: Self = Self(3857);
    const RT90_DEGREES: Self = Self(4124);

    /// Returns the systems that are usual in the Nordic countries, with their names.
    pub fn usual() -> impl Iterator<Item = (Self, String)> {
        let codes = (3006..=3024).chain(25832..=25835).chain([3067, 3857]);
        codes.filter_map(|code| Some((Self(code), Self(code).name()?)))
    }

    /// Parses a code such as `EPSG:3006`, its URN or URL, or a name such as `SWEREF 99 18 00`.
    pub fn parse(text: &str) -> Option<Self> {
        let key = name_key(text);
        let text = text.trim().trim_end_matches('/');
        let code = text.rsplit([':', '/', '#', ' ']).next()?;
        let has_authority = code == text || key.contains("EPSG") || key.starts_with("ESRI");
        if has_authority && let Ok(code) = code.parse() {
            return Some(Self::from_code(code));
        }
        if key == "WGS84" || key.trim_end_matches('H').ends_with("CRS84") {
            return Some(Self::WGS84);
        }
        // A compound system has the name of its heights at the end.
        let codes = (3006..=3024).chain(25828..=25838).chain(32601..=32660).chain(3873..=3885);
        let mut systems = codes.chain([3067, 3857]).map(Self);
        let begins_key =
            |system: &Self| system.name().is_some_and(|name| key.starts_with(&name_key(&name)));
        systems.find(begins_key).or((key == "GCSRT90").then_some(Self::RT90_DEGREES))
    }

    /// Replaces a compound system or another alias with its usual code.
    pub(crate) const fn from_code(code: u32) -> Self {
        Self(match code {
            // These systems of degrees differ too little from WGS 84 to matter on a map.
            4979 | 4619 | 4977 | 4258 | 4937 | 4659 | 5324 | 4171 | 4269 | 4283 | 4167 | 7844 => {
                Self::WGS84.0
            }
            // These are the zones of SWEREF 99 and of ETRS89 with heights.
            5845..=5857 => code - 5845 + 3006,
            5971..=5976 => code - 5971 + 25831,
            // This is the former code of RT 90 2.5 gon V.
            2400 => 3021,
            3785 | 102_100 | 102_113 | 900_913 => Self::WEB_MERCATOR.0,
            _ => code,
        })
    }

    /// Returns the system that a geometry names itself, in either of the ways that PostGIS writes.
    pub(crate) fn of_geometry(text: &str) -> Option<Self> {
        let start = beginning(text.trim_start(), 160);
        if let Some(after_prefix) = start.strip_prefix("SRID=") {
            let code: u32 = after_prefix.split(';').next()?.parse().ok()?;
            return (code > 0).then_some(Self::from_code(code));
        }

        // GeoJSON has `"crs":{"type":"name","properties":{"name":"EPSG:3006"}}`.
        let (_, crs_member) = start.split_once("\"crs\"")?;
        let (_, properties) = crs_member.split_once("\"properties\"")?;
        let name = properties.split('"').nth(3)?;
        Some(Self::parse(name).unwrap_or(Self::UNKNOWN))
    }

    /// Returns its name, or `None` if it is not supported.
    pub fn name(self) -> Option<String> {
        Some(match self.0 {
            4326 => "WGS 84".to_owned(),
            4124 => "RT 90".to_owned(),
            3857 => "Web Mercator".to_owned(),
            3006 => "SWEREF 99 TM".to_owned(),
            3067 => "ETRS89 TM35FIN".to_owned(),
            code @ 3007..=3018 => {
                let (degrees, minutes) = LOCAL_ZONES.get(code as usize - 3007)?;
                format!("SWEREF 99 {degrees} {minutes:02}")
            }
            code @ 3019..=3024 => format!("RT 90 {}", RT90_ZONES.get(code as usize - 3019)?.0),
            code @ 3040..=3049 => format!("ETRS89 UTM zone {}N", code - 3012),
            code @ 25828..=25838 => format!("ETRS89 UTM zone {}N", code % 100),
            code @ 32601..=32660 => format!("WGS 84 UTM zone {}N", code % 100),
            code @ 3873..=3885 => format!("ETRS89 GK{}FIN", code - 3854),
            _ => return None,
        })
    }

    /// Returns whether EPSG defines it with the latitude or northing first.
    pub(crate) const fn is_north_first(self) -> bool {
        matches!(self.0, 4001..=4999 | 3006..=3035 | 3040..=3049 | 3873..=3885)
    }

    fn projection(self) -> Option<Projection> {
        // The numbers are EPSG codes. 3006 is SWEREF 99 TM, and 3067 is Finland's TM35FIN.
        Some(match self.0 {
            3006 => utm(33),
            3067 => utm(35),
            code @ 3007..=3018 => {
                let (degrees, minutes) = *LOCAL_ZONES.get(code as usize - 3007)?;
                Projection::new(f64::from(degrees) + f64::from(minutes) / 60.0, 1.0, 0.0, 150_000.0)
            }
            code @ 3019..=3024 => RT90_ZONES.get(code as usize - 3019)?.1,
            // These are the UTM zones 28 to 37 of ETRS89.
            code @ 3040..=3049 => utm(code - 3012),
            // The last two digits are the UTM zone, in ETRS89 or WGS 84.
            code @ (25828..=25838 | 32601..=32660) => utm(code % 100),
            // These are Finland's zones GK19 to GK31, whose eastings begin with the meridian.
            code @ 3873..=3885 => {
                let meridian = f64::from(code - 3854);
                Projection::new(meridian, 1.0, 0.0, meridian * 1e6 + 500_000.0)
            }
            _ => return None,
        })
    }

    /// Returns the longitude and latitude of a pair, unless it is outside the system's range.
    pub(crate) fn to_degrees(self, north: f64, east: f64) -> Option<(f64, f64)> {
        if north.abs() <= 180.0 && east.abs() <= 180.0 {
            let is_swedish = (54.0..70.0).contains(&north) && (9.0..26.0).contains(&east);
            return (self == Self::RT90_DEGREES && is_swedish).then(|| from_rt90(north, east));
        }
        if self == Self::WEB_MERCATOR {
            let longitude = (east / AXIS).to_degrees();
            let latitude = (north / AXIS).sinh().atan().to_degrees();
            return (longitude.abs() <= 180.0 && latitude.abs() < 89.0)
                .then_some((longitude, latitude));
        }
        let projection = self.projection()?;
        // Only the UTM zones of WGS 84 are used as far south as the equator.
        let northing_min = if self.0 > 32600 { 1.0 } else { 3e6 };
        let is_in_range =
            (northing_min..9.4e6).contains(&north) && (east - projection.false_east).abs() < 1.2e6;
        is_in_range.then(|| projection.invert(north, east))
    }
}

/// Reduces the spellings of EPSG, Esri and people to one.
fn name_key(name: &str) -> String {
    const SPELLINGS: [(&str, &str); 9] = [
        ("1989", "89"),
        ("1984", "84"),
        ("RT1990", "RT90"),
        ("EUREFFIN", "ETRS89"),
        ("EUREF89", "ETRS89"),
        ("ZONE", ""),
        ("GONW", "GONV"),
        ("PSEUDO", "WEB"),
        ("WGS84WEB", "WEB"),
    ];
    let key = beginning(name, 200)
        .replace(|character: char| !character.is_alphanumeric(), "")
        .to_uppercase();
    SPELLINGS.iter().fold(key, |key, (from, to)| key.replace(from, to))
}

/// Converts degrees on the Bessel ellipsoid by the Helmert transformation EPSG 1896.
fn from_rt90(latitude: f64, longitude: f64) -> (f64, f64) {
    const BESSEL_AXIS: f64 = 6_377_397.155;
    const BESSEL_ECCENTRICITY_SQUARED: f64 = 0.006_674_372_231_8;

    // The position becomes geocentric coordinates in metres.
    let (sine, cosine) = latitude.to_radians().sin_cos();
    let longitude = longitude.to_radians();
    let radius = BESSEL_AXIS / (1.0 - BESSEL_ECCENTRICITY_SQUARED * sine * sine).sqrt();
    let x = radius * cosine * longitude.cos();
    let y = radius * cosine * longitude.sin();
    let z = radius * (1.0 - BESSEL_ECCENTRICITY_SQUARED) * sine;

    // Those are shifted, and rotated by some seconds of arc around each axis.
    let [rx, ry, rz] = [-0.855, 2.141, -7.023].map(|seconds: f64| (seconds / 3600.0).to_radians());
    let (x, y, z) =
        (414.1 + x - rz * y + ry * z, 41.3 + rz * x + y - rx * z, 603.1 - ry * x + rx * y + z);

    let longitude = y.atan2(x);
    let latitude = z.atan2(x.hypot(y) * (1.0 - FLATTENING).powi(2));
    (longitude.to_degrees(), latitude.to_degrees())
}

/// A transverse Mercator projection.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Projection {
    meridian: f64,
    scale: f64,
    false_north: f64,
    false_east: f64,
}

pub(crate) fn utm(zone: u32) -> Projection {
    Projection::new(f64::from(zone) * 6.0 - 183.0, 0.9996, 0.0, 500_000.0)
}

impl Projection {
    const fn new(meridian: f64, scale: f64, false_north: f64, false_east: f64) -> Self {
        Self { meridian, scale, false_north, false_east }
    }

    /// Returns the longitude and latitude, by Lantmäteriet's formulas for Gauss-Krüger.
    pub(crate) fn invert(self, north: f64, east: f64) -> (f64, f64) {
        // `n` is the third flattening of the ellipsoid.
        let n = FLATTENING / (2.0 - FLATTENING);
        let n2 = n.powi(2);
        let n3 = n.powi(3);
        let n4 = n.powi(4);
        let radius = self.scale * AXIS / (1.0 + n) * (1.0 + n2 / 4.0 + n4 / 64.0);
        let xi = (north - self.false_north) / radius;
        let eta = (east - self.false_east) / radius;

        let terms = [
            n / 2.0 - 2.0 * n2 / 3.0 + 37.0 * n3 / 96.0 - n4 / 360.0,
            n2 / 48.0 + n3 / 15.0 - 437.0 * n4 / 1_440.0,
            17.0 * n3 / 480.0 - 37.0 * n4 / 840.0,
            4_397.0 * n4 / 161_280.0,
        ];

        let mut up = xi;
        let mut across = eta;
        for (term, times) in terms.into_iter().zip([2.0, 4.0, 6.0, 8.0]) {
            up -= term * (times * xi).sin() * (times * eta).cosh();
            across -= term * (times * xi).cos() * (times * eta).sinh();
        }
        let conformal = (up.sin() / across.cosh()).asin();
        let longitude = (across.sinh() / up.cos()).atan();

        (self.meridian + longitude.to_degrees(), geodetic_latitude(conformal).to_degrees())
    }
}

/// Converts a conformal latitude, in radians, by a series in the squared eccentricity.
fn geodetic_latitude(conformal: f64) -> f64 {
    let e2 = FLATTENING * (2.0 - FLATTENING);
    let e4 = e2.powi(2);
    let e6 = e2.powi(3);
    let e8 = e2.powi(4);

    let sine = conformal.sin();
    let series = e2 + e4 + e6 + e8 - (7.0 * e4 + 17.0 * e6 + 30.0 * e8) / 6.0 * sine.powi(2)
        + (224.0 * e6 + 889.0 * e8) / 120.0 * sine.powi(4)
        - 4_279.0 * e8 / 1_260.0 * sine.powi(6);
    conformal + sine * conformal.cos() * series
}
