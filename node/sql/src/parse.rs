//! Parses a query as people write it.
//!
//! The engine would lower the case of unquoted names, but files have columns such as `Belopp` and `År`.
//! Each name therefore gets one spelling, in the query and in all its tables.

use std::collections::{HashMap, HashSet};

use datafusion::common::Result;
use datafusion::sql::sqlparser::ast::{Expr, Query, SelectItem, SetExpr, Statement};
use datafusion::sql::sqlparser::dialect::{Dialect, GenericDialect, PostgreSqlDialect};
use datafusion::sql::sqlparser::keywords::Keyword;
use datafusion::sql::sqlparser::parser::{Parser, ParserError};
use datafusion::sql::sqlparser::tokenizer::{Token, Tokenizer};
use dela_tables::TableFile;
use dela_tables::sql::typed_columns;

use crate::error::not_a_query;

/// The spellings of the names of tables and columns.
#[derive(Debug, Clone, Default)]
pub(crate) struct Names {
    /// By the name in lower case.
    spellings: HashMap<String, String>,
    /// The names that keep their own spelling.
    exact: HashSet<String>,
}

impl Names {
    /// Returns the ways to read names, the preferred one first. Letter case only tells apart the columns
    /// of one table, unless a query is ambiguous without it.
    pub(crate) fn readings(tables: &[(String, TableFile)]) -> (Self, Option<Self>) {
        let columns = |table: &TableFile| {
            typed_columns(table.fields()).into_iter().map(|column| column.name).collect()
        };
        let mut scopes: Vec<Vec<String>> = tables.iter().map(|(_, table)| columns(table)).collect();
        scopes.push(tables.iter().map(|(name, _)| name.clone()).collect());

        // A name has the spelling of its first occurrence, unless two in one scope differ only in case.
        let mut names = Self::default();
        for scope in &scopes {
            let mut seen = HashMap::new();
            for name in scope {
                names.spellings.entry(name.to_lowercase()).or_insert_with(|| name.clone());
                if let Some(other) = seen.insert(name.to_lowercase(), name) {
                    names.exact.extend([name.clone(), other.clone()]);
                }
            }
        }

        // If any name has several spellings, a second reading keeps them all apart.
        let exact: HashSet<String> = scopes.into_iter().flatten().collect();
        let has_several_spellings = exact.len() > names.spellings.len();
        let case_sensitive = has_several_spellings.then(|| Self { exact, ..names.clone() });
        (names, case_sensitive)
    }

    pub(crate) fn spelling(&self, name: &str) -> String {
        if self.exact.contains(name) {
            return name.to_owned();
        }
        self.spellings.get(&name.to_lowercase()).map_or(name, String::as_str).to_owned()
    }
}

/// Parses a query by PostgreSQL's grammar, or else by the engine's wider one.
pub(crate) fn query(sql: &str, names: &Names) -> Result<Box<Query>> {
    let mut tokens =
        Tokenizer::new(&GenericDialect, sql).tokenize_with_location().map_err(ParserError::from)?;
    tokens.retain(|located| !matches!(located.token, Token::Whitespace(_)));
    let begins_query = |token: &Token| {
        ["select", "with", "from", "values", "("].contains(&&*token.to_string().to_lowercase())
    };
    if !tokens.first().is_some_and(|first| begins_query(&first.token)) {
        return Err(not_a_query());
    }

    let mut names = names.clone();
    for token in &mut tokens {
        if let Token::Word(word) = &mut token.token {
            // A name that no table has keeps the spelling of its first occurrence.
            names.spellings.entry(word.value.to_lowercase()).or_insert_with(|| word.value.clone());
            word.value = names.spelling(&word.value);
            if word.keyword == Keyword::MEMBER {
                word.keyword = Keyword::NoKeyword;
            }
        }
    }

    let parse = |dialect: &dyn Dialect| {
        Parser::new(dialect).with_tokens_with_locations(tokens.clone()).parse_statements()
    };
    let statements = parse(&PostgreSqlDialect {}).or_else(|_| parse(&GenericDialect))?;
    match <[_; 1]>::try_from(statements) {
        Ok([Statement::Query(query)]) => Ok(query),
        _ => Err(not_a_query()),
    }
}

/// Returns the heading of each of a result's `count` columns, if it has an alias or is computed.
pub(crate) fn headings(body: &SetExpr, count: usize) -> Vec<Option<String>> {
    let is_single_column = |item: &&SelectItem| {
        matches!(item, SelectItem::ExprWithAlias { .. } | SelectItem::UnnamedExpr(_))
    };
    match body {
        SetExpr::Select(select) => {
            // A wildcard stands for an unknown number of columns, so only those before the first
            // wildcard and after the last have known positions.
            let items = || select.projection.iter();
            let trailing: Vec<_> =
                items().rev().take_while(is_single_column).map(heading).collect();
            let mut headings: Vec<_> = items().take_while(is_single_column).map(heading).collect();
            headings.resize(count.saturating_sub(trailing.len()), None);
            headings.extend(trailing.into_iter().rev());
            headings
        }
        SetExpr::SetOperation { left, .. } => headings(left, count),
        SetExpr::Query(query) => headings(&query.body, count),
        _ => vec![None; count],
    }
}

/// Returns a column's alias, or else its expression if it is computed.
fn heading(item: &SelectItem) -> Option<String> {
    match item {
        SelectItem::ExprWithAlias { alias, .. } => Some(alias.value.clone()),
        SelectItem::UnnamedExpr(Expr::Identifier(_) | Expr::CompoundIdentifier(_)) => None,
        SelectItem::UnnamedExpr(computed) => Some(computed.to_string()),
        _ => None,
    }
}
