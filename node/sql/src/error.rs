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
    external(suggest_other_form(form, instead))
}

/// Refuses a form and suggests another. A spaced slash in either becomes "or" in each language.
fn suggest_other_form(form: &str, instead: &str) -> SqlError {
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
fn explain_unsupported_form(message: &str) -> Option<SqlError> {
    if let Some(after_quote) = message.strip_prefix("Invalid function '")
        && let Some((name, _)) = after_quote.split_once('\'')
    {
        return Some(unknown_function(name));
    }
    let (_, form, instead) =
        OTHER_FORMS.iter().find(|(fragment, ..)| message.contains(fragment))?;
    Some(suggest_other_form(form, instead))
}

fn unknown_function(name: &str) -> SqlError {
    let is_in_name = |fragments: &str| fragments.split(' ').any(|fragment| name.contains(fragment));
    if let Some((_, instead)) = OTHER_FUNCTIONS.iter().find(|(fragments, _)| is_in_name(fragments))
    {
        return suggest_other_form(&format!("{name}()"), instead);
    }
    SqlError::new(
        [
            &format!("Det finns ingen funktion {name:.60}()."), // typos: svenska
            &format!("there is no function {name:.60}()"),
        ],
        [
            "Kontrollera stavningen. De vanliga funktionerna heter som i PostgreSQL.",
            "check its spelling; the common functions have the names that PostgreSQL uses",
        ],
    )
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
    let mut explained =
        explain_unsupported_form(text).unwrap_or_else(|| describe(root, text, tables));
    explained.place = parse_location(location).or_else(|| span_start(error));
    explained
}

/// Parses the end of `at Line: 1, Column: 8` into the line and the column.
fn parse_location(location: &str) -> Option<(u32, u32)> {
    let (line, column) = location.split_once(", Column: ")?;
    Some((line.parse().ok()?, column.parse().ok()?))
}

/// Returns the line and the column at which an error's span starts.
fn span_start(error: &DataFusionError) -> Option<(u32, u32)> {
    let start = error.diagnostic()?.span?.start;
    Some((start.line.try_into().ok()?, start.column.try_into().ok()?))
}

fn describe(error: &DataFusionError, text: &str, tables: &[(String, TableFile)]) -> SqlError {
    if let DataFusionError::SchemaError(error, _) = error
        && let SchemaError::FieldNotFound { field, valid_fields } = &**error
    {
        let name = field.flat_name();
        let all = list_identifiers(valid_fields.iter().map(|field| &field.name));
        return SqlError::new(
            [&format!("Det finns ingen kolumn ”{name}”."), &format!("there is no column “{name}”")],
            [
                &format!("Text skrivs inom 'enkla' citattecken. Kolumnerna är: {all}"),
                &format!("text needs 'single' quotes; the columns are: {all}"),
            ],
        );
    }

    if let Some(name) = missing_table_name(text) {
        let all = list_identifiers(tables.iter().map(|(name, _)| name));
        return SqlError::new(
            [&format!("Det finns ingen tabell ”{name}”."), &format!("there is no table “{name}”")],
            [
                &format!("En fråga kan bara läsa de tabeller som lagts till: {all}"),
                &format!("a query can read only the tables that are added to it: {all}"),
            ],
        );
    }

    if let Some((name, types)) = mismatched_call(text) {
        return wrong_types(name, types);
    }

    if text.contains("is out of range Int64") {
        return SqlError::new(
            ["Ett heltal är för stort.", "a whole number is too large"],
            [
                "Räkna med CAST(… AS DECIMAL(38, 0)) för tal över 9 × 10¹⁸.",
                "use CAST(… AS DECIMAL(38, 0)) for numbers above 9 × 10¹⁸",
            ],
        );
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

/// Returns the name in the message `table 'NAME' not found`.
fn missing_table_name(message: &str) -> Option<&str> {
    let quoted = message.strip_prefix("table ")?.strip_suffix("' not found")?;
    let (_, qualified_name) = quoted.split_once('\'')?;
    Some(qualified_name.trim_start_matches("datafusion.public."))
}

/// Returns the function's name and the types in a message about a call that fits no signature.
fn mismatched_call(message: &str) -> Option<(&str, &str)> {
    let (_, call) =
        message.split_once("No function matches the given name and argument types '")?;
    call.split(")'").next()?.split_once('(')
}

fn list_identifiers<'a>(names: impl Iterator<Item = &'a String>) -> String {
    let names: Vec<String> = names.map(|name| identifier(name)).collect();
    if names.is_empty() { "–".to_owned() } else { shortened(&names.join(", ")) }
}

fn shortened(text: &str) -> String {
    format!("{text:.CHARS_MAX$}{}", if text.chars().count() > CHARS_MAX { "…" } else { "" })
}
