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

fn flow(result: Result<()>) -> Flow {
    result.map_or_else(Flow::Break, Flow::Continue)
}

#[derive(Default)]
struct Rewriter {
    /// The names that the query uses as columns.
    used: HashSet<String>,
    /// The number of queries around the current place.
    depth: usize,
}

pub(crate) fn rewrite(query: &mut Query) -> Result<()> {
    let mut rewriter = Rewriter::default();
    _ = ast::visit_expressions(query, |expression| {
        rewriter.used.extend(column_name(expression).map(str::to_owned));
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
        let named = items.iter().filter_map(|item| match item {
            SelectItem::UnnamedExpr(expression) => column_name(expression).map(str::to_owned),
            SelectItem::ExprWithAlias { alias, .. } => Some(alias.value.clone()),
            _ => None,
        });
        let mut taken: HashSet<String> = named.collect();

        let mut seen = HashSet::new();
        for (index, item) in items.iter_mut().enumerate() {
            let SelectItem::UnnamedExpr(expression) = item else { continue };
            let is_repeated = !seen.insert(expression.to_string());
            let is_cast = matches!(expression, Expr::Cast { .. });
            let is_window = matches!(expression, Expr::Function(call) if call.over.is_some());
            let may_clash = has_wildcard && !is_window || is_cast && self.depth == 1;

            let name = match implicit_name(expression) {
                Some(name)
                    if !may_clash && self.used.contains(&name) && taken.insert(name.clone()) =>
                {
                    name
                }
                // The engine names a cast after its operand.
                name if is_repeated || is_cast => {
                    format!("{}_{}", name.as_deref().unwrap_or("column"), index + 1)
                }
                _ => continue,
            };
            *item = SelectItem::ExprWithAlias { expr: expression.clone(), alias: Ident::new(name) };
        }
    }
}

/// Returns whether a query uses the merged key of a right or full join. The engine takes it from
/// one side, where it is `NULL` in the rows that only the other side has.
fn merges_outer_keys(select: &Select) -> bool {
    let is_used = |key: &ast::ObjectName| {
        let key = key.0.last().and_then(ast::ObjectNamePart::as_ident).map(|key| &key.value);
        let find = |expression: &Expr| match expression {
            Expr::Identifier(name) if Some(&name.value) == key => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        };
        select.projection.iter().any(|item| matches!(item, SelectItem::Wildcard(_)))
            || ast::visit_expressions(&select.projection, find).is_break()
            || ast::visit_expressions(&select.selection, find).is_break()
            || select.from.iter().any(|from| from.joins.len() > 1)
    };

    select.from.iter().flat_map(|from| &from.joins).any(|join| match &join.join_operator {
        JoinOperator::FullOuter(on) | JoinOperator::Right(on) | JoinOperator::RightOuter(on) => {
            match on {
                JoinConstraint::Using(keys) => keys.iter().any(is_used),
                _ => *on == JoinConstraint::Natural,
            }
        }
        _ => false,
    })
}

/// Names the computed columns that `ORDER BY` refers to by position. In a query with groups, the engine
/// finds such a column only if it has a name or is a plain aggregate.
fn name_sorted_columns(query: &mut Query) {
    let (Some(OrderBy { kind: OrderByKind::Expressions(keys), .. }), SetExpr::Select(select)) =
        (&query.order_by, &mut *query.body)
    else {
        return;
    };
    for position in keys.iter().filter_map(|key| key.expr.to_string().parse::<usize>().ok()) {
        let item = position.checked_sub(1).and_then(|index| select.projection.get_mut(index));
        if let Some(item) = item
            && let SelectItem::UnnamedExpr(expression) = item
            && column_name(expression).is_none()
            && !is_plain_aggregate(expression)
        {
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
            *limit = Some(quantity.unwrap_or_else(|| expressions::number(1)));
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
        flow(limit_by_fetch(query))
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
        flow(expressions::collate_key(&mut key.expr).map(drop))
    }

    fn pre_visit_expr(&mut self, expression: &mut Expr) -> Flow {
        flow(expressions::before_parts(expression))
    }

    fn post_visit_expr(&mut self, expression: &mut Expr) -> Flow {
        flow(expressions::after_parts(expression))
    }
}
