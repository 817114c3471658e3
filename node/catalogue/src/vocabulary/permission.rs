//! Plain-language summaries of the permissions that each licence grants.
//!
//! Invariant: a summary never promises more than its licence. An unrecognised licence has no
//! summary.

use crate::language::{Words, words};

/// The uses of data that a licence permits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Permission {
    /// Any use.
    Anything,
    /// Any use, with attribution.
    WithSource,
    /// Any use, with attribution and the same licence for derived works.
    SameLicence,
    /// Non-commercial use, with attribution.
    NotCommercial,
    /// Non-commercial use, with attribution and the same licence for derived works.
    NotCommercialSameLicence,
    /// Redistribution without changes.
    Unchanged,
    /// Non-commercial redistribution without changes.
    UnchangedNotCommercial,
}

impl Permission {
    /// Returns the permission of the licence with this key.
    pub fn of(key: &str) -> Option<Self> {
        if let Some(conditions) = key.strip_prefix("CC-BY-") {
            let begins = |begin: &str| conditions.starts_with(begin);
            return Some(match () {
                () if begins("NC-ND-") => Self::UnchangedNotCommercial,
                () if begins("NC-SA-") => Self::NotCommercialSameLicence,
                () if begins("NC-") => Self::NotCommercial,
                () if begins("ND-") => Self::Unchanged,
                () if begins("SA-") => Self::SameLicence,
                () => Self::WithSource,
            });
        }
        match key {
            "CC0-1.0" | "CC-PDM-1.0" | "PDDL-1.0" | "DL-DE-ZERO-2.0" | "US-PD" => {
                Some(Self::Anything)
            }
            "ODC-By-1.0" | "NLOD-1.0" | "NLOD-2.0" | "OGL-UK-1.0" | "OGL-UK-2.0" | "OGL-UK-3.0"
            | "DL-DE-BY-2.0" | "etalab-2.0" | "IODL-2.0" | "COM-REUSE" | "MIT" | "Apache-2.0" => {
                Some(Self::WithSource)
            }
            "ODbL-1.0" | "EUPL-1.2" => Some(Self::SameLicence),
            _ => None,
        }
    }

    /// Returns whether it requires at most attribution, the only condition that the high-value
    /// datasets regulation allows.
    pub const fn is_open(self) -> bool {
        matches!(self, Self::Anything | Self::WithSource)
    }

    /// Returns a summary of a few words, to follow the licence's name.
    pub const fn short(self) -> Words {
        match self {
            Self::Anything => words("fritt utan villkor", "free to use, no conditions"),
            Self::WithSource => words("fritt om källan anges", "free to use with attribution"),
            Self::SameLicence => {
                words("källan anges och samma licens används", "attribution and the same licence")
            }
            Self::NotCommercial | Self::NotCommercialSameLicence => {
                words("inte för kommersiell användning", "not for commercial use")
            }
            Self::Unchanged => words("får inte ändras", "must not be changed"),
            Self::UnchangedNotCommercial => words(
                "får inte ändras eller användas kommersiellt",
                "must not be changed or used commercially",
            ),
        }
    }

    /// Returns a summary in full sentences.
    pub const fn words(self) -> Words {
        match self {
            Self::Anything => words(
                "Du får använda, ändra och sprida data till vad som helst, utan att fråga och utan \
                 att ange källa.",
                "You can use, change and share the data for any purpose, without asking and \
                 without naming the source.",
            ),
            Self::WithSource => words(
                "Du får använda, ändra och sprida data till vad som helst, om du anger källan.",
                "You can use, change and share the data for any purpose, as long as you name the \
                 source.",
            ),
            Self::SameLicence => words(
                "Du får använda, ändra och sprida data till vad som helst, om du anger källan. Det \
                 du bygger av dem måste ha samma licens.",
                "You can use, change and share the data for any purpose, as long as you name the \
                 source. What you build on them must have the same licence.",
            ),
            Self::NotCommercial => words(
                "Du får använda, ändra och sprida data om du anger källan, men inte kommersiellt.",
                "You can use, change and share the data if you name the source, but not \
                 commercially.",
            ),
            Self::NotCommercialSameLicence => words(
                "Du får använda, ändra och sprida data om du anger källan, men inte kommersiellt. \
                 Det du bygger av dem måste ha samma licens.",
                "You can use, change and share the data if you name the source, but not \
                 commercially. What you build on them must have the same licence.",
            ),
            Self::Unchanged => words(
                "Du får använda data och sprida dem som de är, om du anger källan. Bearbetade data \
                 får du inte sprida.",
                "You can use the data and share them as they are, if you name the source. You \
                 cannot share what you have changed.",
            ),
            Self::UnchangedNotCommercial => words(
                "Du får använda data och sprida dem som de är, om du anger källan, men inte \
                 kommersiellt. Bearbetade data får du inte sprida.",
                "You can use the data and share them as they are, if you name the source, but not \
                 commercially. You cannot share what you have changed.",
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::licence;
    use super::*;

    #[test]
    fn permissions_follow_from_the_licence_key() {
        for (raw, permission) in [
            ("http://creativecommons.org/publicdomain/zero/1.0/", Some(Permission::Anything)),
            ("CC-BY-2.5-SE", Some(Permission::WithSource)),
            ("https://creativecommons.org/licenses/by-sa/4.0/", Some(Permission::SameLicence)),
            ("cc-by-nc-nd", Some(Permission::UnchangedNotCommercial)),
            ("cc-by-nc-sa", Some(Permission::NotCommercialSameLicence)),
            ("http://opendatacommons.org/licenses/by/1-0/", Some(Permission::WithSource)),
            ("https://norrvik.example/villkor", None),
            ("none", None),
        ] {
            assert_eq!(Permission::of(&licence(raw).key), permission, "{raw}");
        }
    }
}
