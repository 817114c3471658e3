//! The DCAT-US 1.1 terms that have no DCAT equivalent, shared by `data.json` import and export.

/// The vocabulary of Project Open Data.
pub(crate) const POD: &str = "https://project-open-data.cio.gov/v1.1/schema#";
pub(crate) const DESCRIBED_BY: &str = "http://www.w3.org/2007/05/powder#describedby";
pub(crate) const REFERENCES: &str = "http://purl.org/dc/terms/references";
pub(crate) const SUB_ORGANIZATION_OF: &str = "http://www.w3.org/ns/org#subOrganizationOf";

/// The access levels and their EU codes.
pub(crate) const ACCESS_LEVELS: [(&str, &str); 3] =
    [("public", "PUBLIC"), ("restricted public", "RESTRICTED"), ("non-public", "NON_PUBLIC")];

/// The EU's frequency codes and their ISO 8601 repeating intervals.
const INTERVALS: [(&str, &str); 22] = [
    ("UPDATE_CONT", "R/PT1S"),
    ("CONT", "R/PT1S"),
    ("HOURLY", "R/PT1H"),
    ("DAILY_2", "R/PT12H"),
    ("DAILY", "R/P1D"),
    ("WEEKLY_3", "R/P0.33W"),
    ("WEEKLY_2", "R/P3.5D"),
    ("WEEKLY", "R/P1W"),
    ("BIWEEKLY", "R/P2W"),
    ("MONTHLY_3", "R/P0.33M"),
    ("MONTHLY_2", "R/P0.5M"),
    ("MONTHLY", "R/P1M"),
    ("BIMONTHLY", "R/P2M"),
    ("QUARTERLY", "R/P3M"),
    ("ANNUAL_3", "R/P4M"),
    ("ANNUAL_2", "R/P6M"),
    ("ANNUAL", "R/P1Y"),
    ("BIENNIAL", "R/P2Y"),
    ("TRIENNIAL", "R/P3Y"),
    ("QUADRENNIAL", "R/P4Y"),
    ("DECENNIAL", "R/P10Y"),
    ("IRREG", "irregular"),
];

/// Converts a frequency to an ISO 8601 interval. A value without one is unchanged.
pub(crate) fn interval(raw: &str) -> String {
    let code = super::published::frequency(raw).map(|frequency| frequency.code);
    let known = INTERVALS.iter().find(|(known, _)| Some(*known) == code);
    known.map_or(raw, |(_, interval)| interval).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_interval_belongs_to_an_eu_frequency() {
        for (code, expected) in INTERVALS {
            let iri = super::super::frequency_iri(code).unwrap();
            assert_eq!(interval(&iri), expected);
        }
        assert_eq!(interval("R/P5Y"), "R/P5Y");
    }
}
