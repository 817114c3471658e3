//! Tests of whole files of coordinates, each with a mistake that occurs in real files.

use super::*;

/// Returns twelve rows, as latitude and longitude, within a few kilometres of a place.
fn rows_around(latitude: f64, longitude: f64) -> Vec<(f64, f64)> {
    let offset = |step: i32| f64::from(step) * 0.01 - 0.015;
    (0..12).map(|row| (latitude + offset(row % 4), longitude + offset(row / 3))).collect()
}

fn with_columns_swapped(rows: &[(f64, f64)]) -> Vec<(f64, f64)> {
    rows.iter().map(|(north, east)| (*east, *north)).collect()
}

fn locate_rows(rows: &[(f64, f64)]) -> Located {
    locate(&rows.iter().map(|(north, east)| (Some(*north), Some(*east))).collect::<Vec<_>>())
}

/// Asserts that a file's rows are placed at `truth`, given as latitude and longitude.
fn assert_placed(rows: &[(f64, f64)], truth: &[(f64, f64)], flag: Option<Flag>) {
    let found = locate_rows(rows);
    let expected: Vec<_> = with_columns_swapped(truth).into_iter().map(Some).collect();
    assert_eq!(found.positions, expected, "{rows:?}");
    assert_eq!(found.flags, vec![flag; rows.len()], "{rows:?}");
}

fn assert_unplaced(rows: &[(f64, f64)], flag: Flag) {
    let found = locate_rows(rows);
    assert_eq!(found.flags, vec![Some(flag); rows.len()], "{rows:?}");
    assert_eq!(found.positions, vec![None; rows.len()]);
}

/// Returns the outcome of one more row in a file, after checking that it affects no other row.
fn outcome_of_added_row(file: &[(f64, f64)], row: (f64, f64)) -> (Option<Position>, Option<Flag>) {
    let mut found = locate_rows(&[file, &[row]].concat());
    let last = (found.positions.pop().unwrap(), found.flags.pop().unwrap());
    assert_eq!(found.positions, locate_rows(file).positions, "{row:?}");
    last
}

/// Checks that one more row in a file is placed at `truth`, given as latitude and longitude.
#[track_caller]
fn assert_added_row_placed(
    file: &[(f64, f64)],
    row: (f64, f64),
    truth: (f64, f64),
    flag: Option<Flag>,
) {
    let (latitude, longitude) = truth;
    assert_eq!(outcome_of_added_row(file, row), (Some((longitude, latitude)), flag));
}

#[track_caller]
fn assert_added_row_stays(file: &[(f64, f64)], row: (f64, f64)) {
    assert_added_row_placed(file, row, row, None);
}

#[track_caller]
fn assert_added_row_is_implausible(file: &[(f64, f64)], row: (f64, f64)) {
    assert_eq!(outcome_of_added_row(file, row), (None, Some(Flag::Implausible)), "{row:?}");
}

#[track_caller]
fn assert_rows_stay(rows: &[(f64, f64)]) {
    assert_placed(rows, rows, None);
}

/// Malmö, Gothenburg, Visby, Stockholm, Umeå, Haparanda, Kiruna, Oslo, Colchester, Milton Keynes,
/// Penzance, Greenwich and Newcastle.
const TOWNS: [(f64, f64); 13] = [
    (55.60, 13.00),
    (57.71, 11.97),
    (57.64, 18.30),
    (59.33, 18.07),
    (63.83, 20.26),
    (65.84, 24.13),
    (67.86, 20.23),
    (59.91, 10.75),
    (51.89, 0.90),
    (52.04, -0.76),
    (50.12, -5.54),
    (51.48, 0.001),
    (54.98, -1.61),
];

#[test]
fn right_files_stay_and_swapped_files_are_turned() {
    for (latitude, longitude) in TOWNS {
        for rows in [rows_around(latitude, longitude), vec![(latitude, longitude)]] {
            assert_rows_stay(&rows);
            assert_placed(&with_columns_swapped(&rows), &rows, Some(Flag::Swapped));
        }
    }
}

#[test]
fn a_swapped_file_with_an_impossible_latitude_is_turned() {
    let sydney = rows_around(-33.87, 151.1);
    assert_placed(&with_columns_swapped(&sydney), &sydney, Some(Flag::Swapped));
}

#[test]
fn a_single_swapped_row_is_turned_to_follow_its_neighbours() {
    // Hesse is on land in Somalia when it is turned, and Fårö in Oman.
    for (latitude, longitude) in TOWNS.into_iter().chain([(50.1, 9.7), (57.7, 19.05)]) {
        let file = rows_around(latitude, longitude);
        let swapped_row = (longitude, latitude);

        assert_added_row_placed(&file, swapped_row, (latitude, longitude), Some(Flag::Swapped));
    }
}

#[test]
fn a_single_right_row_in_a_swapped_file_stays() {
    assert_added_row_stays(&with_columns_swapped(&rows_around(52.04, -0.76)), (52.0, -0.7));
}

#[test]
fn lost_minus_signs_are_flagged_and_not_repaired() {
    // Stafford, Leeds and Glasgow are in the North Sea without their signs.
    for (latitude, longitude) in [(52.81, 2.02), (53.80, 1.55), (55.86, 4.25)] {
        assert_unplaced(&rows_around(latitude, longitude), Flag::Implausible);
        assert_unplaced(
            &with_columns_swapped(&rows_around(latitude, longitude)),
            Flag::Implausible,
        );
    }
}

#[test]
fn a_row_that_kept_its_minus_sign_stays_among_rows_that_lost_it() {
    assert_added_row_stays(&rows_around(52.81, 2.11), (52.8, -2.1));
}

#[test]
fn a_single_row_that_lost_its_minus_sign_is_flagged() {
    // Milton Keynes is on land either way, so only the other rows reveal it.
    assert_added_row_is_implausible(&rows_around(52.04, -0.76), (52.04, 0.76));
}

#[test]
fn a_stray_minus_sign_on_stockholms_longitude_is_flagged() {
    assert_unplaced(&rows_around(59.33, -18.07), Flag::Implausible);
}

#[test]
fn places_at_sea_are_legitimate() {
    let baltic = [(58.93, 19.17), (56.0, 18.5), (57.2, 11.5), (61.1, 19.4), (58.3, 9.5)];
    let off_norfolk = [(52.95, 1.35), (52.85, 1.6), (52.7, 1.8), (52.6, 1.85)];
    let atlantic = [(45.1, -30.2), (47.3, -28.4), (44.6, -35.1), (49.2, -25.7)];

    assert_rows_stay(&baltic);
    assert_rows_stay(&off_norfolk);
    assert_rows_stay(&atlantic);
}

#[test]
fn an_outer_skerry_that_the_land_mask_lacks_is_placed() {
    assert_added_row_stays(&rows_around(59.76, 18.70), (59.44, 19.50));
}

#[test]
fn places_around_the_world_stay_where_they_are() {
    let mut rows = TOWNS.to_vec();
    rows.extend([(24.71, 46.68), (-1.29, 36.82), (38.9, -77.04), (35.68, 139.69), (-4.62, 55.45)]);
    assert_rows_stay(&rows);
}

#[test]
fn placeholders_and_typing_errors_are_not_placed() {
    let york = rows_around(53.96, -1.08);
    for row in [
        (0.0, 0.0),
        (53.96, 0.0),
        (0.0, -1.08),
        (53.96, 53.96),
        (53.96, 53.960_000_3),
        (53.96, 31.08),
        (-9999.0, -9999.0),
        (53.96, -1_080_000.0),
        (5.396, -1.08),
        (153.96, -101.08),
        (f64::NAN, 1.0),
        (f64::INFINITY, f64::NEG_INFINITY),
    ] {
        assert_added_row_is_implausible(&york, row);
    }
}

#[test]
fn a_file_of_only_placeholders_is_not_placed() {
    assert_unplaced(&[(0.0, 0.0), (1.0, 1.0)], Flag::Implausible);
}

#[test]
fn a_longitude_of_zero_is_real_near_greenwich() {
    assert_added_row_stays(&rows_around(51.48, 0.01), (51.48, 0.0));
}

#[test]
fn a_column_that_is_no_coordinate_places_no_row() {
    let seconds_of_arc: Vec<_> =
        (1..20).map(|row| (50.0 + f64::from(row % 4) / 10.0, f64::from(row) * 3.1)).collect();
    assert_unplaced(&seconds_of_arc, Flag::Implausible);
}

/// The second is at 63° N, 12° E.
const TWO_POINTS_IN_SWEREF: [(f64, f64); 2] =
    [(6_768_593.345, 702_745.127), (6_989_134.048, 348_083.148)];

#[test]
fn sweref_99_tm_is_converted_to_degrees() {
    let found = locate_rows(&TWO_POINTS_IN_SWEREF);

    let (longitude, latitude) = found.positions[1].unwrap();
    assert!((longitude - 12.0).abs() < 1e-7);
    assert!((latitude - 63.0).abs() < 1e-7);
    assert_eq!(found.flags, [None; 2]);
    assert_eq!(found.summary.system, "SWEREF 99 TM");
}

#[test]
fn swapped_sweref_99_tm_is_turned() {
    let swapped = locate_rows(&with_columns_swapped(&TWO_POINTS_IN_SWEREF));

    assert_eq!(swapped.positions, locate_rows(&TWO_POINTS_IN_SWEREF).positions);
    assert_eq!(swapped.flags, [Some(Flag::Swapped); 2]);
}

#[test]
fn a_single_point_is_converted_only_with_its_northing_first() {
    let (north, east) = TWO_POINTS_IN_SWEREF[1];

    assert_eq!(convert(north, east), locate_rows(&TWO_POINTS_IN_SWEREF).positions[1]);
    assert_eq!(convert(east, north), None);
    assert!(convert(6_750_000.0, 270_000.0).is_some(), "a corner in Norway");
}

#[test]
fn other_grids_are_never_placed() {
    let british = vec![(147_717.5, 459_818.5), (240_613.0, 445_507.0), (6_524_061.0, 445_507.0)];
    let rt90 = vec![(6_580_994.0, 1_628_294.0), (6_404_000.0, 1_271_000.0)];
    let local_zone =
        vec![(6_580_743.0, 153_869.0), (6_627_000.0, 215_000.0), (6_590_000.0, 256_000.0)];
    let web_mercator = vec![(8_251_000.0, 2_011_000.0), (6_711_000.0, -14_000.0)];
    let near_origin = vec![(11_761.2, 3_823_563.9), (-237.1, 3_813_765.1), (106.3, 3_813_328.7)];
    for rows in [british, rt90, local_zone, web_mercator, near_origin] {
        assert_unplaced(&rows, Flag::UnsupportedGrid);
        assert_unplaced(&with_columns_swapped(&rows), Flag::UnsupportedGrid);
    }
}

#[test]
fn a_mixed_file_is_decided_row_by_row() {
    let rows_and_flags = [
        ((Some(59.33), Some(18.07)), None),
        ((Some(18.06), Some(59.34)), Some("swapped-coordinates")),
        ((Some(6_580_822.0), Some(674_032.0)), None),
        ((Some(6_580_994.0), Some(1_628_294.0)), Some("unsupported-grid")),
        ((Some(0.0), Some(0.0)), Some("implausible-coordinates")),
        ((Some(59.33), None), Some("incomplete-coordinates")),
        ((None, None), None),
    ];

    let found = locate(&rows_and_flags.map(|(row, _)| row));

    let flags: Vec<_> = found.flags.iter().map(|flag| flag.map(Flag::code)).collect();
    assert_eq!(flags, rows_and_flags.map(|(_, flag)| flag));
    let system = "WGS 84, SWEREF 99 TM".to_owned();
    let summary =
        Summary { placed: 3, swapped: 1, unsupported: 1, implausible: 1, missing: 2, system };
    assert_eq!(found.summary, summary);
}

#[test]
fn no_rows_give_no_positions() {
    assert_eq!(locate(&[]), Located::default());
}
