//! Translates the code lists of ISO 19115 and INSPIRE to the vocabularies of DCAT-AP.

/// INSPIRE's spatial data themes in the order of their numbers at Eionet, each with the EU data
/// theme that SEMIC aligns it with.
const INSPIRE_THEMES: &str = "rs:TECH gg:TECH gn:GOVE au:GOVE ad:GOVE cp:ECON tn:TRAN hy:ENVI \
    ps:ENVI el:TECH lc:ENVI oi:TECH ge:TECH su:SOCI bu:ECON so:ENVI lu:TECH hh:HEAL us:GOVE \
    ef:ENVI pf:ECON af:AGRI pd:SOCI am:ENVI nz:ENVI ac:ENVI mf:ENVI of:ENVI sr:ENVI br:ENVI \
    hb:ENVI sd:ENVI er:ENER mr:ECON";

/// Returns the data theme for the IRI of an INSPIRE theme.
pub(super) fn theme_of_inspire(iri: &str) -> Option<&'static str> {
    let (list, code) = iri.trim_end_matches('/').rsplit_once('/')?;
    let mut themes = INSPIRE_THEMES.split(' ').filter_map(|pair| pair.split_once(':'));
    let (_, theme) = if list.ends_with("inspire.ec.europa.eu/theme") {
        themes.find(|(known, _)| *known == code)?
    } else if list.ends_with("inspirethemes/themes") {
        // Eionet numbers the themes from 1.
        let number: usize = code.parse().ok()?;
        themes.nth(number.checked_sub(1)?)?
    } else {
        return None;
    };
    Some(theme)
}

/// Returns the data theme for an ISO topic category, by way of its INSPIRE themes.
pub(super) fn theme_of_topic(topic: &str) -> Option<&'static str> {
    Some(match topic {
        "farming" => "AGRI",
        "biota"
        | "climatologyMeteorologyAtmosphere"
        | "environment"
        | "inlandWaters"
        | "oceans" => "ENVI",
        "boundaries" | "location" | "utilitiesCommunication" => "GOVE",
        "economy" | "planningCadastre" | "structure" => "ECON",
        "elevation" | "geoscientificInformation" | "imageryBaseMapsEarthCover" => "TECH",
        "health" => "HEAL",
        "society" => "SOCI",
        "transportation" => "TRAN",
        _ => return None,
    })
}

/// Returns the EU's code for a maintenance frequency.
pub(super) fn frequency(code: &str) -> Option<&'static str> {
    Some(match code {
        "continual" => "UPDATE_CONT",
        "daily" => "DAILY",
        "weekly" => "WEEKLY",
        "fortnightly" => "BIWEEKLY",
        "semimonthly" => "MONTHLY_2",
        "monthly" => "MONTHLY",
        "quarterly" => "QUARTERLY",
        "biannually" => "ANNUAL_2",
        "annually" => "ANNUAL",
        "biennially" => "BIENNIAL",
        "asNeeded" => "AS_NEEDED",
        "irregular" => "IRREG",
        "notPlanned" => "NOT_PLANNED",
        "unknown" => "UNKNOWN",
        _ => return None,
    })
}

/// Returns the IRI of a coordinate reference system that is given by IRI or by EPSG code.
pub(super) fn reference_system(code: &str, code_space: Option<&str>) -> Option<String> {
    let upper = code.to_uppercase();
    let is_epsg = code_space.is_some_and(|space| space.eq_ignore_ascii_case("EPSG"));
    let number = match upper.rsplit_once("EPSG") {
        Some((_, rest)) => rest.trim_end_matches([')', '/']).rsplit([':', '/', ' ']).next()?,
        None if is_epsg => code,
        None => "",
    };
    match number.parse::<u32>() {
        Ok(number) => Some(format!("http://www.opengis.net/def/crs/EPSG/0/{number}")),
        Err(_) => super::web_address(code),
    }
}
