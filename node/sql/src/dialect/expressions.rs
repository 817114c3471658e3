//! Translates or refuses the expressions that the engine lacks or reads differently.

use datafusion::common::Result;
use datafusion::sql::sqlparser::ast::{
    BinaryOperator, CastKind, CeilFloorKind, CharacterLength, DataType, DateTimeField,
    ExactNumberInfo, Expr, Function, FunctionArg, FunctionArgExpr, FunctionArgumentClause,
    FunctionArgumentList, FunctionArguments, Ident, UnaryOperator, Value,
};

use crate::error::unsupported;

/// The functions of other engines that this one has as `date_part`.
const DATE_PARTS: [&str; 8] =
    ["year", "quarter", "month", "week", "day", "hour", "minute", "second"];

pub(super) fn number_literal(value: u64) -> Expr {
    Expr::value(Value::Number(value.to_string(), false))
}

fn text_literal(value: &str) -> Expr {
    Expr::value(Value::SingleQuotedString(value.to_owned()))
}

fn take_expression(expression: &mut Expr) -> Expr {
    core::mem::replace(expression, Expr::value(Value::Null))
}

fn argument_list(
    arguments: impl IntoIterator<Item = Expr>,
    clauses: Vec<FunctionArgumentClause>,
) -> FunctionArguments {
    let args =
        arguments.into_iter().map(|argument| FunctionArg::Unnamed(argument.into())).collect();
    FunctionArguments::List(FunctionArgumentList { duplicate_treatment: None, args, clauses })
}

fn call(name: &str, arguments: impl IntoIterator<Item = Expr>) -> Expr {
    Expr::Function(Function {
        name: vec![Ident::new(name)].into(),
        uses_odbc_syntax: false,
        parameters: FunctionArguments::None,
        args: argument_list(arguments, Vec::new()),
        within_group: Vec::new(),
        filter: None,
        null_treatment: None,
        over: None,
    })
}

/// Makes an expression the first argument of a call.
fn wrap_in_call<const N: usize>(expression: &mut Expr, name: &str, more: [Expr; N]) {
    *expression = call(name, [take_expression(expression)].into_iter().chain(more));
}

fn arguments(function: &mut Function) -> impl Iterator<Item = &mut Expr> {
    let list = if let FunctionArguments::List(list) = &mut function.args {
        &mut list.args[..]
    } else {
        &mut []
    };
    list.iter_mut().filter_map(|argument| match argument {
        FunctionArg::Unnamed(FunctionArgExpr::Expr(value)) => Some(value),
        _ => None,
    })
}

fn without_parentheses(mut expression: &mut Expr) -> &mut Expr {
    while let Expr::Nested(inner) = expression {
        expression = inner;
    }
    expression
}

/// Removes `COLLATE`. For a Swedish collation, it returns whether numbers sort by their value.
fn take_collation(expression: &mut Expr) -> Result<Option<Expr>> {
    let Expr::Collate { expr, collation } = without_parentheses(expression) else {
        return Ok(None);
    };
    let name = collation.to_string().replace('"', "").to_lowercase();
    *expression = take_expression(expr);

    // ICU's keyword `kn` sorts numbers by their value, as in `sv-u-kn`.
    let is_natural = name.contains("-kn");
    let language = name.split(['-', '_', '.']).next();
    match language {
        Some("sv" | "swedish") => Ok(Some(Expr::value(Value::Boolean(is_natural)))),
        Some("c" | "posix" | "ucs" | "default") => Ok(None),
        _ => Err(unsupported(&format!("COLLATE {name:.40}"), "COLLATE \"sv\"")),
    }
}

/// Replaces a collated text with its sort key, and returns whether it was one.
pub(super) fn replace_with_sort_key(expression: &mut Expr) -> Result<bool> {
    let Some(is_natural) = take_collation(expression)? else { return Ok(false) };
    if matches!(expression, Expr::Value(_)) {
        return Err(unsupported("ORDER BY 1 COLLATE", "ORDER BY kommun COLLATE \"sv\""));
    }
    wrap_in_call(expression, "sort_key", [is_natural]);
    Ok(true)
}

/// Compares all operands by the collation that one of them has.
fn collate_operands<const N: usize>(mut operands: [&mut Expr; N]) -> Result<()> {
    let mut collation = None;
    for operand in &mut operands {
        collation = take_collation(operand)?.or(collation);
    }
    let Some(is_natural) = collation else { return Ok(()) };
    for operand in operands {
        wrap_in_call(operand, "collation_key", [is_natural.clone()]);
    }
    Ok(())
}

/// Rewrites the forms that depend on how their parts are written.
pub(super) fn rewrite_before_operands(expression: &mut Expr) -> Result<()> {
    use BinaryOperator::{Gt, GtEq, Lt, LtEq, PGExp};
    match expression {
        Expr::BinaryOp { left, op: Gt | GtEq | Lt | LtEq, right } => {
            collate_operands([left, right])?;
        }
        Expr::Between { expr, low, high, .. } => collate_operands([expr, low, high])?,
        Expr::Function(function)
            if ["min", "max"].contains(&&*function.name.to_string().to_lowercase()) =>
        {
            let is_collated = match arguments(function).next() {
                Some(argument) => replace_with_sort_key(argument)?,
                None => false,
            };
            // The extreme sort key is turned back into its text.
            if is_collated {
                wrap_in_call(expression, "sorted_text", []);
            }
        }
        // PostgreSQL makes this 4, and mathematics makes it -4.
        Expr::UnaryOp { op: UnaryOperator::Minus, expr }
            if matches!(**expr, Expr::BinaryOp { op: PGExp, .. }) =>
        {
            return Err(unsupported("-2 ^ 2", "(-2) ^ 2 / -(2 ^ 2)"));
        }
        Expr::Collate { .. } => {
            return Err(unsupported("SELECT x COLLATE", "ORDER BY x COLLATE \"sv\""));
        }
        _ => {}
    }
    Ok(())
}

/// Rewrites an expression whose parts are rewritten.
pub(super) fn rewrite_after_operands(expression: &mut Expr) -> Result<()> {
    use BinaryOperator::{PGRegexIMatch, PGRegexMatch, PGRegexNotIMatch, PGRegexNotMatch};
    const WHOLE: CeilFloorKind = CeilFloorKind::DateTimeField(DateTimeField::NoDateTime);
    match expression {
        Expr::Cast { .. } => rewrite_cast(expression),
        Expr::Function(_) => rewrite_call(expression),
        Expr::BinaryOp { op: BinaryOperator::BitwiseXor, .. } => {
            return Err(unsupported("x ^ y", "power(x, y)"));
        }
        Expr::BinaryOp { left, op: BinaryOperator::PGExp, right } => {
            *expression = call("power", [take_expression(left), take_expression(right)]);
        }
        Expr::BinaryOp { left, op: BinaryOperator::StringConcat, right } => {
            wrap_in_call(left, "as_text", []);
            wrap_in_call(right, "as_text", []);
        }
        Expr::BinaryOp {
            op: PGRegexMatch | PGRegexIMatch | PGRegexNotMatch | PGRegexNotIMatch,
            right,
            ..
        } => widen_regex_classes(right),
        Expr::BinaryOp { left, op, right } => {
            if let Expr::Tuple(left) = &**left
                && let Expr::Tuple(right) = &**right
                && let Some(compared) = compare_rows(left, op, right)
            {
                *expression = compared;
            }
        }
        Expr::UnaryOp { op: UnaryOperator::PGSquareRoot, expr } => {
            *expression = call("sqrt", [take_expression(expr)]);
        }
        Expr::UnaryOp { op: UnaryOperator::PGCubeRoot, expr } => {
            *expression = call("cbrt", [take_expression(expr)]);
        }
        Expr::UnaryOp { op: UnaryOperator::PGAbs, expr } => {
            *expression = call("abs", [take_expression(expr)]);
        }
        Expr::Like { expr, .. } | Expr::ILike { expr, .. } => wrap_in_call(expr, "as_text", []),
        Expr::Extract { field, expr, .. } => {
            *expression = call(
                "date_part",
                [text_literal(field.to_string().trim_matches('\'')), take_expression(expr)],
            );
        }
        Expr::Substring { expr, substring_from, substring_for, .. } => {
            let from = substring_from.take().map_or_else(|| number_literal(1), |from| *from);
            *expression = call(
                "substr",
                [take_expression(expr), from]
                    .into_iter()
                    .chain(substring_for.take().map(|length| *length)),
            );
        }
        Expr::Floor { expr, field: WHOLE } => *expression = call("floor", [take_expression(expr)]),
        Expr::Ceil { expr, field: WHOLE } => *expression = call("ceil", [take_expression(expr)]),
        Expr::Array(_) => {
            return Err(unsupported("ARRAY[…]", "IN (1, 2) / (VALUES (1), (2)) AS t(n)"));
        }
        _ => {}
    }
    Ok(())
}

/// Makes the classes in a regular expression include å, ä and ö. The engine's have only ASCII.
fn widen_regex_classes(pattern: &mut Expr) {
    if let Expr::Value(literal) = pattern
        && let Value::SingleQuotedString(text) = &mut literal.value
    {
        for (class, letters) in [
            ("[:alpha:]", r"\pL"),
            ("[:alnum:]", r"\pL0-9"),
            ("[:upper:]", r"\p{Lu}"),
            ("[:lower:]", r"\p{Ll}"),
        ] {
            *text = text.replace(class, letters);
        }
    }
}

/// Compares two rows by their values in turn, because the engine would order `NULL` as a value.
fn compare_rows(left: &[Expr], operator: &BinaryOperator, right: &[Expr]) -> Option<Expr> {
    use BinaryOperator::{And, Eq, Gt, GtEq, Lt, LtEq, NotEq, Or};
    let binary =
        |left, op, right| Expr::BinaryOp { left: Box::new(left), op, right: Box::new(right) };

    let (left_first, left_rest) = left.split_first()?;
    let (right_first, right_rest) = right.split_first()?;
    let compare_first = |operator| binary(left_first.clone(), operator, right_first.clone());
    if left_rest.is_empty() && right_rest.is_empty() {
        return Some(compare_first(operator.clone()));
    }

    // `(a, b) < (x, y)` becomes `a < x OR (a = x AND b < y)`.
    let compare_rest = compare_rows(left_rest, operator, right_rest)?;
    Some(match operator {
        Eq => binary(compare_first(Eq), And, compare_rest),
        NotEq => binary(compare_first(NotEq), Or, compare_rest),
        Gt | GtEq => binary(compare_first(Gt), Or, binary(compare_first(Eq), And, compare_rest)),
        Lt | LtEq => binary(compare_first(Lt), Or, binary(compare_first(Eq), And, compare_rest)),
        _ => return None,
    })
}

fn rewrite_cast(expression: &mut Expr) {
    use DataType as Type;
    let Expr::Cast { kind, expr, data_type, .. } = expression else { return };
    match data_type.clone() {
        Type::SmallInt(_)
        | Type::Int(_)
        | Type::Integer(_)
        | Type::BigInt(_)
        | Type::Int2(_)
        | Type::Int4(_)
        | Type::Int8(_) => {
            // Products of shorter integers would wrap around.
            *data_type = Type::BigInt(None);
            if let Expr::BinaryOp { left, op: BinaryOperator::Divide, right } =
                without_parentheses(expr)
            {
                **expr = call("whole_quotient", [take_expression(left), take_expression(right)]);
            } else if !is_integer_literal(expr) {
                wrap_in_call(expr, "as_integer", []);
            }
        }
        Type::Float(_) | Type::Real | Type::Float4 | Type::Float8 | Type::DoublePrecision => {
            *data_type = Type::DoublePrecision;
            if *kind != CastKind::TryCast {
                wrap_in_call(expr, "as_float", []);
            }
        }
        Type::Numeric(digits) | Type::Decimal(digits) => match digits {
            ExactNumberInfo::None if *kind != CastKind::TryCast => {
                *expression = call("as_numeric", [take_expression(expr)]);
            }
            ExactNumberInfo::PrecisionAndScale(_, scale @ 0..) => {
                wrap_in_call(expr, "as_decimal", [number_literal(scale.unsigned_abs())]);
            }
            _ => {}
        },
        Type::Text => wrap_in_call(expr, "as_text", []),
        Type::Varchar(length)
        | Type::CharacterVarying(length)
        | Type::Char(length)
        | Type::Character(length) => {
            *data_type = Type::Text;
            wrap_in_call(expr, "as_text", []);
            if let Some(CharacterLength::IntegerLength { length, .. }) = length {
                wrap_in_call(expression, "left", [number_literal(length)]);
            }
        }
        _ => {}
    }
}

fn is_integer_literal(expression: &Expr) -> bool {
    matches!(expression, Expr::Value(literal) if literal.to_string().parse::<i64>().is_ok())
}

fn rewrite_call(expression: &mut Expr) {
    let Expr::Function(function) = expression else { return };
    let name = function.name.to_string().to_lowercase();
    let renamed = |name: &str| vec![Ident::new(name)].into();
    let is_quartile = name == "percentile_cont"
        && arguments(function)
            .all(|fraction| ["0.25", "0.5", "0.75"].contains(&&*fraction.to_string()));

    match &*name {
        part if DATE_PARTS.contains(&part) => {
            *expression = call(
                "date_part",
                [text_literal(part)].into_iter().chain(arguments(function).map(take_expression)),
            );
        }
        // The engine truncates these for integers and decimals.
        "avg" | "mean" | "median" => {
            arguments(function).for_each(|value| wrap_in_call(value, "as_float", []));
        }
        // The engine lets a sum of integers wrap around.
        "sum" => arguments(function).for_each(|value| wrap_in_call(value, "as_summand", [])),
        // The engine interpolates in millionths, which is exact for quartiles.
        "percentile_cont" if is_quartile || function.over.is_some() => {
            function
                .within_group
                .iter_mut()
                .for_each(|key| wrap_in_call(&mut key.expr, "as_float", []));
        }
        "percentile_cont" | "percentile_disc" | "mode" if function.within_group.len() == 1 => {
            // `mode() WITHIN GROUP (ORDER BY x)` becomes `sorted_mode(array_agg(x ORDER BY x))`.
            let fractions: Vec<Expr> = arguments(function).map(take_expression).collect();
            let order = core::mem::take(&mut function.within_group);
            function.args = argument_list(
                [order[0].expr.clone()],
                vec![FunctionArgumentClause::OrderBy(order)],
            );
            function.name = renamed("array_agg");
            *expression = call(
                &format!("sorted_{name}"),
                [take_expression(expression)].into_iter().chain(fractions),
            );
        }
        "concat" | "concat_ws" => {
            for value in arguments(function) {
                wrap_in_call(value, "as_letter", []);
                wrap_in_call(value, "as_text", []);
            }
        }
        // These are unsigned, so their differences would wrap around.
        "rank" | "dense_rank" | "row_number" | "ntile" => {
            let expr = Box::new(take_expression(expression));
            *expression = Expr::Cast {
                kind: CastKind::Cast,
                expr,
                data_type: DataType::BigInt(None),
                format: None,
            };
        }
        _ if name.starts_with("regexp_") => {
            if let Some(pattern) = arguments(function).nth(1) {
                widen_regex_classes(pattern);
            }
        }
        "every" => function.name = renamed("bool_and"),
        "variance" => function.name = renamed("var_samp"),
        _ => {}
    }
}
