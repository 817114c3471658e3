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

    #[test]
    fn only_another_organisation_is_named_beside_the_agency() {
        let beside = |publisher: &[&str], agency: &str| {
            let text = |name: &&str| Text { text: (*name).to_owned(), language: None };
            let agent = Agent { name: publisher.iter().map(text).collect(), ..Agent::default() };
            let resource = Resource { publisher: vec![agent], ..Resource::default() };
            publisher_beside(&resource, agency).map(<[Text]>::len)
        };
        assert_eq!(beside(&["Skogsdirektoratet"], "Felles datakatalog"), Some(1));
        assert_eq!(beside(&["Norrviks kommun/Municipality of Norrvik"], "Norrviks kommun"), None);
        assert_eq!(beside(&["Office of Numbers", "Sifferverket"], "Sifferverket"), None);
        assert_eq!(beside(&[], "Norrviks kommun"), None);
        assert_eq!(beside(&[" "], "Norrviks kommun"), None);
    }
}
