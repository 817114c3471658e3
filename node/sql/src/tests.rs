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
fn stored(text: &str, summing: Summing) -> TableFile {
    let mut schema = read(text.as_bytes(), Hint::default()).unwrap()[0].schema();
    schema.status = Status::Confirmed;
    schema.columns.last_mut().unwrap().meaning.summing = summing;
    TableFile::of(&read_with(text.as_bytes(), Hint::default(), &[schema]).unwrap()[0])
}

static TABLES: LazyLock<[(String, TableFile); 4]> = LazyLock::new(|| {
    let samples: Vec<String> = (1..=1_100).map(|number| format!("{number};{number},5")).collect();
    let samples = format!("Nr;Halt\n0;<0,5\n{}\n", samples.join("\n"));
    [
        ("ledger", stored(LEDGER, Summing::Always)),
        ("population", stored(POPULATION, Summing::WithinPeriods)),
        ("visits", stored(VISITS, Summing::Always)),
        ("samples", stored(&samples, Summing::Never)),
    ]
    .map(|(name, table)| (name.to_owned(), table))
});

fn query(sql: &str) -> (Table, Report) {
    run(sql, &*TABLES).unwrap_or_else(|error| panic!("{sql}: {error}"))
}

/// Compares every query's result, as `show` writes it, and reports all that differ.
#[track_caller]
fn check(show: fn(&Table, &Report) -> Vec<String>, cases: &[(&str, &str)]) {
    let mut wrong = Vec::new();
    for (sql, expected) in cases {
        let (table, report) = query(sql);
        let found = show(&table, &report).join(" ");
        if found != *expected {
            wrong.push(format!("{sql}: expected {expected:?}, found {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

fn rows(table: &Table, _: &Report) -> Vec<String> {
    (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")).collect()
}

/// Returns the distinct warning codes, each after its table's name if it concerns one table.
fn warnings(_: &Table, report: &Report) -> Vec<String> {
    let named = report.warnings.iter().map(|(table, warning)| match table {
        Some(index) => format!("{}:{}", TABLES[*index].0, warning.code),
        None => warning.code.clone(),
    });
    named.collect::<BTreeSet<_>>().into_iter().collect()
}

/// Returns each tally as `selected+unjudged [days] [groups]`, where the first two are counts of
/// rows.
fn tallies(_: &Table, report: &Report) -> Vec<String> {
    let shown = report.tallies.iter().map(|(_, tally)| {
        let days = Some(tally.scope.days("Datum")).filter(dela_tables::basis::DaySet::is_bounded);
        let groups = tally
            .groups
            .iter()
            .map(|group| group.period.map_or(&*group.column, |period| period.word()));
        let file = &tally.files[0];
        format!(
            "{}+{} [{}] [{}]",
            file.selected,
            file.unjudged.rows,
            days.unwrap_or_default(),
            groups.collect::<Vec<_>>().join(" ")
        )
    });
    shown.collect()
}

#[test]
fn arithmetic_gives_the_results_that_people_expect() {
    check(
        rows,
        &[
            // The ledger has four rows, and the one for Ceby has no amount.
            ("SELECT sum(belopp) FROM ledger WHERE kommun = 'Aby'", "0.30"),
            ("SELECT 0.1 + 0.2, 7 / 2, 6 / 2, 1 / 0", "0.3|3.5|3|"),
            ("SELECT avg(antal), median(antal) FROM ledger WHERE antal < 3", "1.5|1.5"),
            ("SELECT median(antal) OVER () FROM ledger WHERE antal < 3", "1.5 1.5"),
            ("SELECT avg(belopp) FROM ledger", "333.43333333333334"),
            ("SELECT CAST(1e30 AS DOUBLE)", "1e+30"),
            ("SELECT count(*), count(belopp) FROM ledger", "4|3"),
        ],
    );
}

#[test]
fn any_computed_column_can_be_sorted_by_its_position() {
    let grouped = "FROM ledger GROUP BY kommun ORDER BY 2 DESC";
    check(
        rows,
        &[
            (&format!("SELECT kommun, round(avg(antal)) {grouped}"), "Ceby|7 Beby|4 Aby|2"),
            (&format!("SELECT kommun, sum(antal) / count(*) {grouped}"), "Ceby|7 Beby|4 Aby|1.5"),
            (&format!("SELECT DISTINCT kommun, sum(antal) + 1 {grouped} LIMIT 1"), "Ceby|8"),
            (&format!("SELECT count(*), lower(kommun) || '!' {grouped} LIMIT 1"), "1|ceby!"),
            (&format!("SELECT kommun, avg(antal) {grouped} LIMIT 1"), "Ceby|7"),
            (
                &format!(
                    "SELECT round FROM (SELECT kommun, round(avg(antal)) {grouped} LIMIT 1) t"
                ),
                "7",
            ),
            (&format!("SELECT * FROM (SELECT kommun, -sum(antal) {grouped} LIMIT 1) t"), "Aby|-3"),
        ],
    );
    let (table, _) = query(&format!("SELECT kommun, round(avg(antal)) {grouped}"));
    assert_eq!(table.columns()[1].key(), "round(avg(Antal))");
}

#[test]
fn a_sum_of_large_integers_does_not_wrap_around() {
    // The sum exceeds the largest signed 64-bit integer.
    let text = format!("Namn;Belopp\n{}", "A;900000000000000\nB;1\n".repeat(11_000));
    let tables = [("t".to_owned(), stored(&text, Summing::Always))];
    let (table, report) = run("SELECT count(*), sum(belopp) FROM t", &tables).unwrap();
    assert_eq!(rows(&table, &report), ["22000|9900000000000011000"]);
}

#[test]
fn names_dates_and_missing_values_follow_the_dialect() {
    check(
        rows,
        &[
            ("select MAX(år) from POPULATION;", "2025"),
            ("SELECT max(\"A\u{30a}r\") FROM population", "2025"),
            ("SELECT YEAR(datum), quarter(datum), month(datum) FROM ledger LIMIT 1", "2025|1|1"),
            ("SELECT antal FROM ledger ORDER BY belopp", "1 2 4 7"),
            ("SELECT antal FROM ledger ORDER BY belopp DESC", "4 2 1 7"),
            ("SELECT halt, halt__text FROM samples LIMIT 1", "|<0,5"),
        ],
    );
    let (table, _) = query("SELECT kommun, max(datum) AS Sist, sum(antal) FROM ledger GROUP BY 1");
    assert_eq!(
        table.columns().iter().map(Column::key).collect::<Vec<_>>(),
        ["Kommun", "Sist", "sum(Antal)"]
    );
    assert_eq!(
        table.columns().iter().map(Column::kind).collect::<Vec<_>>(),
        [Kind::Text, Kind::Date, Kind::Number]
    );
}

#[test]
fn filters_select_the_same_rows_when_they_are_pushed_down() {
    check(
        rows,
        &[
            ("SELECT antal FROM ledger WHERE kommun <> 'Beby' AND datum > '2025-02-01'", "2 7"),
            ("SELECT antal FROM ledger WHERE kommun > 'Aby' AND kommun < 'Ceby'", "4"),
            ("SELECT antal FROM ledger WHERE kommun = 'Beby' OR antal = 1", "1 4"),
            ("SELECT antal FROM ledger WHERE belopp IS NULL", "7"),
            ("SELECT antal FROM ledger WHERE nullif(kommun, 'Aby') <> 'Beby'", "7"),
            ("SELECT antal FROM ledger WHERE kommun <> 'Aby' LIMIT 1 OFFSET 1", "7"),
            ("SELECT antal FROM ledger WHERE datum = (SELECT min(datum) FROM ledger)", "4"),
        ],
    );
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
        assert!(error.message.english.contains(expected) && error.hint.is_some(), "{sql}: {error}");
    }
}

#[test]
fn a_result_above_a_limit_is_refused_and_not_cut() {
    // The limits are a million cells and 16 MiB of text.
    for (cells, text) in [(1_000_000, "x".to_owned()), (16, "x".repeat(1 << 20))] {
        let mut result = ResultBuilder::new(vec![("a".to_owned(), Kind::Text)]);
        (0..cells).try_for_each(|_| result.add(0, &text)).unwrap();
        result.add(0, "x").unwrap_err();
    }

    let error = run("SELECT lpad('x', 16000) FROM samples", &*TABLES).map(drop).unwrap_err();
    assert!(error.to_string().contains("the result has more than"), "{error}");
}

#[test]
fn an_error_names_its_place_and_the_alternatives() {
    let error = run("SELECT antal,\n  summa FROM ledger", &*TABLES).unwrap_err();
    assert_eq!(error.place, Some((2, 3)));
    assert!(
        error.refusal.hint.unwrap().english.contains(r#""Kommun", "Datum", "Belopp", "Antal""#)
    );
    assert_eq!(run("SELECT 1\nFROM )", &*TABLES).unwrap_err().place, Some((2, 6)));
}

#[test]
fn a_total_among_the_rows_is_found_through_every_form_of_query() {
    // The table `visits` ends with a row "Totalt" that is the sum of the others.
    const TOTAL: &str = "visits:includes-totals";
    check(
        warnings,
        &[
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
            ("SELECT sum(besök) FROM visits WHERE bad <> 'Totalt'", ""),
            ("SELECT * FROM visits", ""),
        ],
    );
}

/// Returns a multi-file table with the same rows as a snapshot of each of two years.
fn snapshots() -> TableFile {
    use dela_tables::basis::DayRange;
    use dela_tables::combine::{Part, PartList, Source};
    use dela_tables::specification::multi_file::{Layout, SignedTable};

    let file = stored("Bad;Besök\nViken;10\nUdden;25\n", Summing::Always);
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
    let tables = [("t".to_owned(), snapshots())];
    // The number is how many warnings the query gets.
    for (sql, expected) in [
        ("SELECT count(*) FROM t", 1),
        ("SELECT sum(besök) FROM t GROUP BY bad", 1),
        ("SELECT avg(besök) FROM t", 0),
        ("SELECT count(*) FROM t GROUP BY source_period", 0),
        ("SELECT sum(besök) FROM t WHERE source_period = (SELECT max(source_period) FROM t)", 0),
    ] {
        let (_, report) = run(sql, &tables).unwrap();
        let codes: Vec<_> = report.warnings.iter().map(|(_, warning)| &warning.code).collect();
        assert_eq!(codes, vec!["sum-over-periods"; expected], "{sql}");
    }
}

#[test]
fn a_stock_must_not_be_summed_over_periods() {
    // The table has two municipalities in two years, and may be summed only within a year.
    const PERIODS: &str = "population:sum-over-periods";
    check(
        warnings,
        &[
            ("SELECT sum(folkmängd) FROM population", PERIODS),
            ("SELECT sum(folkmängd) FROM population GROUP BY kommun", PERIODS),
            ("SELECT sum(folkmängd) FROM population GROUP BY ROLLUP (år)", PERIODS),
            ("SELECT sum(folkmängd) FROM population GROUP BY div(år, 10)", PERIODS),
            ("SELECT sum(folkmängd) FROM population GROUP BY år", ""),
            ("SELECT sum(folkmängd) FROM population WHERE år = 2025", ""),
            ("SELECT sum(folkmängd) OVER (PARTITION BY år) FROM population", ""),
            ("SELECT sum(CASE WHEN år = 2025 THEN folkmängd END) FROM population", ""),
            ("SELECT sum(1 / folkmängd) FROM population", ""),
            ("SELECT sum(CAST(folkmängd > 150 AS INT)) FROM population", ""),
            ("SELECT max(folkmängd) FROM population", ""),
        ],
    );
}

#[test]
fn odd_cells_are_reported_only_for_the_columns_that_are_read() {
    check(
        warnings,
        &[
            // The first cell of `Halt` is "<0,5", which is not a number.
            ("SELECT halt FROM samples", "samples:odd-cells-null"),
            ("SELECT nr FROM samples WHERE halt < 3", "samples:odd-cells-null"),
            ("SELECT nr FROM samples", ""),
        ],
    );
}

#[test]
fn a_sum_over_a_join_that_repeats_rows_has_a_warning() {
    check(
        warnings,
        &[
            // The population table lacks Ceby.
            (
                "SELECT sum(antal) FROM ledger JOIN population USING (kommun)",
                "join-loses-rows join-repeats-rows",
            ),
            (
                "SELECT sum(antal) FROM ledger JOIN population USING (kommun) WHERE år = 2025",
                "join-loses-rows",
            ),
            ("SELECT sum(antal) FROM ledger LEFT JOIN population USING (kommun) GROUP BY år", ""),
            (
                "SELECT sum(antal / folkmängd) FROM ledger LEFT JOIN population USING (kommun) GROUP BY år",
                "join-loses-rows",
            ),
            ("SELECT sum(a.antal) FROM ledger a JOIN ledger b USING (datum)", ""),
            ("SELECT sum(antal) FROM ledger FULL JOIN visits ON kommun = bad", ""),
            ("SELECT max(antal) FROM ledger JOIN population USING (kommun)", "join-loses-rows"),
            (
                "SELECT sum(antal) FROM ledger JOIN (SELECT kommun FROM population GROUP BY 1) p USING (kommun)",
                "join-loses-rows",
            ),
            (
                "SELECT max(antal / folkmängd) FROM ledger JOIN population USING (kommun)",
                "join-loses-rows",
            ),
            ("SELECT antal FROM ledger JOIN population USING (kommun)", "join-loses-rows"),
        ],
    );
}

/// The node derives the basis of a result from these.
#[test]
fn an_aggregate_is_tallied_with_its_rows_days_and_groups() {
    check(
        tallies,
        &[
            ("SELECT sum(antal) FROM ledger WHERE kommun = 'Aby' OR antal = 4", "3+0 [] []"),
            ("SELECT sum(antal) FROM ledger WHERE belopp > 1", "1+1 [] []"),
            ("SELECT sum(antal) FROM ledger WHERE belopp > 1 AND kommun < 'C'", "1+0 [] []"),
            (
                "SELECT count(*) FROM ledger WHERE to_char(datum, 'YYYY-Q') = '2025-2'",
                "2+0 [2025-04 – 2025-06] []",
            ),
            ("SELECT count(*) FROM ledger GROUP BY year(datum), month(datum)", "4+0 [] [month]"),
            (
                "SELECT sum(antal) FROM ledger JOIN visits ON kommun = bad GROUP BY bad",
                "4+0 [] [Kommun] 4+0 [] [Bad]",
            ),
        ],
    );
}

#[test]
fn a_join_is_judged_by_the_rows_that_each_group_adds() {
    // Each ledger row matches two years of population, and Aby has two ledger rows.
    let matched = "(SELECT * FROM ledger WHERE kommun <> 'Ceby')";
    for (select, rest, expected) in [
        ("sum(antal)", "WHERE antal = 4", "join-repeats-rows"),
        ("sum(antal / folkmängd)", "", "join-repeats-rows"),
        ("sum(folkmängd)", "WHERE år = 2025", "join-repeats-rows"),
        ("count(*)", "", "join-repeats-rows"),
        ("count(*)", "WHERE år = 2025", ""),
        ("sum(antal)", "GROUP BY år", ""),
        ("sum(antal)", "WHERE år > year(datum)", ""),
        ("sum(CASE WHEN år = 2025 THEN antal ELSE 0 END)", "", ""),
    ] {
        check(
            warnings,
            &[(
                &format!("SELECT {select} FROM {matched} JOIN population USING (kommun) {rest}"),
                expected,
            )],
        );
    }
}

/// Runs a query on CSV files, which become the tables `t`, `u` and so on.
fn on_files(sql: &str, files: &[&str]) -> (Table, Report) {
    let tables: Vec<_> = ('t'..)
        .zip(files)
        .map(|(name, text)| (name.to_string(), stored(text, Summing::Always)))
        .collect();
    run(sql, &tables).unwrap_or_else(|error| panic!("{sql}: {error}"))
}

#[test]
fn a_join_that_loses_a_code_through_its_leading_zero_has_a_warning() {
    let files =
        ["Kommunkod;Antal\n0903;1\n0903;2\n9901;4\n", "Kommunkod;Folk\n903;5\n9901;6\nokänd;7\n"];
    let (_, lost) = on_files("SELECT sum(antal) FROM t JOIN u USING (kommunkod)", &files);
    assert!(lost.warnings[0].1.message.english.contains("misses 2 rows"), "{lost:?}");
    let (table, sound) = on_files(
        "SELECT sum(antal) FROM t JOIN u ON t.kommunkod = lpad(u.kommunkod, 4, '0')",
        &files,
    );
    assert_eq!((rows(&table, &sound), sound.warnings), (vec!["7".to_owned()], Vec::new()));
}

#[test]
fn a_name_that_two_tables_spell_differently_is_resolved_in_its_scope() {
    for (sql, expected) in [
        ("SELECT sum(a) FROM t WHERE EXISTS (SELECT 1 FROM u WHERE firma = t.firma)", "sum(a) 2"),
        ("SELECT u.firma FROM t JOIN u USING (firma)", "Firma B"),
        ("SELECT a FROM t JOIN u ON firma = Firma", "a 2"),
        ("FROM u", "Firma B|5 C|6"),
    ] {
        let (table, report) = on_files(sql, &["firma;a\nA;1\nB;2\n", "Firma;b\nB;5\nC;6\n"]);
        assert_eq!(
            format!("{} {}", table.columns()[0].key(), rows(&table, &report).join(" ")),
            expected
        );
    }
}

#[test]
fn a_timestamp_keeps_the_day_that_it_is_written_with() {
    let sql = "SELECT year(tid), tid::date, to_char(tid, 'HH24') FROM t \
        WHERE tid >= DATE '2025-01-01' AND year(tid) = 2025 LIMIT 1";
    for summer in ["+02:00", "+01:00", "-05:00"] {
        let file =
            format!("Tid;Antal\n2025-01-01T00:30:00+01:00;1\n2025-07-01T00:30:00{summer};2\n");
        let (table, report) = on_files(sql, &[&file]);
        assert_eq!(rows(&table, &report), ["2025|2025-01-01|00"], "{summer}");
    }
}

/// PostgreSQL lacks these, so `test_dialect.py` cannot compare them.
#[test]
fn the_common_functions_of_other_engines_are_accepted() {
    check(
        rows,
        &[
            (
                "SELECT strftime(datum, '%Y-%m'), strftime('%d', datum), last_day(datum + 1) FROM ledger LIMIT 1",
                "2025-01|31|2025-02-28",
            ),
            (
                "SELECT date_diff('month', DATE '2024-12-31', DATE '2025-02-01'), year('2025M10')",
                "2|2025",
            ),
            ("SELECT count(*) FROM population WHERE folkmängd LIKE '2%'", "2"),
            ("SELECT round(201 / 200, 2), 1 / 0", "1.01|"),
        ],
    );
}

#[test]
fn a_join_is_checked_for_each_term_and_for_rows_without_a_match() {
    let files = [
        "Ort;Belopp\nAby;10\nAby;21\nBeby;40\n",
        "Ort;År;Kurs\nAby;2024;5\nAby;2025;6\nBeby Kommun;2025;7\n",
    ];
    for (select, rest, expected) in [
        ("sum(belopp * kurs)", "WHERE belopp < 30", "join-repeats-rows"),
        ("sum(belopp * kurs)", "WHERE belopp < 30 AND år = 2025", ""),
        ("sum(kurs - belopp)", "WHERE belopp < 30 AND år = 2025", "join-repeats-rows"),
        ("sum(belopp) / avg(kurs)", "WHERE belopp < 30 AND år = 2025", ""),
        ("sum(belopp)", "WHERE år = 2025", "join-loses-rows"),
        ("sum(belopp)", "WHERE belopp < 30 AND år > 2025", "join-loses-rows"),
        ("sum(belopp)", "WHERE belopp < 30 AND kurs = 7", ""),
    ] {
        let sql = format!("SELECT {select} FROM t JOIN u USING (ort) {rest}");
        let (_, report) = on_files(&sql, &files);
        let codes = report.warnings.iter().map(|(_, warning)| &*warning.code);
        assert_eq!(
            codes.filter(|code| code.starts_with("join")).collect::<String>(),
            expected,
            "{sql}"
        );
    }
}

#[test]
fn an_inner_join_without_an_aggregate_reports_the_rows_of_its_first_table_that_it_loses() {
    let files = [
        "Kommun;Meter\nAby;915\nÖvre-Beby;1920\nCeby;667\n",
        "Kommun;Folk\nAby;318\nÖvre Beby;47\nCeby;202\nDeby;68\n",
    ];
    for (sql, expected) in [
        (
            "SELECT meter / folk FROM t JOIN u USING (kommun)",
            Some("1 of the rows, such as “Övre-Beby”"),
        ),
        ("SELECT meter / folk FROM t, u WHERE t.kommun = u.kommun", Some("1 of the rows")),
        ("SELECT meter / folk FROM u JOIN t USING (kommun)", Some("2 of the rows, such as “Deby”")),
        ("SELECT meter / folk FROM t JOIN u USING (kommun) WHERE meter < 1000", None),
        ("SELECT meter / folk FROM t LEFT JOIN u USING (kommun)", None),
        ("SELECT meter FROM t WHERE kommun IN (SELECT kommun FROM u)", None),
        ("SELECT meter, folk FROM t CROSS JOIN u", None),
        ("SELECT a.kommun FROM t a JOIN t b ON a.meter > b.meter", None),
    ] {
        let (_, report) = on_files(sql, &files);
        let messages: Vec<_> =
            report.warnings.iter().map(|(_, one)| &one.message.english).collect();
        assert_eq!(messages.len(), usize::from(expected.is_some()), "{sql}: {messages:?}");
        assert!(expected.is_none_or(|text| messages[0].contains(text)), "{sql}: {messages:?}");
    }
}

#[test]
fn a_join_without_an_equality_is_checked_for_lost_rows() {
    check(
        warnings,
        &[
            (
                "SELECT sum(antal) FROM ledger l JOIN population p ON l.kommun LIKE p.kommun || '%' AND år = 2025",
                "join-loses-rows",
            ),
            ("SELECT sum(antal) FROM ledger JOIN visits ON antal < besök AND besök = 25", ""),
            (
                "SELECT sum(antal) FROM ledger, (SELECT avg(antal) a FROM ledger) WHERE antal > a",
                "",
            ),
        ],
    );
}

#[test]
fn the_latest_period_and_a_filtered_aggregate_select_their_own_rows() {
    let latest =
        "SELECT sum(folkmängd) FROM population WHERE år = (SELECT max(år) FROM population)";
    check(rows, &[(latest, "320")]);
    check(warnings, &[(latest, "")]);
    check(
        tallies,
        &[
            (latest, "2+0 [] []"),
            (
                "SELECT sum(antal) FILTER (WHERE year(datum) = 2024) FROM ledger",
                "1+0 [2024-01 – 2024-12] []",
            ),
        ],
    );
}

#[test]
fn a_negation_cannot_judge_an_empty_text() {
    for (filter, unjudged) in [
        ("firma <> 'A'", 1),
        ("lower(firma) NOT LIKE 'a%'", 1),
        ("firma NOT IN ('A', 'C') OR antal > 9", 1),
        ("firma = 'A'", 0),
        ("firma <> ''", 0),
        ("firma IS DISTINCT FROM 'A'", 0),
        ("firma <> 'A' AND firma IS NOT NULL", 0),
    ] {
        let sql = format!("SELECT sum(antal) FROM t WHERE {filter}");
        let (_, report) = on_files(&sql, &["Firma;Antal\nA;1\n;2\nB;4\n"]);
        assert_eq!(report.tallies[0].1.files[0].unjudged.rows, unjudged, "{filter}");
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
        let (_, report) = query(&format!("SELECT sum(antal) FROM ledger GROUP BY {groups}"));
        assert_eq!(report.tallies[0].1.pools_years, pools_years, "{groups}");
    }
}

#[test]
fn every_corpus_file_passes_the_fuzz_target() {
    corpora::replay("testnet/fuzz", fuzz::TARGETS);
}
