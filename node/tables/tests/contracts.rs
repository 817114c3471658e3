//! Contracts: each rule finds its fault, and lets the healthy changes near it pass.

use dela_tables::contract::{Approval, Contract, Profile, Rule};
use dela_tables::{Hint, TableFile, check_privacy, read};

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

/// Returns the contract after some editions, and the positions of those that were held.
fn replay(editions: impl IntoIterator<Item = String>) -> (Contract, Vec<usize>) {
    let mut contract = Contract::default();
    let held = editions.into_iter().enumerate();
    let held = held.filter(|(_, text)| publish(&mut contract, &profile(text)));
    let held = held.map(|(position, _)| position).collect();
    (contract, held)
}

/// Returns the rules of a contract that a file breaks.
fn broken(contract: &Contract, text: &str) -> Vec<Rule> {
    contract.check(&profile(text)).iter().map(|deviation| deviation.rule).collect()
}

/// Returns the rules that `next` breaks when `first` is the only earlier edition.
fn broken_after(first: &str, next: &str) -> Vec<Rule> {
    broken(&replay([first.to_owned()]).0, next)
}

/// Returns a ledger with 20 invoices a month from January 2020, whose cells `change` can alter.
/// Rows 0 to 239 are thus the year 2020.
fn ledger_with(rows: impl Iterator<Item = usize>, change: impl Fn(&mut [String; 5])) -> String {
    let line = |row: usize| {
        let mut cells = [
            format!("F{row}"),
            format!("Åkeri {} AB", row % 7),
            ["Skola", "Omsorg", "Gata"][row % 3].to_owned(),
            format!("{}-{:02}-{:02}", 2020 + row / 240, row / 20 % 12 + 1, row % 20 + 1),
            format!("{} {:03},50", 1 + row % 9, row * 37 % 1000),
        ];
        change(&mut cells);
        cells.join(";") + "\n"
    };
    format!("nr;bolag;enhet;datum;belopp\n{}", rows.map(line).collect::<String>())
}

fn ledger(rows: impl Iterator<Item = usize>) -> String {
    ledger_with(rows, |_| {})
}

/// Returns a table without dates, with one place for each number.
fn register(rows: impl Iterator<Item = usize>) -> String {
    let lines: Vec<_> = rows.map(|row| format!("Plats {row};{}\n", 10 + row % 50)).collect();
    format!("plats;antal\n{}", lines.concat())
}

#[test]
fn each_rule_finds_its_fault_and_can_be_relaxed() {
    // Eight nightly editions grow from 100 to 107 rows, and end on 2020-06-07.
    let (contract, held) = replay((0..8).map(|night| ledger(0..100 + night)));
    assert!(held.is_empty());

    let next = ledger(0..110);
    let changed = |change: fn(&mut [String; 5])| ledger_with(0..110, change);
    let faults = [
        (next.replace("belopp", "summa"), Rule::Columns, "missing: belopp"),
        (next.replace("50\n", "50;x\n").replace("pp\n", "pp;not\n"), Rule::NewColumns, ": not"),
        (next.replacen("Gata", "Ring 070-174 06 05", 1), Rule::Contacts, "phone numbers"),
        (ledger(12..110), Rule::Rows, "from 107 to 98"),
        (ledger((0..110).chain(0..110)), Rule::Repeats, "50 % of the rows"),
        (changed(|cells| cells.swap(1, 2)), Rule::Swaps, "“bolag” and “enhet”"),
        (
            changed(|cells| cells[4].insert_str(0, "se bilaga ")),
            Rule::Types,
            "text instead of numbers",
        ),
        (format!("Belopp i tkr\n\n{next}"), Rule::Wording, "above or below"),
        (changed(|cells| cells[4].clear()), Rule::EmptyCells, "in 0 % of the rows"),
        (next.replace(",50", " 500,00"), Rule::Magnitudes, "about 1000 times larger"),
        (next.replace('Å', "Ã…"), Rule::Encoding, "in 7 of its values"),
        (next[..next.len() - 2].to_owned(), Rule::Damage, "cut off"),
        (ledger(0..103), Rule::Outdated, "from 2020-06-07 to 2020-06-03"),
        (ledger(120..230), Rule::Period, "up to 2020-06-07"),
    ];
    assert_eq!(faults.each_ref().map(|(_, rule, _)| *rule), Rule::ALL);

    for (text, rule, words) in faults {
        let found = contract.check(&profile(&text));
        let is_first = found
            .first()
            .is_some_and(|first| first.rule == rule && first.message.english.contains(words));
        assert!(is_first, "{rule:?}: {found:#?}");

        let mut relaxed = contract.clone();
        relaxed.relaxed.insert(rule);
        assert!(!broken(&relaxed, &text).contains(&rule));
        assert_eq!(serde_json::to_value(rule).unwrap(), rule.name());
    }
}

#[test]
fn another_way_to_save_the_same_table_is_no_deviation() {
    let first = ledger(0..60);
    let reordered =
        ledger_with(0..60, |cells| cells.swap(1, 2)).replace("bolag;enhet", "enhet;bolag");
    for next in [
        ledger((0..60).rev()),
        ledger(0..900),
        reordered,
        format!("\u{feff}{}\r\n", first.replace('\n', "\r\n")),
        first.replace(';', "\t").replace(',', "."),
        first.replace("belopp", " Belopp "),
    ] {
        assert_eq!(broken_after(&first, &next), [], "{next:.200}");
    }
}

#[test]
fn a_ledger_that_starts_again_each_january_is_held_only_the_first_time() {
    for first_rows in [1, 4, 20] {
        let year = |year: usize| {
            (0..12).map(move |month| ledger(year * 240..year * 240 + month * 20 + first_rows))
        };
        let (contract, held) = replay((0..4).flat_map(year));
        // Edition 12 is the first January after a full year.
        assert_eq!(held, [12], "{first_rows}");
        for truncated in [ledger(720..740), ledger(920..941), ledger(0..0)] {
            assert_eq!(broken(&contract, &truncated).first(), Some(&Rule::Rows));
        }
    }
}

#[test]
fn a_table_without_dates_starts_again_by_the_calendar() {
    let mut contract = Contract::default();
    for year in 0..3 {
        let first = usize::try_from(year * 1000).unwrap();
        let empty = profile_on(&register(0..0), JANUARY + 365 * year);
        assert_eq!(publish(&mut contract, &empty), year == 1);
        for month in 1..12 {
            assert!(!publish(&mut contract, &profile(&register(first..first + 20 * month))));
        }
    }
    assert_eq!(broken(&contract, &register(0..0)), [Rule::Rows]);
}

#[test]
fn small_falls_add_up_and_one_accepted_fall_does_not_open_the_bound() {
    // Each step loses about 15 %, and the last takes the table below half of its first size.
    let (_, held) = replay([1000, 850, 720, 610, 520, 440].map(|rows| register(0..rows)));
    assert_eq!(held, [5]);

    let (contract, _) = replay([1000, 300, 301].map(|rows| register(0..rows)));
    assert_eq!(broken(&contract, &register(0..200)), [Rule::Rows]);

    let counts = [100, 40, 120, 50, 130, 45, 90, 30, 0].into_iter().enumerate();
    let (_, held) = replay(counts.map(|(night, rows)| register(night * 200..night * 200 + rows)));
    assert_eq!(held, [1, 3, 8], "a volatile list is learnt, but may not vanish");
}

#[test]
fn an_old_export_is_recognised_without_dates_and_in_any_order() {
    // Each night drops three rows and adds three, so the last edition is rows 57 to 156.
    let (contract, _) = replay((0..20).map(|night| register(night * 3..night * 3 + 100)));
    assert_eq!(broken(&contract, &register((7..106).rev())), [Rule::Outdated]);
    assert_eq!(broken(&contract, &register(54..154)), [], "the last change is undone");
}

#[test]
fn an_accepted_change_is_not_found_again_but_its_reversal_is() {
    let scaled = |rows| ledger(0..rows).replace(",50", " 500,00");
    assert_eq!(replay([ledger(0..50), scaled(51), scaled(52), ledger(0..53)]).1, [1, 3]);

    // A file with only the current month is held the first time that it moves on.
    assert_eq!(replay((0..5).map(|month| ledger(month * 20..month * 20 + 20))).1, [1]);

    let garbled = |rows| ledger(0..rows).replace('Å', "Ã…");
    assert_eq!(replay([garbled(50), garbled(51), ledger(0..52), garbled(53)]).1, [3]);
}

#[test]
fn dates_around_a_table_and_a_column_for_the_next_period_are_expected() {
    let report =
        |title: &str, years: &str| format!("{title}\n\nNämnd;{years}\nSkola;5;6\nGata;7;8\n");
    let first = report("Kostnad i kr, tisdag 3 mars 2025", "2023;2024");
    assert_eq!(
        broken_after(&first, &report("Kostnad i kr, fredag 17 april 2026", "2024;2025")),
        []
    );
    for title in ["Kostnad i tkr", "Kostnad i 1 000 kr"] {
        assert_eq!(broken_after(&first, &report(title, "2023;2024")), [Rule::Wording]);
    }
}

#[test]
fn only_contact_details_count_as_such() {
    let first = register(0..20);
    let has_contact =
        |cell| broken_after(&first, &first.replace("Plats 7", cell)) == [Rule::Contacts];
    for cell in [
        "eva@post.example",
        "Tel. 0701740605.",
        "+46 70 174 06 05",
        "08-465 004 00",
        "tel.070-1740605",
    ] {
        assert!(has_contact(cell), "{cell}");
    }
    for cell in ["556036-0793", "2025-07-01 07:30", "0180-2024-1234", "18.0701740605", "3 @ 5 kr"] {
        assert!(!has_contact(cell), "{cell}");
    }
}

#[test]
fn an_identity_number_is_accepted_only_in_its_column_and_no_cell_is_stored() {
    let first = ledger(0..20).replace("Åkeri 3 AB", "121212-1212");
    let (contract, _) = replay([format!("{first}\nKontakt: 101010-1010\n"), first.clone()]);
    let accepts = |text: &str| contract.accepts_privacy_findings(&profile(text));
    assert!(accepts(&first.replace("Åkeri 4 AB", "19121212-1212")));
    assert!(!accepts(&first.replace("Åkeri 4 AB", "101010-1010")));
    assert!(!accepts(&first.replace("Gata", "121212-1212")));
    assert!(!accepts(&format!("{first}\nKontakt: 101010-1010\n")));

    let stored = serde_json::to_string(&contract).unwrap();
    assert!(["121212", "Åkeri", "Kontakt"].iter().all(|cell| !stored.contains(cell)));
    assert_eq!(serde_json::from_str::<Contract>(&stored).unwrap(), contract);
}

#[test]
fn a_table_of_many_blocks_is_measured_whole() {
    let first = register(0..40_000);
    assert_eq!(broken_after(&first, &register((0..40_000).chain(0..40_000))), [Rule::Repeats]);
    assert_eq!(broken_after(&first, &format!("{first}eva@post.example;1\n")), [Rule::Contacts]);
}

#[test]
fn a_stray_date_does_not_make_a_loss_into_a_new_year() {
    let stray = |rows| ledger(rows).replace("2021-01-02", "2022-03-01");
    let (contract, held) = replay([ledger(0..240), ledger(240..244), stray(240..280)]);
    assert_eq!(held, [1]);
    assert_eq!(broken(&contract, &stray(240..246)), [Rule::Rows]);

    let (contract, _) = replay([ledger(0..240), ledger(240..244), ledger(240..480)]);
    assert_eq!(broken(&contract, &ledger(470..483)).first(), Some(&Rule::Rows));
}

#[test]
fn a_month_to_date_file_is_held_once_until_the_habit_is_forgotten() {
    let month = |month: usize| [3, 10, 20].map(|rows| ledger(month * 20..month * 20 + rows));
    let (mut contract, held) = replay((0..14).flat_map(month));
    // Edition 3 is the first that starts a new month.
    assert_eq!(held, [3]);
    contract.forget_habits();
    assert_eq!(broken(&contract, &ledger(280..283)), [Rule::Rows]);
}

#[test]
fn the_newest_row_may_be_cancelled() {
    assert_eq!(broken(&replay((60..66).map(|rows| ledger(0..rows))).0, &ledger(0..64)), []);
}

#[test]
fn placeholders_and_other_damage_to_a_whole_column_are_found() {
    let first = ledger(0..60);
    let changed = |change: fn(&mut [String; 5])| ledger_with(0..60, change);
    for (next, rule) in [
        (changed(|cells| "0,00".clone_into(&mut cells[4])), Rule::EmptyCells),
        (changed(|cells| "NULL".clone_into(&mut cells[1])), Rule::EmptyCells),
        (
            changed(|cells| {
                if cells[2] == "Gata" {
                    "#####".clone_into(&mut cells[4]);
                }
            }),
            Rule::EmptyCells,
        ),
        (changed(|cells| cells[4].insert(0, '-')), Rule::Magnitudes),
        (first.replace('Å', "?"), Rule::Encoding),
        (format!("{first}Summa;;;;320 000,00\n"), Rule::Damage),
    ] {
        assert_eq!(broken_after(&first, &next), [rule], "{next:.200}");
    }
}

#[test]
fn coordinates_that_are_swapped_or_in_another_system_are_found() {
    let places = |x: &str, y: &str| {
        let rows: Vec<_> =
            (0..12).map(|row| format!("P{row};POINT({x}.{row} {y}.{row})\n")).collect();
        format!("plats;geom\n{}", rows.concat())
    };
    assert_eq!(broken_after(&places("18", "59"), &places("12", "57")), []);
    for moved in [places("59", "18"), places("674000", "6580000")] {
        assert_eq!(broken_after(&places("18", "59"), &moved), [Rule::Magnitudes]);
    }
}

#[test]
fn a_list_that_returns_to_normal_or_empties_is_learnt() {
    // Every fifth night the list is back to its normal content.
    let closed = |night: usize| match night % 5 {
        0 => register(0..25),
        _ => register(0..25).replace(&format!("Plats {night};"), "Avlyst;"),
    };
    assert_eq!(replay((0..16).map(closed)).1, [5]);

    assert_eq!(replay([2, 0, 2, 0, 2, 0].map(|rows| register(0..rows))).1, [1, 3]);
}

#[test]
fn tables_may_be_renamed_and_reordered_and_a_series_of_them_may_go_on() {
    let book = |tables: &[(&str, &str)]| {
        let list = |(name, column): &(&str, &str)| {
            format!(r#""{name}":[{{"{column}":"A","antal":5}},{{"{column}":"B","antal":7}}]"#)
        };
        format!("{{{}}}", tables.iter().map(list).collect::<Vec<_>>().join(","))
    };
    let first = book(&[("a", "skola"), ("b", "ort")]);
    assert_eq!(broken_after(&first, &book(&[("c", "ort"), ("d", "skola")])), []);
    let months = [("2025-01", "ort"), ("2025-02", "ort")];
    let with = |table| broken_after(&book(&months), &book(&[months[0], months[1], table]));
    assert_eq!(with(("2025-03", "ort")), []);
    assert_eq!(with(("2025-03", "namn")), [Rule::NewColumns]);
    assert_eq!(with(("intern", "ort")), [Rule::NewColumns]);
}

#[test]
fn a_fault_in_only_the_new_rows_of_a_ledger_is_found() {
    let first = ledger(0..200);
    let huge = ledger_with(200..220, |cells| cells[4] = cells[4].replace(',', " 000,"));
    let huge: Vec<_> = huge.split_inclusive('\n').skip(1).collect();
    let sum: usize = (0..200).map(|row| (1 + row % 9) * 1000 + row * 37 % 1000).sum();
    for (next, rules) in [
        // Twenty amounts that are 1,000 times larger are a fault, but one is not.
        (format!("{first}{}", huge.concat()), vec![Rule::Magnitudes]),
        (format!("{first}{}", huge[0]), vec![]),
        // Twenty repeated rows are a fault, but two are not.
        (ledger((0..220).chain(200..220)), vec![Rule::Repeats]),
        (ledger((0..220).chain(218..220)), vec![]),
        (ledger(0..220).replace("F210;Åkeri ", "F210;Åkeri\n"), vec![Rule::Damage]),
        // This row is the sum of the others. The 100 comes from their 200 fractions of 0.50.
        (format!("{first}F200;Okänd;Gata;2020-11-01;{},00\n", sum + 100), vec![Rule::Damage]),
    ] {
        assert_eq!(broken_after(&first, &next), rules, "{}", &next[first.len()..]);
    }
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

/// Returns monthly files with these numbers of rows, and no row in common.
fn months_of_sizes(sizes: &[usize]) -> Vec<String> {
    let months = sizes.iter().enumerate();
    months.map(|(month, size)| register(month * 1000..month * 1000 + size)).collect()
}

#[test]
fn a_series_may_return_to_any_accepted_heading_or_wording() {
    let mut files = months_of_sizes(&[50; 7]);
    files[1] = files[1].replace("antal", "besök");
    files[3] = format!("Källa: kommunen\n\n{}", files[3]);
    files[5] = files[5].replace("plats", "Plats:");
    // The last file returns to an accepted heading, but its numbers are 1,000 times larger.
    files[6] = files[6].replace("antal", "besök").replace('\n', "000\n").replacen("000", "", 1);
    let (_, broken) = replay_series(&files, &[]);
    let new_heading = [Rule::Columns, Rule::NewColumns];
    let expected: [&[Rule]; 7] =
        [&[], &new_heading, &[], &[Rule::Wording], &[], &[], &[Rule::Magnitudes]];
    assert_eq!(broken, expected);
}

#[test]
fn headings_may_return_one_at_a_time_and_an_empty_column_without_one_is_ignored() {
    let mut files = months_of_sizes(&[50; 5]);
    files[1] = files[1].replace("plats", "ort").replace("antal", "besök");
    for file in &mut files[2..] {
        *file = file.replace("plats", "ort");
    }
    // Both files get a column without a heading, which is empty in the first of them.
    files[3] = files[3].replace('\n', "; \n");
    files[4] = files[4].replace('\n', ";Berit\n").replacen("Berit", "", 1);
    let (_, broken) = replay_series(&files, &[]);
    assert!(broken[2].is_empty() && broken[3].is_empty(), "{broken:?}");
    assert!(broken[4].contains(&Rule::NewColumns), "{broken:?}");
}

#[test]
fn a_few_garbled_names_do_not_hold_a_month() {
    for (garbled, expected) in [(2, &[][..]), (20, &[Rule::Encoding])] {
        let mut files = months_of_sizes(&[50; 2]);
        files[1] = files[1].replacen("Plats", "Ã…s", garbled);
        assert_eq!(replay_series(&files, &[]).1[1], expected);
    }
}

#[test]
fn an_alternative_heading_is_checked_as_the_same_column() {
    let mut files = months_of_sizes(&[50; 3]);
    files[1] = files[1].replace("antal", "besök");
    files[2] = files[2].replace("antal", "gäster").replace('\n', "000\n").replacen("000", "", 1);
    let renamed = ["besök", "gäster"].map(|heading| (heading.to_owned(), "antal".to_owned()));
    let expected: [&[Rule]; 3] = [&[], &[], &[Rule::Magnitudes]];
    assert_eq!(replay_series(&files, &renamed).1, expected);
}

#[test]
fn a_file_is_too_small_only_if_its_series_has_had_no_such_size() {
    let steady = [200; 12];
    // Each case has the sizes of the earlier files, that of the next, and whether it is held.
    for (earlier, rows, is_held) in [
        (&steady[..], 125, false),
        (&steady, 100, true),
        (&[150, 160, 200, 200, 210, 220], 110, true),
        (&[120, 160, 200, 200, 210, 220], 110, false),
        (&steady, 0, true),
        (&[200], 60, false),
        (&[200], 40, true),
        (&[60, 60, 60, 280], 60, false),
        (&[&[20], &steady[..]].concat(), 18, false),
        (&[&[20], &steady[..]].concat(), 80, true),
    ] {
        let (_, broken) = replay_series(&months_of_sizes(&[earlier, &[rows]].concat()), &[]);
        assert_eq!(broken[earlier.len()].contains(&Rule::Rows), is_held, "{earlier:?} {rows}");
    }
}

#[test]
fn accepted_repeats_are_no_habit_and_a_stored_habit_is_ignored() {
    // The second file repeats the rows of the first.
    let files = [register(0..50), register(3..50), register(100..150)];
    let (mut contracts, _) = replay_series(&files, &[]);
    let mut stored = serde_json::to_value(&contracts[0]).unwrap();
    stored["habits"]["files_overlap"] = true.into();
    let last: Contract = serde_json::from_value(stored).unwrap();
    assert!(last.check_overlap(&last, "c.csv", &profile(&register(103..150))).is_some());

    contracts.reverse();
    assert_eq!(Contract::overlapping(&contracts), [(1, 0)]);
}
