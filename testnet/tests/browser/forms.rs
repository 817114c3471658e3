//! No button of a form for staff loses what was entered, unless it cancels or removes.

use std::cell::Cell;
use std::path::Path;

use serde_json::{Value, json};

use super::driver::{Browser, DESK};
use super::site::{Site, sign_in_and_prepare_staff_pages};

/// The buttons of the forms that have something to fill in.
const BUTTONS: &str = "[...document.querySelectorAll('main form button')].filter((button) =>
    button.form.querySelector('input:not([type=hidden], [type=file]), textarea, select')
    && button.matches(arguments[0]))";

/// Changes the fields of a button's form, and returns the new values. Numbers get the digit 1.
const FILL_IN: &str = "
    const [, place, wanted, round] = arguments, { form } = buttons[place];
    const fields = [...form.elements].filter((field) => field.name && field.matches(wanted)
        && !field.matches(':disabled, [readonly], button, [type=hidden], [type=file]'));
    for (const [number, field] of fields.entries()) {
        const isNumber = field.type === 'number' || field.inputMode === 'numeric';
        if (field.type === 'checkbox') field.checked = !field.checked;
        else if (field.type === 'radio') field.checked ||= field.value !== '';
        else if (field.type === 'select-one') field.selectedIndex = field.length - 1;
        else if (field.type === 'date') field.value = '2099-02-03';
        else field.value = isNumber ? '1' : `Prov ${round} ${number}`;
    }
    return fields.filter((field) => field.type !== 'radio' || field.checked)
        .map(({ name, type, value, checked }) => ({ name, type, value, checked }))";

/// Returns those of the values that the page does not have in its fields.
const MISSING: &str = "
    return arguments[0].filter(({ name, type, value, checked }) => {
        const isTick = type === 'checkbox' || type === 'radio', isText = value.startsWith('Prov ');
        const fields = isText ? document.querySelectorAll('main [name]') : document.getElementsByName(name);
        const isSet = (field) => field.value === value && (!isTick || field.type === 'hidden' || field.checked);
        return [...fields].some(isSet) !== (!isTick || checked);
    })";

/// The buttons whose purpose is to discard something.
const DISCARDING: &str = "#cancel, .danger, [value^=remove], [value=start-over], \
                          [value=suggest-chart], [formaction*=discard]";

/// A user who changes a form's fields before pressing each of its buttons.
struct FormFiller {
    browser: Browser,
    /// Counts the presses, so that no value is entered twice.
    round: Cell<u32>,
}

impl FormFiller {
    fn at_a_desk() -> Self {
        Self { browser: Browser::launch(DESK), round: Cell::new(0) }
    }

    /// Changes the `fields` of a page before each of its `buttons`, and returns the number of
    /// presses. A value must be in a field of the next page or of the same page, unless the action
    /// was carried out and its result shows the text.
    fn assert_each_button_keeps_values(&self, url: &str, buttons: &str, fields: &str) -> usize {
        let browser = &self.browser;
        let buttons = json!(format!(":is({buttons}):not({DISCARDING})"));
        browser.visit(url);
        let count_buttons = || {
            let script = format!("return {BUTTONS}.length");
            browser.run(&script, std::slice::from_ref(&buttons)).as_u64().unwrap()
        };
        let count = usize::try_from(count_buttons()).unwrap();

        for place in 0..count {
            browser.visit(url);
            // An earlier button may have completed the task of the page.
            if place >= usize::try_from(count_buttons()).unwrap() {
                return place;
            }

            self.round.set(self.round.get() + 1);
            let arguments = [buttons.clone(), json!(place), json!(fields), json!(self.round.get())];
            let with_buttons =
                |script| browser.run(&format!("const buttons = {BUTTONS}; {script}"), &arguments);
            let entered = with_buttons(FILL_IN);
            let label = with_buttons("return buttons[arguments[1]].textContent");
            browser.leave(|| {
                with_buttons(
                    "const button = buttons[arguments[1]];
                     button.form.noValidate = true; button.form.requestSubmit(button)",
                );
            });

            let missing = browser.run(MISSING, &[entered]);
            let is_refused = browser.has("main :is(.errors, .error, .failure)");
            let result = browser.run("return document.querySelector('main').textContent", &[]);
            if missing == json!([]) {
                continue;
            }

            // A value that is missing from the next page may have been saved on the form's own
            // page.
            browser.visit(url);
            let mut lost = browser.run(MISSING, &[missing]).as_array().unwrap().clone();
            let is_used = |field: &Value| {
                let value = field["value"].as_str().unwrap();
                let is_choice = !value.starts_with("Prov ") && !url.contains("/review");
                !is_refused && (is_choice || result.as_str().unwrap().contains(value))
            };
            lost.retain(|field| !is_used(field));
            assert_eq!(lost, [] as [Value; 0], "{label} on {url}: {result}");
        }
        count
    }
}

#[test]
fn every_form_for_staff_keeps_its_values() {
    let site = Site::with_samples();
    let clerk = FormFiller::at_a_desk();
    let mut paths = sign_in_and_prepare_staff_pages(&clerk.browser, &site);
    paths.retain(|path| !path.contains("/review") && !path.contains("/withdraw"));
    paths.push("/share/jobs/new".to_owned());
    paths.push(format!("/share/dataset?id={}", site.any_dataset()));
    let all_buttons = "*";
    // A specification takes its columns from the chosen table, and keeps those instead.
    let fields = ":not(select[name=table])";

    let mut presses = 0;
    for path in paths {
        let url = format!("{}{path}", site.publisher.url);
        presses += clerk.assert_each_button_keeps_values(&url, all_buttons, fields);
    }

    assert!(presses >= 30, "only {presses} buttons were found");
}

/// The fields of the review that can be changed at will. The last column is ticked and unticked in
/// turn. The last type in each list, yes or no, would not fit the values, and a chart that is
/// picked is no longer among those to pick.
const REVIEW_FIELDS: &str = ":not([name^=publish-], [name^=c3-], [name$=-kind], [name=candidate]), \
                             [name=publish-3]";

const REVIEW_BUTTONS: &str =
    "#publish, .hidden, [value=show], [value=other-file], [value^=go]:not([value$='-3'])";

/// Each panel of the review, with the fields that can be changed while it is open.
const REVIEW_PANELS: [(&str, &str); 4] = [
    // The layout can be corrected only while every column is ticked.
    ("layout", "[name=footer], [name=range], [name=encoding], [name=publish-3]:not(:checked)"),
    ("column-2", "#panel *, [name=publish-3]"),
    ("chart", "[name=measure], [name=operation], [name=publish-3]"),
    // Without a choice of what should happen, the rule is incomplete.
    ("redaction", "#panel :not([name=effect]), [name=publish-3]"),
];

fn csv_of_30_rows_and_4_columns() -> String {
    let rows = (1..=30).map(|day| format!("2025-01-{day:02};Vik {};{};Eva\n", day % 4, day * 7));
    format!("Dag;Plats;Antal;Vakt\n{}", rows.collect::<Vec<_>>().concat())
}

#[test]
fn the_review_shows_ten_rows_and_keeps_its_values_at_every_button() {
    let site = Site::with_samples();
    let clerk = FormFiller::at_a_desk();
    let file = site.publisher.write_work_file("bad.csv", csv_of_30_rows_and_4_columns());
    clerk.browser.sign_in(&site.publisher);
    clerk.browser.resize((1280, 800));

    clerk.browser.choose_file(Path::new(&file));
    let review = clerk.browser.address();
    let tenth_row = clerk.browser.box_of(".grid tbody tr:nth-child(10)");
    assert!(tenth_row.bottom <= 800.0, "{tenth_row:?}");

    let presses = clerk.assert_each_button_keeps_values(&review, REVIEW_BUTTONS, REVIEW_FIELDS);
    assert!(presses >= 10);

    for (panel, panel_fields) in REVIEW_PANELS {
        let url = format!("{review}&view={panel}");
        let fields = format!("{panel_fields}, [name=title_sv]");
        let panel_presses = clerk.assert_each_button_keeps_values(&url, "#panel *", &fields);
        assert_eq!(panel_presses, 2, "{panel}");
    }
}
