//! The one declaration by which a feature joins the desk. No field has a default.

use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_desk_rpc::desk_api::ApiHandlers;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_runtime::{Job, Supervisor};
use std::sync::Arc;

type CreateJob<State> = fn(FeatureDeps, Arc<State>) -> Job;

/// `State` is what the feature keeps in memory. Its handlers and jobs get it.
pub(crate) struct Feature<State: 'static = ()> {
    /// With their export and erasure.
    pub(crate) tables: FeatureTables,
    pub(crate) handlers: &'static [fn(&mut FeatureHandlers<State>)],
    /// Every desk process runs them, and may abort them at any time. For work that only one process
    /// may do, a job is a worker of `task_queue`.
    pub(crate) jobs: &'static [CreateJob<State>],
}

pub(crate) struct FeatureStarter<'a> {
    pub(crate) deps: &'a FeatureDeps,
    pub(crate) supervisor: &'a Supervisor,
    pub(crate) handlers: &'a mut ApiHandlers<ApiCall>,
}

impl FeatureStarter<'_> {
    pub(crate) fn start_feature<State>(&mut self, feature: &Feature<State>, state: &Arc<State>) {
        for add_handlers in feature.handlers {
            add_handlers(&mut FeatureHandlers { table: self.handlers, state });
        }
        for create_job in feature.jobs {
            self.supervisor.spawn_job(create_job(self.deps.clone(), state.clone()));
        }
    }
}

/// Makes `DESK_TABLES` and `start_features` from one list of modules. Each has a `FEATURE`,
/// and is followed by its state, if it has one. The tables must be known before any state exists.
macro_rules! features {
    (|$($part:ident: $type:ty),*| $($($module:ident)::+ $(: $state:expr)?,)*) => {
        const DESK_TABLES: &[FeatureTables] = &[$($($module)::+::FEATURE.tables),*];

        fn start_features(mut starter: FeatureStarter, $($part: $type),*) {
            $(starter.start_feature(&$($module)::+::FEATURE, features!(@state $($state)?));)*
        }
    };
    (@state) => { &Arc::default() };
    (@state $state:expr) => { $state };
}

pub(crate) use features;
