//! The aggregate functions, and the names of their columns in a grouped result.

/// A value that is computed from the rows of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Aggregate {
    /// The key of the column. It is empty for a count of rows.
    pub column: String,
    /// The aggregate function.
    pub function: Function,
    /// For [`Function::Per`], the key of the column whose sum it is divided by.
    pub divisor: Option<String>,
}

/// An aggregate function. Only the counts include odd cells, and none includes missing ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Function {
    /// The number of cells with a value, or of rows.
    Count,
    /// The exact sum.
    Sum,
    /// The mean, rounded half away from zero to six more decimals than the column has.
    Avg,
    /// The first value in the column's order.
    Min,
    /// The last value in the column's order.
    Max,
    /// The middle number, or the exact mean of the two in the middle.
    Median,
    /// The number of groups that the cells with a value would form.
    Distinct,
    /// The sum divided by that of another column, over the rows that have both numbers.
    Per,
}

impl Aggregate {
    /// Computes a function of a column.
    pub fn new(column: impl Into<String>, function: Function) -> Self {
        Self { column: column.into(), function, divisor: None }
    }

    /// Divides the sum of a column by the sum of another.
    pub fn per(column: impl Into<String>, divisor: impl Into<String>) -> Self {
        Self { divisor: Some(divisor.into()), ..Self::new(column, Function::Per) }
    }

    /// Returns the keys of the columns that it reads.
    pub(crate) fn columns(&self) -> impl Iterator<Item = &str> {
        let own = Some(self.column.as_str()).filter(|key| !key.is_empty());
        own.into_iter().chain(self.divisor.as_deref())
    }

    /// Returns the name of its parameter and of its column in the result, such as `amount__sum`.
    pub fn key(&self) -> String {
        format!("{}__{}", self.column, self.function.word())
    }
}

impl Function {
    /// The functions of release 0.2.0.
    pub const ALL: [Self; 5] = [Self::Count, Self::Sum, Self::Avg, Self::Min, Self::Max];

    /// All functions of one column.
    const EVERY: &[Self] =
        &[Self::Count, Self::Sum, Self::Avg, Self::Min, Self::Max, Self::Median, Self::Distinct];

    /// Returns the function of one column that has this name.
    pub fn named(word: &str) -> Option<Self> {
        Self::EVERY.iter().copied().find(|variant| variant.word() == word)
    }

    /// Returns the names of all functions of one column.
    pub fn words() -> Vec<&'static str> {
        Self::EVERY.iter().map(|variant| variant.word()).collect()
    }

    /// Returns its name in `column__sum`.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Count => "count",
            Self::Sum => "sum",
            Self::Avg => "avg",
            Self::Min => "min",
            Self::Max => "max",
            Self::Median => "median",
            Self::Distinct => "distinct",
            Self::Per => "per",
        }
    }
}
