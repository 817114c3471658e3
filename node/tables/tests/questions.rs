//! Tests of table queries and their output formats.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use dela_tables::{
    Csv, Page, Query, Refusal, Table, spreadsheet_field, write_csv, write_json, write_json_lines,
};
use oorandom::Rand32;

use crate::{assert_contains, read_table};

const BATHS: &str = "Namn;Kod;Djup (m);Öppnar;Öppen\n\
    Örnviken;0020;1,5;2024-06-01;ja\nÅsjön;0164;12;2024-05-15;nej\nalsjön;1480;..;2024-06-15;ja\n\
    Zinkgruvan;0020;3,25;;nej\nÄlgsjön;0005;1 200;2023-06-01;ja\n";

fn query_page<'t>(table: &'t Table, query: &str) -> Page<'t> {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    table.query(&Query::parse(pairs).unwrap()).unwrap_or_else(|error| panic!("{query}: {error}"))
}

pub(crate) fn page_as_csv(page: &Page<'_>, form: Csv) -> String {
    let mut out = Vec::new();
    write_csv(page, form, &mut out).unwrap();
    String::from_utf8(out).unwrap()
}

#[track_caller]
fn filter_refusal(table: &Table, name: &str, value: &str) -> Refusal {
    let query = Query::parse([(name, value)]);
    query.and_then(|query| table.query(&query).map(|_| ())).unwrap_err().0
}

/// Returns the first cell of each row that a query returns, separated by spaces.
fn matching_names(table: &Table, query: &str) -> String {
    query_page(table, query)
        .rows()
        .map(|mut row| row.next().unwrap().to_owned())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Checks the names of the baths that a query returns.
#[track_caller]
fn assert_baths(query: &str, names: &str) {
    assert_eq!(matching_names(&read_table(BATHS), query), names, "{query}");
}

#[test]
fn text_is_sorted_and_compared_in_swedish_order() {
    assert_baths("_sort=Namn", "alsjön Zinkgruvan Åsjön Älgsjön Örnviken");
    assert_baths("Namn__differs=Åsjön&Namn__greater=Z", "Örnviken Zinkgruvan Älgsjön");
}

#[test]
fn numbers_are_sorted_by_value_with_missing_ones_last() {
    assert_baths("_sort=Djup (m)", "Örnviken Zinkgruvan Åsjön Älgsjön alsjön");
    assert_baths("_sort_desc=Djup (m)", "Älgsjön Åsjön Zinkgruvan Örnviken alsjön");
}

#[test]
fn numbers_are_filtered_by_value_whatever_their_notation() {
    // The depths are: Örnviken 1,5; Zinkgruvan 3,25; Åsjön 12; Älgsjön 1 200.
    assert_baths("Djup (m)__greater=3.25", "Åsjön Zinkgruvan Älgsjön");
    assert_baths("Djup (m)__strictly_greater=3,25", "Åsjön Älgsjön");
    assert_baths("Djup (m)__less=1.5", "Örnviken");
    assert_baths("Djup (m)__lt=12", "Örnviken Zinkgruvan");
    assert_baths("Djup (m)=1200", "Älgsjön");
}

#[test]
fn missing_values_are_found_by_their_marker_or_as_null() {
    assert_baths("Djup (m)=..", "alsjön");
    assert_baths("Djup (m)__isnull=", "alsjön");
    assert_baths("Djup (m)__isnotnull=&Öppen=nej", "Åsjön Zinkgruvan");
    assert_baths("Öppnar=", "Zinkgruvan");
}

#[test]
fn dates_are_sorted_and_filtered_in_time_order() {
    assert_baths("Öppnar__sort=desc&_limit=2", "alsjön Örnviken");
    assert_baths("Öppnar__less=2024-05-31", "Åsjön Älgsjön");
}

#[test]
fn true_matches_a_swedish_yes() {
    assert_baths("Öppen=true", "Örnviken alsjön Älgsjön");
}

#[test]
fn codes_match_only_with_their_leading_zeros() {
    assert_baths("Kod=0020", "Örnviken Zinkgruvan");
    assert_baths("Kod=20", "");
    assert_baths("Kod__in=0164,0005", "Åsjön Älgsjön");
    assert_baths("Kod__notin=0164,0005,0020", "alsjön");
}

#[test]
fn parts_of_a_text_match_in_any_case() {
    assert_baths("Namn__contains=SJÖN", "Åsjön alsjön Älgsjön");
    assert_baths("Namn__notcontains=sjön&_sort=Namn", "Zinkgruvan Örnviken");
    assert_baths("Namn__startswith=å", "Åsjön");
}

#[test]
fn a_regular_expression_matches_cells_as_they_are_written() {
    assert_baths("Namn__matches=^(Å|Ä)", "Åsjön Älgsjön");
    assert_baths("Djup (m)__matches=[,.]", "Örnviken alsjön Zinkgruvan");
}

#[test]
fn a_search_needs_each_word_somewhere_in_the_row() {
    assert_baths("_search=SJÖN 0164", "Åsjön");
    assert_baths("_search=sjön ja", "alsjön Älgsjön");
    assert_baths("_search= &namn=Åsjön", "Åsjön");
}

#[test]
fn odd_cells_sort_last_and_are_counted_when_left_out() {
    let table = read_table(
        "Plats;Halt;Dag\n\
         A;<0,5;03.01.2024\n\
         B;0,45;15.12.2023\n\
         C;0,8;pågår\n\
         D;12,1;20.06.2024\n\
         E;..;\n\
         F;1,3;1.2.2024\n",
    );

    // A comparison cannot judge the odd cells "<0,5" and "pågår", so it leaves their rows out.
    for (query, names, rows_left_out) in [
        ("Halt__gt=1,26", "D F", 1),
        ("Halt__lt=1&Halt__gt=0", "B C", 1),
        ("Halt__lt=1&Plats__differs=A", "B C", 0),
        ("Halt__lt=2&Dag__gte=2024-01-01", "F", 2),
        ("Halt__lt=2&Dag__lt=2024", "B", 1),
        ("Halt=<0,5", "A", 0),
        ("Halt__isnull=", "E", 0),
        ("_sort=Halt", "B C F D A E", 0),
        ("_sort_desc=Dag", "D F A B C E", 0),
    ] {
        assert_eq!(matching_names(&table, query), names, "{query}");
        assert_eq!(query_page(&table, query).left_out(), rows_left_out, "{query}");
    }
}

/// Every column is read as text, because its cells are ambiguous or mixed.
const NUMBERS_AND_DATES_READ_AS_TEXT: &str = "Plats;Vikt;Pris;Halt;Dag;Kort;Läsår\nA;1.200;90 kr;0,8;01/02/2025;1/2/25;2010-11\n\
         B;2.500;1 200 kr;okänd;02/01/2025;2/1/25;2011-12\n";

#[test]
fn numbers_and_dates_in_a_text_column_are_not_compared_as_text() {
    let table = read_table(NUMBERS_AND_DATES_READ_AS_TEXT);

    for (name, value) in [
        ("Vikt__gt", "2"),
        ("Pris__lt", "100"),
        ("Halt__gte", "0,45"),
        ("Dag__lte", "2025-01-15"),
        ("Kort__gte", "2025"),
    ] {
        let refusal = filter_refusal(&table, name, value);

        assert_contains(&refusal.message.english, "read as text");
        assert!(refusal.hint.is_some(), "{name}");
    }
}

#[test]
fn a_text_column_still_allows_equality_and_comparison_of_plain_text() {
    let table = read_table(NUMBERS_AND_DATES_READ_AS_TEXT);

    assert_eq!(matching_names(&table, "Vikt=1.200"), "A");
    assert_eq!(matching_names(&table, "Läsår__gte=2011-12&Plats__gt=1"), "B");
}

#[test]
fn a_day_or_period_in_a_filter_covers_all_times_within_it() {
    let table = read_table(
        "Plats;Tid\nA;2023-12-31 23:59\nB;2024-06-01\nC;2024-06-30 14:30\n\
         D;2024-07-01T00:30+02:00\nE;2024-06-30T23:30-05:00\nF;2024-12-31 12:00\n",
    );

    for (query, expected) in [
        ("Tid=2024", "B C D E F"),
        ("Tid=2024-06", "B C E"),
        ("Tid=juni 2024", "B C E"),
        ("Tid=2024-Q3", "D"),
        ("Tid=2024-W26", "C E"),
        ("Tid=2024-06-30", "C E"),
        ("Tid=2024-06-30 14:30", "C"),
        ("Tid__lte=2024-06-30", "A B C E"),
        ("Tid__gt=2024-06-30", "D F"),
        ("Tid__lt=2024-06-30", "A B"),
        ("Tid__gte=2024-07", "D F"),
        ("Tid__gt=2023&Tid__lte=2024K2", "B C E"),
        ("Tid__in=2023,2024-07,2024-06-01", "A B D"),
        ("Tid__notin=2023,2024-06", "D F"),
        ("Tid__differs=2024", "A"),
    ] {
        assert_eq!(matching_names(&table, query), expected, "{query}");
    }
}

#[test]
fn a_week_belongs_to_the_year_of_its_thursday() {
    let table = read_table("Plats;Vecka\nA;2024-W52\nB;2025-W01\nC;2025-W02\n");
    assert_eq!(matching_names(&table, "Vecka=2025"), "B C");
    assert_eq!(matching_names(&table, "Vecka__lte=2024"), "A");
    assert_eq!(matching_names(&table, "Vecka=2025-W01"), "B");
}

#[test]
fn a_number_is_found_by_its_own_text_or_by_its_value() {
    let table = read_table("Plats;Belopp\nÅsa;1.200\nÖn;1,5\nVik;-0\n");

    assert_eq!(matching_names(&table, "Belopp=1.200"), "Åsa");
    assert_eq!(matching_names(&table, "Belopp=1.5"), "Ön");
    assert_eq!(matching_names(&table, "Belopp=0"), "Vik");
}

#[test]
fn a_filter_with_decomposed_letters_finds_composed_ones() {
    let table = read_table("Plats;Belopp\nÅsa;1.200\nÖn;1,5\nVik;-0\n");

    for (query, expected) in [
        ("Plats=A\u{30a}sa", "Åsa"),
        ("Plats__startswith=o\u{308}", "Ön"),
        ("Plats__matches=^O\u{308}", "Ön"),
        ("_search=a\u{30a}", "Åsa"),
    ] {
        assert_eq!(matching_names(&table, query), expected, "{query}");
    }
}

#[test]
fn column_names_may_contain_commas() {
    let table = read_table(
        r#"a;b;a,b;Belopp;Belopp, tkr;"c, ""d"""
1;2;3;4;5;6
"#,
    );

    for (columns, expected) in [
        ("a,b", "1 2"),
        ("Belopp, tkr", "5"),
        ("Belopp,Belopp, tkr,b", "4 5 2"),
        ("\"a,b\",a", "3 1"),
        ("b,\"c, \"\"d\"\"\"", "2 6"),
        ("a,b\u{1f}Belopp, tkr", "3 5"),
    ] {
        let page = query_page(&table, &format!("_columns={columns}"));
        let cells: Vec<&str> = page.rows().flatten().collect();
        assert_eq!(cells.join(" "), expected, "{columns}");
    }

    let unknown = filter_refusal(&table, "_columns", "Belopp, mkr");
    assert_contains(&unknown.message.english, "no column “mkr”");
}

#[test]
fn pages_of_two_cover_five_rows() {
    let table = read_table(BATHS);

    let first = query_page(&table, "_sort=Namn&_limit=2");
    assert_eq!(first.total, 5);
    assert_eq!(first.next, Some(2));

    assert_eq!(matching_names(&table, "_sort=Namn&_limit=2&_after=2"), "Åsjön Älgsjön");

    let last = query_page(&table, "_sort=Namn&_limit=2&_after=4");
    assert_eq!(last.total, 5);
    assert_eq!(last.next, None);
    assert_eq!(last.rows().len(), 1);
}

#[test]
fn a_page_beyond_the_last_row_is_empty() {
    assert_eq!(query_page(&read_table(BATHS), "_after=99").rows().len(), 0);
}

#[test]
fn an_invalid_query_is_refused_with_the_valid_choices() {
    let table = read_table(BATHS);
    let hint_for = |name, value| filter_refusal(&table, name, value).hint.unwrap().english;

    assert_contains(&hint_for("Nman", "x"), "Namn, Kod");
    assert_contains(&hint_for("Djup (m)__greater", "djup"), "1,5");
    assert!(filter_refusal(&table, "Namn__matches", "(").hint.is_some());
}

#[test]
fn a_parameter_beyond_its_limits_is_refused() {
    let table = read_table(BATHS);
    let message_for = |name, value: &str| filter_refusal(&table, name, value).message.english;

    assert_contains(&message_for("_limit", "-1"), "_limit");
    assert_contains(&message_for("Namn__matches", "(å{1000}){1000}"), "too large");
    assert_contains(&message_for("_search", &"a ".repeat(17)), "16 words");
}

#[test]
fn a_query_has_at_most_64_conditions() {
    let many = Query::parse([("Namn", "x"); 65]).unwrap();

    let refusal = read_table(BATHS).query(&many).unwrap_err().0;

    assert_contains(&refusal.message.english, "64 conditions");
}

const NUMBER_CODE_AND_QUOTED_TEXT: &str = "a;b;c\n1 234,50;0164;\"x;\"\"y\"\"\"\n..;2,5;\n";

#[test]
fn csv_is_written_with_the_decimal_mark_that_suits_its_delimiter() {
    let table = read_table(NUMBER_CODE_AND_QUOTED_TEXT);
    let page = query_page(&table, "");

    assert_eq!(
        page_as_csv(&page, Csv::Comma),
        "a,b,c\r\n1234.50,0164,\"x;\"\"y\"\"\"\r\n..,\"2,5\",\r\n"
    );
    assert_eq!(
        page_as_csv(&page, Csv::Semicolon),
        "\u{feff}a;b;c\r\n1234,50;0164;\"x;\"\"y\"\"\"\r\n..;2,5;\r\n"
    );
}

#[test]
fn json_is_written_as_an_array_or_as_lines() {
    let table = read_table("a;b;c\n1 234,50;0164;\"x;\"\"y\"\"\"\n..;2,5;\n");
    let page = query_page(&table, "");

    let mut json = Vec::new();
    let mut lines = Vec::new();
    write_json(&page, &mut json).unwrap();
    write_json_lines(&page, &mut lines).unwrap();

    let rows = [r#"{"a":1234.50,"b":"0164","c":"x;\"y\""}"#, r#"{"a":"..","b":"2,5","c":null}"#];
    assert_eq!(String::from_utf8(lines).unwrap(), format!("{}\n", rows.join("\n")));
    assert_eq!(String::from_utf8(json).unwrap(), format!("[{}]\n", rows.join(",\n")));
}

#[test]
fn a_table_is_the_same_after_encoding_and_decoding() {
    let table = read_table(BATHS);

    assert_eq!(Table::decode(&table.encode()), Ok(table));
}

#[test]
fn a_truncated_encoding_is_refused() {
    let bytes = read_table(BATHS).encode();

    for length in 0..bytes.len() {
        assert!(Table::decode(&bytes[..length]).is_err(), "cut at {length}");
    }
}

#[test]
fn a_changed_byte_in_an_encoding_never_causes_a_panic() {
    let bytes = read_table(BATHS).encode();

    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 0x55;
        if let Ok(table) = Table::decode(&changed) {
            drop(table.query(&Query::default()).map(|page| page.rows().flatten().count()));
        }
    }
}

#[test]
fn a_long_header_takes_no_space_in_short_rows() {
    let names: Vec<String> = (0..10_000).map(|column| format!("c{column}")).collect();
    let file = format!("{}\n{}", names.join(";"), "1;2\n".repeat(300_000));

    let table = read_table(&file);
    assert_eq!(table.rows(), 300_000);
    assert_eq!(table.columns().len(), 10_000);

    let on_empty_columns = "c9999=&c1=2&_sort=c5000&_limit=1&_columns=c1,c9999";
    assert_eq!(query_page(&table, on_empty_columns).total, 300_000);

    let encoded = table.encode();
    assert!(encoded.len() < 5_000_000);
    assert_eq!(Table::decode(&encoded), Ok(table));
}

fn random_invoices(rows: usize) -> String {
    let mut file = String::from("Kommun;Kod;Dag;Belopp;Text;Nr\n");
    let mut rng = Rand32::new(1);
    for row in 0..rows {
        let any = rng.rand_range(0..1 << 31);
        let town = any % 290;
        let day = any % 28 + 1;
        let crowns = any % 9999;
        let cents = any % 100;
        writeln!(
            file,
            "Stad {town};{town:04};2024-01-{day:02};{crowns},{cents:02};Faktura {any};{row}"
        )
        .unwrap();
    }
    file
}

/// Runs `work`, and prints and returns the time that it took.
#[expect(clippy::disallowed_methods, reason = "the test measures; the library has no clock")]
fn timed<T>(label: &str, work: impl FnOnce() -> T) -> (T, Duration) {
    let begin = Instant::now();
    let result = work();
    let elapsed = begin.elapsed();
    println!("{label}: {elapsed:?}");
    (result, elapsed)
}

#[test]
fn three_hundred_thousand_rows_are_queried_at_once() {
    let csv = random_invoices(300_000);
    let (table, _) = timed("reading", || read_table(&csv));
    assert_eq!(table.rows(), 300_000);
    let (decoded, _) = timed("encoding and decoding", || Table::decode(&table.encode()).unwrap());

    // The bound allows for a busy machine. It only has to catch repeated scans of the rows.
    let bound = Duration::from_millis(1_000);
    let default_page_size = 100;
    for query in [
        "_sort=Belopp&Kommun__differs=Stad 7&Belopp__greater=500",
        "_sort_desc=Text&Dag__less=2024-01-20",
        "Text__contains=77&_sort=Dag&_after=1000",
        "Nr__greater=150000&_sort=Kommun",
    ] {
        let (page, elapsed) = timed(query, || query_page(&decoded, query));

        assert_eq!(page.rows().len(), default_page_size);
        assert!(elapsed < bound, "{query}: {elapsed:?}");
    }
}

#[test]
fn a_field_that_a_spreadsheet_would_run_as_a_formula_gets_an_apostrophe() {
    for text in
        ["=1+1", "+46 70", "@SUM(1)", "-1+1", "- ingen", "-A1", "\t1", " \u{a0}=1", "＝1", "－1"]
    {
        assert_eq!(spreadsheet_field(text, ';'), format!("'{text}"));
    }
}

#[test]
fn negative_numbers_and_plain_text_get_no_apostrophe() {
    for text in ["", "-1", "-1.5", "-1,5", "-1 200,5", "-2,5 %", "-1.5e-3", "a=b", "SE-1", "'=1"] {
        assert_eq!(spreadsheet_field(text, ';'), text);
    }
}

#[test]
fn quoting_keeps_a_formula_from_starting_a_cell() {
    assert_eq!(spreadsheet_field("\r=\"a\"", ';'), "\"'\r=\"\"a\"\"\"");
    assert_eq!(spreadsheet_field("a;=1", ','), "\"a;=1\"");
}

#[test]
fn a_point_is_ambiguous_in_a_column_that_groups_thousands_with_it() {
    let grouped = read_table("Namn;Belopp\nA;950,50\nB;1.200\nC;12.500,75\n");

    for filter in ["Belopp__strictly_greater", "Belopp", "Belopp__in"] {
        let error = grouped.matching(&Query::parse([(filter, "1.201")]).unwrap()).unwrap_err();
        assert_contains(&format!("{error:?}"), "write 1201 for the whole number, or 1.2010");
    }
}

#[test]
fn an_operand_with_one_reading_is_accepted_in_a_column_that_groups_with_a_point() {
    let grouped = read_table("Namn;Belopp\nA;950,50\nB;1.200\nC;12.500,75\n");

    // "1.200" is the text of a cell, and the other operands can be read in only one way.
    for (operand, expected) in
        [("1.200", "C"), ("1201", "C"), ("1.2010", "A B C"), ("950.5", "B C")]
    {
        assert_eq!(
            matching_names(&grouped, &format!("Belopp__strictly_greater={operand}")),
            expected
        );
    }
}

#[test]
fn a_point_is_a_decimal_mark_in_a_filter_on_a_column_without_grouping() {
    assert_eq!(matching_names(&read_table("Namn;Halt\nA;1,5\nB;2,25\n"), "Halt=1.500"), "A");
}
