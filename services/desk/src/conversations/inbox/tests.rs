//! Compares the lists with their definitions on both databases, and tests saved views.

use super::store::InboxList;
use crate::shared::store::TestDeskStore;
use crate::shared::test_api::TestApi;
use crate::shared::test_chats::TestChats;
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{AgentId, ConversationId, Seq, VisitorId};
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::inbox::{AlertReader, InboxRow, ListIndex, ListedPhase};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::work_alerts::AlertKind;
use frontdesk_desk_rpc::desk_api::ForwardedCall;
use frontdesk_desk_rpc::list_requests::{alert_to_proto, parse_list_filter, sorting_from_proto};
use frontdesk_desk_store::conformance::desk::{add_sites, sample_site};
use frontdesk_fakes::test_principal;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::{Value, from_value, json};
use std::sync::LazyLock;
use uuid::Uuid;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    lists_agree_with_their_definitions,
    conversation_that_is_reopened_during_a_call_is_listed,
    index_agrees_with_the_sql_after_random_changes,
    alert_keeps_its_time_and_reaches_the_responsible_people,
    count_stops_after_a_thousand_resolved_conversations,
    changes_survive_an_earlier_clock_and_a_late_writer,
    writes_form_a_chain_and_report_only_accepted_rows,
);

static SITE: LazyLock<SiteConfig> = LazyLock::new(|| {
    let priorities = json!([{ "name": "normal", "minutes": 0 }, { "name": "high", "minutes": 9 }]);
    let tickets = from_value(json!({ "priorities": priorities })).unwrap();
    SiteConfig { tickets, ..sample_site("one", "pk_one") }
});

fn me() -> AgentId {
    AgentId::from_uuid(Uuid::max())
}

/// The remainders of the ids mix all facts. Pairs start at the same time.
async fn add_summaries(desk: &TestDeskStore, count: u64) -> Vec<ConversationSummary> {
    let chats = TestChats::new();
    let visitor = VisitorId::from_uuid(Uuid::max());
    let id = chats.start_conversation(visitor, "");
    chats.resolve_conversation(id, visitor);

    let agent = test_principal(UserRole::Agent, Uuid::max()).to_participant();
    let build = |n: u64| {
        let mut summary = chats.role.summary(id);
        let has = |divisor| n.is_multiple_of(divisor);
        summary.id = ConversationId::from_uuid(Uuid::from_u128(n.into()));
        summary.visitor.id = Uuid::from_u128((n % 9).into());
        summary.started_at = Timestamp::from_millis(n / 2 * 1_000);
        summary.phase = if has(5) { ConversationPhase::Inbox } else { summary.phase };
        summary.queue = if has(2) { "sales".parse().unwrap() } else { summary.queue };
        summary.assignee = has(3).then(|| agent.clone());
        summary.last_agent = summary.assignee.clone();
        summary.channel = has(4).then(|| "email".into());
        summary.tags = vec![format!("a{}", n % 2).into(), format!("b{}", n % 7).into()];
        summary.rating = Some((n % 6) as u8).filter(|rating| *rating > 0);
        summary.mentioned_agents.extend(has(11).then(me));
        summary.extra_priority_minutes = if has(13) { 9 } else { 0 };
        summary.ticket.has_met_targets = Some(!has(17));
        summary
    };
    let summaries: Vec<_> = (1..=count).map(build).collect();
    add_sites(desk, &["one"]).await;
    write_rows(desk, &summaries, 9_000).await;
    summaries
}

async fn write_rows(desk: &TestDeskStore, summaries: &[ConversationSummary], now_ms: u64) {
    let rows: Vec<_> =
        summaries.iter().map(|one| InboxRow::of_summary(one, Timestamp::ZERO)).collect();
    desk.write_inbox_rows(&SITE.id, &rows, Timestamp::from_millis(now_ms)).await.unwrap();
}

async fn writes_form_a_chain_and_report_only_accepted_rows(desk: &mut TestDeskStore) {
    // Only the fifth is in the inbox.
    let summaries = add_summaries(desk, 5).await;
    let [resolved, open] = [0, 4].map(|n| InboxRow::of_summary(&summaries[n], Timestamp::ZERO));
    let outdated = InboxRow { head: Default::default(), ..resolved.clone() };
    let left_inbox = InboxRow { conversation: open.conversation, ..resolved.clone() };
    let mut clock = desk.read_list_clock(&SITE.id).await.unwrap();

    for (row, expected) in [(resolved, (1, false)), (outdated, (0, false)), (left_inbox, (1, true))]
    {
        let write = desk.write_inbox_rows(&SITE.id, &[row], Timestamp::ZERO).await.unwrap();
        let changes = &write.changes;

        assert_eq!((changes.rows.len(), write.has_replaced_inbox_row), expected);
        assert_eq!((write.changed_after, changes.changed_until), (clock, clock + 1));
        clock += 1;
    }
}

async fn alert_keeps_its_time_and_reaches_the_responsible_people(desk: &mut TestDeskStore) {
    // Only the second is in sales, and only the third is mine.
    let summaries = add_summaries(desk, 3).await;
    let raise = async |alert: Option<AlertKind>, overdue_targets: u32| {
        let now = Timestamp::ZERO;
        let rows = summaries.iter().map(|one| InboxRow {
            alert,
            overdue_targets,
            ..InboxRow::of_summary(one, now)
        });
        desk.write_inbox_rows(&SITE.id, &Vec::from_iter(rows), now).await.unwrap();
    };
    let sales = ReadableQueues::Only(vec!["sales".parse().unwrap()]);
    let list = async |agent: AgentId, is_supervisor: bool| {
        let reader = AlertReader { agent, queues: &sales, is_supervisor };
        desk.find_alerts(&SITE.id, &reader).await.unwrap()
    };

    raise(Some(AlertKind::MissedTarget), 1).await;
    let colleague = AgentId::from_uuid(Uuid::nil());
    let mine = list(me(), false).await;
    assert_eq!(mine.total_size, 2);
    assert_eq!(list(colleague, false).await.total_size, 1);
    assert_eq!(list(colleague, true).await.total_size, 3);

    raise(Some(AlertKind::MissedTarget), 1).await;
    assert_eq!(list(me(), false).await, mine);

    let mut raised_at = mine.alerts[0].raised_at;
    for kind in [AlertKind::MissedTarget, AlertKind::WindowClosing] {
        raise(Some(kind), 2).await;
        let raised_again_at = list(me(), false).await.alerts[0].raised_at;
        assert_ne!(raised_again_at, raised_at, "{kind:?}");
        raised_at = raised_again_at;
    }

    let everywhere =
        AlertReader { agent: colleague, queues: &ReadableQueues::All, is_supervisor: false };
    for (kind, count) in [(AlertKind::MissedTarget, 3), (AlertKind::Undelivered, 2)] {
        raise(Some(kind), 2).await;
        let alerts = desk.find_alerts(&SITE.id, &everywhere).await.unwrap();
        assert_eq!(alerts.total_size, count, "{kind:?}");
    }
    raise(None, 0).await;
    assert_eq!(list(me(), true).await.total_size, 0);
}

fn open_list(store: &TestDeskStore, request: Value) -> InboxList<'_> {
    open_list_for(store, request, &test_principal(UserRole::Supervisor, me().as_uuid()))
}

fn open_list_for<'a>(
    store: &'a TestDeskStore,
    request: Value,
    caller: &Principal,
) -> InboxList<'a> {
    let request = from_value(request).unwrap();
    let filter = parse_list_filter(&request, &SITE, caller).unwrap();
    let now = Timestamp::from_millis(60_000);
    InboxList { store, site: &SITE.id, filter, order: request.order(), now }
}

/// Also checks the count.
async fn read_all_pages(list: &InboxList<'_>) -> Vec<u128> {
    let first = list.find_page(None, 7, None).await.unwrap();
    let mut rows = first.rows;
    let mut next_page = first.next_page;
    while next_page.is_some() {
        let page = list.find_page(next_page, 7, None).await.unwrap();
        rows.extend(page.rows);
        next_page = page.next_page;
    }
    let uncounted = rows.len() - first.total as usize;
    assert!(uncounted == 0 || first.is_total_capped);
    rows.iter().map(|(_, id)| id.as_uuid().as_u128()).collect()
}

async fn lists_agree_with_their_definitions(desk: &mut TestDeskStore) {
    add_summaries(desk, 120).await;
    let check = async |request: Value, is_listed: fn(i32) -> bool| {
        let list = open_list(desk, request.clone());
        let mut expected: Vec<u128> = (1..=120).rev().filter(|n| is_listed(*n as i32)).collect();
        assert_eq!(read_all_pages(&list).await, expected, "{request}");
        let queues = ReadableQueues::Only(vec!["sales".parse().unwrap()]);
        let agent = Principal { queues, ..test_principal(UserRole::Agent, me().as_uuid()) };
        let mut list = open_list_for(desk, request.clone(), &agent);
        expected.retain(|n| [2, 3, 11].iter().any(|divisor| n.is_multiple_of(*divisor)));
        assert_eq!(read_all_pages(&list).await, expected, "{request} for an agent");
        list.filter.visitors =
            Some([1, 2].map(|n| VisitorId::from_uuid(Uuid::from_u128(n))).into());
        expected.retain(|n| [1, 2].contains(&(n % 9)));
        assert_eq!(read_all_pages(&list).await, expected, "{request} of a customer");
        assert_eq!(list.find_changes(0, 100).await.unwrap().rows.len(), expected.len());
    };
    check(json!({}), |_| true).await;
    check(json!({ "order": "LIST_ORDER_DUE" }), |n| n % 5 == 0).await;
    check(json!({ "state": "LISTED_STATE_OPEN", "assignee": "me" }), |n| n % 15 == 0).await;
    check(json!({ "phases": ["CONVERSATION_PHASE_RESOLVED"] }), |n| n % 5 != 0).await;
    check(json!({ "queue": "general", "assignee": "none" }), |n| n % 2 != 0 && n % 3 != 0).await;
    check(json!({ "tags": ["b3", "a1"] }), |n| n % 14 == 3).await;
    check(json!({ "channel": "email", "ratings": [0, 2] }), |n| n % 4 == 0 && n % 6 <= 2).await;
    check(json!({ "mentioned": "me" }), |n| n % 11 == 0).await;
    check(json!({ "priority": "high" }), |n| n % 13 == 0).await;
    check(json!({ "priority": "normal" }), |n| n % 13 != 0).await;
    check(json!({ "sla": "SLA_STATE_MISSED" }), |n| n % 17 == 0).await;
    let from = "1970-01-01T00:00:05Z";
    let before = "1970-01-01T00:00:20Z";
    check(json!({ "startedFrom": from, "startedBefore": before }), |n| (10..40).contains(&n)).await;
}

/// Gives about a third of the conversations the facts of another one, and a new phase and times.
async fn shuffle_rows(desk: &TestDeskStore, summaries: &[ConversationSummary], round: u32) {
    use ListedPhase::{Assigned, Erased, Inbox, Resolved, Snoozed, Waiting};
    let alerts = [AlertKind::Unassigned, AlertKind::Undelivered, AlertKind::MissedTarget];

    let mut rows = Vec::new();
    for summary in summaries {
        let draw = |fact: &str, choices: usize| {
            let hash = hash_bytes(format!("{round} {fact} {} end", summary.id).as_bytes());
            (hash >> 20) as usize % choices
        };
        let time = |fact: &str| Timestamp::from_millis(draw(fact, 5) as u64);
        let optional_time = |fact: &str| Some(time(fact)).filter(|at| *at != Timestamp::ZERO);
        let model = InboxRow::of_summary(&summaries[draw("model", summaries.len())], time("now"));
        let phase = [Assigned, Inbox, Resolved, Snoozed, Waiting][draw("phase", 5)];
        let phase = if round > 8 && draw("erased", 9) == 0 { Erased } else { phase };
        let row = InboxRow {
            conversation: summary.id,
            started_at: summary.started_at,
            phase,
            flags: (model.flags & !model.phase.flag()) | phase.flag(),
            active_at: time("active"),
            waiting_since: optional_time("waiting"),
            due_at: optional_time("due"),
            wakes_at: optional_time("wakes"),
            alert: alerts
                .get(draw("alert", 4))
                .copied()
                .filter(|_| !matches!(phase, Resolved | Erased)),
            ..model
        };
        rows.extend((draw("changes", 3) == 0).then_some(row));
    }
    desk.write_inbox_rows(&SITE.id, &rows, Timestamp::ZERO).await.unwrap();
}

/// Each for a supervisor, for an agent, and for agents who are limited to queues.
fn open_sample_lists(desk: &TestDeskStore) -> Vec<InboxList<'_>> {
    let requests = [
        json!({ "assignee": "me", "order": "LIST_ORDER_ACTIVITY" }),
        json!({ "assignee": "none", "order": "LIST_ORDER_WAITING" }),
        json!({ "state": "LISTED_STATE_SNOOZED", "order": "LIST_ORDER_WAKING" }),
        json!({ "tags": ["a1"], "ratings": [1, 3], "order": "LIST_ORDER_DUE" }),
        json!({ "mentioned": "me" }),
        json!({ "priority": "normal", "startedFrom": "1970-01-01T00:00:05Z" }),
    ];

    let mut lists = Vec::new();
    for request in requests {
        lists.push(open_list(desk, request.clone()));
        let only = |names: &str| {
            ReadableQueues::Only(names.split(' ').map(|name| name.parse().unwrap()).collect())
        };
        for queues in
            [ReadableQueues::All, ReadableQueues::NONE, only("sales"), only("sales general")]
        {
            let agent = Principal { queues, ..test_principal(UserRole::Agent, me().as_uuid()) };
            lists.push(open_list_for(desk, request.clone(), &agent));
        }
    }
    lists
}

async fn index_agrees_with_the_sql_after_random_changes(desk: &mut TestDeskStore) {
    let summaries = add_summaries(desk, 120).await;
    let sales = ReadableQueues::Only(vec!["sales".parse().unwrap()]);
    let mut index = ListIndex::new(1_000);

    for round in 0..12 {
        shuffle_rows(desk, &summaries, round).await;
        let mut has_more = true;
        while has_more || !index.is_loaded() {
            let cursor = index.next_cursor(round == 5);
            let changes = desk.read_list_changes(&SITE.id, cursor).await.unwrap();
            has_more = changes.has_more;
            index.apply_changes(changes);
        }

        for list in open_sample_lists(desk) {
            let truth = list.find_unresolved(None, 9).await.unwrap();
            let mut open = index.open_list(me(), &list.filter, sorting_from_proto(list.order));
            let found =
                Vec::from_iter(index.first_rows(&open, 10).iter().map(|row| row.position()));
            assert_eq!(found, truth.positions, "{round} {:?}", list.filter);
            assert_eq!(index.count_rows(&mut open), truth.total, "{round} {:?}", list.filter);
        }
        for (queues, is_supervisor) in [
            (&sales, false),
            (&sales, true),
            (&ReadableQueues::All, false),
            (&ReadableQueues::NONE, false),
        ] {
            let reader = AlertReader { agent: me(), queues, is_supervisor };
            let truth = desk.find_alerts(&SITE.id, &reader).await.unwrap();
            let open = index.open_alerts(&reader);
            let found = index.first_rows(&open, 100).into_iter().map(|row| {
                let kind = index.find_alert(row.conversation).unwrap();
                alert_to_proto(row.conversation, kind, row.sort_value)
            });
            assert_eq!(Vec::from_iter(found), truth.alerts, "{round} {reader:?}");
        }
    }
}

async fn conversation_that_is_reopened_during_a_call_is_listed(desk: &mut TestDeskStore) {
    let mut summaries = add_summaries(desk, 1).await;
    let list = open_list(desk, json!({}));
    let unresolved = list.find_unresolved(None, 7).await.unwrap();

    summaries[0].phase = ConversationPhase::Inbox;
    write_rows(desk, &summaries, 9_001).await;
    let page = list.find_page(None, 7, Some(unresolved)).await.unwrap();

    assert_eq!((page.rows.len(), page.total), (1, 1));
}

async fn count_stops_after_a_thousand_resolved_conversations(desk: &mut TestDeskStore) {
    add_summaries(desk, 1_300).await;
    let page = open_list(desk, json!({})).find_page(None, 1, None).await.unwrap();
    assert_eq!((page.total, page.is_total_capped), (1_260, true));
}

async fn changes_survive_an_earlier_clock_and_a_late_writer(desk: &mut TestDeskStore) {
    let old = add_summaries(desk, 3).await;
    let list = open_list(desk, json!({}));
    let mut since = 0;
    let mut next_changes = async || {
        let page = list.find_changes(since, 2).await.unwrap();
        since = page.changed_until.unwrap();
        (page.rows.iter().map(|(_, id)| *id).collect::<Vec<_>>(), page.next_page.is_some())
    };
    assert_eq!(next_changes().await, (vec![old[0].id, old[1].id], true));
    assert_eq!(next_changes().await, (vec![old[2].id], false));

    let mut new = old[..2].to_vec();
    (new[0].erased, new[1].phase) = (true, ConversationPhase::Inbox);
    new.iter_mut().for_each(|summary| summary.head_seq = Seq::new(99));
    write_rows(desk, &new, 1).await;
    write_rows(desk, &old[..2], 2).await;
    assert_eq!(next_changes().await, (vec![old[0].id, old[1].id], false));
    assert_eq!(next_changes().await, (vec![], false));
    assert_eq!(read_all_pages(&list).await, [3, 2]);
}

#[tokio::test]
async fn agent_changes_only_own_views() {
    let api = TestApi::start().await;
    let agent = api.desk.setup.ensure_dev_site().await.unwrap().accounts[0].account.id.as_uuid();
    let as_agent = |call: &mut ForwardedCall| call.caller = test_principal(UserRole::Agent, agent);
    let create = |n: u32, shared: bool| {
        let name = format!("View {n}");
        let request_id = n.to_string();
        v1::CreateViewRequest { name, query: None, shared, request_id }
    };
    let as_collaborator = |call: &mut ForwardedCall| {
        call.caller = test_principal(UserRole::Collaborator, agent);
    };
    let rejected = api.call_with(create(0, true), as_collaborator).await;
    assert!(matches!(rejected, Err(ApiError::Forbidden(_))));

    let shared = api.call(create(0, true)).await.unwrap();
    for n in 0..=20 {
        assert_eq!(api.call_with(create(n, false), as_agent).await.is_ok(), n < 20);
    }
    let own = api.call_with(create(0, false), as_agent).await.unwrap();
    assert_eq!(api.call_with(v1::ListViewsRequest {}, as_agent).await.unwrap().views.len(), 26);
    assert_eq!(api.call(v1::ListViewsRequest {}).await.unwrap().views.len(), 6);

    let name = Some("Late".to_owned());
    let rename = v1::UpdateViewRequest { view_id: own.view_id, name, ..Default::default() };
    assert!(api.call(rename.clone()).await.is_err());
    assert_eq!(api.call_with(rename, as_agent).await.unwrap().name, "Late");
    let delete = v1::DeleteViewRequest { view_id: shared.view_id };
    assert!(api.call_with(delete.clone(), as_agent).await.is_err());
    assert!(api.call(delete).await.is_ok());
}

#[tokio::test]
async fn shared_view_is_changed_by_its_author_and_by_supervisors() {
    let api = TestApi::start().await;
    let author = api.desk.setup.ensure_dev_site().await.unwrap().accounts[0].account.id.as_uuid();
    let as_author =
        |call: &mut ForwardedCall| call.caller = test_principal(UserRole::Agent, author);
    let as_colleague = |call: &mut ForwardedCall| {
        call.caller = test_principal(UserRole::Agent, uuid::Uuid::max());
    };
    let create = v1::CreateViewRequest { name: "退货".into(), ..Default::default() };
    let view_id = api.call_with(create, as_author).await.unwrap().view_id;
    let share = |shared| v1::UpdateViewRequest {
        view_id: view_id.clone(),
        shared: Some(shared),
        ..Default::default()
    };

    let view = api.call_with(share(true), as_author).await.unwrap();
    assert_eq!((view.shared, view.author_id), (true, author.to_string()));
    let seen = api.call_with(v1::ListViewsRequest {}, as_colleague).await.unwrap().views;
    assert_eq!(seen.last().unwrap().name, "退货");
    let delete = v1::DeleteViewRequest { view_id: view_id.clone() };
    assert!(api.call_with(share(false), as_colleague).await.is_err());
    assert!(api.call_with(delete.clone(), as_colleague).await.is_err());

    // A supervisor gives it back to its author, and does not take it.
    assert!(!api.call(share(false)).await.unwrap().shared);
    assert!(api.call(delete.clone()).await.is_err());

    for n in 0..20 {
        let name = format!("View {n}");
        let request_id = n.to_string();
        let create = v1::CreateViewRequest { name, query: None, shared: true, request_id };
        let created = api.call_with(create, as_author).await.unwrap();
        if n == 19 {
            assert!(api.call_with(share(true), as_author).await.is_err(), "the team's are full");
            api.call(v1::DeleteViewRequest { view_id: created.view_id }).await.unwrap();
        }
    }
    api.call_with(share(true), as_author).await.unwrap();
    api.call_with(delete, as_author).await.unwrap();
}
