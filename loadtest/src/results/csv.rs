//! Writes the series as CSV (RFC 4180): one header row and one row for each second, with CRLF line
//! breaks.

use crate::results::RunResult;
use csv::{Terminator, WriterBuilder};

/// The series with the phase of each second. Values that were not measured are empty.
pub fn time_series_to_csv(result: &RunResult) -> String {
    let columns = &result.series.columns;
    let mut writer = WriterBuilder::new().terminator(Terminator::CRLF).from_writer(Vec::new());
    let mut write = |record: Vec<String>| {
        writer.write_record(record).expect("rows of equal length can be written to memory");
    };
    write(
        ["at_s", "phase"].into_iter().map(str::to_owned).chain(columns.keys().cloned()).collect(),
    );

    for (row, at_s) in result.series.at_s.iter().enumerate() {
        let values = columns.values().map(|values| values.get(row).copied().flatten());
        let values = values.map(|value| value.map_or_else(String::new, |value| value.to_string()));
        let phase = phase_name_at(result, *at_s).to_owned();
        write([at_s.to_string(), phase].into_iter().chain(values).collect());
    }
    let bytes = writer.into_inner().expect("writing to memory cannot fail");
    String::from_utf8(bytes).expect("the CSV text is UTF-8")
}

/// The phase of the interval that ends at `at_s`.
fn phase_name_at(result: &RunResult, at_s: f64) -> &str {
    let phase = result.phases.iter().find(|phase| phase.from_s < at_s && at_s <= phase.to_s);
    phase.map_or("", |phase| &phase.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::sample_results;

    #[test]
    fn csv_has_header_and_one_row_per_second() {
        let result = sample_results::support_day_result();
        let text = time_series_to_csv(&result);
        let rows: Vec<_> = text.strip_suffix("\r\n").unwrap().split("\r\n").collect();
        assert_eq!(rows.len(), 601);
        assert!(rows[0].starts_with("at_s,phase,ack_max_ms,"));
        assert!(rows[60].starts_with("60,opening,") && rows[61].starts_with("61,morning,"));
        let width = rows[0].split(',').count();
        assert!(rows.iter().all(|row| row.split(',').count() == width));
        // No message arrived in the last second.
        assert!(rows[600].starts_with("600,,,,"), "{}", rows[600]);
    }

    #[test]
    fn special_column_names_are_quoted() {
        let mut result = sample_results::empty_result();
        result.series.at_s = vec![0.5, 1.0];
        result.series.columns.insert("a,\"b\"\n".into(), vec![Some(1.5)]);
        assert_eq!(
            time_series_to_csv(&result),
            "at_s,phase,\"a,\"\"b\"\"\n\"\r\n0.5,,1.5\r\n1,,\r\n"
        );
    }
}
