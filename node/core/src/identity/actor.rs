//! The names under which people and programs appear in the audit log.
//!
//! Invariant: one kind of actor cannot pass for another. A token's name has no colon or
//! parenthesis, and both are removed from the name that an identity provider gives a person.

use core::fmt;

use super::tokens::{NAME_CHARS_MAX, OPERATOR};

const LINK_PREFIX: &str = "link:";
const SUBJECT_PREFIX: &str = " (sso:";

/// The author of an entry in the audit log. `Display` writes the form that is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Actor<'a> {
    /// The holder of the token in the data folder.
    Operator,
    /// The holder of the token with this name.
    Token(&'a str),
    /// The user of the one-time sign-in link with this id.
    Link(&'a str),
    /// A person who signed in at the identity provider.
    Person {
        /// The person's name, from [`clean_name`].
        name: &'a str,
        /// The provider's permanent id of the person.
        subject: &'a str,
    },
}

impl<'a> Actor<'a> {
    /// Parses the stored form.
    pub fn parse(who: &'a str) -> Self {
        let person = who.strip_suffix(')').and_then(|rest| rest.split_once(SUBJECT_PREFIX));
        if let Some((name, subject)) = person {
            Self::Person { name, subject }
        } else if let Some(id) = who.strip_prefix(LINK_PREFIX) {
            Self::Link(id)
        } else if who == OPERATOR {
            Self::Operator
        } else {
            Self::Token(who)
        }
    }

    /// Returns the actor's unique id. A person keeps it when their name changes.
    pub fn id(self) -> String {
        match self {
            Self::Operator | Self::Link(_) => self.to_string(),
            Self::Token(name) => format!("token:{name}"),
            Self::Person { subject, .. } => format!("sso:{subject}"),
        }
    }

    /// Returns whether `text` is the actor's name, stored form or subject. It may fit several.
    pub fn is_named(self, text: &str) -> bool {
        let stored = self.to_string();
        let lowercase_text = text.to_lowercase();
        match self {
            Self::Person { name, subject } => {
                text == stored || text == subject || lowercase_text == name.to_lowercase()
            }
            Self::Operator | Self::Token(_) | Self::Link(_) => {
                lowercase_text == stored.to_lowercase()
            }
        }
    }
}

impl fmt::Display for Actor<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Operator => f.write_str(OPERATOR),
            Self::Token(name) => f.write_str(name),
            Self::Link(id) => write!(f, "{LINK_PREFIX}{id}"),
            Self::Person { name, subject } => write!(f, "{name}{SUBJECT_PREFIX}{subject})"),
        }
    }
}

/// Reduces a person's name to letters, digits and the punctuation of names and accounts. People can
/// often edit their own name at the provider.
pub fn clean_name(name: &str) -> String {
    let is_accent = |c: char| ('\u{300}'..='\u{36f}').contains(&c);
    let is_kept = |c: char| c.is_alphanumeric() || is_accent(c) || "-_.,@'’\\".contains(c);
    let words: Vec<&str> = name.split(|c| !is_kept(c)).filter(|word| !word.is_empty()).collect();
    let short: String = words.join(" ").chars().take(NAME_CHARS_MAX).collect();
    short.trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_person_cannot_pass_for_another_actor() {
        for misleading in ["operator", "link:0a1b2c3d", "Åsa (sso:7)", "x\n\u{202e}y", ""] {
            let name = clean_name(misleading);
            let person = Actor::Person { name: &name, subject: "a (sso:b)" };
            assert_eq!(Actor::parse(&person.to_string()), person, "{misleading}");
        }
    }

    #[test]
    fn a_name_loses_its_brackets_and_extra_spaces() {
        assert_eq!(clean_name(" O'Brien,  A\u{30a}sa (IT)"), "O'Brien, A\u{30a}sa IT");
    }

    #[test]
    fn other_actors_round_trip() {
        for actor in [Actor::Operator, Actor::Token("Åsa Berg"), Actor::Link("0a1b2c3d")] {
            assert_eq!(Actor::parse(&actor.to_string()), actor);
        }
    }
}
