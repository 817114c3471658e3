//! Finds the original publisher of a dataset that another agency republishes.

use dela_protocol::dcat::{Resource, Text};

/// Returns the names of a resource's publisher, unless that is the named agency. A portal that
/// republishes others' datasets is not responsible for the data.
pub fn publisher_beside<'a>(resource: &'a Resource, agency: &str) -> Option<&'a [Text]> {
    let publisher = resource.publisher.iter().find(|publisher| !publisher.name.is_empty())?;
    let is_other = publisher.name.iter().all(|name| !is_same(&name.text, agency));
    let is_named = publisher.name.iter().any(|name| !name.text.trim().is_empty());
    (is_other && is_named).then_some(&publisher.name)
}

/// Returns whether two names are of one organisation: all words of the shorter are in
/// the longer, as in `Statistikmyndigheten SCB`.
fn is_same(one: &str, other: &str) -> bool {
    let words = |name: &str| -> Vec<String> {
        let words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
        words.map(str::to_lowercase).collect()
    };
    let (one, other) = (words(one), words(other));
    let (short, long) = if one.len() <= other.len() { (one, other) } else { (other, one) };
    !short.is_empty() && short.iter().all(|word| long.contains(word))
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
        assert_eq!(beside(&["Office of Numbers", "SKB"], "Sifferverket SKB"), None);
        assert_eq!(beside(&[], "Norrviks kommun"), None);
        assert_eq!(beside(&[" "], "Norrviks kommun"), None);
    }
}
