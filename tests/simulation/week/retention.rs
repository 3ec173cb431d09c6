//! 120 days with a retention of 30 days, on the real SQLite files. It names each table that grows.
//!
//! `DAILY_CONVERSATIONS=n` sets the size, and `--nocapture` prints the rows and bytes.

use crate::simulated_time_and_randomness::simulate_on_this_thread;
use crate::week::api::{Api, items_of, text_of};
use crate::week::calendar::{DAY, HOUR, MINUTE, follow_this_runtime, now, to_rfc3339};
use crate::week::outside::{Outside, post_whatsapp_event};
use crate::week::server::ServerDisk;
use crate::week::shop::{
    FIRST_AGENT_ADDRESS, OWNER_ADDRESS, OWNER_PASSWORD, Shop, ShopSettings, apply_document,
};
use crate::week::week_run::STACK_BYTES;
use frontdesk_runtime::simulation::simulate_surroundings;
use rusqlite::Connection;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{advance, sleep};

/// The clock jumps by so many days at a time.
const STEP_DAYS: u64 = 4;
const GROWING_TABLES: [&str; 4] =
    ["audit", "deleted_conversations", "report_sums", "merged shares"];
/// These tables have another bound, which a small run does not reach.
const BOUNDED_TABLES: [&str; 8] = [
    "abandoned segments",
    "recent_0",
    "recent_1",
    "change_log",
    "commit_log",
    "stale_report_periods",
    "postings_data",
    "postings_idx",
];
/// Rows that are counted apart from their table: table, name and condition.
const TABLE_PARTS: [(&str, &str, &str); 2] = [
    ("report_shares", "merged shares", "conversation = x'ffffffffffffffffffffffffffffffff'"),
    ("segments", "abandoned segments", "conversation IS NULL"),
];

#[derive(Clone, Copy)]
struct TableSize {
    rows: i64,
    /// With its indexes and its parts.
    bytes: i64,
}

#[test]
fn database_levels_off_within_120_days() {
    let disk = ServerDisk::create().unwrap();
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(move || {
        simulate_on_this_thread(1);
        simulate_surroundings(Arc::new(Outside::default()));
        let disk = disk.with_sqlite_journal().unwrap();
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.unwrap().block_on(play_120_days(&disk))
    });

    let sizes = thread.unwrap().join().unwrap();

    let mut growing = Vec::new();
    for (table, late) in sizes[&120].iter().filter(|(_, size)| size.rows > 0) {
        let early = sizes[&60][table];
        println!(
            "{table:28} from day 60 to 120: {} to {} rows, {} to {} bytes",
            early.rows, late.rows, early.bytes, late.bytes
        );
        if late.rows > early.rows + early.rows / 5 + 3 {
            growing.push(table.as_str());
        }
    }
    assert!(growing.contains(&"deleted_conversations"), "nothing was deleted");
    growing.retain(|table| !GROWING_TABLES.contains(table) && !BOUNDED_TABLES.contains(table));
    assert!(growing.is_empty(), "these tables keep growing: {growing:?}");
}

/// Returns the sizes by day and table.
async fn play_120_days(disk: &ServerDisk) -> BTreeMap<u64, BTreeMap<String, TableSize>> {
    let daily: u64 =
        std::env::var("DAILY_CONVERSATIONS").map_or(1, |n| n.parse().expect("not a number"));
    follow_this_runtime();
    tokio::spawn(slow_down_clock());
    let server = disk.start_server().await.expect("cannot start the server");
    let api = &server.api;
    let shop = Shop::set_up(api, ShopSettings::choose(|| false)).await;
    apply_document(api, &shop.owner, json!({ "retention": { "resolved": "30d" } })).await;

    let mut sizes = BTreeMap::new();
    for day in (1..=120 / STEP_DAYS).map(|step| step * STEP_DAYS) {
        advance(Duration::from_secs(STEP_DAYS * DAY)).await;
        let login = json!({ "site": "shop", "email": OWNER_ADDRESS, "password": OWNER_PASSWORD });
        let signed_in = api.call("", "POST /v1/auth:signIn", login).await;
        let owner = text_of(&signed_in["token"]);

        import_last_days(api, owner, daily * STEP_DAYS).await;
        resolve_new_messages(api, owner, day).await;
        wait_for_retention(disk.folder.path()).await;
        if day.is_multiple_of(60) {
            sizes.insert(day, measure_tables(disk.folder.path()));
        }
    }
    sizes
}

/// The paused clock would otherwise pass every deadline while the journal's thread works.
async fn slow_down_clock() {
    loop {
        sleep(Duration::from_millis(5)).await;
        std::thread::park_timeout(Duration::from_micros(200));
    }
}

/// Each conversation has a new customer. They are spread evenly, which gives the most sums.
async fn import_last_days(api: &Api, owner: &str, count: u64) {
    // From a full hour, so that the same number of them cross into another quarter each time.
    let latest = (now() / HOUR - 1) * HOUR;
    let conversations = Vec::from_iter((0..count).map(|number| {
        let at = latest - number * STEP_DAYS * DAY / count;
        let agent = json!({ "email": FIRST_AGENT_ADDRESS, "name": "Alex" });
        json!({
            "externalId": at.to_string(),
            "customer": { "email": format!("c{at}@customer.example") },
            "messages": [
                { "at": to_rfc3339(at), "text": format!("Where is my order {at}?") },
                { "at": to_rfc3339(at + MINUTE), "text": "It arrives tomorrow.", "agent": agent },
            ],
            "resolvedAt": to_rfc3339(at + 5 * MINUTE),
        })
    }));

    for group in conversations.chunks(100) {
        let records = Vec::from_iter(group.iter().map(|one| json!({ "conversation": one })));
        let request = json!({ "records": records });
        let answer = api.call(owner, "POST /v1/records:import", request).await;
        assert!(
            items_of(&answer["results"]).iter().all(|one| text_of(&one["problem"]).is_empty()),
            "{answer}"
        );
    }
}

/// A messenger fills tables that an import does not.
async fn resolve_new_messages(api: &Api, owner: &str, day: u64) {
    let message = json!({
        "id": format!("wamid.{day}"),
        "from": format!("4917000{day:04}"),
        "timestamp": now().to_string(),
        "type": "text",
        "text": { "body": "Where is my parcel?" },
    });
    post_whatsapp_event(api, "messages", message).await;

    let mut open: Vec<Value> = Vec::new();
    let deadline = now() + 10 * MINUTE;
    while open.is_empty() {
        assert!(now() < deadline, "the message is in no list");
        sleep(Duration::from_millis(500)).await;
        open = api.list_conversations(owner, "state=LISTED_STATE_OPEN").await;
    }
    for row in open {
        let route = format!("POST /v1/conversations/{}:resolve", text_of(&row["conversationId"]));
        api.call(owner, &route, json!({})).await;
    }
}

async fn wait_for_retention(folder: &Path) {
    let desk = Connection::open(folder.join("desk.db")).expect("cannot open the file");
    let expired = (now() - 31 * DAY) * 1_000;
    let erased = (now() - 7 * DAY) * 1_000_000;
    let overdue = format!(
        "SELECT (SELECT count(*) FROM customers WHERE active_at < {expired}) + count(*) FROM inbox
        WHERE CASE phase WHEN 'erased' THEN changed_at < {erased} ELSE started_at < {expired} END"
    );

    let deadline = now() + 30 * MINUTE;
    loop {
        sleep(Duration::from_secs(1)).await;
        if select_number(&desk, &overdue) == 0 {
            return;
        }
        assert!(now() < deadline, "retention does not keep up");
    }
}

fn select_number(database: &Connection, query: &str) -> i64 {
    database.query_row(query, [], |row| row.get(0)).expect("cannot count")
}

fn measure_tables(folder: &Path) -> BTreeMap<String, TableSize> {
    let mut sizes = BTreeMap::new();
    for file in ["journal.db", "desk.db", "search.db"] {
        let database = Connection::open(folder.join(file)).expect("cannot open the file");
        let select =
            "SELECT tbl_name, sum(pgsize) FROM dbstat JOIN sqlite_schema USING (name) GROUP BY 1";
        let mut select = database.prepare(select).expect("SQLite lacks dbstat");

        for row in
            select.query_map([], |row| Ok((row.get(0)?, row.get(1)?))).expect("cannot measure")
        {
            let (table, bytes): (String, i64) = row.expect("not a size");
            let count = |condition: &str| {
                select_number(&database, &format!("SELECT count(*) FROM {table} WHERE {condition}"))
            };
            let mut rows = count("true");
            if let Some((_, name, condition)) = TABLE_PARTS.into_iter().find(|part| part.0 == table)
            {
                let part = TableSize { rows: count(condition), bytes: 0 };
                rows -= part.rows;
                sizes.insert(name.to_owned(), part);
            }
            sizes.insert(table, TableSize { rows, bytes });
        }
    }
    sizes
}
