//! Counts the calls to the fakes, and lets them fail.

use frontdesk_conversation_rpc::api::queueing::Queueing;
use frontdesk_conversation_rpc::api::routing::Routing;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_rpc::ApiError;
use futures::future::{BoxFuture, FutureExt as _};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::future::{pending, ready};

/// The calls that change a conversation or presence.
const CHANGING_CALLS: [&str; 3] = ["submit_command", "apply_system_command", "propose_action"];

#[derive(Debug, Clone)]
pub enum Fault {
    Unavailable,
    Reject(ApiError),
    /// The call has no effect and no answer.
    Hang,
    /// The call takes effect, but has no answer.
    LoseAnswer,
    /// The next call panics, and later ones work.
    PanicOnce,
}

/// A name is that of a call, such as `attach_gateway`, or that of a role for all its calls.
#[derive(Default)]
pub struct Calls(Mutex<CallsState>);

#[derive(Default)]
struct CallsState {
    counts: BTreeMap<&'static str, usize>,
    faults: BTreeMap<&'static str, Fault>,
    steps_before_crash: Option<usize>,
    further_names: Vec<&'static str>,
}

impl Calls {
    /// Lets tests name the calls of a fake that is not part of the engine.
    pub fn add_names(&self, names: &[&'static str]) {
        self.0.lock().further_names.extend(names);
    }

    pub fn count(&self, name: &'static str) -> usize {
        let state = self.0.lock();
        state.counts.get(state.check_name(name)).copied().unwrap_or(0)
    }

    /// The fault lasts until `heal`.
    pub fn inject(&self, name: &'static str, fault: Fault) {
        let mut state = self.0.lock();
        let name = state.check_name(name);
        state.faults.insert(name, fault);
    }

    /// After so many steps all changing calls hang, as if their caller had crashed. Each of them
    /// has two steps: its effect and its answer.
    pub fn crash_after_steps(&self, steps: usize) {
        self.0.lock().steps_before_crash = Some(steps);
    }

    /// Later calls work again. Calls that hang go on hanging.
    pub fn heal(&self) {
        let mut state = self.0.lock();
        (state.faults, state.steps_before_crash) = (BTreeMap::new(), None);
    }

    /// Runs `effect` before it returns, unless a fault prevents that.
    pub fn answer<'a, T: Send + 'a>(
        &self,
        role: &'static str,
        call: &'static str,
        effect: impl FnOnce() -> Result<T, ApiError>,
    ) -> BoxFuture<'a, Result<T, ApiError>> {
        let fault = self.0.lock().count_and_find_fault(role, call);
        let answer = match fault {
            None => Some(effect()),
            Some(Fault::Unavailable) => Some(Err(ApiError::unavailable(format!("{role} is away")))),
            Some(Fault::Reject(error)) => Some(Err(error)),
            Some(Fault::Hang) => None,
            Some(Fault::LoseAnswer) => {
                let _lost = effect();
                None
            }
            Some(Fault::PanicOnce) => panic!("{call} panics on purpose"),
        };
        answer.map_or_else(|| pending().boxed(), |answer| ready(answer).boxed())
    }
}

impl CallsState {
    fn count_and_find_fault(&mut self, role: &'static str, call: &'static str) -> Option<Fault> {
        for name in [role, call] {
            *self.counts.entry(name).or_default() += 1;
        }
        if let Some(steps) = self.steps_before_crash.filter(|_| CHANGING_CALLS.contains(&call)) {
            self.steps_before_crash = Some(steps.saturating_sub(2));
            return [Fault::Hang, Fault::LoseAnswer].get(steps).cloned();
        }
        let name = [call, role].into_iter().find(|name| self.faults.contains_key(name))?;
        match &self.faults[name] {
            Fault::PanicOnce => self.faults.remove(name),
            lasting => Some(lasting.clone()),
        }
    }

    /// A misspelt name would let a test pass without its fault.
    fn check_name(&self, name: &'static str) -> &'static str {
        let known = [
            &["sessions", "presence", "queueing", "routing", "desk"][..],
            &["attach_gateway", "read_event_page", "find_agent_view", "list_agent_views"],
            &CHANGING_CALLS,
            <dyn Sessions>::CALLS,
            <dyn Queueing>::CALLS,
            <dyn Routing>::CALLS,
            &["find_site_config", "list_site_configs", "load_changed_sites", "report_bug"],
            &self.further_names,
        ];
        assert!(known.concat().contains(&name), "no role or call is named {name}");
        name
    }
}
