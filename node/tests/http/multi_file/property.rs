//! A random table is split into parts that are saved in different ways, and must answer as the whole.
//!
//! `DELA_SEED` and `DELA_SEEDS` choose other seeds than the fixed ones.

use oorandom::Rand32;

use super::*;

const COLUMNS: [&str; 6] = ["Id", "Datum", "Leverantör", "Kommunkod", "Belopp", "Antal rader"];

/// This seed has a short part that begins with a half-empty column of suppliers.
const FOUND_SEED: u64 = 499_420_335;

struct Payment {
    id: u32,
    month: u32,
    day: u32,
    supplier: &'static str,
    municipality: &'static str,
    hundredths: Option<i64>,
    lines: u32,
}

/// How a part is saved.
#[derive(Debug, Default)]
struct Style {
    format: u32,
    dates: u32,
    numbers: u32,
    names: u32,
    /// How far the columns are rotated.
    rotation: usize,
}

fn pick<T: Copy>(random: &mut Rand32, choices: &[T]) -> T {
    choices[random.rand_u32() as usize % choices.len()]
}

/// Returns the payments of one part, most of which are from month `number`.
fn random_part(random: &mut Rand32, number: u32) -> Vec<Payment> {
    let rows = (0..random.rand_range(2..25)).map(|row| Payment {
        id: 100 * number + row,
        // Some invoices are late, and the first row shows that the day comes before the month.
        month: if random.rand_range(0..8) == 0 { random.rand_range(1..13) } else { number },
        day: random.rand_range(if row == 0 { 13..29 } else { 1..29 }),
        supplier: pick(
            random,
            &["Åkeri AB", "Städ; Fix", "Mat, dryck", "Bygg Total", "ÖL \"1\"", ""],
        ),
        municipality: pick(random, &["0180", "1280", "1480", "2480"]),
        hundredths: (row == 0 || random.rand_range(0..10) > 0)
            .then(|| i64::from(random.rand_range(0..90_000_000)) - 5_000_000),
        lines: random.rand_range(1..9),
    });
    let mut payments: Vec<Payment> = rows.collect();
    // A repeated name shows that the empty ones are missing, and do not mean the name above them.
    payments[1].supplier = payments[0].supplier;
    payments
}

impl Style {
    fn amount(&self, hundredths: i64) -> String {
        let (thousands, decimal) =
            [("", '.'), ("", ','), (" ", ','), (",", '.')][self.numbers as usize];
        let sign = if hundredths < 0 { "-" } else { "" };
        let whole = hundredths.abs() / 100;
        let fraction = hundredths.abs() % 100;
        match whole / 1000 {
            0 => format!("{sign}{whole}{decimal}{fraction:02}"),
            high => format!("{sign}{high}{thousands}{:03}{decimal}{fraction:02}", whole % 1000),
        }
    }

    fn cells(&self, payment: &Payment) -> [String; 6] {
        let Payment { month, day, .. } = payment;
        let date = match self.dates {
            0 => format!("2025-{month:02}-{day:02}"),
            1 => format!("{day:02}/{month:02}/2025"),
            2 => format!("{month}/{day}/2025"),
            3 => format!("{day}.{month}.2025"),
            4 => format!("2025-{month:02}-{day:02} 00:00:00"),
            _ => format!("2025{month:02}{day:02}"),
        };
        [
            format!("V{}", payment.id),
            date,
            payment.supplier.to_owned(),
            payment.municipality.to_owned(),
            payment.hundredths.map_or_default(|amount| self.amount(amount)),
            payment.lines.to_string(),
        ]
    }

    fn text(&self, payments: &[Payment], delimiter: &str) -> String {
        let header = COLUMNS.map(|name| match self.names {
            0 => name.to_owned(),
            1 => name.to_uppercase(),
            _ => name.to_lowercase().replace('ö', "o").replace(' ', "_"),
        });
        let lines = [header].into_iter().chain(payments.iter().map(|payment| self.cells(payment)));
        let lines = lines.map(|mut cells| {
            cells.rotate_left(self.rotation);
            let quoted = cells.map(|cell| {
                if cell.contains([';', ',', '"']) {
                    format!("\"{}\"", cell.replace('"', "\"\""))
                } else {
                    cell
                }
            });
            quoted.join(delimiter) + "\r\n"
        });
        lines.collect()
    }

    /// Returns the extension and the bytes. The node converts to the formats that are not text.
    async fn save(&self, payments: &[Payment], converter: Dataset<'_>) -> (&'static str, Vec<u8>) {
        let format = match self.format {
            0 => return ("csv", self.text(payments, ",").into()),
            1 => return ("csv", format!("\u{feff}{}", self.text(payments, ";")).into()),
            2 => {
                // The cast to bytes encodes the text as Latin-1.
                return (
                    "csv",
                    self.text(payments, ";").chars().map(|letter| letter as u8).collect(),
                );
            }
            3 => {
                let text = format!("\u{feff}{}", self.text(payments, "\t"));
                return ("tsv", text.encode_utf16().flat_map(u16::to_le_bytes).collect());
            }
            4 => "xlsx",
            5 => "parquet",
            _ => "jsonl",
        };
        converter.upload("a.csv&anyway=true", self.text(payments, ";")).await;
        (format, converter.get(&format!("/rows?_format={format}")).await.body)
    }
}

fn random_query(random: &mut Rand32) -> String {
    let filters = [
        "",
        "Datum=2025-02",
        "Datum__greater=2025-02-14",
        "Belopp__less=300000.5",
        "Belopp__isnull",
        "Leverantör__contains=t",
        "Kommunkod__in=0180,1480",
        "Antal+rader__differs=3",
        "_search=dryck",
    ];
    let groups =
        ["", "Leverantör__groupby", "Datum__groupby=month", "Datum__groupby", "Kommunkod__groupby"];
    let aggregates = [
        "__count",
        "Belopp__sum",
        "Belopp__avg",
        "Belopp__median",
        "Datum__max",
        "Datum__distinct",
    ];

    let shape = if random.rand_range(0..4) == 0 {
        let order = pick(random, &["", "_sort=Datum", "_sort_desc=Belopp", "_sort=Leverantör"]);
        format!("{order}&_columns={}", COLUMNS.join(",").replace(' ', "+"))
    } else {
        format!("{}&{}", pick(random, &groups), pick(random, &aggregates))
    };
    format!("{}&{shape}&_limit=1000", pick(random, &filters))
}

/// Returns the rows of a result, in which `5` equals `5.00`.
fn comparable_rows(result: &Value) -> Vec<Vec<Value>> {
    let names = field_of_each(&result["columns"], "name");
    let value = |cell: &Value| cell.as_f64().map_or_else(|| cell.clone(), Value::from);
    let rows = result["rows"].as_array().unwrap().iter();
    rows.map(|row| names.iter().map(|name| value(&row[name])).collect()).collect()
}

/// Returns the fixed seeds, or those that the environment chooses.
fn seeds() -> std::ops::Range<u64> {
    let setting =
        |name, default| std::env::var(name).map_or(default, |text| text.parse::<u64>().unwrap());
    let first = setting("DELA_SEED", 0);
    first..first + setting("DELA_SEEDS", 6)
}

/// Uploads a few random parts, each saved in a random style, and returns all their payments.
async fn upload_random_parts(
    random: &mut Rand32,
    table: Dataset<'_>,
    converter: Dataset<'_>,
) -> Vec<Payment> {
    let mut all = Vec::new();
    for number in 1..random.rand_range(3..8) {
        let payments = random_part(random, number);
        let style = Style {
            format: random.rand_range(0..7),
            dates: random.rand_range(0..6),
            numbers: random.rand_range(0..4),
            // The first file names the columns.
            names: random.rand_range(0..if number == 1 { 2 } else { 3 }),
            rotation: random.rand_range(0..6) as usize,
        };
        println!("part {number}: {style:?}");

        let (extension, bytes) = style.save(&payments, converter).await;
        table.upload_part(&format!("{number}.{extension}&anyway=true"), bytes).await;
        all.extend(payments);
    }
    all
}

fn as_plain_csv(payments: &[Payment]) -> String {
    Style::default().text(payments, ",")
}

#[tokio::test]
async fn a_table_that_is_split_at_random_gives_the_answers_of_the_whole() {
    let node = empty_node();
    let format_converter = Dataset::new(&node, "converter").await;

    for seed in seeds().filter(|seed| *seed != FOUND_SEED).chain([FOUND_SEED]) {
        println!("seed {seed}");
        let random = &mut Rand32::new(seed);
        let split = Dataset::new(&node, &format!("split-{seed}")).await;
        let payments = upload_random_parts(random, split, format_converter).await;
        let whole = Dataset::new(&node, &format!("whole-{seed}")).await;
        whole.upload("all.csv&anyway=true", as_plain_csv(&payments)).await;

        for _ in 0..25 {
            let query = random_query(random);
            let from_parts = split.query(&query).await;
            let from_whole = whole.query(&query).await;

            assert_eq!(
                comparable_rows(&from_parts),
                comparable_rows(&from_whole),
                "seed {seed}: {query}"
            );
            assert_eq!(from_parts["partial"], false, "seed {seed}: {}", from_parts["warnings"]);
        }
    }
}
