//! The identity of an organisation, for combined tables, maps, campaigns and reports.
//!
//! Its number and its type decide what kind of body it is. Its name only says which one.

use crate::municipalities::{self, words};
use crate::vocabulary::names::organisation_number;

/// The regions whose names differ from those of their counties.
const COUNTY_OF_REGION: [(&str, &str); 2] =
    [("sörmland", "södermanland"), ("jämtland härjedalen", "jämtland")];

/// The code of Gotland, which is both a municipality and a region.
const GOTLAND: &str = "0980";

/// A level of local government.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Level {
    /// A municipality.
    Municipality,
    /// A county, which a region governs.
    County,
}

/// A municipality or a county. It need not be a known one.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Area {
    /// Its level.
    pub level: Level,
    /// Its code of four or two digits.
    pub code: Option<String>,
    /// Its name in lower case, without its form and a genitive ending. It may be empty.
    name: String,
}

/// Returns the level that a name states, and the rest of the name.
fn split_form(name: &str) -> (Option<Level>, String) {
    let name = words(name);
    let name = name.strip_prefix("the ").unwrap_or(&name);
    let without = |prefixes: &[&str], suffixes: &[&str]| {
        let rest = prefixes.iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name);
        let rest = suffixes.iter().find_map(|suffix| rest.strip_suffix(suffix)).unwrap_or(rest);
        (rest != name).then_some(rest)
    };
    let municipal =
        without(&["city of ", "municipality of "], &[" kommun", " stad", " municipality", " city"]);
    let regional = without(&["region "], &[" län", " county", "regionen", " läns landsting"]);
    let level = municipal.map(|_| Level::Municipality).or(regional.map(|_| Level::County));
    (level, municipal.or(regional).unwrap_or(name).to_owned())
}

impl Area {
    fn named(level: Level, name: &str) -> Self {
        let bare = name.trim_end_matches('s');
        let code = match level {
            Level::Municipality => municipalities::named(name).map(|known| known.code),
            Level::County => {
                let renamed = COUNTY_OF_REGION.iter().find(|(region, _)| *region == bare);
                let bare = renamed.map_or(bare, |(_, county)| county);
                let mut counties = municipalities::counties().iter();
                counties
                    .find(|county| split_form(county.name).1.trim_end_matches('s') == bare)
                    .map(|known| known.code)
            }
        };
        Self { level, code: code.map(str::to_owned), name: bare.to_owned() }
    }

    /// Reads a table's cell, such as `0380`, `380`, `Uppsala` or `03 Uppsala län`.
    pub fn of_label(label: &str) -> Option<Self> {
        let label = label.trim();
        let (digits, rest) = label.split_at(label.bytes().take_while(u8::is_ascii_digit).count());
        let (stated, name) = split_form(rest);
        let (level, width) = match digits.len() {
            0 if !name.is_empty() => {
                return Some(Self::named(stated.unwrap_or(Level::Municipality), &name));
            }
            // The code of a district, such as `0114A0010`, begins with that of its municipality.
            _ if rest.starts_with(char::is_alphabetic) => return None,
            1 | 2 => (Level::County, 2),
            3 | 4 => (Level::Municipality, 4),
            _ => return None,
        };
        let name = name.trim_end_matches('s').to_owned();
        Some(Self { level, code: Some(format!("{digits:0>width$}")), name })
    }

    /// Returns whether two are the same: by their codes if both have one, and otherwise by name.
    pub fn is(&self, other: &Self) -> bool {
        let codes = self.code.as_ref().zip(other.code.as_ref());
        self.level == other.level
            && codes.map_or(self.name == other.name, |(own, other)| own == other)
    }
}

/// A publisher or a member.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Organisation {
    /// A text that is the same for all its names and departments.
    pub key: String,
    /// The area that it governs.
    pub area: Option<Area>,
    /// Whether its name is that of a department.
    pub is_department: bool,
    /// Whether its number, type or name shows that it governs no area.
    pub is_other_body: bool,
}

impl Organisation {
    /// Identifies an organisation. `identifier` may be or end with its number, and `kind` is the
    /// IRI of its type.
    pub fn identify(name: &str, identifier: Option<&str>, kind: Option<&str>) -> Self {
        let number = identifier.and_then(organisation_number);
        let by_number = number.as_ref().and_then(|number| match number.as_bytes() {
            [b'2', b'1', ..] => Some(Some(Level::Municipality)),
            [b'2', b'3', ..] => Some(Some(Level::County)),
            [b'2' | b'5' | b'7' | b'8', ..] => Some(None),
            _ => None,
        });
        let by_type =
            kind.and_then(|iri| iri.split_once("/publishertype/")).map(|(_, code)| match code {
                "LocalAuthority" => Some(Level::Municipality),
                "RegionalAuthority" => Some(Level::County),
                _ => None,
            });
        let stated = by_number.or(by_type);
        let is_other_body = stated == Some(None) || municipalities::is_separate_body(name);
        let named = Self::area_of(name, stated.flatten()).filter(|_| !is_other_body);
        let is_department = named.as_ref().is_some_and(|(_, is_department)| *is_department);
        let area = named.map(|(area, _)| area);
        let key = match &area {
            Some(Area { code: Some(code), .. }) => code.clone(),
            Some(Area { level, name, .. }) => format!("{level:?} {name}"),
            None => number.unwrap_or_else(|| format!("named {}", name.to_lowercase())),
        };
        Self { key, area, is_department, is_other_body }
    }

    /// Returns the area in a name, and whether the name has more than the area and its form.
    fn area_of(name: &str, stated: Option<Level>) -> Option<(Area, bool)> {
        let (form, bare) = split_form(name);
        let known = municipalities::of_publisher(name);
        let Some(known) =
            known.filter(|known| stated != Some(Level::County) || known.code == GOTLAND)
        else {
            let level = form.filter(|form| stated.is_none_or(|stated| stated == *form))?;
            return Some((Area::named(level, &bare), false));
        };
        let is_exact = municipalities::named(&bare).is_some_and(|exact| exact.code == known.code);
        let area = Area::named(Level::Municipality, &words(known.name));
        (is_exact || stated.is_some()).then_some((area, !is_exact))
    }

    /// Returns whether it is a municipality, known or not, or a department of one.
    pub fn is_municipality(&self) -> bool {
        self.area.as_ref().is_some_and(|area| area.level == Level::Municipality)
    }

    /// Returns its code, if it is a known municipality.
    pub fn municipal_code(&self) -> Option<&str> {
        self.area.as_ref().filter(|_| self.is_municipality())?.code.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::publisher_type_iri;

    #[test]
    fn the_number_and_the_type_come_before_the_name() {
        for (name, number, kind, code) in [
            ("Göteborgs Stad", "", "", Some("1480")),
            ("Göteborgs Stad", "", "Company", None),
            ("Göteborgs Stad", "556000-0000", "LocalAuthority", None),
            ("Göteborgs Stads Provbolag AB", "", "LocalAuthority", None),
            ("Göteborgs Stads Provhamn", "", "", None),
            ("Provkontoret, Göteborgs Stad", "212000-0000", "", Some("1480")),
            ("Region Gotland", "", "RegionalAuthority", Some("0980")),
            ("Region Uppsala", "", "", Some("03")),
            ("Region Örebro län", "", "", Some("18")),
            ("Region Sörmland", "", "", Some("04")),
            ("Västra Götalandsregionen", "", "", Some("14")),
            ("Länsstyrelsen i Uppsala län", "", "", None),
        ] {
            let found =
                Organisation::identify(name, Some(number), publisher_type_iri(kind).as_deref());
            assert_eq!(found.area.and_then(|area| area.code).as_deref(), code, "{name} {kind}");
        }
    }
}
