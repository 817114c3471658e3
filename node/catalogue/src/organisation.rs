//! The identity of an organisation, for every place that compares or groups publishers.
//!
//! Its number and its type decide what kind of body it is. Its name only says which one.
//!
//! Invariant: [`Organisation::is`] is the only rule for whether two publishers are one.

use std::collections::BTreeMap;

use dela_protocol::dcat::{Agent, Text};
use dela_protocol::listing::Party;

use crate::municipalities::{self, words};
use crate::vocabulary::names::{fold, organisation_number, split_unit};

/// The most names of one organisation that are compared. Real ones have two or three.
const NAMES_MAX: usize = 10;

/// The most groups with one name that an organisation is compared with: one for each municipality.
const NAMESAKES_MAX: usize = 300;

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
    let without_form = |prefixes: &[&str], suffixes: &[&str]| {
        let rest = prefixes.iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name);
        let rest = suffixes.iter().find_map(|suffix| rest.strip_suffix(suffix)).unwrap_or(rest);
        (rest != name).then_some(rest)
    };
    let municipal = without_form(
        &["city of ", "municipality of "],
        &[" kommun", " stad", " municipality", " city"],
    );
    let regional = without_form(&["region "], &[" län", " county", "regionen", " läns landsting"]);
    match (municipal, regional) {
        (Some(bare_name), _) => (Some(Level::Municipality), bare_name.to_owned()),
        (None, Some(bare_name)) => (Some(Level::County), bare_name.to_owned()),
        (None, None) => (None, name.to_owned()),
    }
}

/// Finds a county by its name or that of its region, without the form and the genitive ending.
fn county_code(bare_name: &str) -> Option<&'static str> {
    let renamed = COUNTY_OF_REGION.iter().find(|(region, _)| *region == bare_name);
    let county_name = renamed.map_or(bare_name, |(_, county)| county);
    let county = municipalities::counties().iter().find(|county| {
        let (_, name) = split_form(county.name);
        name.trim_end_matches('s') == county_name
    })?;
    Some(county.code)
}

/// What an organisation's number or type says that it is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BodyKind {
    Governs(Level),
    Other,
}

impl BodyKind {
    /// The first digits of an organisation number give the legal form.
    fn of_number(number: &str) -> Option<Self> {
        match number.as_bytes() {
            [b'2', b'1', ..] => Some(Self::Governs(Level::Municipality)),
            [b'2', b'3', ..] => Some(Self::Governs(Level::County)),
            [b'2' | b'5' | b'7' | b'8', ..] => Some(Self::Other),
            _ => None,
        }
    }

    fn of_publisher_type(iri: &str) -> Option<Self> {
        let (_, code) = iri.split_once("/publishertype/")?;
        Some(match code {
            "LocalAuthority" => Self::Governs(Level::Municipality),
            "RegionalAuthority" => Self::Governs(Level::County),
            _ => Self::Other,
        })
    }

    const fn level(self) -> Option<Level> {
        match self {
            Self::Governs(level) => Some(level),
            Self::Other => None,
        }
    }
}

/// The area in an organisation's name.
struct NamedArea {
    area: Area,
    /// Whether the name has more than the area and its form.
    is_department: bool,
}

impl Area {
    fn named(level: Level, name: &str) -> Self {
        // The Swedish genitive, as in `Stockholms län`, adds an `s`.
        let bare = name.trim_end_matches('s');
        let code = match level {
            Level::Municipality => municipalities::named(name).map(|known| known.code),
            Level::County => county_code(bare),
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

/// Returns the name to show among those of an agent: the Swedish one, if there is one.
pub fn main_name(names: &[Text]) -> Option<&str> {
    let is_named = |name: &&str| !name.is_empty();
    let preferred = Text::in_languages(names, &["sv", "en"]).map(str::trim).filter(is_named);
    preferred.or_else(|| names.iter().map(|name| name.text.trim()).find(is_named))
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
    /// The ten digits of its organisation number.
    pub number: Option<String>,
    /// The suffix that tells it apart from other bodies with that number.
    unit: Option<String>,
    /// Its IRI, unless that is generated.
    iri: Option<String>,
    /// Its folded names.
    names: Vec<String>,
    /// The organisation or the IRI within which its name is unique, if it has only a name.
    scope: Option<String>,
}

impl Organisation {
    /// Identifies an organisation. `identifier` may be or end with its number, and `kind` is the
    /// IRI of its type.
    pub fn identify(name: &str, identifier: Option<&str>, kind: Option<&str>) -> Self {
        let number = identifier.and_then(organisation_number);
        let stated_kind = number
            .as_deref()
            .and_then(BodyKind::of_number)
            .or(kind.and_then(BodyKind::of_publisher_type));
        let is_other_body =
            stated_kind == Some(BodyKind::Other) || municipalities::is_separate_body(name);
        let stated_level = stated_kind.and_then(BodyKind::level);
        let named_area = if is_other_body { None } else { Self::area_of(name, stated_level) };
        let is_department = named_area.as_ref().is_some_and(|named| named.is_department);
        let area = named_area.map(|named| named.area);

        let unit = identifier.and_then(|text| split_unit(text).1).map(fold);
        let key = match (&area, &number, &unit) {
            (Some(Area { code: Some(code), .. }), ..) => code.clone(),
            (Some(Area { level, name, .. }), ..) => format!("{level:?} {name}"),
            (None, Some(number), Some(unit)) => format!("{number}-{unit}"),
            (None, Some(number), None) => number.clone(),
            (None, None, _) => format!("named {}", name.to_lowercase()),
        };

        // The form gives the agency's own IRI to any publisher that has no number.
        let is_stated_iri = |text: &&str| text.contains(':') && !text.starts_with("urn:dela:");
        let iri = identifier.filter(is_stated_iri).map(str::to_owned);
        let identity =
            Self { key, area, is_department, is_other_body, number, unit, iri, ..Self::default() };
        identity.with_names([name])
    }

    /// Identifies the agent in a description. Returns `None` if it has no name.
    pub fn of_agent(agent: &Agent) -> Option<Self> {
        let kind = agent.agent_type.first().map(String::as_str);
        let identity = Self::identify(main_name(&agent.name)?, agent.iri.as_deref(), kind);
        Some(identity.with_names(agent.name.iter().map(|name| name.text.as_str())))
    }

    /// Identifies an organisation in a signed mark.
    pub fn of_party(party: &Party) -> Self {
        let of_unit = party.iri.as_ref().filter(|iri| split_unit(iri).1.is_some());
        let identifier = of_unit.or(party.number.as_ref()).or(party.iri.as_ref());
        let identity =
            Self::identify(&party.name, identifier.map(String::as_str), party.kind.as_deref());
        let with_iri = Self::identify(&party.name, party.iri.as_deref(), None);
        Self { iri: with_iri.iri, ..identity }
    }

    /// Identifies an agency by its names, its number and the IRI of its type.
    pub fn of_agency(names: &[Text], number: Option<&str>, kind: Option<&str>) -> Self {
        Self::identify(main_name(names).unwrap_or_default(), number, kind)
            .with_names(names.iter().map(|name| name.text.as_str()))
    }

    /// Adds other names of the same organisation.
    #[must_use]
    pub fn with_names<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        for name in names.into_iter().map(fold) {
            if !name.is_empty() && !self.names.contains(&name) && self.names.len() < NAMES_MAX {
                self.names.push(name);
            }
        }
        self
    }

    /// Places a publisher in the catalogue of `owner`. A mere name, such as that of a department,
    /// then differs from the same name in another organisation's catalogue.
    #[must_use]
    pub fn within(mut self, owner: &Self) -> Self {
        if self.is_same_body(owner) && !owner.has_only_name() {
            return Self { names: [self.names, owner.names.clone()].concat(), ..owner.clone() };
        }
        if !self.has_only_name() {
            return self;
        }

        let is_known_by_iri = owner.has_only_name() && owner.iri.is_some();
        self.scope = if self.is(owner) || is_known_by_iri {
            owner.iri.clone()
        } else {
            Some(owner.key.clone())
        };
        if let Some(scope) = &self.scope {
            self.key = format!("{} in {scope}", self.key);
        }
        self
    }

    const fn has_only_name(&self) -> bool {
        self.number.is_none() && self.area.is_none()
    }

    /// Returns whether two are one organisation, or departments of one. The first of these that both
    /// have decides: the area that they govern, their numbers, an equal IRI, and their names.
    pub fn is(&self, other: &Self) -> bool {
        if let (Some(area), Some(other_area)) = (&self.area, &other.area) {
            return area.is(other_area);
        }
        if let (Some(number), Some(other_number)) = (&self.number, &other.number) {
            // A member states its number without a suffix.
            return number == other_number && (self.unit == other.unit || self.shares_name(other));
        }
        if self.iri.is_some() && self.iri == other.iri {
            return true;
        }

        let is_in_other_scope =
            self.scope.is_some() && other.scope.is_some() && self.scope != other.scope;
        !is_in_other_scope && self.shares_name(other)
    }

    fn shares_name(&self, other: &Self) -> bool {
        self.names.iter().any(|name| other.names.contains(name))
    }

    /// Returns whether it is the other organisation itself, and not one of its departments.
    pub fn is_same_body(&self, other: &Self) -> bool {
        self.is(other) && (!self.is_department || self.shares_name(other))
    }

    /// Returns whether it is a mere name in the catalogue of a municipality or a region.
    pub fn is_part_of(&self, owner: &Self) -> bool {
        owner.area.is_some() && !self.is_other_body && self.scope.as_ref() == Some(&owner.key)
    }

    /// Returns whether a typed name, organisation number or IRI means it.
    pub fn is_named(&self, typed: &str) -> bool {
        let typed = typed.trim();
        Self::identify(typed, Some(typed), None).is_same_body(self)
    }

    /// Returns, for each organisation, the index of the first one that is the same.
    pub fn group(all: &[&Self]) -> Vec<usize> {
        // A group is known by the index of its first organisation.
        let mut groups_by_identifier: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        let mut groups = Vec::with_capacity(all.len());
        for (index, organisation) in all.iter().enumerate() {
            let identifiers = organisation
                .number
                .iter()
                .chain(&organisation.iri)
                .chain([&organisation.key])
                .chain(&organisation.names);
            let candidates =
                identifiers.clone().filter_map(|text| groups_by_identifier.get(text.as_str()));
            let group = candidates
                .flatten()
                .copied()
                .find(|group| all.get(*group).is_some_and(|other| other.is(organisation)))
                .unwrap_or(index);

            for text in identifiers {
                let known_groups = groups_by_identifier.entry(text).or_default();
                if !known_groups.contains(&group) && known_groups.len() < NAMESAKES_MAX {
                    known_groups.push(group);
                }
            }
            groups.push(group);
        }
        groups
    }

    /// Finds the area in a name, which must agree with the level that the number or type states.
    fn area_of(name: &str, stated_level: Option<Level>) -> Option<NamedArea> {
        if let Some(area) = Self::area_in_two_languages(name, stated_level) {
            return Some(NamedArea { area, is_department: false });
        }

        let (level_in_name, bare_name) = split_form(name);
        let municipality = municipalities::of_publisher(name).filter(|municipality| {
            stated_level != Some(Level::County) || municipality.code == GOTLAND
        });
        let Some(municipality) = municipality else {
            let level = level_in_name?;
            let agrees = stated_level.is_none_or(|stated| stated == level);
            return agrees
                .then(|| NamedArea { area: Area::named(level, &bare_name), is_department: false });
        };

        // A longer name is a department's only if its number or type shows that it is no other
        // body.
        let is_exact =
            municipalities::named(&bare_name).is_some_and(|exact| exact.code == municipality.code);
        let area = Area::named(Level::Municipality, &words(municipality.name));
        (is_exact || stated_level.is_some()).then_some(NamedArea { area, is_department: !is_exact })
    }

    /// Finds the area in a name such as `Umeå Kommun/Municipality of Umeå`.
    fn area_in_two_languages(name: &str, stated_level: Option<Level>) -> Option<Area> {
        let (first, second) = name.split_once('/').filter(|(_, rest)| !rest.contains('/'))?;
        let first = Self::area_of(first, stated_level).filter(|named| !named.is_department)?;
        let second = Self::area_of(second, stated_level)?;
        second.area.is(&first.area).then_some(first.area)
    }

    /// Returns whether it is a municipality, known or not, or a department of one.
    pub fn is_municipality(&self) -> bool {
        self.area.as_ref().is_some_and(|area| area.level == Level::Municipality)
    }

    /// Returns its code, if it is a known municipality.
    pub fn municipal_code(&self) -> Option<&str> {
        if !self.is_municipality() {
            return None;
        }
        self.area.as_ref()?.code.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::publisher_type_iri;

    /// Returns the code of the municipality or county that an organisation governs.
    fn area_code(name: &str, number: &str, publisher_type: &str) -> Option<String> {
        let publisher_type = publisher_type_iri(publisher_type);
        Organisation::identify(name, Some(number), publisher_type.as_deref()).area?.code
    }

    #[test]
    fn a_municipality_or_region_gets_its_area_code() {
        for (name, number, publisher_type, code) in [
            ("Göteborgs Stad", "", "", "1480"),
            ("Provkontoret, Göteborgs Stad", "212000-0000", "", "1480"),
            ("Region Gotland", "", "RegionalAuthority", "0980"),
            ("Region Uppsala", "", "", "03"),
            ("Region Örebro län", "", "", "18"),
            ("Region Sörmland", "", "", "04"),
            ("Västra Götalandsregionen", "", "", "14"),
        ] {
            assert_eq!(area_code(name, number, publisher_type).as_deref(), Some(code), "{name}");
        }
    }

    #[test]
    fn a_company_or_state_agency_named_after_a_place_has_no_area() {
        let company_number = "556000-0000";
        for (name, number, publisher_type) in [
            ("Göteborgs Stad", "", "Company"),
            ("Göteborgs Stad", company_number, "LocalAuthority"),
            ("Göteborgs Stads Provbolag AB", "", "LocalAuthority"),
            ("Göteborgs Stads Provhamn", "", ""),
            ("Länsstyrelsen i Uppsala län", "", ""),
        ] {
            assert_eq!(area_code(name, number, publisher_type), None, "{name} {publisher_type}");
        }
    }

    fn named(name: &str) -> Organisation {
        identified(name, "")
    }

    fn identified(name: &str, number_or_iri: &str) -> Organisation {
        Organisation::identify(name, Some(number_or_iri), None)
    }

    /// Compares two organisations, and asserts that their order does not matter.
    #[track_caller]
    fn are_same(first: &Organisation, second: &Organisation) -> bool {
        assert_eq!(first.is(second), second.is(first), "{first:?} {second:?}");
        first.is(second)
    }

    #[test]
    fn the_number_decides_before_the_name() {
        let agency = identified("Provverket", "http://dataportal.se/organisation/SE2021000001");

        assert!(are_same(&agency, &identified("Testing Agency", "202100-0001")));
        assert!(!are_same(&agency, &identified("Provverket", "202100-0002")));
        assert!(are_same(&agency, &named("PROVVERKET")));
    }

    #[test]
    fn a_shared_iri_decides_before_the_name_unless_dela_generated_it() {
        let url = "https://a.example/1";
        let urn = "urn:dela:a";

        assert!(are_same(&identified("Provverket", url), &identified("Testing Agency", url)));
        assert!(!are_same(&identified("Provverket", urn), &identified("Skogsverket", urn)));
    }

    #[test]
    fn a_name_in_two_languages_matches_the_swedish_name() {
        let provby = named("Provby Kommun/Municipality of Provby");
        let umea = named("Umeå Kommun/Municipality of Umeå");

        assert!(are_same(&provby, &named("Provby kommun")));
        assert!(are_same(&umea, &identified("Umeå kommun", "212000-2627")));
    }

    #[test]
    fn partial_and_empty_names_do_not_match() {
        assert!(!are_same(&named("Provverket"), &named("Provverket i Norr")));
        assert!(!are_same(&named("Aby kommun/Beby kommun"), &named("Aby kommun")));
        assert!(!are_same(&named(""), &named("")));
    }

    #[test]
    fn departments_with_one_name_are_told_apart_by_the_owners_of_their_catalogues() {
        let aby = named("Aby kommun");
        let beby = named("Beby kommun");
        let in_aby = named("Miljökontoret").within(&aby);
        let in_beby = named("Miljökontoret").within(&beby);
        let in_aby_again = named("Miljökontoret").within(&named("Aby Kommun"));

        let group_numbers = Organisation::group(&[&in_aby, &in_beby, &in_aby_again]);

        assert_eq!(group_numbers, [0, 1, 0]);
        assert!(in_aby.is_part_of(&aby));
        assert!(!in_aby.is_part_of(&beby));
    }

    #[test]
    fn departments_that_own_their_catalogues_are_told_apart_by_their_iris() {
        let as_its_own_owner = |department: Organisation| department.clone().within(&department);
        let in_aby = as_its_own_owner(identified("Miljökontoret", "https://aby.example/m"));
        let in_beby = as_its_own_owner(identified("Miljökontoret", "https://beby.example/m"));

        let group_numbers = Organisation::group(&[&in_aby, &in_beby]);

        assert_eq!(group_numbers, [0, 1]);
    }

    #[test]
    fn an_organisation_is_found_by_its_name_number_or_iri() {
        let mut party = Party::named("Provverket");
        party.iri = Some("https://provverket.example/om".to_owned());
        party.number = Some("2021000001".to_owned());
        let organisation = Organisation::of_party(&party);

        for typed in [" provverket", "202100-0001", "https://provverket.example/om"] {
            assert!(organisation.is_named(typed), "{typed}");
        }
        for typed in ["Prov", "202100-0002", ""] {
            assert!(!organisation.is_named(typed), "{typed}");
        }
    }
}
