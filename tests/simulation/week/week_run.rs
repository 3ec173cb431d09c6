//! Plays a plan. Each life of the server has a runtime of its own.

use crate::simulated_time_and_randomness::simulate_on_this_thread;
use crate::week::api::Api;
use crate::week::calendar::{MINUTE, Seconds, describe_time, follow_this_runtime, now, stop_clock};
use crate::week::checker::{CheckerMemory, Threads};
use crate::week::known_bugs::DeskBug;
use crate::week::ledger::Ledger;
use crate::week::outside::{Outside, post_whatsapp_event};
use crate::week::plan::{Step, WeekPlan};
use crate::week::role_restarts::{InjectedPanics, hide_injected_panics};
use crate::week::server::{ServerDisk, skip_served_time};
use crate::week::shop::{Shop, ShopSettings};
use frontdesk_runtime::ReachabilityWatch;
use frontdesk_runtime::simulation::simulate_surroundings;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::sleep;

pub(crate) const DIGEST_PREFIX: &str = "digest of the week";
/// Without optimisation, the futures of the roles are large.
pub(crate) const STACK_BYTES: usize = 64 << 20;

pub(crate) struct Week {
    pub(crate) api: Api,
    reachability: ReachabilityWatch,
    pub(crate) shop: Shop,
    pub(crate) settings: ShopSettings,
    pub(crate) bug: Option<DeskBug>,
    pub(crate) outside: Outside,
    pub(crate) ledger: Ledger,
    pub(crate) threads: Threads,
    pub(crate) checked: CheckerMemory,
    /// The live connections of customers and agents.
    pub(crate) tabs: JoinSet<()>,
    pub(crate) holiday_since: Option<Seconds>,
    pub(crate) has_model: bool,
    pub(crate) panics: InjectedPanics,
}

/// Returns the stories of the broken guarantees.
pub(crate) fn simulate_week(plan: WeekPlan) -> Vec<String> {
    // Before the seed applies, because the folder's name must differ between runs.
    let disk = ServerDisk::create().expect("cannot create the data folder");

    // A new thread has not used any random numbers yet.
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(move || {
        let week = play_plan(&plan, &disk);
        week.print_digest();
        week.ledger.failures.into_inner().into_values().collect()
    });
    thread.expect("cannot start a thread").join().expect("the week has panicked")
}

fn play_plan(plan: &WeekPlan, disk: &ServerDisk) -> Week {
    let outside = Outside::default();
    simulate_on_this_thread(plan.seed);
    simulate_surroundings(Arc::new(outside.clone()));
    hide_injected_panics();
    println!("{:?}", plan.settings);

    let mut earlier = None;
    for steps in plan.steps.split_inclusive(|step| *step == Step::Crash) {
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.expect("cannot build a runtime").block_on(async {
            follow_this_runtime();
            let server = disk.start_server().await.expect("cannot start the server");
            let api = server.api.clone();
            let reachability = server.reachability.clone();
            let mut week = match earlier.take() {
                Some(week) => Week { api, reachability, ..week },
                None => Week::begin(api, reachability, plan, outside.clone()).await,
            };

            week.wait(3).await;
            for step in steps {
                week.take_step(*step).await;
            }
            stop_clock();
            earlier = Some(week);
        });
    }
    earlier.expect("the plan has no steps")
}

/// The roles are then in the middle of their work on the last step.
async fn wait_a_moment() {
    sleep(Duration::from_millis(rand::random_range(0..300))).await;
}

impl Week {
    async fn begin(
        api: Api,
        reachability: ReachabilityWatch,
        plan: &WeekPlan,
        outside: Outside,
    ) -> Self {
        Self {
            shop: Shop::set_up(&api, plan.settings).await,
            api,
            reachability,
            settings: plan.settings,
            bug: plan.bug,
            outside,
            ledger: Ledger::default(),
            threads: Threads::default(),
            checked: CheckerMemory::default(),
            tabs: JoinSet::new(),
            holiday_since: None,
            has_model: false,
            panics: InjectedPanics::default(),
        }
    }

    async fn take_step(&mut self, step: Step) {
        if self.has_found_bug() {
            return;
        }

        println!("{} {step:?}", describe_time(now()));
        match step {
            Step::SkipTo(at) => {
                self.repair_outage_before(at).await;
                self.skip(at - MINUTE - now()).await;
                self.skip(MINUTE).await;
                self.check_guarantees().await;
            }
            Step::Play(scene) => self.play_scene(scene).await,
            Step::Work => self.work_through_lists().await,
            Step::ClearInbox => self.clear_inbox().await,
            Step::Crash => wait_a_moment().await,
            Step::Restart(role) => {
                wait_a_moment().await;
                self.panics.restart_role(role);
                self.wait(3).await;
            }
            Step::Leave => {
                self.close_all_tabs();
                self.wait_half_an_hour().await;
                self.resolve_left_chats_if_buggy().await;
                self.check_guarantees().await;
                self.check_export().await;
            }
        }
    }

    /// Lets the roles run.
    pub(crate) async fn wait(&self, seconds: Seconds) {
        for _ in 0..seconds {
            sleep(Duration::from_secs(1)).await;
            self.lose_signals_if_buggy();

            let receipts = std::mem::take(&mut self.outside.lock().receipts);
            for receipt in receipts {
                post_whatsapp_event(&self.api, "statuses", receipt).await;
            }
        }
    }

    /// Jumps ahead, so that all timers of that period end at once.
    pub(crate) async fn skip(&self, seconds: Seconds) {
        skip_served_time(&self.reachability, Duration::from_secs(seconds)).await;
        self.wait(7).await;
    }

    /// Takes several jumps, because the end of one timer starts the next.
    pub(crate) async fn wait_half_an_hour(&self) {
        self.wait(7).await;
        for minutes in [1, 6, 11, 11, 1] {
            self.skip(minutes * MINUTE).await;
        }
    }

    /// Covers every event with its time and its ids, and everything that has left the desk.
    fn print_digest(&self) {
        let outside = self.outside.lock();
        let mut hasher = DefaultHasher::new();
        (&self.threads, &outside.arrivals, &outside.pushes).hash(&mut hasher);

        println!(
            "{DIGEST_PREFIX}: {:016x}; {} customers, {} questions, {} replies, {} pushes",
            hasher.finish(),
            self.ledger.customers.len(),
            self.ledger.questions.len(),
            self.ledger.replies.len(),
            outside.pushes.len(),
        );
    }
}
