//! Tests of table queries and their output formats.

use std::fmt::Write as _;
use std::time::Instant;

use dela_tables::{Csv, Page, Query, Table, write_csv, write_json, write_json_lines};
use oorandom::Rand32;

use crate::{first_table, tables};

const BATHS: &str = "Namn;Kod;Djup (m);Öppnar;Öppen\n\
    Örnviken;0020;1,5;2024-06-01;ja\nÅsjön;0164;12;2024-05-15;nej\nalsjön;1480;..;2024-06-15;ja\n\
    Zinkgruvan;0020;3,25;;nej\nÄlgsjön;0005;1 200;2023-06-01;ja\n";

fn ask<'t>(table: &'t Table, question: &str) -> Page<'t> {
    let pairs = question.split('&').filter_map(|pair| pair.split_once('='));
    table.query(&Query::parse(pairs).unwrap()).unwrap_or_else(|error| panic!("{question}: {error}"))
}

fn names(table: &Table, question: &str) -> String {
    ask(table, question)
        .rows()
        .map(|mut row| row.next().unwrap().to_owned())
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn rows_are_filtered_and_sorted_by_column_type() {
    let table = &tables(BATHS.as_bytes())[0];
    for (question, expected) in [
        ("_sort=Namn", "alsjön Zinkgruvan Åsjön Älgsjön Örnviken"),
        ("_sort=Djup (m)", "Örnviken Zinkgruvan Åsjön Älgsjön alsjön"),
        ("_sort_desc=Djup (m)", "Älgsjön Åsjön Zinkgruvan Örnviken alsjön"),
        ("Öppnar__sort=desc&_limit=2", "alsjön Örnviken"),
        ("Djup (m)__greater=3.25", "Åsjön Zinkgruvan Älgsjön"),
        ("Djup (m)__strictly_greater=3,25", "Åsjön Älgsjön"),
        ("Djup (m)__less=1.5", "Örnviken"),
        ("Djup (m)__lt=12", "Örnviken Zinkgruvan"),
        ("Djup (m)=1200", "Älgsjön"),
        ("Djup (m)=..", "alsjön"),
        ("Djup (m)__isnull=", "alsjön"),
        ("Djup (m)__isnotnull=&Öppen=nej", "Åsjön Zinkgruvan"),
        ("Öppnar__less=2024-05-31", "Åsjön Älgsjön"),
        ("Öppnar=", "Zinkgruvan"),
        ("Öppen=true", "Örnviken alsjön Älgsjön"),
        ("Kod=0020", "Örnviken Zinkgruvan"),
        ("Kod=20", ""),
        ("Kod__in=0164,0005", "Åsjön Älgsjön"),
        ("Kod__notin=0164,0005,0020", "alsjön"),
        ("Namn__contains=SJÖN", "Åsjön alsjön Älgsjön"),
        ("Namn__notcontains=sjön&_sort=Namn", "Zinkgruvan Örnviken"),
        ("Namn__startswith=å", "Åsjön"),
        ("Namn__differs=Åsjön&Namn__greater=Z", "Örnviken Zinkgruvan Älgsjön"),
        ("Namn__matches=^(Å|Ä)", "Åsjön Älgsjön"),
        ("Djup (m)__matches=[,.]", "Örnviken alsjön Zinkgruvan"),
        ("_search=SJÖN 0164", "Åsjön"),
        ("_search=sjön ja", "alsjön Älgsjön"),
        ("_search= &namn=Åsjön", "Åsjön"),
    ] {
        assert_eq!(names(table, question), expected, "{question}");
    }
}

#[test]
fn odd_cells_sort_last_and_are_counted_when_left_out() {
    let table = first_table(
        "Plats;Halt;Dag\nA;<0,5;03.01.2024\nB;0,45;15.12.2023\nC;0,8;pågår\nD;12,1;20.06.2024\n\
         E;..;\nF;1,3;1.2.2024\n",
    );
    // The last number counts the rows that a comparison could not judge, as for "<0,5" and "pågår".
    for (question, expected, left_out) in [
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
        let found = (names(&table, question), ask(&table, question).left_out());
        assert_eq!(found, (expected.to_owned(), left_out), "{question}");
    }
}

#[test]
fn numbers_and_dates_in_a_text_column_are_not_compared_as_text() {
    let table = first_table(
        "Plats;Vikt;Pris;Halt;Dag;Kort;Läsår\nA;1.200;90 kr;0,8;01/02/2025;1/2/25;2010-11\n\
         B;2.500;1 200 kr;okänd;02/01/2025;2/1/25;2011-12\n",
    );
    for (name, value) in [
        ("Vikt__gt", "2"),
        ("Pris__lt", "100"),
        ("Halt__gte", "0,45"),
        ("Dag__lte", "2025-01-15"),
        ("Kort__gte", "2025"),
    ] {
        let refusal = table.query(&Query::parse([(name, value)]).unwrap()).unwrap_err().0;
        assert!(refusal.message.english.contains("read as text") && refusal.hint.is_some());
    }
    assert_eq!(names(&table, "Vikt=1.200"), "A");
    assert_eq!(names(&table, "Läsår__gte=2011-12&Plats__gt=1"), "B");
}

#[test]
fn a_day_or_period_in_a_filter_is_all_of_it() {
    let table = first_table(
        "Plats;Tid\nA;2023-12-31 23:59\nB;2024-06-01\nC;2024-06-30 14:30\n\
         D;2024-07-01T00:30+02:00\nE;2024-06-30T23:30-05:00\nF;2024-12-31 12:00\n",
    );
    for (question, expected) in [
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
        assert_eq!(names(&table, question), expected, "{question}");
    }
}

#[test]
fn a_week_belongs_to_the_year_of_its_thursday() {
    let table = first_table("Plats;Vecka\nA;2024-W52\nB;2025-W01\nC;2025-W02\n");
    assert_eq!(names(&table, "Vecka=2025"), "B C");
    assert_eq!(names(&table, "Vecka__lte=2024"), "A");
    assert_eq!(names(&table, "Vecka=2025-W01"), "B");
}

#[test]
fn a_cell_is_found_by_its_own_text() {
    let table = first_table("Plats;Belopp\nÅsa;1.200\nÖn;1,5\nVik;-0\n");
    for (question, expected) in [
        ("Belopp=1.200", "Åsa"),
        ("Belopp=1.5", "Ön"),
        ("Belopp=0", "Vik"),
        ("Plats=A\u{30a}sa", "Åsa"),
        ("Plats__startswith=o\u{308}", "Ön"),
        ("Plats__matches=^O\u{308}", "Ön"),
        ("_search=a\u{30a}", "Åsa"),
    ] {
        assert_eq!(names(&table, question), expected, "{question}");
    }
}

#[test]
fn column_names_may_contain_commas() {
    let table = first_table("a;b;a,b;Belopp;Belopp, tkr;\"c, \"\"d\"\"\"\n1;2;3;4;5;6\n");
    for (columns, expected) in [
        ("a,b", "1 2"),
        ("Belopp, tkr", "5"),
        ("Belopp,Belopp, tkr,b", "4 5 2"),
        ("\"a,b\",a", "3 1"),
        ("b,\"c, \"\"d\"\"\"", "2 6"),
        ("a,b\u{1f}Belopp, tkr", "3 5"),
    ] {
        let page = ask(&table, &format!("_columns={columns}"));
        assert_eq!(page.rows().flatten().collect::<Vec<_>>().join(" "), expected, "{columns}");
    }
    let unknown = table.query(&Query::parse([("_columns", "Belopp, mkr")]).unwrap());
    assert!(unknown.unwrap_err().to_string().contains("no column “mkr”"));
}

#[test]
fn pages_follow_each_other() {
    let table = &tables(BATHS.as_bytes())[0];
    let first = ask(table, "_sort=Namn&_limit=2");
    assert_eq!((first.total, first.next), (5, Some(2)));
    assert_eq!(names(table, "_sort=Namn&_limit=2&_after=2"), "Åsjön Älgsjön");
    let last = ask(table, "_sort=Namn&_limit=2&_after=4");
    assert_eq!((last.total, last.next, last.rows().len()), (5, None, 1));
    assert_eq!(ask(table, "_after=99").rows().len(), 0);
}

#[test]
fn an_invalid_query_is_refused_with_the_valid_choices() {
    let table = &tables(BATHS.as_bytes())[0];
    let refused = |name: &str, value: &str| {
        let query = Query::parse([(name, value)]);
        query.and_then(|query| table.query(&query).map(|_| ())).unwrap_err().0
    };
    assert!(refused("Nman", "x").hint.unwrap().english.contains("Namn, Kod"));
    assert!(refused("Djup (m)__greater", "djup").hint.unwrap().english.contains("1,5"));
    assert!(refused("_limit", "-1").message.english.contains("_limit"));
    assert!(refused("Namn__matches", "(").hint.is_some());
    assert!(refused("Namn__matches", "(å{1000}){1000}").message.english.contains("too large"));
    assert!(refused("_search", &"a ".repeat(17)).message.english.contains("16 words"));
    let many = Query::parse([("Namn", "x"); 65]).unwrap();
    assert!(table.query(&many).unwrap_err().0.message.english.contains("64 conditions"));
}

#[test]
fn answers_are_written_in_the_form_that_is_wanted() {
    let table = &tables("a;b;c\n1 234,50;0164;\"x;\"\"y\"\"\"\n..;2,5;\n".as_bytes())[0];
    let page = ask(table, "");
    let csv = |form| {
        let mut out = Vec::new();
        write_csv(&page, form, &mut out).unwrap();
        String::from_utf8(out).unwrap()
    };
    assert_eq!(csv(Csv::Comma), "a,b,c\r\n1234.50,0164,\"x;\"\"y\"\"\"\r\n..,\"2,5\",\r\n");
    assert_eq!(csv(Csv::Semicolon), "\u{feff}a;b;c\r\n1234,50;0164;\"x;\"\"y\"\"\"\r\n..;2,5;\r\n");
    let mut json = Vec::new();
    let mut lines = Vec::new();
    write_json(&page, &mut json).unwrap();
    write_json_lines(&page, &mut lines).unwrap();
    let rows = [r#"{"a":1234.50,"b":"0164","c":"x;\"y\""}"#, r#"{"a":"..","b":"2,5","c":null}"#];
    assert_eq!(String::from_utf8(lines).unwrap(), format!("{}\n", rows.join("\n")));
    assert_eq!(String::from_utf8(json).unwrap(), format!("[{}]\n", rows.join(",\n")));
}

#[test]
fn a_table_is_the_same_after_it_was_kept() {
    let table = &tables(BATHS.as_bytes())[0];
    let bytes = table.encode();
    assert_eq!(Table::decode(&bytes).as_ref(), Ok(table));

    // A truncated encoding is always refused, and a changed byte never causes a panic.
    for at in 0..bytes.len() {
        assert!(Table::decode(&bytes[..at]).is_err(), "cut at {at}");
        let mut changed = bytes.clone();
        changed[at] ^= 0x55;
        if let Ok(table) = Table::decode(&changed) {
            drop(table.query(&Query::default()).map(|page| page.rows().flatten().count()));
        }
    }
}

/// One row with thousands of columns among a million short ones.
#[test]
fn a_few_long_rows_take_no_memory_for_the_short_ones() {
    let names: Vec<String> = (0..10_000).map(|column| format!("c{column}")).collect();
    let file = format!("{}\n{}", names.join(";"), "1;2\n".repeat(300_000));
    let table = &tables(file.as_bytes())[0];
    assert_eq!((table.rows(), table.columns().len()), (300_000, 10_000));
    assert_eq!(ask(table, "c9999=&c1=2&_sort=c5000&_limit=1&_columns=c1,c9999").total, 300_000);
    assert!(table.encode().len() < 5_000_000);
    assert_eq!(Table::decode(&table.encode()).as_ref(), Ok(table));
}

/// Prints the time that a large table takes. The bound allows for a busy machine and an unoptimised
/// build; it only has to catch repeated scans of the rows.
#[test]
#[expect(clippy::disallowed_methods, reason = "the test measures; the library has no clock")]
fn three_hundred_thousand_rows_are_queried_at_once() {
    let mut file = String::from("Kommun;Kod;Dag;Belopp;Text;Nr\n");
    let mut rng = Rand32::new(1);
    for row in 0..300_000 {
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

    let begin = Instant::now();
    let table = &tables(file.as_bytes())[0];
    println!("{} MB read in {:?}", file.len() >> 20, begin.elapsed());
    assert_eq!(table.rows(), 300_000);

    let begin = Instant::now();
    let bytes = table.encode();
    let table = Table::decode(&bytes).unwrap();
    println!("kept as {} MB and taken up again in {:?}", bytes.len() >> 20, begin.elapsed());

    let mut slowest = core::time::Duration::ZERO;
    for question in [
        "_sort=Belopp&Kommun__differs=Stad 7&Belopp__greater=500",
        "_sort_desc=Text&Dag__less=2024-01-20",
        "Text__contains=77&_sort=Dag&_after=1000",
        "Nr__greater=150000&_sort=Kommun",
    ] {
        let begin = Instant::now();
        let page = ask(&table, question);
        println!("{question}: {} rows in {:?}", page.total, begin.elapsed());
        slowest = slowest.max(begin.elapsed());
        assert_eq!(page.rows().len(), 100);
    }
    assert!(slowest.as_millis() < 1_000, "{slowest:?}");
}

#[test]
fn spreadsheet_fields_are_never_formulas() {
    for text in
        ["=1+1", "+46 70", "@SUM(1)", "-1+1", "- ingen", "-A1", "\t1", " \u{a0}=1", "＝1", "－1"]
    {
        assert_eq!(dela_tables::spreadsheet_field(text, ';'), format!("'{text}"));
    }
    for text in ["", "-1", "-1.5", "-1,5", "-1 200,5", "-2,5 %", "-1.5e-3", "a=b", "SE-1", "'=1"] {
        assert_eq!(dela_tables::spreadsheet_field(text, ';'), text);
    }
    assert_eq!(dela_tables::spreadsheet_field("\r=\"a\"", ';'), "\"'\r=\"\"a\"\"\"");
    assert_eq!(dela_tables::spreadsheet_field("a;=1", ','), "\"a;=1\"");
}

#[test]
fn a_point_is_ambiguous_in_a_column_that_groups_thousands_with_it() {
    let grouped = first_table("Namn;Belopp\nA;950,50\nB;1.200\nC;12.500,75\n");
    for filter in ["Belopp__strictly_greater", "Belopp", "Belopp__in"] {
        let error = grouped.matching(&Query::parse([(filter, "1.201")]).unwrap()).unwrap_err();
        assert!(format!("{error:?}").contains("write 1201 for the whole number, or 1.2010"));
    }
    // "1.200" is the text of a cell, and the other operands can be read in only one way.
    for (operand, expected) in
        [("1.200", "C"), ("1201", "C"), ("1.2010", "A B C"), ("950.5", "B C")]
    {
        assert_eq!(names(&grouped, &format!("Belopp__strictly_greater={operand}")), expected);
    }
    assert_eq!(names(&first_table("Namn;Halt\nA;1,5\nB;2,25\n"), "Halt=1.500"), "A");
}
