//! Parses a query as people write it.
//!
//! The engine would lower the case of unquoted names, but files have columns such as `Belopp` and `År`.
//! A name therefore matches in any case here, unless another matches exactly.

use std::collections::{HashMap, HashSet};

use datafusion::common::Result;
use datafusion::sql::parser::Statement;
use datafusion::sql::sqlparser::ast::{self, Expr, SelectItem, SetExpr};
use datafusion::sql::sqlparser::dialect::GenericDialect;
use datafusion::sql::sqlparser::parser::{Parser, ParserError};
use datafusion::sql::sqlparser::tokenizer::{Token, Tokenizer};
use dela_tables::TableFile;
use dela_tables::sql::typed_columns;

use crate::error::not_a_query;

/// The functions of other engines that this one has as `date_part`.
const DATE_PARTS: [&str; 6] = ["year", "quarter", "month", "week", "day", "hour"];

/// Returns the query, and the text of each of its first columns that is computed and has no name.
pub(crate) fn query(
    sql: &str,
    tables: &[(String, TableFile)],
) -> Result<(Statement, Vec<Option<String>>)> {
    let columns =
        tables.iter().flat_map(|(_, table)| typed_columns(table.fields())).map(|it| it.name);
    let known: Vec<String> = tables.iter().map(|(name, _)| name.clone()).chain(columns).collect();
    let exact: HashSet<&String> = known.iter().collect();
    let mut spellings: HashMap<String, String> =
        known.iter().rev().map(|it| (it.to_lowercase(), it.clone())).collect();
    let mut tokens =
        Tokenizer::new(&GenericDialect, sql).tokenize_with_location().map_err(ParserError::from)?;
    tokens.retain(|it| !matches!(it.token, Token::Whitespace(_)));
    let begins_query = |token: &Token| {
        ["select", "with", "from", "values", "("].contains(&&*token.to_string().to_lowercase())
    };
    if !tokens.first().is_some_and(|it| begins_query(&it.token)) {
        return Err(not_a_query());
    }
    for token in &mut tokens {
        if let Token::Word(word) = &mut token.token
            && !exact.contains(&word.value)
        {
            let spelling =
                spellings.entry(word.value.to_lowercase()).or_insert_with(|| word.value.clone());
            word.value.clone_from(spelling);
        }
    }
    let statements =
        Parser::new(&GenericDialect).with_tokens_with_locations(tokens).parse_statements()?;
    let Ok([ast::Statement::Query(mut query)]) = <[_; 1]>::try_from(statements) else {
        return Err(not_a_query());
    };
    let names = names(&query.body);
    _ = ast::visit_expressions_mut(&mut query, |expression| {
        name_date_part(expression);
        core::ops::ControlFlow::<()>::Continue(())
    });
    Ok((Statement::Statement(Box::new(ast::Statement::Query(query))), names))
}

/// Rewrites `year(x)` as `date_part('year', x)`.
fn name_date_part(expression: &mut Expr) {
    if let Expr::Function(ast::Function { name, args: ast::FunctionArguments::List(list), .. }) =
        expression
        && let Some(part) =
            DATE_PARTS.into_iter().find(|it| name.to_string().eq_ignore_ascii_case(it))
    {
        *name = vec![ast::Ident::new("date_part")].into();
        let part = Expr::value(ast::Value::SingleQuotedString(part.to_owned()));
        list.args.insert(0, ast::FunctionArg::Unnamed(part.into()));
    }
}

fn names(body: &SetExpr) -> Vec<Option<String>> {
    let name = |item: &SelectItem| match item {
        SelectItem::ExprWithAlias { alias, .. } => Some(Some(alias.value.clone())),
        SelectItem::UnnamedExpr(Expr::Identifier(_) | Expr::CompoundIdentifier(_)) => Some(None),
        SelectItem::UnnamedExpr(computed) => Some(Some(computed.to_string())),
        _ => None,
    };
    match body {
        SetExpr::Select(select) => select.projection.iter().map_while(name).collect(),
        SetExpr::SetOperation { left, .. } => names(left),
        _ => Vec::new(),
    }
}
