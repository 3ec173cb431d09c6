//! Tests the costs and bounds of the index. The desk compares its answers with the SQL.

use super::*;
use proptest::prelude::*;
use std::collections::BTreeMap;

fn conversation_id(n: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(n))
}

fn agent_id(n: u128) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(n))
}

/// Conversation `n` belongs to agent `n`. It is resolved if it has no sort value.
fn change_row(index: &mut ListIndex, n: u128, sort_value: Option<i64>) {
    let terms = [ListFact::Assignee.with_value(agent_id(n))];
    let phase = sort_value.map_or(ListedPhase::Resolved, |_| ListedPhase::Assigned);
    let row = IndexedRow {
        flags: phase.flag() | flags_of_terms(&terms),
        terms: terms.into(),
        sort_values: [sort_value.unwrap_or(0); 6],
        alert: None,
        head: Seq::new(1),
        changed_at: 0,
    };
    index
        .apply_changes(ListChanges { rows: vec![(conversation_id(n), row)], ..Default::default() });
}

fn open_all(index: &mut ListIndex, agent: u128) -> OpenList {
    index.open_list(agent_id(agent), &InboxFilter::without_conditions(), ListSorting::Activity)
}

proptest! {
    #[test]
    fn reader_who_trusts_the_version_has_the_first_rows(
        changes in prop::collection::vec((1..12u128, prop::option::of(0..9i64), any::<bool>()), 0..80),
    ) {
        let mut index = ListIndex::new(100);
        let mut list = open_all(&mut index, 0);
        let mut truth = BTreeMap::new();
        let mut shown = Vec::new();
        let mut version = u64::MAX;

        for (n, sort_value, is_read) in changes {
            change_row(&mut index, n, sort_value);
            truth.insert(n, sort_value.map(|value| (value, conversation_id(n))));
            if !is_read {
                continue;
            }
            if version != index.rows_version(&list) {
                version = index.rows_version(&list);
                shown = index.first_rows(&list, 3).iter().map(RankedRow::position).collect();
            }

            let mut expected: Vec<_> = truth.values().flatten().copied().collect();
            expected.sort_by(|a, b| b.cmp(a));
            prop_assert_eq!(index.count_rows(&mut list) as usize, expected.len());
            expected.truncate(3);
            prop_assert_eq!(&shown, &expected);
        }
    }
}

#[test]
fn whole_team_costs_one_scan() {
    let mut index = ListIndex::new(100);
    (1..=50).for_each(|n| change_row(&mut index, n, Some(1)));

    for n in 1..=50 {
        let terms = vec![ListFact::Assignee.with_value(agent_id(n))];
        let filter = InboxFilter { terms, ..InboxFilter::without_conditions() };
        let mine = index.open_list(agent_id(n), &filter, ListSorting::Activity);
        let mut all = open_all(&mut index, n);
        assert_eq!((index.first_rows(&mine, 9).len(), index.count_rows(&mut all)), (1, 50));
    }

    assert_eq!(index.take_scanned_rows(), 50);
}

#[test]
fn slice_removes_rows_that_the_database_has_lost() {
    let mut index = ListIndex::new(100);
    (1..=3).for_each(|n| change_row(&mut index, n, Some(1)));
    let mut list = open_all(&mut index, 0);

    let slice = Some(RowSlice { rows: Vec::new(), until: Some(conversation_id(2)) });
    index.apply_changes(ListChanges { slice, ..Default::default() });

    assert_eq!(index.count_rows(&mut list), 1);
}

#[test]
fn index_keeps_its_limit() {
    let mut index = ListIndex::new(2);
    let mut list = open_all(&mut index, 0);

    (1..=3).for_each(|n| change_row(&mut index, n, Some(1)));

    assert_eq!((index.count_rows(&mut list), index.has_overflowed()), (2, true));
}

#[test]
fn overflow_ends_after_a_whole_pass_that_fits() {
    let mut index = ListIndex::new(2);
    (1..=3).for_each(|n| change_row(&mut index, n, Some(1)));

    for has_overflowed in [true, false] {
        let slice = Some(RowSlice { rows: Vec::new(), until: None });
        index.apply_changes(ListChanges { slice, ..Default::default() });

        assert_eq!(index.next_cursor(false).has_overflowed, has_overflowed);
    }
}

#[test]
fn new_head_changes_a_shown_chat_once_even_after_a_repair() {
    let mut index = ListIndex::new(100);
    (1..=3).for_each(|n| change_row(&mut index, n, Some(1)));
    let list = open_all(&mut index, 0);
    let show_with_head = |index: &mut ListIndex, head: u32| {
        index.raise_head(conversation_id(3), Seq::new(head));
        index.first_rows(&list, 1)
    };

    let [stored, touched, repeated] = [1, 2, 2].map(|head| show_with_head(&mut index, head));
    change_row(&mut index, 3, Some(1));

    assert_ne!(stored, touched);
    assert_eq!(touched, repeated);
    assert_ne!(touched, show_with_head(&mut index, 3));
    assert_eq!(Vec::from_iter(index.list_shown_live_chats()), [conversation_id(3)]);
}
