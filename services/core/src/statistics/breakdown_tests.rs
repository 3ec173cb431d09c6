//! Tests breakdowns and the net promoter score.

use super::tests::{SixtySecondTarget, eventful_record};
use super::{CountStatistic, Dimension, StatisticsGrouping, StatisticsTable};
use crate::ids::ConversationId;
use crate::test_support::at_secs;
use uuid::Uuid;

/// A table of one conversation for each score.
fn table_of_scores(by: &[Dimension], breakdowns: &[Dimension], scores: &[u8]) -> StatisticsTable {
    let table = StatisticsTable::new(at_secs(0), at_secs(10_000), by.to_vec(), "Asia/Tokyo");
    let mut table = table.unwrap().with_breakdowns(breakdowns);
    for (id, score) in (1..).zip(scores) {
        let mut record = eventful_record();
        record.conversation = ConversationId::from_uuid(Uuid::from_u128(id));
        record.episodes[0].nps = Some(*score);
        table.add_record(&record, &SixtySecondTarget);
    }
    table
}

#[test]
fn nps_is_promoters_minus_detractors() {
    let nps = |scores: &[u8]| {
        let table = table_of_scores(&[], &[], scores);
        let row = table.rows().next().unwrap().1;
        assert_eq!(row.count_of(CountStatistic::NpsAnswers), scores.len() as u64);
        row.net_promoter_score()
    };
    assert_eq!(nps(&[10, 9, 8, 6]), Some(25.0));
    assert_eq!(nps(&[7, 0]), Some(-50.0));
}

#[test]
fn breakdown_equals_table_of_its_dimension() {
    let describe = |grouping: &StatisticsGrouping| format!("{:?}", Vec::from_iter(grouping.rows()));
    let dimensions = [Dimension::HourOfDay, Dimension::Queue, Dimension::Agent, Dimension::Tag];
    let table = table_of_scores(&[], &dimensions, &[3, 9]);
    assert_eq!(table.breakdowns().len(), dimensions.len());
    for (dimension, breakdown) in dimensions.iter().zip(table.breakdowns()) {
        let alone = table_of_scores(&[*dimension], &[], &[3, 9]);
        assert_eq!(describe(breakdown), describe(alone.main_grouping()));
    }
    assert_eq!(table.breakdowns()[0].rows().next().unwrap().0, &["09"]);
}
