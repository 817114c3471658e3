//! Finds the original publisher of a dataset that another agency republishes.

use dela_protocol::dcat::{Resource, Text};

use crate::organisation::Organisation;

/// Returns the names of a resource's publisher, unless that is the named agency. A portal that
/// republishes others' datasets is not responsible for the data.
pub fn publisher_beside<'a>(resource: &'a Resource, agency: &str) -> Option<&'a [Text]> {
    let mut publishers = resource.publisher.iter();
    let (agent, publisher) =
        publishers.find_map(|agent| Some((agent, Organisation::of_agent(agent)?)))?;
    let is_agency = publisher.is_same_body(&Organisation::identify(agency, None, None));
    (!is_agency).then_some(&agent.name)
}

#[cfg(test)]
mod tests {
    use dela_protocol::dcat::Agent;

    use super::*;

    fn dataset_published_by(names: &[&str]) -> Resource {
        let text = |name: &&str| Text { text: (*name).to_owned(), language: None };
        let agent = Agent { name: names.iter().map(text).collect(), ..Agent::default() };
        Resource { publisher: vec![agent], ..Resource::default() }
    }

    #[test]
    fn another_organisation_is_named_beside_the_agency() {
        let dataset = dataset_published_by(&["Skogsdirektoratet"]);

        assert_eq!(publisher_beside(&dataset, "Felles datakatalog").unwrap().len(), 1);
    }

    #[test]
    fn a_publisher_that_is_the_agency_or_has_no_name_is_not_named() {
        for (publisher_names, agency) in [
            (&["Norrviks kommun/Municipality of Norrvik"][..], "Norrviks kommun"),
            (&["Office of Numbers", "Sifferverket"], "Sifferverket"),
            (&[], "Norrviks kommun"),
            (&[" "], "Norrviks kommun"),
        ] {
            let dataset = dataset_published_by(publisher_names);
            assert_eq!(publisher_beside(&dataset, agency), None, "{publisher_names:?}");
        }
    }
}
