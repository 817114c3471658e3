//! Turns the engine's errors into refusals with a hint and a place in the query.

use datafusion::common::{DataFusionError, SchemaError};
use datafusion::sql::sqlparser::parser::ParserError;
use dela_tables::sql::{SqlError, identifier};
use dela_tables::{QueryError, TableFile};

/// The most characters of a message or a hint. The engine may quote a whole plan.
const CHARS_MAX: usize = 600;

/// Parts of the names of functions that do not exist here, and the forms to use.
const OTHER_FUNCTIONS: [(&str, &str); 9] = [
    ("array split", "split_part(x, ',', 1) / string_agg(x, ',')"),
    ("regexp", "substring(x FROM 'pattern') / regexp_replace(x, 'pattern', '')"),
    ("series", "(VALUES (1), (2), (3)) AS t(n)"),
    ("tsquery tsvector", "x ILIKE '%word%'"),
    ("dateadd date_add date_sub interval", "x + 3 * INTERVAL '1 day'"),
    ("to_number", "CAST(replace(x, ',', '.') AS NUMERIC)"),
    ("group_concat listagg", "string_agg(x, ', ')"),
    ("dayname monthname weekday dayof", "to_char(x, 'FMDay') / extract(isodow FROM x)"),
    ("format printf", "concat(x, y) / to_char(x, 'FM990D00')"),
];

/// Parts of the engine's messages, the forms that cause them, and the forms to use.
const OTHER_FORMS: [(&str, &str, &str); 3] = [
    ("GetFieldAccess", "x[1]", "split_part(x, ',', 1) / substring(x FROM 'pattern')"),
    (
        "logical expression OuterReference",
        "LATERAL (… LIMIT n)",
        "JOIN … QUALIFY row_number() OVER (PARTITION BY …) <= n",
    ),
    (
        "does not support logical expression",
        "SELECT (SELECT … WHERE outer.x …)",
        "LEFT JOIN (SELECT … GROUP BY …)",
    ),
];

pub(crate) fn external(error: impl std::error::Error + Send + Sync + 'static) -> DataFusionError {
    DataFusionError::External(Box::new(error))
}

pub(crate) fn not_a_query() -> DataFusionError {
    external(SqlError::new(
        [
            "Bara en enda fråga som läser data kan köras.",
            "only a single query that reads data can be run",
        ],
        ["Börja med SELECT eller WITH.", "begin with SELECT or WITH"],
    ))
}

/// Refuses a form of SQL, and names the one to use.
pub(crate) fn unsupported(form: &str, instead: &str) -> DataFusionError {
    external(replaced(form, instead))
}

/// Refuses a form and suggests another. A spaced slash in either becomes "or" in each language.
fn replaced(form: &str, instead: &str) -> SqlError {
    let joined = |text: &str, word| shortened(&text.replace(" / ", word));
    SqlError::new(
        [
            &format!("{} stöds inte.", joined(form, " eller ")),
            &format!("{} is not supported", joined(form, " or ")),
        ],
        [
            &format!("Använd {}", joined(instead, " eller ")),
            &format!("use {}", joined(instead, " or ")),
        ],
    )
}

pub(crate) fn wrong_types(name: &str, types: &str) -> SqlError {
    let types = shortened(&types.replace("Utf8View", "text").replace("Utf8", "text"));
    SqlError::new(
        [
            &format!("{name}() kan inte ta emot dessa typer: {types}."),
            &format!("{name}() cannot take these types: {types}"),
        ],
        [
            "Omvandla värdet, till exempel med TRY_CAST(x AS DECIMAL(18, 2)).",
            "convert the value, for example with TRY_CAST(x AS DECIMAL(18, 2))",
        ],
    )
}

/// Explains the engine's messages that suggest unrelated functions or print its own structures.
fn about_form(text: &str) -> Option<SqlError> {
    if let Some((name, _)) =
        text.strip_prefix("Invalid function '").and_then(|rest| rest.split_once('\''))
    {
        let known = OTHER_FUNCTIONS
            .iter()
            .find(|(parts, _)| parts.split(' ').any(|part| name.contains(part)));
        return Some(match known {
            Some((_, instead)) => replaced(&format!("{name}()"), instead),
            None => SqlError::new(
                [
                    &format!("Det finns ingen funktion {name:.60}()."), // typos: svenska
                    &format!("there is no function {name:.60}()"),
                ],
                [
                    "Kontrollera stavningen. De vanliga funktionerna heter som i PostgreSQL.",
                    "check its spelling; the common functions have the names that PostgreSQL uses",
                ],
            ),
        });
    }

    let (_, form, instead) = OTHER_FORMS.iter().find(|(message, ..)| text.contains(message))?;
    Some(replaced(form, instead))
}

pub(crate) fn explain(error: &DataFusionError, tables: &[(String, TableFile)]) -> SqlError {
    let error = error.iter().next().unwrap_or(error);
    let root = error.find_root();
    let text = match root {
        DataFusionError::External(cause) => {
            match (cause.downcast_ref::<SqlError>(), cause.downcast_ref()) {
                (Some(explained), _) => return explained.clone(),
                (_, Some(QueryError::Refused(refusal))) => return refusal.clone().into(),
                _ => cause.to_string(),
            }
        }
        DataFusionError::SQL(cause, _) => match &**cause {
            ParserError::TokenizerError(text) | ParserError::ParserError(text) => text.clone(),
            ParserError::RecursionLimitExceeded => return SqlError::too_deep(),
        },
        other => other.message().into_owned(),
    };

    // The parser puts the position at the end of its message. Other errors may have a span.
    let (text, location) = text.rsplit_once(" at Line: ").unwrap_or((&text, ""));
    let stated = location
        .split_once(", Column: ")
        .and_then(|(line, column)| line.parse().ok().zip(column.parse().ok()));
    let start = error.diagnostic().and_then(|diagnostic| diagnostic.span).map(|span| span.start);

    let mut explained = about_form(text).unwrap_or_else(|| describe(root, text, tables));
    explained.place =
        stated.or_else(|| start?.line.try_into().ok().zip(start?.column.try_into().ok()));
    explained
}

fn describe(error: &DataFusionError, text: &str, tables: &[(String, TableFile)]) -> SqlError {
    if let DataFusionError::SchemaError(error, _) = error
        && let SchemaError::FieldNotFound { field, valid_fields } = &**error
    {
        let name = field.flat_name();
        let all = listed(valid_fields.iter().map(|field| &field.name));
        return SqlError::new(
            [&format!("Det finns ingen kolumn ”{name}”."), &format!("there is no column “{name}”")],
            [
                &format!("Text skrivs inom 'enkla' citattecken. Kolumnerna är: {all}"),
                &format!("text needs 'single' quotes; the columns are: {all}"),
            ],
        );
    }

    if let Some(rest) = text.strip_prefix("table ")
        && let Some(rest) = rest.strip_suffix("' not found")
        && let Some((_, qualified_name)) = rest.split_once('\'')
    {
        let name = qualified_name.trim_start_matches("datafusion.public.");
        let all = listed(tables.iter().map(|(name, _)| name));
        return SqlError::new(
            [&format!("Det finns ingen tabell ”{name}”."), &format!("there is no table “{name}”")],
            [
                &format!("En fråga kan bara läsa de tabeller som lagts till: {all}"),
                &format!("a query can read only the tables that are added to it: {all}"),
            ],
        );
    }

    if let Some((_, call)) =
        text.split_once("No function matches the given name and argument types '")
        && let Some((name, types)) =
            call.split(")'").next().and_then(|signature| signature.split_once('('))
    {
        return wrong_types(name, types);
    }

    if text.starts_with("Recursive CTEs") {
        return SqlError::new(
            ["Rekursiva frågor kan inte köras.", "recursive queries cannot be run"],
            ["Använd JOIN eller en fönsterfunktion.", "use a join or a window function"],
        );
    }

    let text = shortened(&text.split_whitespace().collect::<Vec<_>>().join(" "));
    SqlError::new(
        [&format!("Frågan kan inte köras: {text}"), &format!("the query cannot be run: {text}")],
        [
            "Skriv text inom 'enkla' citattecken och namn med mellanslag inom \"dubbla\". TRY_CAST byter typ.",
            "put text in 'single' quotes and names with spaces in \"double\" ones; TRY_CAST changes a type",
        ],
    )
}

fn listed<'a>(names: impl Iterator<Item = &'a String>) -> String {
    let names: Vec<String> = names.map(|name| identifier(name)).collect();
    if names.is_empty() { "–".to_owned() } else { shortened(&names.join(", ")) }
}

fn shortened(text: &str) -> String {
    format!("{text:.CHARS_MAX$}{}", if text.chars().count() > CHARS_MAX { "…" } else { "" })
}
