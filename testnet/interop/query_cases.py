"""Generates the random queries of test_queries.py, each as URL parameters and as plain SQL.

In SQL, a column NAME is four columns: its value, "NAME.text" as written, "NAME.odd", and "NAME.key"
for ordering text. A grouped result has the same layout, so the same filters and sorts apply to it.
"""

from dataclasses import dataclass, field, replace
from datetime import date, datetime
from decimal import Decimal
from random import Random

from query_tables import Cell, Column, Kind, Table

# Swedish order for the letters that the tables use: å, ä and ö follow z, case and other accents are
# ignored, and runs of digits are compared as numbers.
COLLATION = r"""
    CREATE MACRO collated(text) AS regexp_replace(
        regexp_replace(translate(lower(trim(text)), 'åäöé', '{|}e'), '(\d+)', '00000000\1', 'g'),
        '0*(\d{8})', '\1', 'g')
"""

ORDERS = {"greater": ">=", "less": "<=", "strictly_greater": ">", "strictly_less": "<"}
OPPOSITES = {"differs": "exact", "notin": "in", "notcontains": "contains", "isnotnull": "isnull"}
SUBSTRINGS = {"contains": "contains", "startswith": "starts_with", "endswith": "ends_with"}
OPERATORS = [*ORDERS, *OPPOSITES, *SUBSTRINGS, "exact", "in", "isnull", "matches"]
FUNCTIONS = ["count", "sum", "avg", "min", "max"]
PERIODS: dict[str, tuple[Kind, str]] = {
    "year": ("number", "year({0})::DECIMAL(4, 0)"),
    "quarter": ("text", "(strftime({0}, '%Y-Q') || quarter({0}))"),
    "month": ("text", "strftime({0}, '%Y-%m')"),
    "day": ("day", "{0}::DATE"),
}

# `\d` is left out: it stands for all of Unicode's digits, and exceeds the size limit of an
# expression in a large column.
PATTERNS = ["^[ÅÄÖ]", "[0-9]{2}$", "(?i)åby", "^(0|1)", ",[0-9]$", "-0[1-6]-", r"^\s*$", "a|e"]

# An average has this many more decimals than its column.
AVERAGE_DECIMALS = 6

# Separates the values of `__in` when they contain commas.
UNIT_SEPARATOR = "\x1f"


@dataclass
class Case:
    """One query. `source` is a relation with all rows of the result and their default order."""

    table: Table
    columns: list[Column]
    source: str
    order: str = "position"
    limit: int | None = None
    offset: int = 0
    parameters: list[tuple[str, str]] = field(default_factory=list)
    # Counts the rows that only an odd cell keeps from passing the filters.
    left_out: str = "SELECT 0"
    # The operators, functions and periods that it uses.
    features: set[str] = field(default_factory=set)

    def rows_sql(self) -> str:
        parts = (
            f'{"trim" if it.is_group else ""}("{it.name}.text"), "{it.name}", "{it.name}.odd"'
            for it in self.columns
        )
        limit = "" if self.limit is None else f"LIMIT {self.limit}"
        return (
            f"SELECT {', '.join(parts)} FROM {self.source} "
            f"ORDER BY {self.order} {limit} OFFSET {self.offset}"
        )


def whole(table: Table) -> Case:
    return Case(table, table.columns, table.name)


def quoted(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def layout(column: Column, value: str, text: str, is_odd: str = "false") -> str:
    """Returns the four SQL columns of a column."""
    is_collated = "true" if column.kind in ("text", "code") else is_odd
    return (
        f'{value} AS "{column.name}", {text} AS "{column.name}.text", '
        f'{is_odd} AS "{column.name}.odd", '
        f'CASE WHEN {is_collated} THEN collated({text}) END AS "{column.name}.key"'
    )


def rank(column: Column) -> str:
    """Returns the SQL column by which a column's values are ordered."""
    return f'"{column.name}.key"' if column.kind in ("text", "code") else f'"{column.name}"'


def ordering(column: Column, direction: str) -> str:
    """Values come first in either direction, then odd cells, then missing ones.

    Equal values are ordered by their spelling.
    """
    name = column.name
    return (
        f'"{name}" IS NULL, CASE WHEN "{name}" IS NOT NULL THEN {rank(column)} END {direction}, '
        f'CASE WHEN "{name}" IS NOT NULL THEN "{name}.text" END {direction}, '
        f'NOT "{name}.odd", CASE WHEN "{name}.odd" THEN "{name}.key" END, "{name}.text" DESC'
    )


def operand(random: Random, column: Column, cell: Cell) -> tuple[str, str, str]:
    """Returns a value near a cell's as a user types it, and the two sides of a comparison."""
    name, value = f'"{column.name}"', cell.value
    if isinstance(value, bool):
        return random.choice([cell.text, str(value).lower()]), name, str(value)
    if isinstance(value, Decimal):
        value += Decimal(random.choice([0, 0, 0, 1])).scaleb(-column.decimals - 1)
        text = f"{value.normalize() if random.random() < 0.5 else value:f}"
        has_comma = column.decimals > 0 and "__" not in column.name and random.random() < 0.5
        return text.replace(".", ",") if has_comma else text, name, text
    if isinstance(value, datetime) and random.random() < 0.4:
        return value.isoformat(), name, f"TIMESTAMP '{value}'"
    if isinstance(value, date):
        # A day, a month or a year stands for all of it.
        form = random.choice(["%Y-%m-%d", "%Y-%m-%d", "%Y-%m", "%Y"])
        return f"{value:{form}}", f"strftime({name}, '{form}')", f"'{value:{form}}'"
    return cell.text, f'"{column.name}.key"', f"collated({quoted(cell.text)})"


def equality(random: Random, column: Column, cell: Cell) -> tuple[str, str]:
    """Texts, codes, odd cells and markers are equal to their own text, apart from outer spaces."""
    if cell.value is None or isinstance(cell.value, str):
        return cell.text, f'trim("{column.name}.text") = trim({quoted(cell.text)})'
    text, left, right = operand(random, column, cell)
    return text, f"{left} = {right}"


def draw(random: Random, column: Column, needs_value: bool = False) -> Cell:
    """Returns one of a column's cells that is not blank."""
    while True:
        cell = random.choice(column.cells)
        if cell.value is not None or (cell.text.strip() and not needs_value):
            return cell


def fragment(random: Random, text: str, operator: str) -> str:
    length = random.randint(1, 4)
    start = {"startswith": 0, "endswith": max(len(text) - length, 0)}.get(
        operator, random.randrange(len(text))
    )
    part = text[start : start + length]
    return random.choice([part, part.upper()])


def condition(random: Random, column: Column, operator: str) -> tuple[str, str]:
    """Returns the value of a filter's parameter, and its SQL."""
    written = f'"{column.name}.text"'
    if operator in OPPOSITES:
        text, sql = condition(random, column, OPPOSITES[operator])
        return text, f"({sql}) IS NOT TRUE"
    if operator in ORDERS:
        text, left, right = operand(random, column, draw(random, column, needs_value=True))
        return text, f'"{column.name}" IS NOT NULL AND {left} {ORDERS[operator]} {right}'
    if operator in SUBSTRINGS:
        text = fragment(random, draw(random, column).text, operator)
        return text, f"{SUBSTRINGS[operator]}(lower({written}), lower({quoted(text)}))"
    if operator == "matches":
        text = random.choice(PATTERNS)
        return text, f"regexp_matches({written}, {quoted(text)})"
    if operator == "isnull":
        return "", f'"{column.name}" IS NULL AND NOT "{column.name}.odd"'
    count = random.randint(2, 5) if operator == "in" else 1
    pairs = [equality(random, column, draw(random, column)) for _ in range(count)]
    separator = UNIT_SEPARATOR if any("," in text for text, _ in pairs) else ","
    return separator.join(text for text, _ in pairs), " OR ".join(sql for _, sql in pairs)


def add_filters(random: Random, case: Case, first_operator: str) -> None:
    table = case.table
    strict, lenient = ["true"], ["true"]
    operators = [first_operator, *random.choices(OPERATORS, k=2)]
    for operator in operators[: random.choice([0, 1, 1, 1, 1, 2, 2, 3])]:
        column = random.choice(table.columns)
        text, sql = condition(random, column, operator)
        case.parameters.append((f"{column.name}__{operator}", text))
        case.features.add(operator)
        strict.append(f"({sql})")
        lenient.append(f'({sql} OR "{column.name}.odd")' if operator in ORDERS else f"({sql})")
    if random.random() < 0.15:
        row = random.randrange(len(table.columns[0].cells))
        written = [word for it in table.columns for word in it.cells[row].text.split()]
        words = [fragment(random, word, "contains") for word in random.choices(written, k=2)]
        case.parameters.append(("_search", " ".join(words)))
        case.features.add("search")
        for word in words:
            lowered = f"lower({quoted(word)})"
            found = (f'contains(lower("{it.name}.text"), {lowered})' for it in table.columns)
            strict.append(f"({' OR '.join(found)})")
            lenient.append(strict[-1])
    matches = " AND ".join(strict)
    case.source = f"(FROM {table.name} WHERE {matches})"
    if lenient != strict:
        case.left_out = (
            f"SELECT count(*) FROM {table.name} "
            f"WHERE {' AND '.join(lenient)} AND ({matches}) IS NOT TRUE"
        )


def group(random: Random, case: Case, column: Column) -> tuple[Column, str, str]:
    """Adds a group column. Returns it, with its grouping keys and its SQL columns.

    Cells are grouped by value, and text apart from outer spaces. Missing cells are one group.
    """
    value, text, is_odd = (f'source."{column.name}{part}"' for part in ("", ".text", ".odd"))
    result = Column(column.name, column.kind, [], is_group=True)
    odd_text = f"CASE WHEN {is_odd} THEN {text} ELSE '' END"
    period = ""
    if column.kind in ("text", "code"):
        value = f"trim({value})"
    elif column.kind in ("day", "moment") and random.random() < 0.8:
        period = random.choice(list(PERIODS))
        case.features.add(period)
        result.kind, template = PERIODS[period]
        value = template.format(value)
        text = f"{value}::TEXT"
    case.parameters.append((f"{column.name}__groupby", period))
    keys = f"{value}, {is_odd}, {odd_text}"
    # A value has its first spelling in all groups.
    spelling = f"min(min({text})) OVER (PARTITION BY {keys})"
    name = f"CASE WHEN {value} IS NULL THEN {odd_text} ELSE {spelling} END"
    return result, keys, layout(result, value, name, is_odd)


def aggregate(column: Column | None, function: str) -> tuple[Column, str]:
    """Returns the result column of an aggregate, and its SQL columns."""
    name = column.name if column else ""
    value = f'source."{name}"'
    if column is None or function == "count":
        counts = [Cell(str(count), Decimal(count)) for count in (1, 2, 3, 10, 40)]
        result = Column(f"{name}__count", "number", counts)
        is_counted = f'{value} IS NOT NULL OR source."{name}.odd"' if column else "true"
        sql = f"count(*) FILTER ({is_counted})"
        return result, layout(result, f"{sql}::DECIMAL(38, 0)", f"{sql}::TEXT")
    result = replace(column, name=f"{name}__{function}")
    sql = f"sum({value})"
    if function in ("min", "max"):
        # The result is a cell with its spelling, which orders equal values.
        cell = f'{{rank: source.{rank(column)}, text: source."{name}.text", value: {value}}}'
        sql = f"({function}({cell}) FILTER ({value} IS NOT NULL))"
        return result, layout(result, f"{sql}.value", f"coalesce({sql}.text, '')")
    if function == "avg":
        # DuckDB's own average is a float, so this divides whole numbers and rounds half up.
        result.decimals += AVERAGE_DECIMALS
        total = f"(sum({value}) * {10**column.decimals})::HUGEINT * {10**AVERAGE_DECIMALS}"
        rounded = f"sign({total}) * ((2 * abs({total}) + count({value})) // (2 * count({value})))"
        sql = f"({rounded})::DECIMAL(38, 0) * {Decimal(1).scaleb(-result.decimals):f}"
    return result, layout(result, sql, f"coalesce(({sql})::TEXT, '')")


def add_groups(random: Random, case: Case, chosen: list[Column]) -> None:
    table = case.table
    groups = [group(random, case, column) for column in chosen]
    case.features.add(f"{len(groups)} groups")
    aggregates: dict[str, tuple[Column, str]] = {}
    for function in random.choices(FUNCTIONS, k=random.randint(1, 4)):
        needs_numbers = function in ("sum", "avg") or random.random() < 0.3
        columns = [it for it in table.columns if it.kind == "number" or not needs_numbers]
        column = random.choice(columns)
        counts_rows = function == "count" and random.random() < 0.5
        result, sql = aggregate(None if counts_rows else column, function)
        aggregates[result.name] = result, sql
        case.features.add(function)
    case.parameters.extend((name, "") for name in aggregates)
    case.columns = [it for it, _, _ in groups] + [it for it, _ in aggregates.values()]
    selected = [sql for _, _, sql in groups] + [sql for _, sql in aggregates.values()]
    keys = ", ".join(keys for _, keys, _ in groups) or "()"
    kept = "true"
    if groups and random.random() < 0.4:
        result, _ = random.choice(list(aggregates.values()))
        operator = random.choice([*ORDERS, *ORDERS, "exact", "differs", "isnull", "isnotnull"])
        values = Column(result.name, result.kind, [draw(random, result, True)], result.decimals)
        text, kept = condition(random, values, operator)
        case.parameters.append((f"{result.name}__{operator}", text))
        case.features.add("filter on an aggregate")
    case.source = (
        f"(FROM (SELECT {', '.join(selected)} FROM {case.source} AS source GROUP BY {keys}) "
        f"WHERE {kept})"
    )
    case.order = ", ".join(ordering(it, "ASC") for it, _, _ in groups) or "1"


def add_sort(random: Random, case: Case) -> None:
    column, direction = random.choice(case.columns), random.choice(["ASC", "DESC"])
    usual = ("_sort" if direction == "ASC" else "_sort_desc", column.name)
    case.parameters.append(random.choice([usual, (f"{column.name}__sort", direction.lower())]))
    case.order = f"{ordering(column, direction)}, {case.order}"
    case.features.add(f"sort {direction}")


def generate(random: Random, table: Table, number: int) -> Case:
    """Returns a query without its page. Consecutive numbers go through all operators."""
    case = whole(table)
    add_filters(random, case, OPERATORS[number % len(OPERATORS)])
    if random.random() < 0.5:
        chosen = random.sample(table.columns[1:], random.choice([0, 1, 1, 1, 2, 2, 3]))
        # These combinations in the large table would exceed the limit on groups.
        if table.name == "large" and {"belopp", "leverantör"} & {it.name for it in chosen}:
            chosen = chosen[:1]
        add_groups(random, case, chosen)
    if random.random() < 0.7:
        add_sort(random, case)
    if random.random() < 0.3:
        case.columns = random.sample(case.columns, random.randint(1, len(case.columns)))
        case.parameters.append(("_columns", ",".join(it.name for it in case.columns)))
        case.features.add("columns")
    return case


def all_features() -> set[str]:
    """Returns the features that a complete run must compare with rows in the result."""
    others = ["search", "columns", "sort ASC", "sort DESC", "filter on an aggregate"]
    return {*OPERATORS, *FUNCTIONS, *PERIODS, *others, *(f"{count} groups" for count in range(4))}
