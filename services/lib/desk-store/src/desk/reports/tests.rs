//! Tests that sums equal their shares, whatever is repeated, late or damaged.

use super::*;
use crate::conformance::desk::TestDatabase;
use frontdesk_conversation::{Event, EventBody, QueuedReason};
use frontdesk_core::principal::Participant;
use frontdesk_desk_core::reports::statistics::Dimension::{
    Agent, Day, HourOfDay, OnlyNew, Queue, Tag,
};
use frontdesk_desk_core::reports::statistics::FigureCounter;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_store::conformance::sample_data::site_id;

crate::test_on_both_databases!(&[];
    sums_equal_their_shares,
    sums_follow_a_merged_tag,
    deleted_conversations_count_once,
);

/// 23 September 2026. Lord Howe Island moves its clocks by half an hour on 4 October.
const START: Timestamp = Timestamp::from_millis(1_790_121_600_000);
const END: Timestamp = Timestamp::from_millis(u64::MAX / 2);

/// Conversations begin at 23 moments of 37 days, and those of one moment fill more than a page.
/// A higher head has other figures.
fn generate_shares(head: u32) -> Vec<ReportShare> {
    let share = |number: u64| {
        let conversation = ConversationId::from_uuid(Uuid::from_u128(number.into()));
        let began_at =
            START + Millis::from_mins((if number < 230 { number % 23 } else { 7 }) * 2_413);
        let agent = Uuid::from_u128((number % 3 + 1).into()).to_string().parse().unwrap();
        let agent = Participant::agent_participant(agent, "");
        let queue = format!("q{}", number % 2).parse().unwrap();
        let tags = (0..number % 4).map(|tag| tag.to_string().into()).collect();

        let mut counter = FigureCounter::new(conversation);
        for (millis, body) in [
            (0, EventBody::Queued { queue, reason: QueuedReason::Started }),
            (0, EventBody::TagsChanged { tags }),
            (number * u64::from(head), EventBody::Assigned { agent }),
        ] {
            counter.apply_event(&Event {
                conversation,
                seq: Seq::new(1),
                previous_public_seq: Seq::ZERO,
                at: began_at + Millis::new(millis),
                by: Participant::system_participant(),
                body,
            });
        }

        let cells = counter.list_shares(&SiteConfig::default()).remove(&began_at).unwrap().cells;
        ReportShare { site: site_id("one"), conversation, head: Seq::new(head), began_at, cells }
    };
    (1..=1_250).map(share).collect()
}

async fn store_shares(desk: &DeskDatabase, shares: &[ReportShare]) {
    desk.write_report_shares(shares).await.unwrap();
}

async fn renew_periods(desk: &DeskDatabase, periods: &[StalePeriod]) {
    for period in periods {
        desk.renew_report_sums(period).await.unwrap();
    }
}

async fn assert_reports_match(desk: &DeskDatabase, shares: &[ReportShare]) {
    let groupings: [&[Dimension]; 5] =
        [&[], &[Tag, Agent], &[Day, OnlyNew], &[Day, HourOfDay, Queue], &[Queue, Agent, Tag]];
    let create = |by: &[Dimension]| {
        StatisticsTable::new(by.to_vec()).in_time_zone("Australia/Lord_Howe").unwrap()
    };
    let from = START + Millis::from_mins(2_414);
    let mut tables = groupings.map(create);
    desk.fill_report_tables(&site_id("two"), (from, END), &mut tables, 999).await.unwrap();
    desk.fill_report_tables(&site_id("one"), (from, END), &mut tables, 999).await.unwrap();

    for table in tables {
        let mut expected = create(table.dimensions());
        for share in shares.iter().filter(|share| share.began_at >= from) {
            expected.add_cells(share.began_at, &share.cells).unwrap();
        }
        let rows = |table: &StatisticsTable| BTreeMap::from_iter(table.rows().map(Option::unwrap));
        assert!(rows(&table) == rows(&expected), "{:?}", table.dimensions());
    }
}

async fn sums_equal_their_shares(desk: &mut TestDatabase<DeskDatabase>) {
    let desk: &DeskDatabase = desk;
    let list_stale = async || desk.list_stale_report_periods(END).await.unwrap();
    let old = generate_shares(1);
    let new = generate_shares(2);
    store_shares(desk, &old).await;
    let of_former_courier = list_stale().await;
    renew_periods(desk, &of_former_courier).await;
    assert!(list_stale().await.is_empty());
    assert_reports_match(desk, &old).await;

    let first = desk.list_report_shares(&site_id("one"), START, (END, Uuid::nil())).await.unwrap();
    let position = (first[999].0, first[999].1.as_uuid());
    assert_eq!(desk.list_report_shares(&site_id("one"), START, position).await.unwrap().len(), 250);

    for (share, left) in [(&old[0], 1), (&new[0], 2)] {
        let mut shares = vec![share.clone(), ReportShare { began_at: END, ..share.clone() }];
        desk.drop_unchanged_shares(&mut shares).await.unwrap();
        assert_eq!(shares.len(), left);
    }

    for shares in [&new, &new, &old] {
        store_shares(desk, shares).await;
    }
    renew_periods(desk, &of_former_courier).await;
    assert_eq!(list_stale().await.len(), of_former_courier.len());
    assert_reports_match(desk, &new).await;

    renew_periods(desk, &list_stale().await).await;
    desk.execute(sql!("UPDATE report_sums SET cells = $1", [255_u8; 3])).await.unwrap();
    let site = site_id("one");
    let mut totals = [StatisticsTable::new(vec![])];
    let damaged = desk.fill_report_tables(&site, (START, END), &mut totals, 1).await;
    assert_eq!(damaged, Err(damaged_report_error()));
    desk.mark_report_sums_stale(&site).await.unwrap();
    renew_periods(desk, &list_stale().await).await;
    assert_reports_match(desk, &new).await;
}

async fn sums_follow_a_merged_tag(desk: &mut TestDatabase<DeskDatabase>) {
    let desk: &DeskDatabase = desk;
    let site = site_id("one");
    let mut shares = generate_shares(1);
    shares.truncate(100);
    store_shares(desk, &shares).await;
    renew_periods(desk, &desk.list_stale_report_periods(END).await.unwrap()).await;

    let unused = TagRename::from_names("unused", "1", START + Millis::from_mins(29_000));
    desk.insert_tag_rename(&site, unused).await.unwrap();
    assert!(desk.list_stale_report_periods(END).await.unwrap().is_empty());

    let rename = TagRename::from_names("0", "1", START + Millis::from_mins(30_000));
    desk.insert_tag_rename(&site, rename).await.unwrap();

    for share in &mut shares {
        share.cells = apply_tag_renames(&[rename], share.began_at, share.cells.clone()).unwrap();
    }
    assert_reports_match(desk, &shares).await;
    renew_periods(desk, &desk.list_stale_report_periods(END).await.unwrap()).await;
    assert_reports_match(desk, &shares).await;
}

async fn deleted_conversations_count_once(desk: &mut TestDatabase<DeskDatabase>) {
    let desk: &DeskDatabase = desk;
    let site = site_id("one");
    let shares = &generate_shares(1)[..100];
    let ids = Vec::from_iter(shares.iter().map(|share| share.conversation));
    store_shares(desk, shares).await;

    desk.execute(crate::desk::deletions::mark_as_deleted(&ids, END)).await.unwrap();
    let overlapping = [&ids[..70], &ids[30..]].map(|ids| desk.merge_report_shares(&site, ids));
    futures::future::try_join_all(overlapping).await.unwrap();
    store_shares(desk, shares).await;

    assert_eq!(desk.list_report_shares(&site, START, (END, Uuid::nil())).await, Ok(vec![]));
    assert_reports_match(desk, shares).await;
    renew_periods(desk, &desk.list_stale_report_periods(END).await.unwrap()).await;
    assert_reports_match(desk, shares).await;
}
