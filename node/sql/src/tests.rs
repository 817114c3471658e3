//! Tests of the dialect, the refusals and the warnings that `docs/reference/sql.md` promises.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use dela_tables::schema::{Status, Summing};
use dela_tables::{Column, Hint, read, read_with};

use super::*;

#[path = "../../../testnet/fuzz/replay.rs"]
mod corpora;

const LEDGER: &str = "Kommun;Datum;Belopp;Antal\n\
    Aby;2025-01-31;0,10;1\nAby;2025-04-01;0,20;2\nBeby;2024-12-31;1000,00;4\nCeby;2025-04-02;;7\n";
const POPULATION: &str =
    "Kommun;År;Folkmängd\nAby;2024;100\nAby;2025;110\nBeby;2024;200\nBeby;2025;210\n";
const VISITS: &str = "Bad;Besök\nViken;10\nUdden;25\nNäset;5\nTotalt;40\n";

/// Reads a file with a confirmed schema, in which the last column has this rule for sums.
fn confirmed_table(text: &str, summing: Summing) -> TableFile {
    let mut schema = read(text.as_bytes(), Hint::default()).unwrap()[0].schema();
    schema.status = Status::Confirmed;
    schema.columns.last_mut().unwrap().meaning.summing = summing;
    TableFile::of(&read_with(text.as_bytes(), Hint::default(), &[schema]).unwrap()[0])
}

static TABLES: LazyLock<[(String, TableFile); 4]> = LazyLock::new(|| {
    let samples: Vec<String> = (1..=1_100).map(|number| format!("{number};{number},5")).collect();
    let samples = format!("Nr;Halt\n0;<0,5\n{}\n", samples.join("\n"));
    [
        ("ledger", confirmed_table(LEDGER, Summing::Always)),
        ("population", confirmed_table(POPULATION, Summing::WithinPeriods)),
        ("visits", confirmed_table(VISITS, Summing::Always)),
        ("samples", confirmed_table(&samples, Summing::Never)),
    ]
    .map(|(name, table)| (name.to_owned(), table))
});

fn run_on_sample_tables(sql: &str) -> (Table, Report) {
    run(sql, &*TABLES).unwrap_or_else(|error| panic!("{sql}: {error}"))
}

/// Compares every query's result, as `show` writes it, and reports all that differ.
#[track_caller]
fn assert_shown(show: impl Fn(&Table, &Report) -> Vec<String>, cases: &[(&str, &str)]) {
    let mut wrong = Vec::new();
    for (sql, expected) in cases {
        let (table, report) = run_on_sample_tables(sql);
        let found = show(&table, &report).join(" ");
        if found != *expected {
            wrong.push(format!("{sql}: expected {expected:?}, found {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// Asserts each query's rows, which are separated by spaces, with `|` between their cells.
#[track_caller]
fn assert_rows(cases: &[(&str, &str)]) {
    assert_shown(|table, _| rows(table), cases);
}

#[track_caller]
fn assert_warnings(cases: &[(&str, &str)]) {
    assert_shown(|_, report| warning_codes(report), cases);
}

const NO_WARNING: &str = "";

fn rows(table: &Table) -> Vec<String> {
    (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")).collect()
}

/// Returns the distinct warning codes, each after its table's name if it concerns one table.
fn warning_codes(report: &Report) -> Vec<String> {
    let named = report.warnings.iter().map(|(table, warning)| match table {
        Some(index) => format!("{}:{}", TABLES[*index].0, warning.code),
        None => warning.code.clone(),
    });
    named.collect::<BTreeSet<_>>().into_iter().collect()
}

/// Describes each tally of a query.
fn tallies(sql: &str) -> Vec<String> {
    let (_, report) = run_on_sample_tables(sql);
    let described = report.tallies.iter().map(|(_, tally)| {
        let file = &tally.files[0];
        let mut parts = vec![format!("{} selected", file.selected)];
        if file.unjudged.rows > 0 {
            parts.push(format!("{} unjudged", file.unjudged.rows));
        }
        let days = tally.scope.days("Datum");
        if days.is_bounded() {
            parts.push(format!("in {days}"));
        }
        for group in &tally.groups {
            parts.push(format!(
                "by {}",
                group.period.map_or(&*group.column, |period| period.word())
            ));
        }
        parts.join(", ")
    });
    described.collect()
}

#[test]
fn arithmetic_gives_the_results_that_people_expect() {
    for (expression, expected) in [
        ("0.1 + 0.2", "0.3"),
        ("7 / 2", "3.5"),
        ("6 / 2", "3"),
        ("1 / 0", NO_WARNING),
        ("round(201 / 200, 2)", "1.01"),
        ("CAST(1e30 AS DOUBLE)", "1e+30"),
    ] {
        assert_rows(&[(&format!("SELECT {expression}"), expected)]);
    }
}

#[test]
fn aggregates_of_decimals_are_exact_and_skip_empty_cells() {
    // The amounts (belopp) are 0,10 and 0,20 for Aby, 1000,00 for Beby, and empty for Ceby.
    assert_rows(&[
        ("SELECT sum(belopp) FROM ledger WHERE kommun = 'Aby'", "0.30"),
        ("SELECT avg(belopp) FROM ledger", "333.43333333333334"),
        ("SELECT count(*), count(belopp) FROM ledger", "4|3"),
    ]);
}

#[test]
fn the_average_and_median_of_integers_keep_their_fraction() {
    // The counts (antal) below 3 are 1 and 2.
    assert_rows(&[
        ("SELECT avg(antal), median(antal) FROM ledger WHERE antal < 3", "1.5|1.5"),
        ("SELECT median(antal) OVER () FROM ledger WHERE antal < 3", "1.5 1.5"),
    ]);
}

#[test]
fn any_computed_column_can_be_sorted_by_its_position() {
    // The counts (antal) are 1 and 2 for Aby, 4 for Beby, and 7 for Ceby.
    let sorted = "FROM ledger GROUP BY kommun ORDER BY 2 DESC";
    let top = format!("{sorted} LIMIT 1");

    assert_rows(&[
        (&format!("SELECT kommun, round(avg(antal)) {sorted}"), "Ceby|7 Beby|4 Aby|2"),
        (&format!("SELECT kommun, sum(antal) / count(*) {sorted}"), "Ceby|7 Beby|4 Aby|1.5"),
        (&format!("SELECT DISTINCT kommun, sum(antal) + 1 {top}"), "Ceby|8"),
        (&format!("SELECT count(*), lower(kommun) || '!' {top}"), "1|ceby!"),
        (&format!("SELECT kommun, avg(antal) {top}"), "Ceby|7"),
        (&format!("SELECT round FROM (SELECT kommun, round(avg(antal)) {top}) t"), "7"),
        (&format!("SELECT * FROM (SELECT kommun, -sum(antal) {top}) t"), "Aby|-3"),
    ]);
}

#[test]
fn a_computed_column_keeps_its_name_when_it_is_sorted() {
    let sql = "SELECT kommun, round(avg(antal)) FROM ledger GROUP BY kommun ORDER BY 2 DESC";
    let (table, _) = run_on_sample_tables(sql);
    assert_eq!(table.columns()[1].key(), "round(avg(Antal))");
}

#[test]
fn arithmetic_on_large_integers_is_exact_or_an_error() {
    let text = format!("Namn;Belopp\n{}", "A;3000000000\n".repeat(2));
    let tables = [("t".to_owned(), confirmed_table(&text, Summing::Always))];

    let (table, _) = run("SELECT sum(belopp * belopp), max(belopp - 1) FROM t", &tables).unwrap();
    assert_eq!(rows(&table), ["18000000000000000000|2999999999"]);

    for expression in
        ["belopp * belopp * 2", "belopp * belopp + belopp * belopp", "5000000000 * 5000000000"]
    {
        let error = run(&format!("SELECT {expression} FROM t"), &tables).map(drop).unwrap_err();
        assert_eq!(error.refusal.message.english, "a whole number is too large", "{expression}");
    }
}

#[test]
fn a_sum_of_large_integers_does_not_wrap_around() {
    // The sum exceeds the largest signed 64-bit integer.
    let text = format!("Namn;Belopp\n{}", "A;900000000000000\nB;1\n".repeat(11_000));
    let tables = [("t".to_owned(), confirmed_table(&text, Summing::Always))];
    let (table, _) = run("SELECT count(*), sum(belopp) FROM t", &tables).unwrap();
    assert_eq!(rows(&table), ["22000|9900000000000011000"]);
}

#[test]
fn names_match_in_any_case_and_unicode_form() {
    assert_rows(&[
        ("select MAX(år) from POPULATION;", "2025"),
        ("SELECT max(\"A\u{30a}r\") FROM population", "2025"),
    ]);
}

#[test]
fn a_date_has_a_year_a_quarter_and_a_month() {
    let sql = "SELECT YEAR(datum), quarter(datum), month(datum) FROM ledger LIMIT 1";
    assert_rows(&[(sql, "2025|1|1")]);
}

#[test]
fn empty_cells_sort_last_in_both_directions() {
    // The row whose count (antal) is 7 has no amount (belopp).
    assert_rows(&[
        ("SELECT antal FROM ledger ORDER BY belopp", "1 2 4 7"),
        ("SELECT antal FROM ledger ORDER BY belopp DESC", "4 2 1 7"),
    ]);
}

#[test]
fn an_odd_cell_is_null_but_its_text_can_be_selected() {
    assert_rows(&[("SELECT halt, halt__text FROM samples LIMIT 1", "|<0,5")]);
}

#[test]
fn result_columns_have_the_spelling_and_kind_of_their_source() {
    let sql = "SELECT kommun, max(datum) AS Sist, sum(antal) FROM ledger GROUP BY 1";

    let (table, _) = run_on_sample_tables(sql);

    let names: Vec<_> = table.columns().iter().map(Column::key).collect();
    let kinds: Vec<_> = table.columns().iter().map(Column::kind).collect();
    assert_eq!(names, ["Kommun", "Sist", "sum(Antal)"]);
    assert_eq!(kinds, [Kind::Text, Kind::Date, Kind::Number]);
}

#[test]
fn filters_select_the_same_rows_when_they_are_pushed_down() {
    let csv = "Kommun;Datum;Belopp;Antal\n\
        Aby;2025-01-31;0,10;1\n\
        Aby;2025-04-01;0,20;2\n\
        Beby;2024-12-31;1000,00;4\n\
        Ceby;2025-04-02;;7\n";

    for (filter, expected) in [
        ("kommun <> 'Beby' AND datum > '2025-02-01'", vec!["2", "7"]),
        ("kommun > 'Aby' AND kommun < 'Ceby'", vec!["4"]),
        ("kommun = 'Beby' OR antal = 1", vec!["1", "4"]),
        ("belopp IS NULL", vec!["7"]),
        ("nullif(kommun, 'Aby') <> 'Beby'", vec!["7"]),
        ("kommun <> 'Aby' LIMIT 1 OFFSET 1", vec!["7"]),
        ("datum = (SELECT min(datum) FROM t)", vec!["4"]),
    ] {
        let (table, _) = run_on_csv(&format!("SELECT antal FROM t WHERE {filter}"), &[("t", csv)]);
        assert_eq!(rows(&table), expected, "{filter}");
    }
}

#[test]
fn anything_but_one_bounded_query_is_refused_with_a_hint() {
    let nested = format!("SELECT {}1{}", "(".repeat(200), ")".repeat(200));
    for (sql, expected) in [
        ("DROP TABLE ledger", "only a single query"),
        ("COPY ledger TO 'copy.csv'", "only a single query"),
        ("SELECT 1; SELECT 2", "only a single query"),
        ("SELECT * INTO copy FROM ledger", "only a single query"),
        ("SELECT * FROM 'ledger.csv'", "there is no table"),
        ("SELECT * FROM generate_series(1, 9)", "generate_series"),
        ("WITH RECURSIVE r AS (SELECT 1 UNION SELECT * FROM r) SELECT * FROM r", "recursive"),
        ("SELECT 1 FROM samples a, samples b, samples c", "a billion pairs"),
        (&nested, "nested too deeply"),
    ] {
        let error = run(sql, &*TABLES).map(drop).unwrap_err().refusal;
        assert!(error.message.english.contains(expected), "{sql}: {error}");
        assert!(error.hint.is_some(), "{sql}: {error}");
    }
}

#[test]
fn a_result_holds_at_most_a_million_cells_or_16_mebibytes() {
    let one_mebibyte = "x".repeat(1 << 20);
    for (cells, text) in [(1_000_000, "x"), (16, &one_mebibyte)] {
        let mut result = ResultBuilder::new(vec![("a".to_owned(), Kind::Text)]);
        for _ in 0..cells {
            result.add(0, text).unwrap();
        }

        let one_more = result.add(0, "x");

        assert!(one_more.is_err());
    }
}

#[test]
fn a_result_above_a_limit_is_refused_and_not_cut() {
    let error = run("SELECT lpad('x', 16000) FROM samples", &*TABLES).map(drop).unwrap_err();
    assert!(error.to_string().contains("the result has more than"), "{error}");
}

#[test]
fn an_unknown_column_is_reported_with_its_place_and_the_alternatives() {
    let error = run("SELECT antal,\n  summa FROM ledger", &*TABLES).unwrap_err();

    assert_eq!(error.place, Some((2, 3)));
    let hint = error.refusal.hint.unwrap().english;
    assert!(hint.contains(r#""Kommun", "Datum", "Belopp", "Antal""#));
}

#[test]
fn a_syntax_error_has_its_line_and_column() {
    assert_eq!(run("SELECT 1\nFROM )", &*TABLES).unwrap_err().place, Some((2, 6)));
}

#[test]
fn a_total_among_the_rows_is_found_through_every_form_of_query() {
    // The table `visits` ends with a row "Totalt" that is the sum of the others.
    const TOTAL: &str = "visits:includes-totals";
    assert_warnings(&[
        ("SELECT sum(besök) FROM visits", TOTAL),
        ("SELECT avg(besök) FROM visits", TOTAL),
        ("SELECT median(besök) FROM visits", TOTAL),
        ("SELECT sum(besök / 2) FROM visits", TOTAL),
        ("SELECT sum(besök) OVER () FROM visits", TOTAL),
        ("SELECT sum(CASE WHEN besök < 0 THEN 0 ELSE besök END) FROM visits", TOTAL),
        ("WITH v AS (SELECT 2 * besök AS n FROM visits) SELECT sum(n) FROM v", TOTAL),
        ("SELECT antal, (SELECT sum(besök) FROM visits) FROM ledger", TOTAL),
        (
            "SELECT sum(n) FROM (SELECT antal n FROM ledger UNION ALL SELECT besök FROM visits)",
            TOTAL,
        ),
        ("SELECT sum(n) FROM (SELECT max(besök) n FROM visits GROUP BY bad)", TOTAL),
        ("SELECT sum(besök) FROM visits WHERE bad <> 'Totalt'", NO_WARNING),
        ("SELECT * FROM visits", NO_WARNING),
    ]);
}

/// Returns a multi-file table with the same rows as a snapshot of each of two years.
fn two_yearly_snapshots() -> TableFile {
    use dela_tables::basis::DayRange;
    use dela_tables::combine::{Part, PartList, Source};
    use dela_tables::specification::multi_file::{Layout, SignedTable};

    let file = confirmed_table("Bad;Besök\nViken;10\nUdden;25\n", Summing::Always);
    let layout = Layout::of(&[vec![SignedTable::new(file.schema().clone(), 2)]], &[]);
    let aligned = layout.files[0][0].part().unwrap().apply(&file).unwrap().part;
    let part = |year: &str| Part {
        table: TableFile::of(&aligned),
        source: Source { file: year.to_owned(), ..Source::default() },
    };
    let mut parts = PartList::from_iter(["2024", "2025"].map(part));
    parts.date_snapshots(|year| Some((year.to_owned(), DayRange::parse(year, false)?)));

    let mut bytes = Vec::new();
    let merged =
        parts.combine_files(&layout, std::io::Cursor::new(Vec::new()), &mut bytes).unwrap();
    let end = bytes.len() as u64 - merged.copies_bytes;
    TableFile::open(std::sync::Arc::new(bytes), 0..end).unwrap()
}

#[test]
fn snapshots_must_not_be_summed_or_counted_together() {
    let tables = [("t".to_owned(), two_yearly_snapshots())];
    let warnings_for = |sql| {
        let (_, report) = run(sql, &tables).unwrap();
        report.warnings.into_iter().map(|(_, warning)| warning.code).collect::<Vec<_>>()
    };

    for across_years in ["SELECT count(*) FROM t", "SELECT sum(besök) FROM t GROUP BY bad"] {
        assert_eq!(warnings_for(across_years), ["sum-over-periods"], "{across_years}");
    }
    for sound in [
        "SELECT avg(besök) FROM t",
        "SELECT count(*) FROM t GROUP BY source_period",
        "SELECT sum(besök) FROM t WHERE source_period = (SELECT max(source_period) FROM t)",
    ] {
        assert!(warnings_for(sound).is_empty(), "{sound}");
    }
}

#[test]
fn a_stock_must_not_be_summed_over_periods() {
    // The population (folkmängd) of two municipalities may be summed only within a year (år).
    const PERIODS: &str = "population:sum-over-periods";
    assert_warnings(&[
        ("SELECT sum(folkmängd) FROM population", PERIODS),
        ("SELECT sum(folkmängd) FROM population GROUP BY kommun", PERIODS),
        ("SELECT sum(folkmängd) FROM population GROUP BY ROLLUP (år)", PERIODS),
        ("SELECT sum(folkmängd) FROM population GROUP BY div(år, 10)", PERIODS),
        ("SELECT sum(folkmängd) FROM population GROUP BY år", NO_WARNING),
        ("SELECT sum(folkmängd) FROM population WHERE år = 2025", NO_WARNING),
        ("SELECT sum(folkmängd) OVER (PARTITION BY år) FROM population", NO_WARNING),
        ("SELECT sum(CASE WHEN år = 2025 THEN folkmängd END) FROM population", NO_WARNING),
        ("SELECT sum(1 / folkmängd) FROM population", NO_WARNING),
        ("SELECT sum(CAST(folkmängd > 150 AS INT)) FROM population", NO_WARNING),
        ("SELECT max(folkmängd) FROM population", NO_WARNING),
    ]);
}

#[test]
fn odd_cells_are_reported_only_for_the_columns_that_are_read() {
    assert_warnings(&[
        // The first cell of `Halt` is "<0,5", which is not a number.
        ("SELECT halt FROM samples", "samples:odd-cells-null"),
        ("SELECT nr FROM samples WHERE halt < 3", "samples:odd-cells-null"),
        ("SELECT nr FROM samples", NO_WARNING),
    ]);
}

#[test]
fn only_a_sum_over_several_matches_of_a_row_repeats_it() {
    // The population has two years (år) for Aby and Beby, but lacks the ledger's Ceby.
    let joined = "FROM ledger JOIN population USING (kommun)";
    let one_row_each = "(SELECT kommun FROM population GROUP BY 1) p";
    let only_lost = "join-loses-rows";

    assert_warnings(&[
        (&format!("SELECT sum(antal) {joined}"), "join-loses-rows join-repeats-rows"),
        (&format!("SELECT sum(antal) {joined} WHERE år = 2025"), only_lost),
        (&format!("SELECT max(antal) {joined}"), only_lost),
        (&format!("SELECT max(antal / folkmängd) {joined}"), only_lost),
        (&format!("SELECT antal {joined}"), only_lost),
        (&format!("SELECT sum(antal) FROM ledger JOIN {one_row_each} USING (kommun)"), only_lost),
    ]);
}

#[test]
fn a_left_join_loses_rows_only_if_the_sum_needs_the_missing_side() {
    // The population (folkmängd) is missing for one of the ledger's municipalities.
    let joined = "FROM ledger LEFT JOIN population USING (kommun) GROUP BY år";
    assert_warnings(&[
        (&format!("SELECT sum(antal) {joined}"), NO_WARNING),
        (&format!("SELECT sum(antal / folkmängd) {joined}"), "join-loses-rows"),
    ]);
}

#[test]
fn a_join_that_keeps_each_row_once_has_no_warning() {
    assert_warnings(&[
        ("SELECT sum(a.antal) FROM ledger a JOIN ledger b USING (datum)", NO_WARNING),
        ("SELECT sum(antal) FROM ledger FULL JOIN visits ON kommun = bad", NO_WARNING),
    ]);
}

/// The node derives the basis of a result from these.
#[test]
fn an_aggregate_is_tallied_with_the_rows_that_its_filter_selects() {
    // Of the four rows, two are for Aby, one has 4 and a large amount (belopp), and the one for
    // Ceby has no amount, so a filter on it cannot be judged.
    for (filter, expected) in [
        ("kommun = 'Aby' OR antal = 4", "3 selected"),
        ("belopp > 1", "1 selected, 1 unjudged"),
        ("belopp > 1 AND kommun < 'C'", "1 selected"),
    ] {
        let sql = format!("SELECT sum(antal) FROM ledger WHERE {filter}");
        assert_eq!(tallies(&sql), [expected], "{filter}");
    }
}

#[test]
fn a_tally_has_the_days_that_its_filter_selects() {
    let sql = "SELECT count(*) FROM ledger WHERE to_char(datum, 'YYYY-Q') = '2025-2'";
    assert_eq!(tallies(sql), ["2 selected, in 2025-04 – 2025-06"]);
}

#[test]
fn a_tally_has_the_groups_of_each_table() {
    let by_month = "SELECT count(*) FROM ledger GROUP BY year(datum), month(datum)";
    assert_eq!(tallies(by_month), ["4 selected, by month"]);

    let joined = "SELECT sum(antal) FROM ledger JOIN visits ON kommun = bad GROUP BY bad";
    assert_eq!(tallies(joined), ["4 selected, by Kommun", "4 selected, by Bad"]);
}

#[test]
fn a_join_is_judged_by_the_rows_that_each_group_adds() {
    // Each ledger row (antal) matches two years (år) of population (folkmängd), and Aby has two
    // ledger rows.
    let joined = "(SELECT * FROM ledger WHERE kommun <> 'Ceby') JOIN population USING (kommun)";

    for (aggregate, clause, expected) in [
        ("sum(antal)", "WHERE antal = 4", "join-repeats-rows"),
        ("sum(antal / folkmängd)", "", "join-repeats-rows"),
        ("sum(folkmängd)", "WHERE år = 2025", "join-repeats-rows"),
        ("count(*)", "", "join-repeats-rows"),
        ("count(*)", "WHERE år = 2025", NO_WARNING),
        ("sum(antal)", "GROUP BY år", NO_WARNING),
        ("sum(antal)", "WHERE år > year(datum)", NO_WARNING),
        ("sum(CASE WHEN år = 2025 THEN antal ELSE 0 END)", "", NO_WARNING),
    ] {
        assert_warnings(&[(&format!("SELECT {aggregate} FROM {joined} {clause}"), expected)]);
    }
}

/// Runs a query on tables that are given as their names and CSV texts.
fn run_on_csv(sql: &str, files: &[(&str, &str)]) -> (Table, Report) {
    let table =
        |(name, csv): &(&str, &str)| ((*name).to_owned(), confirmed_table(csv, Summing::Always));
    let tables: Vec<_> = files.iter().map(table).collect();
    run(sql, &tables).unwrap_or_else(|error| panic!("{sql}: {error}"))
}

fn warning_messages(report: &Report) -> Vec<&str> {
    report.warnings.iter().map(|(_, warning)| &*warning.message.english).collect()
}

#[test]
fn a_join_that_loses_a_code_through_its_leading_zero_has_a_warning() {
    let tables = [
        ("t", "Kommunkod;Antal\n0903;1\n0903;2\n9901;4\n"),
        ("u", "Kommunkod;Folk\n903;5\n9901;6\nokänd;7\n"),
    ];

    let as_written = "SELECT sum(antal) FROM t JOIN u USING (kommunkod)";
    let (_, lossy) = run_on_csv(as_written, &tables);
    assert!(warning_messages(&lossy)[0].contains("misses 2 rows"), "{lossy:?}");

    let padded = "SELECT sum(antal) FROM t JOIN u ON t.kommunkod = lpad(u.kommunkod, 4, '0')";
    let (table, report) = run_on_csv(padded, &tables);
    assert_eq!(rows(&table), ["7"]);
    assert_eq!(report.warnings, []);
}

#[test]
fn a_name_that_two_tables_spell_differently_is_resolved_in_its_scope() {
    let tables = [("t", "firma;a\nA;1\nB;2\n"), ("u", "Firma;b\nB;5\nC;6\n")];

    for (sql, first_heading, expected_rows) in [
        (
            "SELECT sum(a) FROM t WHERE EXISTS (SELECT 1 FROM u WHERE firma = t.firma)",
            "sum(a)",
            vec!["2"],
        ),
        ("SELECT u.firma FROM t JOIN u USING (firma)", "Firma", vec!["B"]),
        ("SELECT a FROM t JOIN u ON firma = Firma", "a", vec!["2"]),
        ("FROM u", "Firma", vec!["B|5", "C|6"]),
    ] {
        let (table, _) = run_on_csv(sql, &tables);
        assert_eq!(table.columns()[0].key(), first_heading, "{sql}");
        assert_eq!(rows(&table), expected_rows, "{sql}");
    }
}

#[test]
fn a_timestamp_keeps_the_day_that_it_is_written_with() {
    let sql = "SELECT year(tid), tid::date, to_char(tid, 'HH24') FROM t \
        WHERE tid >= DATE '2025-01-01' AND year(tid) = 2025 LIMIT 1";
    let still_2024_in_utc = "2025-01-01T00:30:00+01:00";

    for other_offset in ["+02:00", "+01:00", "-05:00"] {
        let csv =
            format!("Tid;Antal\n{still_2024_in_utc};1\n2025-07-01T00:30:00{other_offset};2\n");
        let (table, _) = run_on_csv(sql, &[("t", &csv)]);
        assert_eq!(rows(&table), ["2025|2025-01-01|00"], "{other_offset}");
    }
}

/// PostgreSQL lacks these, so `test_dialect.py` cannot compare them.
#[test]
fn the_date_functions_of_other_engines_are_accepted() {
    // The first date (datum) in the ledger is 2025-01-31.
    for (expression, expected) in [
        ("strftime(datum, '%Y-%m')", "2025-01"),
        ("strftime('%d', datum)", "31"),
        ("last_day(datum + 1)", "2025-02-28"),
        ("date_diff('month', DATE '2024-12-31', DATE '2025-02-01')", "2"),
        ("year('2025M10')", "2025"),
    ] {
        assert_rows(&[(&format!("SELECT {expression} FROM ledger LIMIT 1"), expected)]);
    }
}

#[test]
fn like_works_on_numbers() {
    // The populations are 100, 110, 200 and 210.
    assert_rows(&[("SELECT count(*) FROM population WHERE folkmängd LIKE '2%'", "2")]);
}

fn join_warning_codes(report: &Report) -> String {
    let codes = report.warnings.iter().map(|(_, warning)| &*warning.code);
    codes.filter(|code| code.starts_with("join")).collect()
}

const AMOUNTS_AND_RATES: [(&str, &str); 2] = [
    ("amounts", "Ort;Belopp\nAby;10\nAby;21\nBeby;40\n"),
    ("rates", "Ort;År;Kurs\nAby;2024;5\nAby;2025;6\nBeby Kommun;2025;7\n"),
];

#[test]
fn a_join_is_checked_for_repeats_in_each_term_of_a_sum() {
    // Aby has two amounts (belopp) below 30, and a rate (kurs) for each of two years (år).
    for (aggregate, filter, expected) in [
        ("sum(belopp * kurs)", "belopp < 30", "join-repeats-rows"),
        ("sum(belopp * kurs)", "belopp < 30 AND år = 2025", NO_WARNING),
        ("sum(kurs - belopp)", "belopp < 30 AND år = 2025", "join-repeats-rows"),
        ("sum(belopp) / avg(kurs)", "belopp < 30 AND år = 2025", NO_WARNING),
    ] {
        let sql = format!("SELECT {aggregate} FROM amounts JOIN rates USING (ort) WHERE {filter}");
        let (_, report) = run_on_csv(&sql, &AMOUNTS_AND_RATES);
        assert_eq!(join_warning_codes(&report), expected, "{sql}");
    }
}

#[test]
fn a_join_loses_the_rows_that_have_no_match_in_the_selected_period() {
    // The rates (kurs) end in the year (år) 2025, and none matches the amount (belopp) of 40.
    for (filter, expected) in [
        ("år = 2025", "join-loses-rows"),
        ("belopp < 30 AND år > 2025", "join-loses-rows"),
        ("belopp < 30 AND kurs = 7", NO_WARNING),
    ] {
        let sql = format!("SELECT sum(belopp) FROM amounts JOIN rates USING (ort) WHERE {filter}");
        let (_, report) = run_on_csv(&sql, &AMOUNTS_AND_RATES);
        assert_eq!(join_warning_codes(&report), expected, "{sql}");
    }
}

#[test]
fn an_inner_join_without_an_aggregate_reports_the_rows_of_its_first_table_that_it_loses() {
    let tables = [
        ("t", "Kommun;Meter\nAby;915\nÖvre-Beby;1920\nCeby;667\n"),
        ("u", "Kommun;Folk\nAby;318\nÖvre Beby;47\nCeby;202\nDeby;68\n"),
    ];

    for (from, lost) in [
        ("t JOIN u USING (kommun)", "1 of the rows, such as “Övre-Beby”"),
        ("t, u WHERE t.kommun = u.kommun", "1 of the rows"),
        ("u JOIN t USING (kommun)", "2 of the rows, such as “Deby”"),
    ] {
        let (_, report) = run_on_csv(&format!("SELECT meter / folk FROM {from}"), &tables);
        let [message] = warning_messages(&report).try_into().unwrap();
        assert!(message.contains(lost), "{from}: {message}");
    }

    for loses_nothing_by_accident in [
        "SELECT meter / folk FROM t JOIN u USING (kommun) WHERE meter < 1000",
        "SELECT meter / folk FROM t LEFT JOIN u USING (kommun)",
        "SELECT meter FROM t WHERE kommun IN (SELECT kommun FROM u)",
        "SELECT meter, folk FROM t CROSS JOIN u",
        "SELECT a.kommun FROM t a JOIN t b ON a.meter > b.meter",
    ] {
        let (_, report) = run_on_csv(loses_nothing_by_accident, &tables);
        assert_eq!(report.warnings, [], "{loses_nothing_by_accident}");
    }
}

#[test]
fn a_join_without_an_equality_is_checked_for_lost_rows() {
    let misses_ceby = "SELECT sum(antal) FROM ledger l \
        JOIN population p ON l.kommun LIKE p.kommun || '%' AND år = 2025";
    let matches_every_row =
        "SELECT sum(antal) FROM ledger JOIN visits ON antal < besök AND besök = 25";
    let filters_by_average =
        "SELECT sum(antal) FROM ledger, (SELECT avg(antal) a FROM ledger) WHERE antal > a";

    assert_warnings(&[
        (misses_ceby, "join-loses-rows"),
        (matches_every_row, NO_WARNING),
        (filters_by_average, NO_WARNING),
    ]);
}

#[test]
fn a_subquery_for_the_latest_year_selects_only_that_year() {
    // The two populations in the latest year are 110 and 210.
    let sql = "SELECT sum(folkmängd) FROM population WHERE år = (SELECT max(år) FROM population)";

    assert_rows(&[(sql, "320")]);
    assert_warnings(&[(sql, NO_WARNING)]);
    assert_eq!(tallies(sql), ["2 selected"]);
}

#[test]
fn a_filtered_aggregate_is_tallied_with_its_own_rows() {
    let sql = "SELECT sum(antal) FILTER (WHERE year(datum) = 2024) FROM ledger";
    assert_eq!(tallies(sql), ["1 selected, in 2024-01 – 2024-12"]);
}

#[test]
fn a_negation_cannot_judge_an_empty_text() {
    let one_firm_missing = "Firma;Antal\nA;1\n;2\nB;4\n";

    for (filter, unjudged_rows) in [
        ("firma <> 'A'", 1),
        ("lower(firma) NOT LIKE 'a%'", 1),
        ("firma NOT IN ('A', 'C') OR antal > 9", 1),
        // These make clear whether the row without a firm is wanted.
        ("firma = 'A'", 0),
        ("firma <> ''", 0),
        ("firma IS DISTINCT FROM 'A'", 0),
        ("firma <> 'A' AND firma IS NOT NULL", 0),
    ] {
        let sql = format!("SELECT sum(antal) FROM t WHERE {filter}");
        let (_, report) = run_on_csv(&sql, &[("t", one_firm_missing)]);
        let (_, tally) = &report.tallies[0];
        assert_eq!(tally.files[0].unjudged.rows, unjudged_rows, "{filter}");
    }
}

#[test]
fn a_month_without_its_year_is_reported() {
    for (groups, pools_years) in [
        ("extract(month FROM datum)", true),
        ("quarter(datum), kommun", true),
        ("to_char(datum, 'MM')", true),
        ("to_char(datum, 'YYYY-MM')", false),
        ("month(datum), year(datum)", false),
        ("date_trunc('month', datum)", false),
    ] {
        let (_, report) =
            run_on_sample_tables(&format!("SELECT sum(antal) FROM ledger GROUP BY {groups}"));
        let (_, tally) = &report.tallies[0];
        assert_eq!(tally.pools_years, pools_years, "{groups}");
    }
}

#[test]
fn every_corpus_file_passes_the_fuzz_target() {
    corpora::replay("testnet/fuzz", fuzz::TARGETS);
}
