//! Contracts: each rule finds its fault, and lets the healthy changes near it pass.

use dela_tables::contract::{Approval, Contract, Profile, Rule};
use dela_tables::{Hint, TableFile, check_privacy, read};

use crate::assert_contains;
use crate::stored::{query_rows, stored_table};

const NO_RULES: [Rule; 0] = [];

/// A day in June 2025, and one in January 2026.
const JUNE: i64 = 20_250;
const JANUARY: i64 = 20_455;

/// Profiles a file as it is received on `day`, which is counted from 1970-01-01.
fn profile_on(text: &str, day: i64) -> Profile {
    let tables = read(text.as_bytes(), Hint::default());
    let findings = check_privacy(text.as_bytes(), "a.csv", &tables).findings;
    let files: Vec<_> = tables.iter().flatten().map(TableFile::of).collect();
    Profile::measure(&files, &findings, text.as_bytes(), day).unwrap()
}

fn profile(text: &str) -> Profile {
    profile_on(text, JUNE)
}

/// Publishes an edition, after a review if it needs one. Returns whether it did.
fn publish(contract: &mut Contract, edition: &Profile) -> bool {
    let is_held = !contract.check(edition).is_empty();
    contract.learn(edition, if is_held { Approval::Reviewed } else { Approval::Automatic });
    is_held
}

/// Publishes editions in order, and returns the contract and the indices of those that were held.
fn replay(editions: impl IntoIterator<Item = String>) -> (Contract, Vec<usize>) {
    let mut contract = Contract::default();
    let mut held = Vec::new();
    for (index, text) in editions.into_iter().enumerate() {
        if publish(&mut contract, &profile(&text)) {
            held.push(index);
        }
    }
    (contract, held)
}

fn contract_after(editions: impl IntoIterator<Item = String>) -> Contract {
    replay(editions).0
}

/// Publishes editions in order, and returns the indices of those that were held for review.
fn held_editions(editions: impl IntoIterator<Item = String>) -> Vec<usize> {
    replay(editions).1
}

/// Returns the rules of a contract that a file breaks.
fn broken_rules(contract: &Contract, text: &str) -> Vec<Rule> {
    contract.check(&profile(text)).iter().map(|deviation| deviation.rule).collect()
}

/// Returns the rules that `next` breaks when `first` is the only earlier edition.
fn broken_rules_after(first: &str, next: &str) -> Vec<Rule> {
    broken_rules(&contract_after([first.to_owned()]), next)
}

/// The cells of a row of a ledger.
struct Invoice {
    number: String,
    company: String,
    department: String,
    date: String,
    amount: String,
}

impl Invoice {
    const fn swap_company_and_department(&mut self) {
        std::mem::swap(&mut self.company, &mut self.department);
    }
}

/// Returns a ledger with 20 invoices a month from January 2020, whose cells `change` can alter.
/// Rows 0 to 239 are thus the year 2020.
fn ledger_rows_with(rows: impl Iterator<Item = usize>, change: impl Fn(&mut Invoice)) -> String {
    let line = |row: usize| {
        let mut invoice = Invoice {
            number: format!("F{row}"),
            company: format!("Åkeri {} AB", row % 7),
            department: ["Skola", "Omsorg", "Gata"][row % 3].to_owned(),
            date: format!("{}-{:02}-{:02}", 2020 + row / 240, row / 20 % 12 + 1, row % 20 + 1),
            amount: format!("{} {:03},50", 1 + row % 9, row * 37 % 1000),
        };
        change(&mut invoice);
        let Invoice { number, company, department, date, amount } = invoice;
        format!("{number};{company};{department};{date};{amount}\n")
    };
    format!("nr;bolag;enhet;datum;belopp\n{}", rows.map(line).collect::<String>())
}

const ROWS_A_MONTH: usize = 20;
const ROWS_A_YEAR: usize = 12 * ROWS_A_MONTH;

/// Returns a ledger of the first rows from the start of a month, which is counted from January 2020.
fn ledger_from_month(month: usize, rows: usize) -> String {
    ledger_rows((month * ROWS_A_MONTH..).take(rows))
}

fn with_amounts_1000_times_larger(ledger: &str) -> String {
    ledger.replace(",50", " 500,00")
}

/// Writes "Å" as it looks when UTF-8 is read as Windows-1252.
fn with_garbled_letters(ledger: &str) -> String {
    ledger.replace('Å', "Ã…")
}

fn ledger_rows(rows: impl Iterator<Item = usize>) -> String {
    ledger_rows_with(rows, |_| {})
}

/// Returns a table without dates, with one place for each number.
fn register_rows(rows: impl Iterator<Item = usize>) -> String {
    let lines: Vec<_> = rows.map(|row| format!("Plats {row};{}\n", 10 + row % 50)).collect();
    format!("plats;antal\n{}", lines.concat())
}

/// Returns the contract of a ledger that has grown from 100 to 107 rows, and ends on 2020-06-07.
fn contract_of_growing_ledger() -> Contract {
    let (contract, held) = replay((0..8).map(|night| ledger_rows(0..100 + night)));
    assert!(held.is_empty());
    contract
}

/// Returns a faulty next edition for each rule, with the rule and some words of its message.
fn one_fault_for_each_rule() -> [(String, Rule, &'static str); 14] {
    let next = ledger_rows(0..110);
    let changed = |change: fn(&mut Invoice)| ledger_rows_with(0..110, change);
    [
        (next.replace("belopp", "summa"), Rule::Columns, "missing: belopp"),
        (next.replace("50\n", "50;x\n").replace("pp\n", "pp;not\n"), Rule::NewColumns, ": not"),
        (next.replacen("Gata", "Ring 070-174 06 05", 1), Rule::Contacts, "phone numbers"),
        (ledger_rows(12..110), Rule::Rows, "from 107 to 98"),
        (ledger_rows((0..110).chain(0..110)), Rule::Repeats, "50 % of the rows"),
        (changed(Invoice::swap_company_and_department), Rule::Swaps, "“bolag” and “enhet”"),
        (
            changed(|row| row.amount.insert_str(0, "se bilaga ")),
            Rule::Types,
            "text instead of numbers",
        ),
        (format!("Belopp i tkr\n\n{next}"), Rule::Wording, "above or below"),
        (changed(|row| row.amount.clear()), Rule::EmptyCells, "in 0 % of the rows"),
        (with_amounts_1000_times_larger(&next), Rule::Magnitudes, "about 1000 times larger"),
        (with_garbled_letters(&next), Rule::Encoding, "in 7 of its values"),
        (next[..next.len() - 2].to_owned(), Rule::Damage, "cut off"),
        (ledger_rows(0..103), Rule::Outdated, "from 2020-06-07 to 2020-06-03"),
        (ledger_rows(120..230), Rule::Period, "up to 2020-06-07"),
    ]
}

#[test]
fn each_rule_finds_its_fault() {
    let contract = contract_of_growing_ledger();
    let faults = one_fault_for_each_rule();
    assert_eq!(faults.each_ref().map(|(_, rule, _)| *rule), Rule::ALL);

    for (faulty_edition, rule, words) in faults {
        let deviations = contract.check(&profile(&faulty_edition));

        assert_eq!(deviations.first().map(|first| first.rule), Some(rule), "{deviations:#?}");
        assert_contains(&deviations[0].message.english, words);
    }
}

#[test]
fn each_rule_can_be_relaxed() {
    let strict = contract_of_growing_ledger();
    for (faulty_edition, rule, _) in one_fault_for_each_rule() {
        let mut contract = strict.clone();
        contract.relaxed.insert(rule);

        assert!(!broken_rules(&contract, &faulty_edition).contains(&rule), "{rule:?}");
    }
}

#[test]
fn each_rule_is_serialised_as_its_name() {
    for rule in Rule::ALL {
        assert_eq!(serde_json::to_value(rule).unwrap(), rule.name());
    }
}

#[test]
fn another_way_to_save_the_same_table_is_no_deviation() {
    let first = ledger_rows(0..60);
    let with_moved_columns = ledger_rows_with(0..60, Invoice::swap_company_and_department)
        .replace("bolag;enhet", "enhet;bolag");

    for (change, next) in [
        ("reversed rows", ledger_rows((0..60).rev())),
        ("many more rows", ledger_rows(0..900)),
        ("moved columns", with_moved_columns),
        ("saved on Windows", format!("\u{feff}{}\r\n", first.replace('\n', "\r\n"))),
        ("tabs and decimal points", first.replace(';', "\t").replace(',', ".")),
        ("a padded, capitalised heading", first.replace("belopp", " Belopp ")),
    ] {
        assert_eq!(broken_rules_after(&first, &next), NO_RULES, "{change}");
    }
}

/// Returns the monthly editions of a year-to-date ledger in four years. Each edition has
/// `newest_rows` rows from its own month.
fn four_years_of_year_to_date_editions(newest_rows: usize) -> impl Iterator<Item = String> {
    let edition =
        move |year: usize, month| ledger_from_month(year * 12, month * ROWS_A_MONTH + newest_rows);
    (0..4).flat_map(move |year| (0..12).map(move |month| edition(year, month)))
}

#[test]
fn a_ledger_that_starts_again_each_january_is_held_only_the_first_time() {
    let second_january = 12;
    for newest_rows in [1, 4, 20] {
        let held = held_editions(four_years_of_year_to_date_editions(newest_rows));

        assert_eq!(held, [second_january], "{newest_rows}");
    }
}

#[test]
fn a_ledger_that_starts_again_each_january_may_not_shrink_within_a_year() {
    let fourth_year = 3 * 12;
    let only_january = ledger_from_month(fourth_year, ROWS_A_MONTH);
    let from_november = ledger_from_month(fourth_year + 10, ROWS_A_MONTH + 1);
    let empty = ledger_rows(0..0);

    for newest_rows in [1, 4, 20] {
        let contract = contract_after(four_years_of_year_to_date_editions(newest_rows));

        for truncated in [&only_january, &from_november, &empty] {
            assert_eq!(broken_rules(&contract, truncated).first(), Some(&Rule::Rows));
        }
    }
}

#[test]
fn a_table_without_dates_learns_to_be_emptied_only_in_january() {
    let empty = register_rows(0..0);
    let mut contract = Contract::default();

    // The first year sets the baseline, and the second teaches the habit.
    for (year, expected_held) in [(0, false), (1, true), (2, false)] {
        let is_held = publish(&mut contract, &profile_on(&empty, JANUARY + 365 * year));
        assert_eq!(is_held, expected_held, "January of year {year}");

        let first_row = usize::try_from(year * 1000).unwrap();
        for month in 1..12 {
            let grown = register_rows(first_row..first_row + 20 * month);
            let is_held = publish(&mut contract, &profile_on(&grown, JUNE));
            assert!(!is_held, "month {month} of year {year}");
        }
    }

    let broken_in_june = broken_rules(&contract, &empty);
    assert_eq!(broken_in_june, [Rule::Rows]);
}

#[test]
fn small_falls_in_size_add_up() {
    // Each step loses about 15 %, and the last takes the table below half of its first size.
    let editions = [1000, 850, 720, 610, 520, 440].map(|rows| register_rows(0..rows));

    assert_eq!(held_editions(editions), [5]);
}

#[test]
fn one_accepted_fall_in_size_does_not_allow_another() {
    let contract = contract_after([1000, 300, 301].map(|rows| register_rows(0..rows)));

    assert_eq!(broken_rules(&contract, &register_rows(0..200)), [Rule::Rows]);
}

#[test]
fn a_volatile_list_is_learnt_but_may_not_vanish() {
    let editions = disjoint_registers(&[100, 40, 120, 50, 130, 45, 90, 30, 0], 200);

    // The first two falls are held, and then only the empty edition.
    assert_eq!(held_editions(editions), [1, 3, 8]);
}

#[test]
fn an_old_export_is_recognised_without_dates_and_in_any_order() {
    // Each night drops three rows and adds three, so the last edition is rows 57 to 156.
    let contract = contract_after((0..20).map(|night| register_rows(night * 3..night * 3 + 100)));
    let old_export_reversed = register_rows((7..106).rev());
    let last_change_undone = register_rows(54..154);

    assert_eq!(broken_rules(&contract, &old_export_reversed), [Rule::Outdated]);
    assert_eq!(broken_rules(&contract, &last_change_undone), NO_RULES);
}

#[test]
fn an_accepted_change_of_scale_is_not_held_again_but_its_reversal_is() {
    let scaled = |rows| with_amounts_1000_times_larger(&ledger_rows(0..rows));
    let editions = [ledger_rows(0..50), scaled(51), scaled(52), ledger_rows(0..53)];

    assert_eq!(held_editions(editions), [1, 3]);
}

#[test]
fn a_file_of_only_the_current_month_is_held_the_first_time_that_it_moves_on() {
    let editions = (0..5).map(|month| ledger_from_month(month, ROWS_A_MONTH));

    assert_eq!(held_editions(editions), [1]);
}

#[test]
fn garbled_letters_are_held_when_they_return_after_a_repair() {
    let garbled = |rows| with_garbled_letters(&ledger_rows(0..rows));
    let editions = [garbled(50), garbled(51), ledger_rows(0..52), garbled(53)];

    assert_eq!(held_editions(editions), [3]);
}

fn cost_report(title: &str, years: &str) -> String {
    format!("{title}\n\nNämnd;{years}\nSkola;5;6\nGata;7;8\n")
}

#[test]
fn dates_around_a_table_and_a_column_for_the_next_period_are_expected() {
    let first = cost_report("Kostnad i kr, tisdag 3 mars 2025", "2023;2024");
    let next = cost_report("Kostnad i kr, fredag 17 april 2026", "2024;2025");

    assert_eq!(broken_rules_after(&first, &next), NO_RULES);
}

#[test]
fn another_unit_in_the_title_is_a_change_of_wording() {
    let first = cost_report("Kostnad i kr, tisdag 3 mars 2025", "2023;2024");
    for title in ["Kostnad i tkr", "Kostnad i 1 000 kr"] {
        assert_eq!(broken_rules_after(&first, &cost_report(title, "2023;2024")), [Rule::Wording]);
    }
}

/// Returns the rules that a register breaks when one of its names is replaced with `cell`.
fn broken_rules_with_new_cell(cell: &str) -> Vec<Rule> {
    let first = register_rows(0..20);
    broken_rules_after(&first, &first.replace("Plats 7", cell))
}

#[test]
fn a_new_email_address_or_phone_number_is_a_contact_detail() {
    for cell in [
        "eva@post.example",
        "Tel. 0701740605.",
        "+46 70 174 06 05",
        "08-465 004 00",
        "tel.070-1740605",
    ] {
        assert_eq!(broken_rules_with_new_cell(cell), [Rule::Contacts], "{cell}");
    }
}

#[test]
fn other_numbers_are_not_contact_details() {
    for cell in ["556036-0793", "2025-07-01 07:30", "0180-2024-1234", "18.0701740605", "3 @ 5 kr"] {
        assert_ne!(broken_rules_with_new_cell(cell), [Rule::Contacts], "{cell}");
    }
}

/// Returns a ledger in which one company is 121212-1212, and its contract. An earlier edition also
/// had another identity number below the table.
fn ledger_with_accepted_identity_number() -> (String, Contract) {
    let ledger = ledger_rows(0..20).replace("Åkeri 3 AB", "121212-1212");
    let contract = contract_after([format!("{ledger}\nKontakt: 101010-1010\n"), ledger.clone()]);
    (ledger, contract)
}

#[test]
fn an_identity_number_is_accepted_only_for_the_same_person_in_the_same_column() {
    // 121212-1212 has been accepted in the column of companies.
    let (ledger, contract) = ledger_with_accepted_identity_number();
    let same_person = ledger.replace("Åkeri 4 AB", "19121212-1212");
    let other_person = ledger.replace("Åkeri 4 AB", "101010-1010");
    let in_department_column = ledger.replace("Gata", "121212-1212");
    let below_the_table = format!("{ledger}\nKontakt: 101010-1010\n");

    assert!(contract.accepts_privacy_findings(&profile(&same_person)));
    assert!(!contract.accepts_privacy_findings(&profile(&other_person)));
    assert!(!contract.accepts_privacy_findings(&profile(&in_department_column)));
    assert!(!contract.accepts_privacy_findings(&profile(&below_the_table)));
}

#[test]
fn a_contract_is_stored_without_any_cell() {
    let (_, contract) = ledger_with_accepted_identity_number();

    let stored = serde_json::to_string(&contract).unwrap();

    for text_in_file in ["121212", "Åkeri", "Kontakt"] {
        assert!(!stored.contains(text_in_file), "{text_in_file}");
    }
    assert_eq!(serde_json::from_str::<Contract>(&stored).unwrap(), contract);
}

#[test]
fn a_table_of_many_blocks_is_measured_whole() {
    let first = register_rows(0..40_000);
    let doubled = register_rows((0..40_000).chain(0..40_000));
    let with_address_last = format!("{first}eva@post.example;1\n");

    assert_eq!(broken_rules_after(&first, &doubled), [Rule::Repeats]);
    assert_eq!(broken_rules_after(&first, &with_address_last), [Rule::Contacts]);
}

#[test]
fn a_stray_date_does_not_make_a_loss_into_a_new_year() {
    let all_of_2020 = ledger_rows(0..ROWS_A_YEAR);
    let start_of_2021 = |rows| ledger_from_month(12, rows);
    let with_date_in_2022 = |rows| start_of_2021(rows).replace("2021-01-02", "2022-03-01");

    let (contract, held) = replay([all_of_2020, start_of_2021(4), with_date_in_2022(40)]);
    assert_eq!(held, [1], "only the new year is held");

    let shrunk = with_date_in_2022(6);
    assert_eq!(broken_rules(&contract, &shrunk), [Rule::Rows]);
}

#[test]
fn a_file_that_spans_the_new_year_is_no_fresh_start() {
    let all_of_2020 = ledger_rows(0..ROWS_A_YEAR);
    let start_of_2021 = ledger_from_month(12, 4);
    let all_of_2021 = ledger_from_month(12, ROWS_A_YEAR);
    let contract = contract_after([all_of_2020, start_of_2021, all_of_2021]);

    let around_new_year_2022 = ledger_rows(2 * ROWS_A_YEAR - 10..2 * ROWS_A_YEAR + 3);

    assert_eq!(broken_rules(&contract, &around_new_year_2022).first(), Some(&Rule::Rows));
}

#[test]
fn a_month_to_date_file_is_held_once_until_the_habit_is_forgotten() {
    let three_editions_in = |month| [3, 10, 20].map(|rows| ledger_from_month(month, rows));

    let (mut contract, held) = replay((0..14).flat_map(three_editions_in));
    assert_eq!(held, [3], "only the start of the second month is held");

    contract.forget_habits();
    let start_of_next_month = ledger_from_month(14, 3);
    assert_eq!(broken_rules(&contract, &start_of_next_month), [Rule::Rows]);
}

#[test]
fn the_newest_row_may_be_cancelled() {
    let contract = contract_after((60..=65).map(|rows| ledger_rows(0..rows)));

    assert_eq!(broken_rules(&contract, &ledger_rows(0..64)), NO_RULES);
}

#[test]
fn placeholders_count_as_empty_cells() {
    let first = ledger_rows(0..60);
    let zeros = ledger_rows_with(0..60, |row| row.amount = "0,00".into());
    let nulls = ledger_rows_with(0..60, |row| row.company = "NULL".into());
    let overflow_marks = ledger_rows_with(0..60, |row| {
        if row.department == "Gata" {
            row.amount = "#####".into();
        }
    });

    for next in [zeros, nulls, overflow_marks] {
        assert_eq!(broken_rules_after(&first, &next), [Rule::EmptyCells], "{next:.200}");
    }
}

#[test]
fn amounts_that_all_change_sign_break_the_rule_of_magnitudes() {
    let negated = ledger_rows_with(0..60, |row| row.amount.insert(0, '-'));

    assert_eq!(broken_rules_after(&ledger_rows(0..60), &negated), [Rule::Magnitudes]);
}

#[test]
fn letters_that_become_question_marks_break_the_rule_of_encoding() {
    let first = ledger_rows(0..60);

    assert_eq!(broken_rules_after(&first, &first.replace('Å', "?")), [Rule::Encoding]);
}

#[test]
fn a_new_total_row_counts_as_damage() {
    let first = ledger_rows(0..60);
    let with_total = format!("{first}Summa;;;;320 000,00\n");

    assert_eq!(broken_rules_after(&first, &with_total), [Rule::Damage]);
}

fn twelve_points_near(x: u32, y: u32) -> String {
    let rows: Vec<_> = (0..12).map(|row| format!("P{row};POINT({x}.{row} {y}.{row})\n")).collect();
    format!("plats;geom\n{}", rows.concat())
}

#[test]
fn coordinates_that_are_swapped_or_in_another_system_are_found() {
    let stockholm = twelve_points_near(18, 59);
    let gothenburg = twelve_points_near(12, 57);
    let swapped = twelve_points_near(59, 18);
    let in_metres = twelve_points_near(674_000, 6_580_000);

    assert_eq!(broken_rules_after(&stockholm, &gothenburg), NO_RULES);
    assert_eq!(broken_rules_after(&stockholm, &swapped), [Rule::Magnitudes]);
    assert_eq!(broken_rules_after(&stockholm, &in_metres), [Rule::Magnitudes]);
}

#[test]
fn a_list_that_returns_to_normal_is_held_only_the_first_time() {
    let normal = register_rows(0..25);
    let with_one_place_closed = |night| normal.replace(&format!("Plats {night};"), "Avlyst;");
    let edition_of =
        |night| if night % 5 == 0 { normal.clone() } else { with_one_place_closed(night) };

    assert_eq!(held_editions((0..16).map(edition_of)), [5]);
}

#[test]
fn a_list_that_often_empties_is_held_only_the_first_two_times() {
    let editions = [2, 0, 2, 0, 2, 0].map(|rows| register_rows(0..rows));

    assert_eq!(held_editions(editions), [1, 3]);
}

/// Returns a JSON file of tables, each given by its name and the name of its first column.
fn file_of_tables(tables: &[(&str, &str)]) -> String {
    let list = |(name, column): &(&str, &str)| {
        format!(r#""{name}":[{{"{column}":"A","antal":5}},{{"{column}":"B","antal":7}}]"#)
    };
    format!("{{{}}}", tables.iter().map(list).collect::<Vec<_>>().join(","))
}

#[test]
fn tables_may_be_renamed_and_reordered() {
    let first = file_of_tables(&[("a", "skola"), ("b", "ort")]);
    let next = file_of_tables(&[("c", "ort"), ("d", "skola")]);

    assert_eq!(broken_rules_after(&first, &next), NO_RULES);
}

#[test]
fn a_new_table_is_expected_only_if_it_continues_a_series() {
    let january = ("2025-01", "ort");
    let february = ("2025-02", "ort");
    let first = file_of_tables(&[january, february]);

    for (new_table, its_column, expected) in [
        ("2025-03", "ort", &[][..]),
        ("2025-03", "namn", &[Rule::NewColumns]),
        ("intern", "ort", &[Rule::NewColumns]),
    ] {
        let next = file_of_tables(&[january, february, (new_table, its_column)]);

        assert_eq!(broken_rules_after(&first, &next), expected, "{new_table} {its_column}");
    }
}

#[test]
fn twenty_huge_amounts_in_the_new_rows_are_a_fault_but_one_is_not() {
    let first = ledger_rows(0..200);
    let huge = ledger_rows_with(200..220, |row| row.amount = row.amount.replace(',', " 000,"));
    let huge_rows: Vec<&str> = huge.split_inclusive('\n').skip(1).collect();

    let with_twenty = format!("{first}{}", huge_rows.concat());
    let with_one = format!("{first}{}", huge_rows[0]);

    assert_eq!(broken_rules_after(&first, &with_twenty), [Rule::Magnitudes]);
    assert_eq!(broken_rules_after(&first, &with_one), NO_RULES);
}

#[test]
fn twenty_repeats_in_the_new_rows_are_a_fault_but_two_are_not() {
    let first = ledger_rows(0..200);
    let with_twenty = ledger_rows((0..220).chain(200..220));
    let with_two = ledger_rows((0..220).chain(218..220));

    assert_eq!(broken_rules_after(&first, &with_twenty), [Rule::Repeats]);
    assert_eq!(broken_rules_after(&first, &with_two), NO_RULES);
}

#[test]
fn a_line_break_in_a_new_row_counts_as_damage() {
    let next = ledger_rows(0..220).replace("F210;Åkeri ", "F210;Åkeri\n");

    assert_eq!(broken_rules_after(&ledger_rows(0..200), &next), [Rule::Damage]);
}

#[test]
fn a_new_row_that_is_the_sum_of_the_others_counts_as_damage() {
    let first = ledger_rows(0..200);
    let sum = query_rows(&stored_table(&first), "belopp__sum").remove(0);
    let next = format!("{first}F200;Okänd;Gata;2020-11-01;{sum}\n");

    assert_eq!(broken_rules_after(&first, &next), [Rule::Damage]);
}

/// Publishes the files of a series in order. Returns their contracts, newest first, and the rules that
/// each file broke.
fn replay_series(
    files: &[String],
    renamed: &[(String, String)],
) -> (Vec<Contract>, Vec<Vec<Rule>>) {
    let mut contracts: Vec<Contract> = Vec::new();
    let mut broken = Vec::new();
    for text in files {
        let edition = profile(text);
        let others: Vec<&Contract> = contracts.iter().collect();
        let mut next = contracts.first().cloned().unwrap_or_default();
        next.follow_headings(&edition, renamed);
        next.follow_series(&edition, &others);
        broken.push(next.check_next_file(&edition, &others).iter().map(|it| it.rule).collect());

        next.learn(&edition, Approval::Reviewed);
        next.begin_next_file();
        contracts.insert(0, next);
    }
    (contracts, broken)
}

/// Publishes the files of a series in order, and returns the rules that each of them broke.
fn broken_rules_in_series(files: &[String]) -> Vec<Vec<Rule>> {
    replay_series(files, &[]).1
}

/// Returns registers with these numbers of rows. Their first row numbers are `spacing` apart.
fn disjoint_registers(sizes: &[usize], spacing: usize) -> Vec<String> {
    let registers = sizes.iter().enumerate();
    registers.map(|(index, size)| register_rows((index * spacing..).take(*size))).collect()
}

/// Returns monthly files of `plats;antal` with these numbers of rows, and no row in common.
fn monthly_files_of_sizes(sizes: &[usize]) -> Vec<String> {
    disjoint_registers(sizes, 1000)
}

fn with_counts_1000_times_larger(register: &str) -> String {
    let (header, rows) = register.split_once('\n').unwrap();
    format!("{header}\n{}", rows.replace('\n', "000\n"))
}

fn with_unnamed_column(register: &str, cell: &str) -> String {
    let (header, rows) = register.split_once('\n').unwrap();
    let heading = if cell.trim().is_empty() { cell } else { "" };
    format!("{header};{heading}\n{}", rows.replace('\n', &format!(";{cell}\n")))
}

#[test]
fn a_series_may_return_to_any_accepted_heading_or_wording() {
    // Each file starts with the headings "plats;antal".
    let mut files = monthly_files_of_sizes(&[50; 7]);
    files[1] = files[1].replace("antal", "besök");
    files[3] = format!("Källa: kommunen\n\n{}", files[3]);
    files[5] = files[5].replace("plats", "Plats:");
    files[6] = with_counts_1000_times_larger(&files[6].replace("antal", "besök"));

    let broken = broken_rules_in_series(&files);

    assert_eq!(broken[0], NO_RULES);
    assert_eq!(broken[1], [Rule::Columns, Rule::NewColumns], "a new heading");
    assert_eq!(broken[2], NO_RULES, "the first heading again");
    assert_eq!(broken[3], [Rule::Wording], "a new line above the table");
    assert_eq!(broken[4], NO_RULES, "no line again");
    assert_eq!(broken[5], NO_RULES, "only case and punctuation differ");
    assert_eq!(broken[6], [Rule::Magnitudes], "an accepted heading is still checked");
}

#[test]
fn headings_may_return_one_at_a_time_and_an_empty_column_without_one_is_ignored() {
    let mut files = monthly_files_of_sizes(&[50; 5]);
    files[1] = files[1].replace("plats", "ort").replace("antal", "besök");
    for file in &mut files[2..] {
        *file = file.replace("plats", "ort");
    }
    files[3] = with_unnamed_column(&files[3], " ");
    files[4] = with_unnamed_column(&files[4], "Berit");

    let broken = broken_rules_in_series(&files);

    assert_eq!(broken[2], NO_RULES, "“antal” returns while “ort” stays");
    assert_eq!(broken[3], NO_RULES, "the unnamed column is blank");
    assert!(broken[4].contains(&Rule::NewColumns), "the unnamed column has values: {broken:?}");
}

#[test]
fn a_few_garbled_names_do_not_hold_a_month() {
    for (garbled_names, expected) in [(2, &[][..]), (20, &[Rule::Encoding])] {
        let mut files = monthly_files_of_sizes(&[50, 50]);
        files[1] = files[1].replacen("Plats", "Ã…s", garbled_names);

        assert_eq!(broken_rules_in_series(&files)[1], expected);
    }
}

#[test]
fn an_alternative_heading_is_checked_as_the_same_column() {
    let aliases = ["besök", "gäster"].map(|heading| (heading.to_owned(), "antal".to_owned()));
    let mut files = monthly_files_of_sizes(&[50; 3]);
    files[1] = files[1].replace("antal", "besök");
    files[2] = with_counts_1000_times_larger(&files[2].replace("antal", "gäster"));

    let (_, broken) = replay_series(&files, &aliases);

    assert_eq!(broken[0], NO_RULES);
    assert_eq!(broken[1], NO_RULES);
    assert_eq!(broken[2], [Rule::Magnitudes]);
}

#[test]
fn a_file_is_too_small_only_if_its_series_has_had_no_such_size() {
    let steady = [200; 12];
    let one_small_then_steady = [&[20], &steady[..]].concat();
    for (earlier_sizes, next_size, is_too_small) in [
        (&steady[..], 125, false),
        (&steady, 100, true),
        (&[150, 160, 200, 200, 210, 220], 110, true),
        (&[120, 160, 200, 200, 210, 220], 110, false),
        (&steady, 0, true),
        (&[200], 60, false),
        (&[200], 40, true),
        (&[60, 60, 60, 280], 60, false),
        (&one_small_then_steady, 18, false),
        (&one_small_then_steady, 80, true),
    ] {
        let sizes = [earlier_sizes, &[next_size]].concat();

        let broken_by_last = broken_rules_in_series(&monthly_files_of_sizes(&sizes)).pop().unwrap();

        assert_eq!(broken_by_last.contains(&Rule::Rows), is_too_small, "{sizes:?}");
    }
}

/// Returns the contracts of three files, oldest first. The second repeats rows of the first, and the
/// third has the rows 100 to 149.
fn contracts_after_an_accepted_overlap() -> Vec<Contract> {
    let files = [register_rows(0..50), register_rows(3..50), register_rows(100..150)];
    let (mut contracts, _) = replay_series(&files, &[]);
    contracts.reverse();
    contracts
}

#[test]
fn files_that_repeat_each_other_are_listed_as_pairs() {
    assert_eq!(Contract::overlapping(&contracts_after_an_accepted_overlap()), [(1, 0)]);
}

#[test]
fn an_overlap_is_found_despite_an_accepted_one_and_a_stored_habit() {
    // The newest file has the rows 100 to 149.
    let newest = contracts_after_an_accepted_overlap().pop().unwrap();
    let mut stored = serde_json::to_value(newest).unwrap();
    stored["habits"]["files_overlap"] = true.into();
    let contract: Contract = serde_json::from_value(stored).unwrap();

    let repeating_file = profile(&register_rows(103..150));

    assert!(contract.check_overlap(&contract, "c.csv", &repeating_file).is_some());
}
