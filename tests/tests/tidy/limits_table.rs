//! Checks that the table of limits in the handbook agrees with the catalogue in `core`.

use crate::read_repository_file;
use frontdesk_core::limits::{Counting, LIMITS, Limit};

const TABLE_HEADER: &str = "| limit | default | burst | what counts | refusal |";
const MIB: u64 = 1024 * 1024;

fn format_amount(limit: &Limit, amount: u64) -> String {
    if limit.name.contains("bytes") && amount.is_multiple_of(MIB) {
        format!("{} MiB", amount / MIB)
    } else {
        amount.to_string()
    }
}

/// The row of a limit. People write the last two columns, so these come from the present row.
fn expected_row(limit: &Limit, present_rows: &[&str]) -> String {
    let burst = match limit.resource.counting() {
        Counting::Held => "–".to_owned(),
        Counting::Rate(rate) => format_amount(limit, limit.amount * u64::from(rate.burst_periods)),
    };
    let start = format!("| `{}` |", limit.name);
    let present_row = present_rows.iter().find(|row| row.starts_with(&start));
    let words = present_row.and_then(|row| row.splitn(5, '|').nth(4)).unwrap_or(" … | … |");
    format!("{start} {} | {burst} |{words}", format_amount(limit, limit.amount))
}

#[test]
fn operations_guide_lists_every_limit_with_its_default() {
    let guide = read_repository_file("services/docs/operate/limits.md")
        .expect("cannot read the handbook")
        .text;
    let table = guide.lines().skip_while(|line| *line != TABLE_HEADER).skip(2);
    let rows: Vec<&str> = table.take_while(|line| line.starts_with('|')).collect();
    let expected: Vec<String> = LIMITS.iter().map(|limit| expected_row(limit, &rows)).collect();
    assert!(
        rows == expected && !rows.iter().any(|row| row.contains('…')),
        "the table of limits in the handbook must have these rows; replace each … with words:\n{}",
        expected.join("\n")
    );
}
