//! Reads a person's name and role from verified claims.

use dela_protocol::api::Role;
use serde_json::{Map, Value};

use super::{OidcSettings, SignInError, shorten_for_message};
use crate::identity::actor::{Actor, clean_name};

/// The claims that name a person if the configured one is missing, the most readable first. AD FS
/// sends `upn` and `unique_name`.
const OTHER_NAME_CLAIMS: [&str; 6] =
    ["name", "preferred_username", "upn", "unique_name", "email", "sub"];

/// The longest subject that OIDC allows.
const SUBJECT_BYTES_MAX: usize = 255;

/// The claims of an ID token or a userinfo response.
pub(super) type Claims = Map<String, Value>;

/// Finds a claim by its name, or by a path with dots. A name may itself contain dots, as URLs do.
pub(super) fn find<'a>(claims: &'a Claims, path: &str) -> Option<&'a Value> {
    claims.get(path).filter(|value| !value.is_null()).or_else(|| {
        claims.iter().find_map(|(name, value)| {
            find(value.as_object()?, path.strip_prefix(name.as_str())?.strip_prefix('.')?)
        })
    })
}

/// Adds the claims from the userinfo endpoint, at every level. The signed claims take precedence.
pub(super) fn merge(signed: &mut Claims, userinfo: Claims) {
    for (name, value) in userinfo {
        match (signed.entry(name).or_insert(Value::Null), value) {
            (Value::Object(nested), Value::Object(more)) => merge(nested, more),
            (missing @ Value::Null, value) => *missing = value,
            _ => {}
        }
    }
}

/// Returns whether the provider left out the groups because there are too many, as Entra ID does.
pub(super) fn has_overage(claims: &Claims, settings: &OidcSettings) -> bool {
    let claim = settings.groups_claim.as_str();
    let is_elsewhere = claims.get("_claim_names").is_some_and(|names| names.get(claim).is_some());
    let is_flagged = claim == "groups" && claims.contains_key("hasgroups");
    find(claims, claim).is_none() && (is_elsewhere || is_flagged)
}

/// Returns the person's name and subject, in the form of the audit log.
pub(super) fn person(claims: &Claims, settings: &OidcSettings) -> Result<String, SignInError> {
    let text_of = |claim: &str| find(claims, claim).and_then(Value::as_str);
    let subject = text_of("sub").filter(|subject| {
        (1..=SUBJECT_BYTES_MAX).contains(&subject.len())
            && subject.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ')
    });
    let subject = subject.ok_or_else(|| {
        SignInError::InvalidToken("its subject is not 1 to 255 ASCII characters".to_owned())
    })?;

    let name_claims = [settings.name_claim.as_str()].into_iter().chain(OTHER_NAME_CLAIMS);
    let name = name_claims.filter_map(text_of).map(clean_name).find(|name| !name.is_empty());
    Ok(Actor::Person { name: &name.unwrap_or_default(), subject }.to_string())
}

/// Returns the highest role of the person's groups, or else the reason why there is none.
pub(super) fn role(claims: &Claims, settings: &OidcSettings) -> Result<Role, String> {
    let claim = &settings.groups_claim;
    let groups: Vec<&str> = match find(claims, claim) {
        Some(Value::String(group)) => vec![group.as_str()],
        Some(Value::Array(groups)) => groups.iter().filter_map(Value::as_str).collect(),
        Some(_) => return Err(format!("the claim `{claim}` is not a string or a list")),
        None => {
            let names: Vec<&str> = claims.keys().map(String::as_str).collect();
            let names = shorten_for_message(&names.join(", "));
            return Err(format!("the provider sent no claim `{claim}`; it sent {names}"));
        }
    };

    let is_member =
        |role: &Role| settings.groups(*role).iter().any(|group| groups.contains(&group.as_str()));
    Role::ALL.into_iter().rev().find(is_member).ok_or_else(|| {
        let groups = shorten_for_message(&groups.join(", "));
        format!("no group in the claim `{claim}` is mapped to a role; it has [{groups}]")
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn settings(claim: &str) -> OidcSettings {
        OidcSettings {
            groups_claim: claim.to_owned(),
            read_groups: vec!["staff".to_owned()],
            govern_groups: vec!["it".to_owned()],
            ..OidcSettings::default()
        }
    }

    fn claims(value: Value) -> Claims {
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn only_a_mapped_group_gives_a_role_and_the_highest_wins() {
        let settings = OidcSettings {
            groups_claim: "groups".to_owned(),
            read_groups: vec!["staff".to_owned()],
            govern_groups: vec!["it".to_owned()],
            ..OidcSettings::default()
        };
        let role_for = |sent| role(&claims(sent), &settings).ok();

        assert_eq!(role_for(json!({"groups": "staff"})), Some(Role::Read));
        assert_eq!(role_for(json!({"groups": ["staff", 7, "it"]})), Some(Role::Govern));
        assert_eq!(role_for(json!({"groups": ["IT", "it-support", "staff it"]})), None);
        assert_eq!(role_for(json!({"groups": {"it": true}})), None);
        assert_eq!(role_for(json!({"roles": ["it"]})), None);
    }

    #[test]
    fn the_groups_claim_may_be_a_dotted_path_or_a_url() {
        let url = "https://id.example/claims/role";

        // The group `it` may govern, and `staff` may read.
        for (groups_claim, sent, expected) in [
            ("realm_access.roles", json!({"realm_access": {"roles": ["it"]}}), Role::Govern),
            ("a.data.example.roles", json!({"a": {"data.example": {"roles": "it"}}}), Role::Govern),
            (url, json!({url: ["staff"]}), Role::Read),
        ] {
            let found = role(&claims(sent), &settings(groups_claim));
            assert_eq!(found.ok(), Some(expected), "{groups_claim}");
        }
    }

    #[test]
    fn an_overage_concerns_only_the_configured_claim() {
        let sent = claims(json!({"_claim_names": {"groups": "src1"}, "roles": ["it"]}));
        assert!(has_overage(&sent, &settings("groups")));
        assert!(!has_overage(&sent, &settings("roles")));
        assert!(has_overage(&claims(json!({"hasgroups": true})), &settings("groups")));
    }

    #[test]
    fn a_person_is_named_by_the_best_claim_and_the_subject() {
        let named = |sent| person(&claims(sent), &settings("groups")).ok();
        assert_eq!(named(json!({"sub": "7", "name": "operator"})).unwrap(), "operator (sso:7)");
        assert_eq!(named(json!({"sub": "7", "name": " ", "upn": "a@b"})).unwrap(), "a@b (sso:7)");
        assert_eq!(named(json!({"sub": "7\n"})), None);
        assert_eq!(named(json!({"sub": ""})), None);
    }
}
