//! `load`: the CPU time, the latency and the memory of messages, chats and connections.

use super::comparison::ComparedBuilds;
use super::generator::{
    ChatBench, count_troubles, mean_of_column, narrow_to_phase, read_metric, read_own_memory,
    time_figure,
};
use super::overload::{OverloadArgs, measure_overload};
use super::scenario::{LoadSize, count_at};
use crate::BenchResult;
use crate::results::{Figure, Run};
use crate::server::{BenchServer, Database, RateLimits, ServerPlan};
use crate::site::{SitePlan, SiteShape, reference_word, wait_until_found};
use clap::ValueEnum;
use frontdesk_loadtest::results::RunResult;
use serde_json::{Value, json};
use std::fmt;
use std::path::Path;
use std::time::Instant;

/// The most that a site may have.
const KEYWORD_RULES: u32 = 256;
const WEBHOOK_ANSWER_SECONDS: f64 = 0.05;
/// With 10 messages each, they last for the 40 s of `steady-1k` at the default rate of `ctl import`.
const IMPORTED_CONVERSATIONS: u32 = 10_000;

#[derive(Debug, clap::Args)]
pub struct LoadArgs {
    #[command(flatten)]
    builds: ComparedBuilds,
    /// Run only this case. It may be repeated. By default, all run that take less than ten minutes
    #[arg(long, value_name = "CASE")]
    only: Vec<LoadCase>,
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    #[command(flatten)]
    size: LoadSize,
    #[command(flatten)]
    overload: OverloadArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum LoadCase {
    ConversationLife,
    ClusterConversationLife,
    Saturate,
    SaturateWithRules,
    #[value(name = "open-5k")]
    Open5k,
    #[value(name = "steady-1k")]
    Steady1k,
    #[value(name = "steady-1k-with-webhook")]
    Steady1kWithWebhook,
    QuietDesk,
    Idle,
    IdleConnections,
    LiveConversations,
    #[value(name = "cluster-1-owners")]
    Cluster1Owners,
    #[value(name = "cluster-2-owners")]
    Cluster2Owners,
    #[value(name = "cluster-4-owners")]
    Cluster4Owners,
    ClusterManyChats,
    ClusterHandOff,
    Import,
    ClusterImport,
    #[value(name = "open-30k")]
    Open30k,
    #[value(name = "open-100k")]
    Open100k,
    Overload,
    OverloadOneThread,
}

impl LoadCase {
    fn is_long(self) -> bool {
        matches!(self, Self::Open30k | Self::Open100k | Self::Overload | Self::OverloadOneThread)
    }
}

impl fmt::Display for LoadCase {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.to_possible_value().ok_or(fmt::Error)?.get_name())
    }
}

pub async fn run_load(arguments: LoadArgs) -> BenchResult<Vec<Run>> {
    let mut cases = arguments.only.clone();
    if cases.is_empty() {
        cases.extend(LoadCase::value_variants().iter().filter(|case| !case.is_long()));
    }

    let bench = ChatBench { generator: arguments.builds.generator(), size: arguments.size };
    let measure = async |case: &LoadCase, build: &Path| {
        Box::pin(bench.measure_case(*case, build, arguments.overload)).await
    };
    arguments.builds.compare("load", &cases, arguments.rounds, measure).await
}

impl ChatBench {
    async fn measure_case(
        &self,
        case: LoadCase,
        build: &Path,
        overload: OverloadArgs,
    ) -> BenchResult<Vec<Figure>> {
        let one = ServerPlan::new(build, Database::Sqlite);
        let cluster = ServerPlan::new(build, Database::Postgres);
        let owners = |count| cluster.clone().with_arguments(&["--sessions", count]);
        match case {
            LoadCase::ConversationLife => self.measure_whole_chats(one).await,
            LoadCase::ClusterConversationLife => self.measure_whole_chats(cluster).await,
            LoadCase::Saturate => self.measure_messages(one, "saturate").await,
            LoadCase::SaturateWithRules => self.measure_with_rules(one).await,
            LoadCase::Open5k => self.measure_messages(one, "open-5k").await,
            LoadCase::Steady1k => self.measure_messages(one, "steady-1k").await,
            LoadCase::Steady1kWithWebhook => self.measure_with_webhook(one).await,
            LoadCase::QuietDesk => self.measure_messages(one, "quiet-desk").await,
            LoadCase::Idle => measure_idle_memory(one).await,
            LoadCase::IdleConnections => self.measure_connections(one, "idle-connections").await,
            LoadCase::LiveConversations => {
                self.measure_connections(one, "live-conversations").await
            }
            LoadCase::Cluster1Owners => self.measure_messages(owners("1"), "saturate").await,
            LoadCase::Cluster2Owners => self.measure_messages(owners("2"), "saturate").await,
            LoadCase::Cluster4Owners => self.measure_messages(owners("4"), "saturate").await,
            LoadCase::ClusterManyChats => self.measure_messages(cluster, "many-chats").await,
            LoadCase::ClusterHandOff => self.measure_messages(cluster, "hand-off").await,
            LoadCase::Import => self.measure_import(one).await,
            LoadCase::ClusterImport => self.measure_import(cluster).await,
            LoadCase::Open30k => self.measure_open_chats(cluster, "open-30k").await,
            LoadCase::Open100k => self.measure_open_chats(cluster, "open-100k").await,
            LoadCase::Overload => measure_overload(self, cluster, overload, None).await,
            LoadCase::OverloadOneThread => {
                measure_overload(self, cluster.with_one_thread(), overload, None).await
            }
        }
    }

    async fn run(&self, server: &BenchServer, scenario: &str) -> BenchResult<RunResult> {
        self.generator.run(server, &self.size.read_scenario(scenario)?, &[]).await
    }

    async fn measure_messages(&self, plan: ServerPlan, name: &str) -> BenchResult<Vec<Figure>> {
        let server = plan.start().await?;
        Ok(message_figures(&self.run(&server, name).await?))
    }

    /// No message contains the rules' words.
    async fn measure_with_rules(&self, plan: ServerPlan) -> BenchResult<Vec<Figure>> {
        let rules = (0..KEYWORD_RULES).map(|number| {
            json!({
                "name": format!("rule-{number}"),
                "on": "message",
                "when": { "text": [format!("refund{number}"), format!("my invoice{number}")] },
                "do": [{ "tag": "found" }],
            })
        });
        let server = plan.start().await?;
        server.apply(&json!({ "rules": Value::from_iter(rules) })).await?;
        Ok(message_figures(&self.run(&server, "saturate").await?))
    }

    async fn measure_with_webhook(&self, plan: ServerPlan) -> BenchResult<Vec<Figure>> {
        let mut scenario = self.size.read_scenario("steady-1k")?;
        scenario["site"] = json!({ "webhook_seconds": WEBHOOK_ANSWER_SECONDS });
        let server = plan.with_local_receivers().start().await?;
        let result = self.generator.run(&server, &scenario, &[]).await?;

        let mut figures = message_figures(&result);
        figures.push(Figure::number(
            "webhooks a second",
            read_metric(&result, "webhooks.rate"),
            "",
        ));
        figures.push(time_figure("webhooks behind, p99", &result, "webhook_lag.p99"));
        Ok(figures)
    }

    async fn measure_connections(&self, plan: ServerPlan, name: &str) -> BenchResult<Vec<Figure>> {
        let server = plan.start().await?;
        let bytes = read_metric(&self.run(&server, name).await?, "server.bytes_per_connection");
        Ok(vec![Figure::number("memory for a connection", bytes / 1_024.0, "KiB")])
    }

    pub(super) async fn measure_whole_chats(&self, plan: ServerPlan) -> BenchResult<Vec<Figure>> {
        let server = ServerPlan { extra_agents: 20, sheds_load: true, ..plan }.start().await?;
        let result = self.run(&server, "conversation-life").await?;

        // It differs from the CPU time of a resolved chat if the server falls behind.
        let started_ms =
            1e3 * read_metric(&result, "server.cores") / read_metric(&result, "started.rate");
        let mut figures = vec![
            time_figure("CPU time of a whole chat", &result, "server.cpu_per_conversation"),
            Figure::number("CPU time for each started chat", started_ms, "ms"),
            time_figure("a message, p99", &result, "receipt.p99"),
            time_figure("an assignment, p99", &result, "assignment.p99"),
        ];
        figures.extend(count_troubles(&server, &result));
        Ok(figures)
    }

    async fn measure_open_chats(&self, plan: ServerPlan, name: &str) -> BenchResult<Vec<Figure>> {
        let scenario = self.size.read_scenario(name)?;
        let extra_agents = count_at(&scenario, "/agents/count");
        let plan = plan.with_arguments(&["--gateways", "6"]).with_cheap_passwords();
        let server = ServerPlan { extra_agents, sheds_load: true, ..plan }.start().await?;
        let idle_kib = read_own_memory(&server);
        let read_memory = async || read_own_memory(&server);
        let run = self.generator.run_and_sample(&server, &scenario, &[], read_memory).await?;

        let arrivals = narrow_to_phase(&run.result, "arrive")?;
        let steady = narrow_to_phase(&run.result, "steady")?;
        let chats = mean_of_column(&steady, "conversations");
        let kib_each = (run.median_in(&steady, |kib| *kib) - idle_kib) / chats;
        let mut figures = vec![
            Figure::number("open, assigned chats", chats - mean_of_column(&steady, "waiting"), ""),
            time_figure("a message, p99", &steady, "receipt.p99"),
            time_figure("a message during the arrivals, p99", &arrivals, "receipt.p99"),
            Figure::number("server cores", read_metric(&run.result, "server.cores"), ""),
            Figure::number("memory for an open chat", kib_each, "KiB"),
        ];
        figures.extend(count_troubles(&server, &run.result));
        Ok(figures)
    }

    async fn measure_import(&self, plan: ServerPlan) -> BenchResult<Vec<Figure>> {
        let server = plan.clone().start().await?;
        let alone = self.run(&server, "steady-1k").await?;
        drop(server);

        let server = plan.clone().start().await?;
        let site = self.write_import_file(&server).await?;
        let (beside, import) =
            tokio::try_join!(self.run(&server, "steady-1k"), import_file(&server, &site))?;
        drop(server);

        let server = ServerPlan { limits: RateLimits::Default, ..plan }.start().await?;
        let site = self.write_import_file(&server).await?;
        let limited = import_file(&server, &site).await?;

        Ok(vec![
            Figure::number("messages a second within the default limits", limited.rate, ""),
            Figure::number("messages a second beside live chats", import.rate, ""),
            Figure::number("the search is complete after", import.search_delay_seconds, "s"),
            time_figure("p99 of live chats alone", &alone, "ack.p99"),
            time_figure("p99 of live chats beside the import", &beside, "ack.p99"),
        ])
    }

    /// Each conversation has a new customer, which costs the most.
    async fn write_import_file(&self, server: &BenchServer) -> BenchResult<SitePlan> {
        let count = self.size.shrink(IMPORTED_CONVERSATIONS) as usize;
        let mut site = SitePlan::new(1, SiteShape::Shop, count).only_resolved(10);
        site.proportions.conversations_per_customer = 1;
        site.proportions.unknown_visitor_share = 0.0;
        site.create_queues(&server.administrator().await?).await?;

        let lines = (0..count).map(|number| format!("{}\n", site.conversation(number)));
        std::fs::write(server.folder.join("history.jsonl"), String::from_iter(lines))?;
        Ok(site)
    }
}

struct FileImport {
    /// Messages a second.
    rate: f64,
    search_delay_seconds: f64,
}

async fn import_file(server: &BenchServer, site: &SitePlan) -> BenchResult<FileImport> {
    let started_at = Instant::now();
    let summary = server.ctl(&["import", "-f", "history.jsonl", "-o", "json"]).await?;
    let ended_at = Instant::now();
    let messages = serde_json::from_str::<Value>(&summary)?["messages"].as_f64();
    let messages = messages.ok_or_else(|| format!("the import has no messages: {summary}"))?;

    let api = server.administrator().await?;
    wait_until_found(&api, &reference_word(site.conversations - 1)).await?;
    Ok(FileImport {
        rate: messages / (ended_at - started_at).as_secs_f64(),
        search_delay_seconds: ended_at.elapsed().as_secs_f64(),
    })
}

async fn measure_idle_memory(plan: ServerPlan) -> BenchResult<Vec<Figure>> {
    let server = ServerPlan { extra_agents: 0, ..plan }.start().await?;
    server.wait_for_freed_memory().await;

    let mib = |field| server.read_memory_kib(field).map(|kib| kib as f64 / 1_024.0);
    Ok(vec![
        Figure::number("resident memory", mib("VmRSS")?, "MiB"),
        Figure::number("resident memory without code", mib("RssAnon")?, "MiB"),
    ])
}

fn message_figures(result: &RunResult) -> Vec<Figure> {
    vec![
        Figure::number(
            "CPU time of a message",
            read_metric(result, "server.cpu_per_message"),
            "µs",
        ),
        Figure::number("delivered messages a second", read_metric(result, "delivered.rate"), ""),
        time_figure("acknowledgement, p50", result, "ack.p50"),
        time_figure("acknowledgement, p99", result, "ack.p99"),
    ]
}
