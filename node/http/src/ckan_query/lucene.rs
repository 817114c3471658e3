//! A parser for the subset of the Lucene query language that CKAN clients use.
//!
//! It supports words, "phrases", `field:value`, `field:(a OR b)`, ranges in brackets and braces, a
//! trailing `*`, and AND, OR and NOT with their symbols. Adjacent terms are joined by AND, as in
//! CKAN's Solr configuration, and AND binds more tightly than OR.
//!
//! Invariant: unsupported syntax is an error. Skipping it would return the results of a different
//! query.

use core::iter::Peekable;
use core::str::Chars;

/// The maximum length of a query, which is the usual limit for a URL.
pub(crate) const QUERY_BYTES_MAX: usize = 8 * 1024;

/// The maximum nesting of parentheses. People write about two levels, and programs four.
const DEPTH_MAX: usize = 12;

/// The maximum number of terms in a query. A filter on every agency of a country fits, and each
/// term costs a few lookups.
const TERMS_MAX: usize = 512;

/// A syntax error in a query.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum LuceneError {
    #[error("the query is longer than {QUERY_BYTES_MAX} bytes")]
    TooLong,
    #[error("the query has more than {TERMS_MAX} terms")]
    TooManyTerms,
    #[error("parentheses are nested more than {DEPTH_MAX} deep")]
    TooDeep,
    #[error("unclosed parenthesis")]
    Unclosed,
    #[error("unclosed quotation mark")]
    Quote,
    #[error("a range must have the form [START TO END]")]
    Range,
    #[error("expected a term, found {0:?}")]
    Unexpected(String),
    #[error("expected a value after {0:?}")]
    Missing(String),
    #[error("unsupported wildcard in {0:?}: only * at the end of a word is supported")]
    Wildcard(String),
    #[error("fuzzy and proximity searches (~) are not supported")]
    Fuzzy,
    #[error("local parameters are not supported")]
    LocalParameters,
}

/// A query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Expression {
    /// `*:*`.
    Everything,
    /// A value in the given field, or in any field.
    Term(Option<String>, Value),
    /// All of these.
    All(Vec<Self>),
    /// At least one of these.
    Any(Vec<Self>),
    /// Not this.
    Not(Box<Self>),
}

/// The value that a field must have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Value {
    /// A literal word.
    Word(String),
    /// A quoted phrase.
    Phrase(String),
    /// A prefix of a word.
    Beginning(String),
    /// Any value.
    Anything,
    /// A range.
    Range(RangeBound, RangeBound),
}

/// A bound of a range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RangeBound {
    /// The value, or `None` if the range is unbounded on this side.
    pub(crate) value: Option<String>,
    /// Whether the value itself belongs to the range.
    pub(crate) inclusive: bool,
}

/// Parses a query. Returns `None` if it is blank.
pub(crate) fn parse(text: &str) -> Result<Option<Expression>, LuceneError> {
    if text.len() > QUERY_BYTES_MAX {
        return Err(LuceneError::TooLong);
    }
    if text.trim_start().starts_with("{!") {
        return Err(LuceneError::LocalParameters);
    }

    let tokens = Lexer { chars: text.chars().peekable() }.tokens()?;
    if tokens.is_empty() {
        return Ok(None);
    }
    let terms = tokens.iter().filter(|token| token.is_value()).count();
    if terms > TERMS_MAX {
        return Err(LuceneError::TooManyTerms);
    }

    let mut parser = Parser { tokens: tokens.into_iter().peekable(), depth: 0 };
    let expression = parser.disjunction(None)?;
    match parser.tokens.next() {
        None => Ok(Some(expression)),
        Some(token) => Err(LuceneError::Unexpected(token.describe())),
    }
}

/// A token of a query.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Token {
    Open,
    Close,
    And,
    Or,
    Not,
    Must,
    Field(String),
    Value(Value),
    /// `*`, which matches any value.
    Star,
}

impl Token {
    const fn is_value(&self) -> bool {
        matches!(self, Self::Value(_) | Self::Star)
    }

    fn describe(&self) -> String {
        match self {
            Self::Open => "(".to_owned(),
            Self::Close => ")".to_owned(),
            Self::And => "AND".to_owned(),
            Self::Or => "OR".to_owned(),
            Self::Not => "NOT".to_owned(),
            Self::Must => "+".to_owned(),
            Self::Star => "*".to_owned(),
            Self::Field(name) => format!("{name}:"),
            Self::Value(Value::Word(text) | Value::Phrase(text) | Value::Beginning(text)) => {
                text.chars().filter(|c| !c.is_control()).take(40).collect()
            }
            Self::Value(Value::Anything | Value::Range(..)) => "a range".to_owned(),
        }
    }
}

struct Lexer<'a> {
    chars: Peekable<Chars<'a>>,
}

impl Lexer<'_> {
    fn tokens(mut self) -> Result<Vec<Token>, LuceneError> {
        let mut tokens: Vec<Token> = Vec::new();
        while let Some(&c) = self.chars.peek() {
            if c.is_whitespace() {
                self.chars.next();
                continue;
            }

            let can_boost =
                || tokens.last().is_some_and(|last| last.is_value() || *last == Token::Close);
            let token = match c {
                '(' => self.consume_as(Token::Open),
                ')' => self.consume_as(Token::Close),
                '+' => self.consume_as(Token::Must),
                '-' | '!' => self.consume_as(Token::Not),
                '"' => Token::Value(Value::Phrase(self.read_phrase()?)),
                '[' | '{' => Token::Value(self.read_range()?),
                '&' | '|' => self.binary_operator(c)?,
                '^' if can_boost() => {
                    self.skip_boost()?;
                    continue;
                }
                '~' => return Err(LuceneError::Fuzzy),
                ':' | ']' | '}' | '^' => return Err(LuceneError::Unexpected(c.to_string())),
                _ => self.read_word()?,
            };
            tokens.push(token);
        }
        Ok(tokens)
    }

    fn consume_as(&mut self, token: Token) -> Token {
        self.chars.next();
        token
    }

    /// Reads `&&` or `||`. A single `&` or `|` cannot start a token.
    fn binary_operator(&mut self, c: char) -> Result<Token, LuceneError> {
        self.chars.next();
        if self.chars.next_if_eq(&c).is_none() {
            return Err(LuceneError::Unexpected(c.to_string()));
        }
        Ok(if c == '&' { Token::And } else { Token::Or })
    }

    fn read_phrase(&mut self) -> Result<String, LuceneError> {
        self.chars.next();
        let mut text = String::new();
        loop {
            match self.chars.next().ok_or(LuceneError::Quote)? {
                '"' => return Ok(text),
                '\\' => text.push(self.chars.next().ok_or(LuceneError::Quote)?),
                c => text.push(c),
            }
        }
    }

    /// Skips a boost such as `^4`, which affects only the ranking and not which entries match.
    fn skip_boost(&mut self) -> Result<(), LuceneError> {
        self.chars.next();
        let mut digits = 0;
        while self.chars.next_if(|c| c.is_ascii_digit() || *c == '.').is_some() {
            digits += 1;
        }
        if digits == 0 { Err(LuceneError::Missing("^".to_owned())) } else { Ok(()) }
    }

    /// Reads a range such as `[a TO b}`. A bracket includes its bound, a brace excludes it, and `*`
    /// leaves that end open.
    fn read_range(&mut self) -> Result<Value, LuceneError> {
        // The form is `[a TO b]`. A brace instead of a bracket excludes that bound.
        let opening = self.chars.next();
        let from = self.range_word()?;
        if self.range_word()?.as_deref() != Some("TO") {
            return Err(LuceneError::Range);
        }
        let to = self.range_word()?;
        self.skip_whitespace();
        let Some(closing @ (']' | '}')) = self.chars.next() else { return Err(LuceneError::Range) };

        let (Some(from), Some(to)) = (from, to) else { return Err(LuceneError::Range) };
        let unless_open = |text: String| (text != "*").then_some(text);
        Ok(Value::Range(
            RangeBound { value: unless_open(from), inclusive: opening == Some('[') },
            RangeBound { value: unless_open(to), inclusive: closing == ']' },
        ))
    }

    fn skip_whitespace(&mut self) {
        while self.chars.next_if(|c| c.is_whitespace()).is_some() {}
    }

    /// Reads one word within a range.
    fn range_word(&mut self) -> Result<Option<String>, LuceneError> {
        self.skip_whitespace();
        if self.chars.peek() == Some(&'"') {
            return self.read_phrase().map(Some);
        }
        let mut text = String::new();
        while let Some(c) = self.chars.next_if(|c| !c.is_whitespace() && !matches!(c, ']' | '}')) {
            if c == '\\' {
                text.extend(self.chars.next());
            } else {
                text.push(c);
            }
        }
        Ok((!text.is_empty()).then_some(text))
    }

    /// Reads a word, or a field name if a colon follows.
    fn read_word(&mut self) -> Result<Token, LuceneError> {
        // Wildcards are counted, and are not part of the text. Only one, at the end, is supported.
        let mut text = String::new();
        let mut stars = 0;
        let mut ends_in_star = false;
        let mut has_escape = false;

        while let Some(&c) = self.chars.peek() {
            if ends_word(c) {
                break;
            }
            if c == ':' {
                return Ok(self.finish_field_name(text));
            }

            self.chars.next();
            ends_in_star = c == '*';
            match c {
                '\\' => {
                    let next = self.chars.next();
                    text.push(next.ok_or_else(|| LuceneError::Missing("\\".to_owned()))?);
                    has_escape = true;
                }
                '?' => return Err(LuceneError::Wildcard(format!("{text}?"))),
                '*' => stars += 1,
                c if stars > 0 => return Err(LuceneError::Wildcard(format!("{text}*{c}"))),
                c => text.push(c),
            }
        }

        Ok(match (text.as_str(), stars) {
            ("AND", 0) if !has_escape => Token::And,
            ("OR", 0) if !has_escape => Token::Or,
            ("NOT", 0) if !has_escape => Token::Not,
            ("", 1) => Token::Star,
            (_, 0) => Token::Value(Value::Word(text)),
            (_, 1) if ends_in_star && !text.is_empty() => Token::Value(Value::Beginning(text)),
            _ => return Err(LuceneError::Wildcard(format!("{text}**"))),
        })
    }

    fn finish_field_name(&mut self, name: String) -> Token {
        self.chars.next();
        Token::Field(if name.is_empty() { "*".to_owned() } else { name })
    }
}

const fn ends_word(c: char) -> bool {
    c.is_whitespace() || matches!(c, '(' | ')' | '"' | '[' | ']' | '{' | '}' | '^' | '~')
}

struct Parser<I: Iterator<Item = Token>> {
    tokens: Peekable<I>,
    depth: usize,
}

impl<I: Iterator<Item = Token>> Parser<I> {
    /// Parses operands that are joined by OR.
    fn disjunction(&mut self, field: Option<&str>) -> Result<Expression, LuceneError> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(LuceneError::TooDeep);
        }
        let mut alternatives = vec![self.conjunction(field)?];
        while self.tokens.next_if_eq(&Token::Or).is_some() {
            alternatives.push(self.conjunction(field)?);
        }
        self.depth -= 1;
        Ok(combine(alternatives, Expression::Any))
    }

    /// Parses operands that are adjacent or joined by AND.
    fn conjunction(&mut self, field: Option<&str>) -> Result<Expression, LuceneError> {
        let mut all = vec![self.unary(field)?];
        while !matches!(self.tokens.peek(), None | Some(Token::Or | Token::Close)) {
            self.tokens.next_if_eq(&Token::And);
            all.push(self.unary(field)?);
        }
        Ok(combine(all, Expression::All))
    }

    /// Parses a term with its prefix operators (`+`, `-` and NOT).
    fn unary(&mut self, field: Option<&str>) -> Result<Expression, LuceneError> {
        let mut is_negated = false;
        while let Some(sign) =
            self.tokens.next_if(|token| matches!(token, Token::Not | Token::Must))
        {
            is_negated ^= sign == Token::Not;
        }
        let term = self.term(field)?;
        Ok(if is_negated { Expression::Not(Box::new(term)) } else { term })
    }

    /// Parses a value or a group. `field` is the name that applies to it, as in `field:(a OR b)`.
    fn term(&mut self, field: Option<&str>) -> Result<Expression, LuceneError> {
        let missing = || LuceneError::Missing(field.unwrap_or("an operator").to_owned());
        match self.tokens.next().ok_or_else(missing)? {
            Token::Open => {
                let group = self.disjunction(field)?;
                self.tokens.next_if_eq(&Token::Close).ok_or(LuceneError::Unclosed)?;
                Ok(group)
            }
            Token::Field(name) if field.is_none() => self.field_value(&name),
            Token::Value(value) => Ok(Expression::Term(field.map(str::to_owned), value)),
            Token::Star => Ok(match field {
                None => Expression::Everything,
                Some(field) => Expression::Term(Some(field.to_owned()), Value::Anything),
            }),
            other => Err(LuceneError::Unexpected(other.describe())),
        }
    }

    /// Parses the value after `field:`.
    fn field_value(&mut self, field: &str) -> Result<Expression, LuceneError> {
        if field != "*" {
            return self.unary(Some(field));
        }
        match self.tokens.next() {
            Some(Token::Star) => Ok(Expression::Everything),
            Some(other) => Err(LuceneError::Unexpected(other.describe())),
            None => Err(LuceneError::Missing("*:".to_owned())),
        }
    }
}

/// Returns a single expression unchanged, and combines several with `join`.
fn combine(operands: Vec<Expression>, join: fn(Vec<Expression>) -> Expression) -> Expression {
    match <[Expression; 1]>::try_from(operands) {
        Ok([only]) => only,
        Err(several) => join(several),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Formats an expression as an S-expression.
    fn s_expression(expression: &Expression) -> String {
        let list =
            |list: &[Expression]| list.iter().map(s_expression).collect::<Vec<_>>().join(" ");
        match expression {
            Expression::Everything => "*".to_owned(),
            Expression::Term(field, value) => {
                let field = field.as_ref().map_or(String::new(), |field| format!("{field}="));
                match value {
                    Value::Word(text) => format!("{field}{text}"),
                    Value::Phrase(text) => format!("{field}'{text}'"),
                    Value::Beginning(text) => format!("{field}{text}…"),
                    Value::Anything => format!("{field}…"),
                    Value::Range(from, to) => {
                        let end = |end: &RangeBound| end.value.clone().unwrap_or_default();
                        let signs = (
                            if from.inclusive { '[' } else { '{' },
                            if to.inclusive { ']' } else { '}' },
                        );
                        format!("{field}{}{}..{}{}", signs.0, end(from), end(to), signs.1)
                    }
                }
            }
            Expression::All(all) => format!("(and {})", list(all)),
            Expression::Any(any) => format!("(or {})", list(any)),
            Expression::Not(not) => format!("(not {})", s_expression(not)),
        }
    }

    fn parse_to_s_expression(text: &str) -> String {
        s_expression(&parse(text).unwrap().unwrap())
    }

    #[test]
    fn boolean_operators_are_parsed() {
        for (query, tree) in [
            ("luft vatten", "(and luft vatten)"),
            ("luft AND vatten OR mark", "(or (and luft vatten) mark)"),
            ("luft && (vatten || mark)", "(and luft (or vatten mark))"),
            ("NOT luft", "(not luft)"),
            ("!luft", "(not luft)"),
            ("- -luft", "luft"),
        ] {
            assert_eq!(parse_to_s_expression(query), tree, "{query}");
        }
    }

    #[test]
    fn a_field_applies_to_the_term_or_group_after_it() {
        for (query, tree) in [
            ("(groups:a OR groups:b)", "(or groups=a groups=b)"),
            (
                "groups:(a OR b) -organization:x",
                "(and (or groups=a groups=b) (not organization=x))",
            ),
            (
                "+capacity:public +state:(active OR draft)",
                "(and capacity=public (or state=active state=draft))",
            ),
            ("tags: \"x y\"", "tags='x y'"),
            ("tags:-x", "(not tags=x)"),
            ("title:(luft -vatten)", "(and title=luft (not title=vatten))"),
        ] {
            assert_eq!(parse_to_s_expression(query), tree, "{query}");
        }
    }

    #[test]
    fn wildcards_and_ranges_are_parsed() {
        for (query, tree) in [
            ("*:*", "*"),
            ("*", "*"),
            ("tags:*", "tags=…"),
            ("\"luft i stad\" title:mark*", "(and 'luft i stad' title=mark…)"),
            ("tags:[* TO *]", "tags=[..]"),
            (
                "metadata_modified:[2026-01-01T00:00:00Z TO *]",
                "metadata_modified=[2026-01-01T00:00:00Z..]",
            ),
            ("m:{NOW-1DAY TO \"2026-01-01T00:00:00Z\"]", "m={NOW-1DAY..2026-01-01T00:00:00Z]"),
        ] {
            assert_eq!(parse_to_s_expression(query), tree, "{query}");
        }
    }

    #[test]
    fn text_that_only_looks_like_syntax_is_a_plain_term() {
        for (query, tree) in [
            ("tags:\"x \\\" y\"", "tags='x \" y'"),
            ("tags:a\\:b", "tags=a:b"),
            ("\\AND", "AND"),
            ("and or", "(and and or)"),
            ("gtfs-rt 3-4", "(and gtfs-rt 3-4)"),
        ] {
            assert_eq!(parse_to_s_expression(query), tree, "{query}");
        }
    }

    #[test]
    fn boosts_are_ignored() {
        assert_eq!(parse_to_s_expression("luft^4 vatten^0.5"), "(and luft vatten)");
    }

    #[test]
    fn a_blank_query_has_no_expression() {
        assert_eq!(parse("  "), Ok(None));
    }

    #[test]
    fn unsupported_syntax_is_rejected() {
        for text in [
            "(luft",
            "luft)",
            "luft AND",
            "OR luft",
            "AND",
            "\"luft",
            "title:",
            "title:)",
            "[a TO",
            "m:[a b c]",
            "l*ft",
            "l?ft",
            "**",
            "luft~2",
            "\"a b\"~3",
            "{!term f=x}y",
            "a:b:c",
            ":x",
            "()",
            "^2",
            "luft^",
            "&",
            "luft \\",
            "-",
            "*:x",
            "m:[a TO b",
        ] {
            assert!(parse(text).is_err(), "{text}: {:?}", parse(text));
        }
    }

    #[test]
    fn the_size_of_a_query_is_limited() {
        assert_eq!(parse(&"(".repeat(100)), Err(LuceneError::TooDeep));
        assert_eq!(parse(&"a ".repeat(TERMS_MAX + 1)), Err(LuceneError::TooManyTerms));
        assert_eq!(parse(&"a".repeat(QUERY_BYTES_MAX + 1)), Err(LuceneError::TooLong));
    }
}
