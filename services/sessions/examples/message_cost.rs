//! Measures the cost that this role adds to a message and to a conversation in memory, without
//! journal, bus and network.
//!
//! Usage: `message_cost [--rules N] [CONVERSATIONS] [ROUNDS]`. Each round sends one 128-byte message in every
//! conversation and awaits all answers. Everything runs on one thread, over a journal that accepts
//! every append and stores nothing. Prints allocations and CPU time per message. Also prints the
//! heap bytes per conversation: when new, after ROUNDS messages, and after it was evicted from
//! memory. With `--rules`, the site has N rules about four words each, which no message contains.

#![allow(clippy::disallowed_methods, reason = "tasks of a measurement need no names")]

use async_trait::async_trait;
use frontdesk_bus::{Bus as _, LocalBus};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::{Command, ConversationSummary, StartRequest};
use frontdesk_core::ids::{ConversationId, Epoch, NodeId, Seq};
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_core::rules::{Rule, RuleAction, RuleTrigger, SiteRules};
use frontdesk_rpc::{
    ApiError, CommandEnvelope, ConversationOwner as _, Desk, GatewayAttachRequest, RulesOfSite,
    SiteRulesUpdate, SystemClock,
};
use frontdesk_sessions::{SessionsDeps, SessionsService, SessionsSettings};
use frontdesk_store::journal::{
    Append, AppendOutcome, ConversationListQuery, DedupKey, Journal, JournalError, ReadCursors,
    RecordPage, RecordPageQuery, Snapshot, StoredConversation,
};
use futures::future::{BoxFuture, FutureExt as _, ready};
use std::alloc::{GlobalAlloc, Layout, System};
use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicIsize, AtomicUsize, Ordering::Relaxed};
use std::time::Duration;
use uuid::Uuid;

struct CountingAllocator;

static ALLOCATION_COUNT: AtomicUsize = AtomicUsize::new(0);
static ALLOCATED_BYTES: AtomicIsize = AtomicIsize::new(0);

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

// SAFETY: every call is passed on unchanged to the system's allocator.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        ALLOCATION_COUNT.fetch_add(1, Relaxed);
        ALLOCATED_BYTES.fetch_add(layout.size() as isize, Relaxed);
        // SAFETY: the caller fulfils the same conditions.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        ALLOCATED_BYTES.fetch_sub(layout.size() as isize, Relaxed);
        // SAFETY: the caller fulfils the same conditions.
        unsafe { System.dealloc(pointer, layout) }
    }
}

/// Accepts every append and stores nothing.
struct DiscardingJournal;

#[async_trait]
impl Journal for DiscardingJournal {
    async fn claim_shards(&self, _: &[(ShardId, Epoch)]) -> Result<(), JournalError> {
        Ok(())
    }

    fn append(&self, _: Append) -> BoxFuture<'static, AppendOutcome> {
        ready(AppendOutcome::Ok).boxed()
    }

    async fn load_conversation(
        &self,
        _: ConversationId,
    ) -> Result<Option<StoredConversation>, JournalError> {
        Ok(None)
    }

    async fn read_record_page(&self, _: RecordPageQuery) -> Result<RecordPage, JournalError> {
        Ok(RecordPage::default())
    }

    async fn load_conversation_summary(
        &self,
        _: ConversationId,
    ) -> Result<Option<Arc<ConversationSummary>>, JournalError> {
        Ok(None)
    }

    async fn list_conversation_summaries(
        &self,
        _: ConversationListQuery,
        _: u32,
    ) -> Result<Vec<Arc<ConversationSummary>>, JournalError> {
        Ok(Vec::new())
    }

    async fn find_seq_by_dedup_key(
        &self,
        _: ConversationId,
        _: &DedupKey,
    ) -> Result<Option<Seq>, JournalError> {
        Ok(None)
    }

    async fn save_snapshot(&self, _: ConversationId, _: Snapshot) -> Result<(), JournalError> {
        Ok(())
    }

    async fn save_read_cursors(
        &self,
        _: Vec<(ConversationId, ReadCursors)>,
    ) -> Result<(), JournalError> {
        Ok(())
    }
}

/// Knows only the rules of one site.
struct DeskWithRules(RulesOfSite);

#[async_trait]
impl Desk for DeskWithRules {
    async fn list_site_rules(
        &self,
        known_version: Option<u64>,
    ) -> Result<Option<SiteRulesUpdate>, ApiError> {
        Ok(known_version.is_none().then(|| SiteRulesUpdate {
            version: 1,
            sites: vec![self.0.clone()],
            sites_with_prompt_subscribers: vec![],
        }))
    }
}

fn keyword_rules(count: usize) -> Arc<SiteRules> {
    let rules = (0..count).map(|n| {
        let actions = vec![RuleAction::Tag("found".into())];
        let mut rule = Rule::new(&format!("rule {n}"), RuleTrigger::Message, actions);
        let words = ["refund", "my invoice", "broken", "cancel"];
        rule.conditions.visit.text = words.map(|word| format!("{word}{n}")).into();
        rule
    });
    Arc::new(SiteRules { rules: rules.collect(), questions: Vec::new() })
}

/// CPU time of this thread, from the kernel's scheduler statistics.
fn thread_cpu_time() -> Result<Duration, Box<dyn Error>> {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat")?;
    let nanos = text.split(' ').next().ok_or("/proc/thread-self/schedstat is empty")?;
    Ok(Duration::from_nanos(nanos.parse()?))
}

async fn submit_to_each_conversation(
    sessions: &SessionsService,
    participants: &[(ConversationId, Principal)],
    command: impl Fn() -> Command,
) -> Result<(), ApiError> {
    let replies: Vec<_> = participants
        .iter()
        .map(|(conversation, principal)| {
            let origin = Origin::Client(principal.clone());
            sessions.submit_command(CommandEnvelope {
                conversation: *conversation,
                origin,
                command: command(),
            })
        })
        .collect();
    for reply in replies {
        reply.await?;
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1).peekable();
    let rule_count: usize = match arguments.next_if_eq("--rules") {
        Some(_) => arguments.next().ok_or("--rules needs a number")?.parse()?,
        None => 0,
    };
    let mut next_number_argument =
        |default: usize| arguments.next().map_or(Ok(default), |text| text.parse());
    let (conversations, rounds) = (next_number_argument(500)?, next_number_argument(200)?);

    let gateway: NodeId = "gateway".parse()?;
    let bus = Arc::new(LocalBus::new());
    let mut subscription = bus.subscribe_as_gateway(gateway.clone());
    let reader = tokio::spawn(async move { while subscription.recv().await.is_some() {} });
    let deps = SessionsDeps {
        journal: Arc::new(DiscardingJournal),
        bus,
        observers: Vec::new(),
        clock: Arc::new(SystemClock),
    };
    let owned: Vec<_> = ShardId::all().map(|shard| (shard, Epoch::new(1))).collect();
    let settings = SessionsSettings { idle_seconds: 20, ..SessionsSettings::default() };
    let sessions = SessionsService::start(settings, &owned, deps).await?;
    let site: frontdesk_core::ids::SiteId = "demo".parse()?;
    if rule_count > 0 {
        let (site, rules) = (site.clone(), keyword_rules(rule_count));
        let desk = DeskWithRules(RulesOfSite {
            site,
            rules,
            tickets: Default::default(),
            calendars: Default::default(),
        });
        sessions.follow_site_rules(Arc::new(desk));
    }
    let participants: Vec<(ConversationId, Principal)> = (0..conversations)
        .map(|_| {
            let id = Uuid::now_v7();
            let (role, name) = (UserRole::Visitor, "".into());
            let principal = Principal { site: site.clone(), role, id, name, is_bot: false };
            (ConversationId::from_uuid(Uuid::now_v7()), principal)
        })
        .collect();
    let start = StartRequest {
        queue: "sales".parse()?,
        attributes: Default::default(),
        page: "https://shop.example/basket".into(),
        language: "en".into(),
        channel: None,
        time_zone: None,
        consent_version: None,
        extra_priority_minutes: 0,
        first_message: None,
        customer: None,
        invitation: None,
    };
    let per_conversation = |bytes: isize| bytes / conversations as isize;

    let initial_bytes = ALLOCATED_BYTES.load(Relaxed);
    submit_to_each_conversation(&sessions, &participants, || Command::Start(start.clone())).await?;
    println!(
        "bytes per new conversation: {}",
        per_conversation(ALLOCATED_BYTES.load(Relaxed) - initial_bytes)
    );
    for (conversation, principal) in &participants {
        let (principal, gateway, cursor) = (principal.clone(), gateway.clone(), Seq::ZERO);
        sessions
            .attach_gateway(GatewayAttachRequest {
                conversation: *conversation,
                principal,
                gateway,
                cursor,
            })
            .await?;
    }

    let text: Arc<str> = "Hello, where is my blue jacket? ".repeat(4).into();
    let message_id = |n: usize| format!("0193a5b2-7c1e-7def-8000-{n:012x}");
    let (allocations, started_cpu_time) = (ALLOCATION_COUNT.load(Relaxed), thread_cpu_time()?);
    for n in 0..rounds {
        let client_msg_id: frontdesk_core::ids::ClientMsgId = message_id(n).parse()?;
        submit_to_each_conversation(&sessions, &participants, || Command::Send {
            client_msg_id: client_msg_id.clone(),
            text: text.clone(),
            attachments: Vec::new(),
            previous_message: None,
        })
        .await?;
    }
    let messages = conversations * rounds;
    let cpu_time = thread_cpu_time()? - started_cpu_time;
    let allocations = ALLOCATION_COUNT.load(Relaxed) - allocations;
    println!("CPU per message: {} ns", cpu_time.as_nanos() / messages as u128);
    println!("allocations per message: {:.1}", allocations as f64 / messages as f64);
    // Buffers that a burst has needed are freed within a second.
    tokio::time::sleep(Duration::from_secs(2)).await;
    println!(
        "bytes per conversation in memory: {}",
        per_conversation(ALLOCATED_BYTES.load(Relaxed) - initial_bytes)
    );

    tokio::time::sleep(Duration::from_secs(25)).await;
    println!(
        "bytes per evicted conversation with an attached gateway: {}",
        per_conversation(ALLOCATED_BYTES.load(Relaxed) - initial_bytes)
    );
    for (conversation, _) in &participants {
        sessions.detach_gateway(&gateway, *conversation).await;
    }
    tokio::time::sleep(Duration::from_secs(1)).await;
    println!(
        "bytes per evicted conversation: {}",
        per_conversation(ALLOCATED_BYTES.load(Relaxed) - initial_bytes)
    );
    sessions.stop().await;
    drop(sessions);
    reader.await?;
    Ok(())
}
