//! Builds the jobs and starts to follow conversations for them.

use crate::channels::email::incoming::IncomingEmailService;
use crate::channels::email::outgoing::OutgoingEmailService;
use crate::channels::messengers::ChannelEngine;
use crate::channels::voice::VoiceJob;
use crate::conversations::assignment::AssignmentJob;
use crate::conversations::delayed_rules::DelayedRuleService;
use crate::conversations::inbox::InboxJob;
use crate::conversations::search::SearchService;
use crate::customers::app_push::AppPushJob;
use crate::customers::opt_out_transfer::OptOutTransfer;
use crate::follow::{CourierJob, Follower};
use crate::integrations::import::ImportSourceService;
use crate::integrations::webhooks::WebhookService;
use crate::knowledge::assistant::{AssistantJob, TrialService};
use crate::knowledge::websites::WebsiteFetcher;
use crate::reports::statistics::ReportJob;
use crate::team::health::HealthMonitor;
use crate::team::push::PushJob;
use crate::{CourierContext, CourierDeps, CourierSettings, CourierStartError};
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_rpc::ShardHost;
use std::sync::Arc;

pub struct RunningCourier {
    calls: CourierCalls,
    follower: Arc<Follower>,
}

pub fn start_courier(
    deps: CourierDeps,
    settings: &CourierSettings,
) -> Result<RunningCourier, CourierStartError> {
    let owned_shards = deps.owned_shards.clone();
    let context = CourierContext::new(deps, settings.clone());

    let webhooks = Arc::new(WebhookService::new(&context)?);
    let client = &webhooks.sender.client;
    let outgoing_email = Arc::new(OutgoingEmailService::new(&context, client.clone())?);
    let pushes = Arc::new(PushJob {
        context: context.clone(),
        sender: webhooks.sender.clone(),
        outgoing_email: outgoing_email.clone(),
    });
    let app_pushes = Arc::new(AppPushJob::new(&context)?);
    let websites = Arc::new(WebsiteFetcher::new(client.clone()));
    let import_sources = Arc::new(ImportSourceService::new(client.clone()));
    let reports = Arc::new(ReportJob::new(&context));
    let search = Arc::new(SearchService::new(&context, reports.clone()));
    let incoming_email = Arc::new(IncomingEmailService::new(&context, client.clone())?);
    let channels = Arc::new(ChannelEngine::new(&context)?);

    let jobs: Vec<Arc<dyn CourierJob>> = vec![
        Arc::new(AssignmentJob(context.clone())),
        webhooks.clone(),
        pushes.clone(),
        app_pushes.clone(),
        Arc::new(AssistantJob { context: context.clone(), sender: webhooks.sender.clone() }),
        Arc::new(VoiceJob { context: context.clone(), client: client.clone() }),
        search.clone(),
        reports,
        Arc::new(InboxJob(context.clone())),
        outgoing_email.clone(),
        incoming_email.clone(),
        channels.clone(),
        Arc::new(HealthMonitor {
            context: context.clone(),
            webhooks: webhooks.clone(),
            pushes: pushes.clone(),
            outgoing_email: outgoing_email.clone(),
        }),
        Arc::new(DelayedRuleService(context.sessions.clone())),
    ];
    let follower = Follower::start_following(&context, jobs, owned_shards);
    let notices = follower.clone();
    let calls = CourierCalls {
        notices,
        webhooks,
        pushes,
        app_pushes,
        inbox: context.list_signals.clone(),
        opt_outs: Arc::new(OptOutTransfer(context.clone())),
        trials: Arc::new(TrialService(context)),
        search,
        websites,
        import_sources,
        outgoing_email,
        incoming_email,
        channels,
    };
    Ok(RunningCourier { calls, follower })
}

impl RunningCourier {
    pub fn calls(&self) -> CourierCalls {
        self.calls.clone()
    }

    pub fn shard_host(&self) -> Arc<dyn ShardHost> {
        self.follower.clone()
    }

    /// Gives running deliveries a moment to finish, and stores the position.
    pub async fn stop(self) {
        self.follower.stop_following().await;
    }
}
