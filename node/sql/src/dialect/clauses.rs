//! Translates or refuses the clauses that the engine lacks or would ignore.

use core::ops::ControlFlow;
use std::collections::HashSet;

use datafusion::common::{DataFusionError, Result};
use datafusion::sql::sqlparser::ast::{
    self, Expr, Fetch, Ident, JoinConstraint, JoinOperator, LimitClause, OrderBy, OrderByExpr,
    OrderByKind, Query, Select, SelectFlavor, SelectItem, SetExpr, TableFactor, VisitMut as _,
    VisitorMut, WildcardAdditionalOptions,
};

use super::expressions;
use crate::error::unsupported;

type Flow = ControlFlow<DataFusionError>;

fn break_on_error(result: Result<()>) -> Flow {
    result.map_or_else(Flow::Break, Flow::Continue)
}

#[derive(Default)]
struct Rewriter {
    /// The names that the query uses as columns.
    used_names: HashSet<String>,
    /// The number of queries around the current place.
    depth: usize,
}

pub(crate) fn rewrite(query: &mut Query) -> Result<()> {
    let mut rewriter = Rewriter::default();
    _ = ast::visit_expressions(query, |expression| {
        rewriter.used_names.extend(column_name(expression).map(str::to_owned));
        ControlFlow::<()>::Continue(())
    });
    query.visit(&mut rewriter).break_value().map_or(Ok(()), Err)
}

fn column_name(expression: &Expr) -> Option<&str> {
    match expression {
        Expr::Identifier(name) => Some(&name.value),
        Expr::CompoundIdentifier(names) => Some(&names.last()?.value),
        _ => None,
    }
}

/// Returns a result column's alias, or its name if it is a plain column.
fn explicit_name(item: &SelectItem) -> Option<String> {
    match item {
        SelectItem::UnnamedExpr(expression) => column_name(expression).map(str::to_owned),
        SelectItem::ExprWithAlias { alias, .. } => Some(alias.value.clone()),
        _ => None,
    }
}

/// Returns the name that PostgreSQL gives a column without an alias.
fn implicit_name(expression: &Expr) -> Option<String> {
    match expression {
        Expr::Cast { expr, .. } | Expr::Nested(expr) => implicit_name(expr),
        Expr::Function(function) => Some(function.name.to_string()),
        other => column_name(other).map(str::to_owned),
    }
}

impl Rewriter {
    /// Names the computed columns that are used by their implicit names, and those that are repeated.
    fn name_columns(&self, items: &mut [SelectItem]) {
        let has_wildcard = items.iter().any(|item| {
            matches!(item, SelectItem::Wildcard(_) | SelectItem::QualifiedWildcard(..))
        });
        let is_outermost = self.depth == 1;
        let mut taken_names: HashSet<String> = items.iter().filter_map(explicit_name).collect();

        let mut seen_expressions = HashSet::new();
        for (index, item) in items.iter_mut().enumerate() {
            let SelectItem::UnnamedExpr(expression) = item else { continue };
            let is_repeated = !seen_expressions.insert(expression.to_string());
            let is_cast = matches!(expression, Expr::Cast { .. });
            let is_window = matches!(expression, Expr::Function(call) if call.over.is_some());
            let may_clash = (has_wildcard && !is_window) || (is_cast && is_outermost);

            let implicit = implicit_name(expression);
            // The query refers to the column by the name that PostgreSQL would give it.
            let alias = if let Some(name) = &implicit
                && !may_clash
                && self.used_names.contains(name)
                && taken_names.insert(name.clone())
            {
                name.clone()
            } else if is_repeated || is_cast {
                // The engine needs unique names, and would name a cast after its operand.
                format!("{}_{}", implicit.as_deref().unwrap_or("column"), index + 1)
            } else {
                continue;
            };
            *item =
                SelectItem::ExprWithAlias { expr: expression.clone(), alias: Ident::new(alias) };
        }
    }
}

/// Returns whether a query uses the merged key of a right or full join. The engine takes it from
/// one side, where it is `NULL` in the rows that only the other side has.
fn merges_outer_keys(select: &Select) -> bool {
    let mut joins = select.from.iter().flat_map(|from| &from.joins);
    joins.any(|join| {
        let (JoinOperator::FullOuter(constraint)
        | JoinOperator::Right(constraint)
        | JoinOperator::RightOuter(constraint)) = &join.join_operator
        else {
            return false;
        };
        match constraint {
            JoinConstraint::Using(keys) => keys.iter().any(|key| may_use_merged_key(select, key)),
            other => *other == JoinConstraint::Natural,
        }
    })
}

/// Returns whether a query may read a key of `USING` without naming its table.
fn may_use_merged_key(select: &Select, key: &ast::ObjectName) -> bool {
    let key_name = key.0.last().and_then(ast::ObjectNamePart::as_ident).map(|key| &key.value);
    let stop_at_key = |expression: &Expr| match expression {
        Expr::Identifier(name) if Some(&name.value) == key_name => ControlFlow::Break(()),
        _ => ControlFlow::Continue(()),
    };

    let selects_all = select.projection.iter().any(|item| matches!(item, SelectItem::Wildcard(_)));
    let selects_key = ast::visit_expressions(&select.projection, stop_at_key).is_break();
    let filters_by_key = ast::visit_expressions(&select.selection, stop_at_key).is_break();
    let has_several_joins = select.from.iter().any(|from| from.joins.len() > 1);
    selects_all || selects_key || filters_by_key || has_several_joins
}

/// Names the computed columns that `ORDER BY` refers to by position. In a query with groups, the engine
/// finds such a column only if it has a name or is a plain aggregate.
fn name_sorted_columns(query: &mut Query) {
    let Some(OrderBy { kind: OrderByKind::Expressions(keys), .. }) = &query.order_by else {
        return;
    };
    let SetExpr::Select(select) = &mut *query.body else { return };

    // In `ORDER BY 2`, positions start at 1.
    let positions = keys.iter().filter_map(|key| key.expr.to_string().parse::<usize>().ok());
    for position in positions {
        let item = position.checked_sub(1).and_then(|index| select.projection.get_mut(index));
        let Some(item) = item else { continue };
        let SelectItem::UnnamedExpr(expression) = item else { continue };

        // In a query with groups, the engine finds any other column only by its name.
        let is_found_by_position =
            column_name(expression).is_some() || is_plain_aggregate(expression);
        if !is_found_by_position {
            let name = implicit_name(expression).unwrap_or_else(|| "column".to_owned());
            let alias = Ident::new(format!("{name}_{position}"));
            *item = SelectItem::ExprWithAlias { expr: expression.clone(), alias };
        }
    }
}

fn is_plain_aggregate(expression: &Expr) -> bool {
    let Expr::Function(call) = expression else { return false };
    let name = call.name.to_string().to_lowercase();
    call.over.is_none() && ["count", "sum", "avg", "min", "max"].contains(&&*name)
}

/// Turns `FETCH FIRST` into `LIMIT`.
fn limit_by_fetch(query: &mut Query) -> Result<()> {
    let Some(Fetch { with_ties, percent, quantity }) = query.fetch.take() else { return Ok(()) };
    let clause = query.limit_clause.get_or_insert(LimitClause::LimitOffset {
        limit: None,
        offset: None,
        limit_by: Vec::new(),
    });
    match clause {
        LimitClause::LimitOffset { limit: limit @ None, .. } if !with_ties && !percent => {
            *limit = Some(quantity.unwrap_or_else(|| expressions::number_literal(1)));
            Ok(())
        }
        _ => Err(unsupported(
            "FETCH … WITH TIES / PERCENT",
            "QUALIFY rank() OVER (ORDER BY x) <= 10",
        )),
    }
}

impl VisitorMut for Rewriter {
    type Break = DataFusionError;

    fn pre_visit_query(&mut self, query: &mut Query) -> Flow {
        self.depth += 1;
        break_on_error(limit_by_fetch(query))
    }

    fn post_visit_query(&mut self, query: &mut Query) -> Flow {
        name_sorted_columns(query);
        self.depth -= 1;
        Flow::Continue(())
    }

    fn pre_visit_select(&mut self, select: &mut Select) -> Flow {
        if select.prewhere.is_some() || !select.connect_by.is_empty() {
            return Flow::Break(unsupported("PREWHERE / CONNECT BY", "WHERE / JOIN"));
        }
        if select.top.is_some() {
            return Flow::Break(unsupported("TOP", "LIMIT 10"));
        }
        // `FROM t` alone means `SELECT * FROM t`.
        if select.flavor == SelectFlavor::FromFirstNoSelect {
            select.flavor = SelectFlavor::Standard;
            select.projection = vec![SelectItem::Wildcard(WildcardAdditionalOptions::default())];
        }
        if select.projection.is_empty() {
            return Flow::Break(unsupported("SELECT FROM", "SELECT * FROM"));
        }
        if merges_outer_keys(select) {
            return Flow::Break(unsupported(
                "FULL / RIGHT JOIN … USING (x)",
                "SELECT coalesce(a.x, b.x) AS x FROM a FULL JOIN b ON a.x = b.x",
            ));
        }

        self.name_columns(&mut select.projection);
        Flow::Continue(())
    }

    fn pre_visit_table_factor(&mut self, table: &mut TableFactor) -> Flow {
        match table {
            TableFactor::Table { sample: Some(_), .. }
            | TableFactor::Derived { sample: Some(_), .. } => {
                Flow::Break(unsupported("TABLESAMPLE", "WHERE random() < 0.1"))
            }
            TableFactor::Table { name, args: Some(_), .. } => Flow::Break(unsupported(
                &format!("FROM {name}()"),
                "(VALUES (1), (2), (3)) AS t(n)",
            )),
            _ => Flow::Continue(()),
        }
    }

    fn pre_visit_order_by_expr(&mut self, key: &mut OrderByExpr) -> Flow {
        break_on_error(expressions::replace_with_sort_key(&mut key.expr).map(drop))
    }

    fn pre_visit_expr(&mut self, expression: &mut Expr) -> Flow {
        break_on_error(expressions::rewrite_before_operands(expression))
    }

    fn post_visit_expr(&mut self, expression: &mut Expr) -> Flow {
        break_on_error(expressions::rewrite_after_operands(expression))
    }
}
