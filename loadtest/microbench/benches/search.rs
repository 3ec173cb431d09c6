//! Measures searches in an index of generated conversations.
//!
//! Fills a temporary index without a journal, then finds a page for each kind of search. The words
//! have a Zipf distribution, and the conversations are spread over two years. The variable
//! `CONVERSATIONS` sets their number; the default is 100,000.

use criterion::{BatchSize, Criterion, criterion_group, criterion_main};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, SiteId};
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::search::{
    EntryTerms, IndexEntry, IndexPosition, IndexQuery, SearchFilter, SearchedState,
};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_desk_store::desk::search_index::SearchIndexStore;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::test_server::TestPostgresServer;
use frontdesk_store::sqlite::DataFolder;
use rand::random_range;
use std::error::Error;
use tokio::runtime::Runtime;
use uuid::Uuid;

type BenchResult<T = ()> = Result<T, Box<dyn Error>>;

const VOCABULARY: f64 = 100_000.0;
/// The number of words in one conversation; 50 on average.
const WORD_COUNTS: std::ops::Range<u32> = 10..90;
const AGENTS: u64 = 50;
const TAGS: u64 = 20;
const FIRST_START_MILLIS: u64 = 1_700_000_000_000;
const DAY_MILLIS: u64 = 86_400_000;
const PERIOD_MILLIS: u64 = 730 * DAY_MILLIS;
const ENTRIES_PER_WRITE: u64 = 5_000;
/// A page of the workspace, and one more match that shows whether it is the last.
const PAGE_LIMIT: u32 = 26;

/// Rank 1 is the most frequent word. Frequent words are short, as in a real language.
fn word_of_rank(mut rank: u64) -> String {
    let mut word = String::new();
    while rank > 0 {
        word.push(char::from(b"bdfgklmnprst"[(rank % 12) as usize]));
        word.push(char::from(b"aeiou"[(rank / 12 % 5) as usize]));
        rank /= 60;
    }
    word
}

fn random_word() -> String {
    word_of_rank(VOCABULARY.powf(random_range(0.0..1.0)) as u64)
}

fn person_name(person: u64) -> String {
    format!("{}n {}son", word_of_rank(person % 499 + 61), word_of_rank(person % 19_997 + 61))
}

fn person_address(person: u64) -> String {
    format!("{}@example.com", person_name(person).replace(' ', &format!("{}.", person % 97)))
}

fn numbered_agent(number: u64) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(u128::from(number) + 1))
}

fn generate_entry(site: &SiteId, queue: &QueueId, number: u64, count: u64) -> IndexEntry {
    let mut terms = EntryTerms::from_stored_terms(site, &[]);
    let words: Vec<String> = (0..random_range(WORD_COUNTS)).map(|_| random_word()).collect();
    terms.add_text(&words.join(" "));
    let person = random_range(0..=count / 3);
    terms.add_name(&person_name(person));
    if person.is_multiple_of(2) {
        terms.add_address(&person_address(person));
        terms.add_text(&format!("A-{}", 1_000_000 + number));
    }

    terms.add_agent(numbered_agent(random_range(0..AGENTS)));
    terms.add_tag(&format!("tag-{}", random_range(0..TAGS)));
    terms.add_queue(queue);
    terms.add_state(SearchedState::Resolved);
    let started_at = Timestamp::from_millis(FIRST_START_MILLIS + PERIOD_MILLIS / count * number);
    terms.into_entry(ConversationId::from_uuid(Uuid::now_v7()), started_at)
}

async fn fill_index(store: &dyn SearchIndexStore, site: &SiteId, count: u64) -> BenchResult {
    let queue: QueueId = "general".parse()?;
    for first in (0..count).step_by(ENTRIES_PER_WRITE as usize) {
        let numbers = first..count.min(first + ENTRIES_PER_WRITE);
        let entries: Vec<_> = numbers.map(|n| generate_entry(site, &queue, n, count)).collect();
        store.put_index_entries(site, entries).await?;
    }
    Ok(())
}

const SEARCH_KINDS: [&str; 10] = [
    "rare word",
    "medium word",
    "common word",
    "two common words",
    "word and tag",
    "word and agent",
    "word and month",
    "name",
    "address",
    "deep page",
];

fn random_query(site: &SiteId, kind: &str, count: u64) -> IndexQuery {
    let common_word = || word_of_rank(random_range(1..100));
    let random_time = FIRST_START_MILLIS + random_range(0..PERIOD_MILLIS);
    let person = random_range(0..=count / 6) * 2;
    let mut filter = SearchFilter::default();
    let mut after = None;
    filter.text = match kind {
        "rare word" => word_of_rank(random_range(20_000..100_000)),
        "medium word" => word_of_rank(random_range(100..3_000)),
        "two common words" => format!("{} {}", common_word(), common_word()),
        "name" | "address" => String::new(),
        _ => common_word(),
    };

    match kind {
        "word and tag" => filter.tag = format!("tag-{}", random_range(0..TAGS)),
        "word and agent" => filter.agent = Some(numbered_agent(random_range(0..AGENTS))),
        "word and month" => {
            filter.started_from = Some(Timestamp::from_millis(random_time - 30 * DAY_MILLIS));
            filter.started_before = Some(Timestamp::from_millis(random_time));
        }
        "name" => filter.name = person_name(person),
        "address" => filter.address = person_address(person),
        "deep page" => after = Some(IndexPosition::first_at(Timestamp::from_millis(random_time))),
        _ => {}
    }

    // An agent's search has one condition more than a supervisor's.
    let id = numbered_agent(0).as_uuid();
    let name = "Ann".into();
    let agent = Principal {
        site: site.clone(),
        role: UserRole::Agent,
        id,
        name,
        is_bot: false,
        queues: ReadableQueues::All,
    };
    IndexQuery::from_filter(site, &filter).readable_by(&agent).after_page(after)
}

async fn fill_sqlite(
    folder: &std::path::Path,
    site: &SiteId,
    count: u64,
) -> BenchResult<DeskDatabase> {
    let store = DeskDatabase::open_sqlite(&DataFolder::lock(folder)?, &[])?;
    // Larger first segments save merges while the index is filled.
    rusqlite::Connection::open(folder.join("search.db"))?
        .execute("INSERT INTO postings (postings, rank) VALUES ('hashsize', 67108864)", [])?;
    fill_index(store.search_index(), site, count).await?;
    Ok(store)
}

async fn fill_postgres(
    server: &TestPostgresServer,
    site: &SiteId,
    count: u64,
) -> BenchResult<DeskDatabase> {
    let url = server.database_url("postgres");
    let (client, connection) = tokio_postgres::connect(&url, tokio_postgres::NoTls).await?;
    let connection_task = frontdesk_runtime::tasks::spawn("postgres.connection", connection);
    let settings = PostgresSettings { url, statement_timeout_ms: 60_000, ..Default::default() };
    let store = DeskDatabase::open_postgres(&settings, &[]).await?;

    // Filling is fastest without a log, and with the GIN index built at the end.
    let select_index = "SELECT pg_get_indexdef('search_entries_by_terms'::regclass)";
    let create_index: String = client.query_one(select_index, &[]).await?.get(0);
    let prepare = "DROP INDEX search_entries_by_terms; ALTER TABLE search_entries SET UNLOGGED";
    client.batch_execute(prepare).await?;
    fill_index(store.search_index(), site, count).await?;
    client.batch_execute(&format!("SET maintenance_work_mem = '1GB'; {create_index}")).await?;
    client.batch_execute("VACUUM ANALYZE search_entries").await?;
    connection_task.abort();
    Ok(store)
}

fn measure_searches(criterion: &mut Criterion) {
    let runtime = Runtime::new().expect("cannot start the runtime");
    let count =
        std::env::var("CONVERSATIONS").map_or(100_000, |text| text.parse().expect("a number"));
    let site: SiteId = "shop".parse().expect("a valid id");
    let mut measure = |database: &str, store: &DeskDatabase| {
        for kind in SEARCH_KINDS {
            criterion.bench_function(&format!("search/{database}/{kind}"), |bencher| {
                let search = |query| {
                    runtime
                        .block_on(store.search_index().find_index_matches(&query, PAGE_LIMIT))
                        .expect("the search failed")
                };
                bencher.iter_batched(
                    || random_query(&site, kind, count),
                    search,
                    BatchSize::SmallInput,
                );
            });
        }
    };
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let sqlite = runtime.block_on(fill_sqlite(folder.path(), &site, count));
    measure("sqlite", &sqlite.expect("cannot fill SQLite"));
    let server = TestPostgresServer::start().expect("cannot start PostgreSQL");
    let postgres = runtime.block_on(fill_postgres(&server, &site, count));
    measure("postgres", &postgres.expect("cannot fill PostgreSQL"));
}

criterion_group!(benches, measure_searches);
criterion_main!(benches);
