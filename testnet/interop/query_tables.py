"""Generates the tables of test_queries.py.

Each cell is generated as a value and then spelled as people do. Dela gets only the spelling, and
DuckDB gets the value, so neither side depends on the other's parser.
"""

import csv
import io
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from decimal import Decimal
from random import Random
from typing import Literal, NamedTuple

Kind = Literal["text", "code", "number", "day", "moment", "boolean"]
Value = str | Decimal | date | bool | None

# Above these sizes the engine sorts and aggregates in other ways than for small tables.
LARGE_ROWS = 310_000
LARGE_AMOUNTS = 100_000

PLACES = [
    *("Åby", "åby", " Åby ", "ÅBY", "Äng", "Östra Åby", "Öby", "Aby", "Zinkby", "Norrviken "),
    *("norrviken", "Skola 9", "Skola 10", "skola 10", "Skola 100", "Café Ön", "Cafe Ön"),
    *('Kajen "Södra"', "Kaj 3, västra", "Kaj; östra", "=Änden()", "Två\nrader"),
]


class Cell(NamedTuple):
    """A cell without a value is odd, such as `<0,5` among numbers, or else missing."""

    text: str
    value: Value = None
    is_odd: bool = False


BLANKS = [Cell(""), Cell(""), Cell("  ")]
MARKERS = [*BLANKS, Cell(".."), Cell("-"), Cell("NA"), Cell("uppgift saknas")]
LIMITS = [Cell(text, is_odd=True) for text in ("<0,5", "<10", "<2", ">1000", "ej mätt")]


@dataclass
class Column:
    """A column of a table or of a grouped result."""

    name: str
    kind: Kind
    cells: list[Cell]
    decimals: int = 0
    is_group: bool = False


@dataclass
class Table:
    name: str
    columns: list[Column]

    def csv(self) -> bytes:
        """Returns the table as a Swedish spreadsheet saves it."""
        file = io.StringIO()
        writer = csv.writer(file, delimiter=";")
        writer.writerow(column.name for column in self.columns)
        texts = ([cell.text for cell in column.cells] for column in self.columns)
        writer.writerows(zip(*texts, strict=True))
        return file.getvalue().encode()


def texts(values: list[str]) -> list[Cell]:
    return [Cell(value, value) for value in values]


def number(random: Random, unscaled: int, decimals: int) -> Cell:
    """Spells a number with a decimal comma, and at times without zeros or with spaces."""
    value = Decimal(unscaled).scaleb(-decimals)
    style = random.randrange(12)
    text = f"{value:,f}" if style == 0 else f"{value:f}"
    if style < 6 and decimals:
        text = text.rstrip("0").rstrip(".")
    text = text.replace(",", " ").replace(".", ",")
    if style == 1:
        text = text.replace("-", "\N{MINUS SIGN}")
    return Cell(f" {text} " if style == 2 else text, value)


def mixed(random: Random, rows: int, usual: list[Cell], unusual: list[Cell]) -> list[Cell]:
    """Draws cells, of which about a tenth are unusual."""
    return [random.choice(unusual if random.random() < 0.1 else usual) for _ in range(rows)]


def numbers(
    random: Random, name: str, rows: int, values: list[int], decimals: int, unusual: list[Cell]
) -> Column:
    cells = mixed(random, rows, [number(random, value, decimals) for value in values], unusual)
    # One cell has all the decimals, since they determine how averages are rounded.
    cells[0] = number(random, 1, decimals)
    return Column(name, "number", cells, decimals)


def days(first: date, count: int) -> list[Cell]:
    values = (first + timedelta(days=day) for day in range(count))
    return [Cell(value.isoformat(), value) for value in values]


def moments(random: Random) -> list[Cell]:
    """Returns timestamps around a new year, including the first and last second of days."""
    cells = []
    for _ in range(300):
        second = random.choice([0, 86_399, random.randrange(86_400), random.randrange(86_400)])
        value = datetime.fromisoformat("2023-12-01") + timedelta(random.randrange(130), second)
        cells.append(Cell(value.isoformat(random.choice("T ")), value))
    return cells


def serial(rows: int) -> Column:
    return Column("radnr", "code", texts([f"{row:06}" for row in range(rows)]))


def varied(random: Random, name: str, rows: int) -> Table:
    """Returns a table with every kind of column, and with untidy cells."""

    def draw(low: int, high: int, count: int) -> list[int]:
        return [random.randint(low, high) for _ in range(count)]

    names = [f"{random.choice(PLACES[:11]).strip()} {random.randrange(120)}" for _ in range(400)]
    codes = ["0114", "0180", "00180", "180", "1480", "2584", "0999", "09", "10"]
    amounts = [*draw(-500_000, 5_000_000, 300), *[0, 150, -150, 1_000, 123_450] * 20]
    counts = [*draw(-20, 60, 200), *draw(-(10**14), 10**15 - 1, 10)]
    # Neighbours that a 64-bit float cannot tell apart.
    precise = [base + step for base in draw(-(10**20), 10**20, 20) for step in (0, 1, 2)]
    flags = [Cell(text, text.lower() == "ja") for text in ("ja", "nej", "Ja", "NEJ")]
    undated = [*MARKERS, Cell("okänt", is_odd=True), Cell("2024-02-30", is_odd=True)]
    columns = [
        serial(rows),
        Column("plats", "text", mixed(random, rows, texts(PLACES), BLANKS)),
        Column("namn", "text", mixed(random, rows, texts(names), BLANKS)),
        Column("kommunkod", "code", mixed(random, rows, texts(codes), BLANKS)),
        numbers(random, "belopp", rows, amounts, 2, MARKERS),
        numbers(random, "halt", rows, draw(0, 400, 200), 1, [*MARKERS, *LIMITS]),
        numbers(random, "antal", rows, counts, 0, BLANKS),
        numbers(random, "mått", rows, [*precise, *draw(-999, 999, 40)], 6, BLANKS),
        Column("datum", "day", mixed(random, rows, days(date(2023, 11, 20), 450), MARKERS)),
        Column("beslutad", "day", mixed(random, rows, days(date(1969, 12, 1), 70), undated)),
        Column("tidpunkt", "moment", mixed(random, rows, moments(random), BLANKS)),
        Column("aktiv", "boolean", mixed(random, rows, flags, MARKERS)),
    ]
    return Table(name, columns)


def large(random: Random) -> Table:
    """Returns a ledger in date order, with many distinct amounts."""
    rows = LARGE_ROWS
    suppliers = texts([f"Leverantör {index} AB" for index in range(6_000)])
    amounts = random.sample(range(-1_000_000, 9_000_000), LARGE_AMOUNTS)
    calendar = days(date(2024, 7, 1), 400)
    columns = [
        serial(rows),
        Column("leverantör", "text", mixed(random, rows, suppliers, texts(PLACES) + BLANKS)),
        numbers(random, "belopp", rows, amounts, 2, MARKERS),
        numbers(random, "halt", rows, list(range(40)), 1, [*MARKERS, *LIMITS]),
        Column("datum", "day", [calendar[row * len(calendar) // rows] for row in range(rows)]),
    ]
    return Table("large", columns)
