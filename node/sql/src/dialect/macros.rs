//! Functions that are defined in SQL, by the types of their arguments. `macros.txt` lists them.

use core::hash::{Hash, Hasher};
use std::collections::BTreeMap;
use std::sync::Arc;

use datafusion::arrow::datatypes::{DataType, Field, FieldRef, Schema};
use datafusion::common::tree_node::{Transformed, TreeNode as _};
use datafusion::common::{DFSchema, Result, ScalarValue, internal_err};
use datafusion::execution::{FunctionRegistry as _, SessionState};
use datafusion::logical_expr::{
    ColumnarValue, Expr, ExprSchemable as _, ReturnFieldArgs, ScalarFunctionArgs, ScalarUDF,
    ScalarUDFImpl, Signature, Volatility, ident, lit,
};

use crate::error::{external, wrong_types};

/// The macros by their names.
pub(super) type Macros = BTreeMap<&'static str, Arc<ScalarUDF>>;

/// The patterns of the arguments, and the expression.
type Definition = (&'static str, &'static str);

#[derive(Debug)]
pub(super) struct Macro {
    name: &'static str,
    definitions: Vec<Definition>,
    signature: Signature,
    /// The engine without macros.
    engine: Arc<SessionState>,
}

/// Parses `macros.txt`, whose lines have the form `NAMES(PATTERNS) = EXPRESSION`.
pub(super) fn all(engine: &Arc<SessionState>) -> Macros {
    let mut by_name = BTreeMap::<_, Vec<Definition>>::new();
    // A line has the form `NAMES(PATTERNS) = EXPRESSION`.
    let lines = include_str!("macros.txt").lines();
    for line in lines.filter(|line| line.starts_with(char::is_alphabetic)) {
        let (names, definition) = line.split_once('(').expect("a macro has patterns");
        let definition = definition.split_once(") = ").expect("a macro has an expression");
        for name in names.split(' ') {
            by_name.entry(name).or_default().push(definition);
        }
    }

    let macros = by_name.into_iter().map(|(name, definitions)| {
        let signature = Signature::variadic_any(Volatility::Immutable);
        (name, Arc::new(Macro { name, definitions, signature, engine: Arc::clone(engine) }.into()))
    });
    macros.collect()
}

/// An argument of a call.
struct Argument {
    value: Expr,
    data_type: DataType,
}

impl Argument {
    fn fits(&self, pattern: &str) -> bool {
        let data_type = &self.data_type;
        let literal = self.value.as_literal();
        let text = literal.and_then(ScalarValue::try_as_str).flatten();
        match pattern {
            "any" => true,
            "boolean" => *data_type == DataType::Boolean,
            "number" => data_type.is_numeric(),
            "integer" => data_type.is_integer(),
            "float" => data_type.is_floating(),
            "decimal" => data_type.is_decimal(),
            "text" => data_type.is_string(),
            "date" => matches!(data_type, DataType::Date32 | DataType::Date64),
            "time" => matches!(data_type, DataType::Time32(_) | DataType::Time64(_)),
            "timestamp" => matches!(data_type, DataType::Timestamp(..)),
            "interval" => matches!(data_type, DataType::Interval(_)),
            "duration" => matches!(data_type, DataType::Duration(_)),
            // The others are literals.
            "scale" => matches!(literal, Some(ScalarValue::Int64(Some(0..=15)))),
            "days" => {
                matches!(literal, Some(ScalarValue::IntervalMonthDayNano(Some(span))) if span.nanoseconds == 0)
            }
            "strftime" => text.is_some_and(|text| text.contains('%')),
            unit => text.is_some_and(|text| {
                text.to_lowercase().trim_end_matches('s') == unit.trim_matches('\'')
            }),
        }
    }
}

/// Returns whether some arguments fit patterns such as `date|timestamp, text`.
fn all_fit(arguments: &[Argument], patterns: &str) -> bool {
    let fits_a_choice = |(choices, argument): (&str, &Argument)| {
        choices.split('|').any(|pattern| argument.fits(pattern))
    };
    patterns.split(", ").count() == arguments.len()
        && patterns.split(", ").zip(arguments).all(fits_a_choice)
}

/// Returns a schema with the columns `a`, `b`, `c` and so on.
fn lettered_schema<'a>(types: impl Iterator<Item = &'a DataType>) -> Result<DFSchema> {
    let fields =
        ('a'..).zip(types).map(|(name, data_type)| Field::new(name, data_type.clone(), true));
    Schema::new(fields.collect::<Vec<_>>()).try_into()
}

impl Macro {
    /// Returns the expression that a call stands for.
    pub(super) fn expand(&self, values: Vec<Expr>, schema: &DFSchema) -> Result<Expr> {
        let typed = values
            .into_iter()
            .map(|value| Ok(Argument { data_type: value.get_type(schema)?, value }));
        let arguments = typed.collect::<Result<Vec<_>>>()?;

        match self.definitions.iter().find(|(patterns, _)| all_fit(&arguments, patterns)) {
            Some((_, expression)) => self.substitute(expression, &arguments),
            None => self.call_built_in(arguments),
        }
    }

    /// Calls the engine's own function of the same name, for arguments that no definition fits.
    fn call_built_in(&self, arguments: Vec<Argument>) -> Result<Expr> {
        let Ok(built_in) = self.engine.udf(self.name) else {
            let types: Vec<_> =
                arguments.iter().map(|argument| argument.data_type.to_string()).collect();
            return Err(external(wrong_types(self.name, &types.join(", "))));
        };
        Ok(built_in.call(arguments.into_iter().map(|argument| argument.value).collect()))
    }

    /// Parses a definition, and puts the arguments in place of its columns `a`, `b`, `c` and so on.
    fn substitute(&self, expression: &str, arguments: &[Argument]) -> Result<Expr> {
        // Only the pattern `scale` is followed by `{b}`, so this inserts nothing but digits.
        let second_literal = arguments.get(1).and_then(|second| second.value.as_literal());
        let expression =
            expression.replace("{b}", &second_literal.map_or_default(ToString::to_string));

        // The columns `a`, `b`, `c` and so on stand for the arguments.
        let parameters = lettered_schema(arguments.iter().map(|argument| &argument.data_type))?;
        let body = self.engine.create_logical_expr(&expression, &parameters)?;
        let substituted = body.transform_up(|part| match part {
            Expr::Column(letter) => {
                let argument = &arguments[parameters.index_of_column(&letter)?];
                Ok(Transformed::yes(argument.value.clone()))
            }
            Expr::Alias(alias) => Ok(Transformed::yes(*alias.expr)),
            other => Ok(Transformed::no(other)),
        })?;
        Ok(substituted.data)
    }
}

impl PartialEq for Macro {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Macro {}

impl Hash for Macro {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl ScalarUDFImpl for Macro {
    fn name(&self) -> &str {
        self.name
    }

    fn signature(&self) -> &Signature {
        &self.signature
    }

    fn return_type(&self, _: &[DataType]) -> Result<DataType> {
        internal_err!("the type of {} depends on its literal arguments", self.name)
    }

    fn return_field_from_args(&self, call: ReturnFieldArgs<'_>) -> Result<FieldRef> {
        let schema = lettered_schema(call.arg_fields.iter().map(|field| field.data_type()))?;
        let values = ('a'..)
            .zip(call.scalar_arguments)
            .map(|(name, literal)| literal.cloned().map_or_else(|| ident(name), lit));
        let data_type = self.expand(values.collect(), &schema)?.get_type(&schema)?;
        Ok(Field::new(self.name, data_type, true).into())
    }

    fn invoke_with_args(&self, _: ScalarFunctionArgs) -> Result<ColumnarValue> {
        internal_err!("{} cannot be used in this place", self.name)
    }
}
