//! A property test: random tables, written in random dialects, are read back unchanged or with a
//! warning.

use dela_tables::{Column, Hint, Table, read};
use encoding_rs::{MACINTOSH, WINDOWS_1252};
use oorandom::Rand32;

use crate::layouts::layout_warnings;
use crate::{column_values, read_table, read_with_schema, title_header_and_rows};

const SEEDS: u64 = 800;

const NAMES: [&str; 12] = [
    "Plats",
    "Län",
    "Belopp, tkr",
    "Andel (%)",
    "Mätt",
    "År",
    "Ansvarig nämnd",
    "Kod",
    "Längd; m",
    "Typ \"A\"",
    "Anmärkning",
    "Värde",
];
const WORDS: [&str; 10] = [
    "Provby",
    "Åviken",
    "Exempelö",
    "Norra Näset",
    "Västra ängen",
    "Café Linné",
    "Ek",
    "Övre bro",
    "Södergården",
    "Mellanby",
];
const AWKWARD: [&str; 12] = [
    "Ek, Al och Bok",
    "ja; nej",
    "a|b",
    "två\nrader",
    "Rör 5\"",
    "\"citat\"",
    "5\";tjockt",
    "C:\\mapp\\fil",
    "slutar med \\",
    "#3 i kön",
    "flik\there",
    "<0,5",
];
const TITLES: [&str; 5] = [
    "Badplatser i Provby",
    "Utfall 2024, preliminärt",
    "Belopp i tkr",
    "# Uttag ur registret",
    "// version 2",
];
const NOTES: [&str; 4] = [
    "Källa: Provby kommun",
    "* Preliminära uppgifter",
    "Uppgifterna avser den 31 december.",
    "Anm: Avrundat, utom för små tal",
];

struct Random(Rand32);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0.rand_range(0..u32::try_from(end).unwrap()) as usize
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())]
    }

    /// Returns a random cell. `sort` selects a word, an awkward text, one of three forms of number,
    /// a date or a code.
    fn value(&mut self, sort: usize) -> String {
        match sort {
            0 => self.pick(&WORDS).to_owned(),
            1 => self.pick(&AWKWARD).to_owned(),
            2 => self.below(5_000).to_string(),
            3 => format!("{},{}", self.below(900), self.below(10)),
            4 => format!("-{}.{:02}", self.below(90), self.below(100)),
            5 => format!("2024-{:02}-{:02}", 1 + self.below(12), 1 + self.below(28)),
            _ => format!("{:04}", self.below(900)),
        }
    }

    /// Returns a header and rows. The first column has no missing values.
    fn table(&mut self) -> Vec<Vec<String>> {
        let width = 2 + self.below(5);
        let first = self.below(NAMES.len());
        let sorts: Vec<usize> = (0..width).map(|_| self.below(7)).collect();
        let name = |column: usize| NAMES[(first + column) % NAMES.len()].to_owned();
        let mut rows = vec![(0..width).map(name).collect()];
        for _ in 0..=self.below(12) {
            let cell = |(column, sort): (usize, &usize)| {
                if column > 0 && self.one_in(15) {
                    self.pick(&["", ".."]).to_owned()
                } else {
                    self.value(*sort)
                }
            };
            rows.push(sorts.iter().enumerate().map(cell).collect());
        }
        rows
    }
}

/// Writes a table as text, with titles above it and notes below.
fn write_in_random_dialect(rows: &[Vec<String>], random: &mut Random) -> String {
    let delimiter = random.pick(&[";", ",", "\t", "|"]);
    let quotes_all = random.one_in(3);
    // Without a quotation mark, nothing shows that backslashes are escapes.
    let escapes = random.one_in(3) && rows.iter().flatten().any(|cell| cell.contains('"'));
    let separator = if delimiter == "," && random.one_in(4) { ", " } else { delimiter };

    let field = |cell: &str| {
        let is_plain = !cell.contains(delimiter) && !cell.contains(['"', '\n', '\\']);
        match (is_plain && !quotes_all, escapes) {
            (true, _) => cell.to_owned(),
            (false, true) => format!("\"{}\"", cell.replace('\\', "\\\\").replace('"', "\\\"")),
            (false, false) => format!("\"{}\"", cell.replace('"', "\"\"")),
        }
    };

    // A spreadsheet fills titles and blank rows with delimiters.
    let padding = separator.repeat(if random.one_in(2) { rows[0].len() - 1 } else { 0 });
    let mut lines = Vec::new();
    if random.one_in(10) {
        lines.push(format!("sep={delimiter}"));
    }
    if random.one_in(2) {
        lines.extend((0..=random.below(2)).map(|_| field(random.pick(&TITLES)) + &padding));
        lines.extend(random.one_in(2).then(|| padding.clone()));
    }

    for row in rows {
        lines.push(row.iter().map(|cell| field(cell)).collect::<Vec<_>>().join(separator));
    }

    if random.one_in(3) {
        lines.push(padding.clone());
        lines.extend((0..=random.below(3)).map(|_| field(random.pick(&NOTES)) + &padding));
    }

    lines.extend((!random.one_in(4)).then(String::new));
    lines.join(random.pick(&["\n", "\r\n", "\r"]))
}

/// Encodes text in a random encoding, with or without a byte order mark.
fn encode_randomly(text: &str, random: &mut Random) -> Vec<u8> {
    let marked = format!("\u{feff}{text}");
    match random.below(8) {
        0 => marked.into_bytes(),
        1 => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        2 => marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        3 => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        4 | 5 => WINDOWS_1252.encode(text).0.into_owned(),
        6 => MACINTOSH.encode(text).0.into_owned(),
        _ => text.as_bytes().to_vec(),
    }
}

fn header_and_cells(table: &Table) -> Vec<Vec<String>> {
    let names = table.columns().iter().map(Column::name).map(str::to_owned).collect();
    let rows = (0..table.rows()).map(|row| table.row(row).map(str::to_owned).collect());
    [names].into_iter().chain(rows).collect()
}

#[test]
fn values_are_unchanged_or_there_is_a_warning() {
    let mut warned_files = Vec::new();
    for seed in 0..SEEDS {
        let mut random = Random(Rand32::new(seed));
        let written_cells = random.table();
        let text = write_in_random_dialect(&written_cells, &mut random);
        let file = encode_randomly(&text, &mut random);
        let case = format!("seed {seed}: {text:?}");

        let tables = read(&file, Hint::default()).unwrap_or_else(|error| panic!("{case}: {error}"));
        let table = &tables[0];

        // A warning about the type of a column does not excuse a changed value.
        if layout_warnings(table).is_empty() {
            assert_eq!(header_and_cells(table), written_cells, "{case}");
        } else {
            warned_files.push(format!("{case}: {}", layout_warnings(table)));
        }

        let read_again = read_with_schema(&file, table.schema());
        assert_eq!(title_header_and_rows(&read_again), title_header_and_rows(table), "{case}");
    }

    let one_in_twenty = SEEDS / 20;
    assert!(warned_files.len() as u64 <= one_in_twenty, "{warned_files:#?}");
}

#[test]
fn the_semicolon_of_a_geometry_is_no_delimiter() {
    let point = "SRID=3011;POINT(153984.71 6579432.51)";
    for (header, row) in
        [("namn,geom", format!("Slottet,{point}\n")), ("geom", format!("{point}\n"))]
    {
        let table = read_table(&format!("{header}\n{}", row.repeat(100)));

        assert_eq!(column_values(&table, "geom")[0], point);
        assert_eq!(layout_warnings(&table), "");
    }
}
