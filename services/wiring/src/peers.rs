//! How a role reaches the others: directly if they run in this process, and otherwise through the
//! cluster.

use frontdesk_rpc::{
    Assistant, ClusterClient, CourierCalls, Desk, DeskApi, Presence, Queueing, RemoteDesk,
    RemotePresence, RemoteQueueing, RemoteSessions, Routing, Sessions, Statistics, VisitorData,
};
use frontdesk_runtime::Supervisor;
use std::sync::Arc;

/// A role that starts here enters itself. An empty place gets a client of the cluster at its first
/// use, so a simulation can fill it with a stand-in before.
#[derive(Default)]
pub struct Peers {
    pub sessions: Option<Arc<dyn Sessions>>,
    pub presence: Option<Arc<dyn Presence>>,
    pub queueing: Option<Arc<dyn Queueing>>,
    pub routing: Option<Arc<dyn Routing>>,
    pub desk: Option<Arc<dyn Desk>>,
    pub desk_api: Option<Arc<dyn DeskApi>>,
    pub statistics: Option<Arc<dyn Statistics>>,
    pub visitor_data: Option<Arc<dyn VisitorData>>,
    pub courier: Option<CourierCalls>,
    pub assistant: Option<Arc<dyn Assistant>>,
    pub(crate) cluster: Option<Arc<ClusterClient>>,
    pub(crate) client_tasks: Vec<Supervisor>,
}

impl Peers {
    pub fn set_whole_desk(&mut self, desk: Arc<impl Desk + DeskApi + Statistics + VisitorData>) {
        self.desk_api = Some(desk.clone());
        self.statistics = Some(desk.clone());
        self.visitor_data = Some(desk.clone());
        self.desk = Some(desk);
    }

    fn cluster(&self) -> Arc<ClusterClient> {
        self.cluster.clone().expect("without a cluster, a role starts after those that it calls")
    }

    pub(crate) fn sessions(&mut self) -> Arc<dyn Sessions> {
        self.sessions.clone().unwrap_or_else(|| {
            let (sessions, tasks) = RemoteSessions::start_client(self.cluster());
            self.client_tasks.push(tasks);
            self.sessions.insert(sessions).clone()
        })
    }

    pub(crate) fn presence(&mut self) -> Arc<dyn Presence> {
        self.presence.clone().unwrap_or_else(|| {
            let presence = Arc::new(RemotePresence::new(self.cluster()));
            self.presence.insert(presence).clone()
        })
    }

    pub(crate) fn queueing(&mut self) -> Arc<dyn Queueing> {
        self.queueing.clone().unwrap_or_else(|| {
            let (queueing, tasks) = RemoteQueueing::start_client(self.cluster());
            self.client_tasks.push(tasks);
            self.queueing.insert(queueing).clone()
        })
    }

    pub(crate) fn routing(&self) -> Arc<dyn Routing> {
        self.routing.clone().unwrap_or_else(|| self.cluster())
    }

    pub(crate) fn courier(&self) -> CourierCalls {
        self.courier.clone().unwrap_or_else(|| CourierCalls::answered_by(self.cluster()))
    }

    pub(crate) fn assistant(&self) -> Arc<dyn Assistant> {
        self.assistant.clone().unwrap_or_else(|| self.cluster())
    }

    pub(crate) fn desk(&mut self) -> Arc<dyn Desk> {
        self.desk.clone().unwrap_or_else(|| self.connect_desk())
    }

    pub(crate) fn desk_api(&mut self) -> Arc<dyn DeskApi> {
        self.desk_api.clone().unwrap_or_else(|| self.connect_desk())
    }

    pub(crate) fn statistics(&mut self) -> Arc<dyn Statistics> {
        self.statistics.clone().unwrap_or_else(|| self.connect_desk())
    }

    pub(crate) fn visitor_data(&mut self) -> Arc<dyn VisitorData> {
        self.visitor_data.clone().unwrap_or_else(|| self.connect_desk())
    }

    /// One client serves all parts of the desk, because it holds the process's change feed.
    fn connect_desk(&mut self) -> Arc<RemoteDesk> {
        let desk = Arc::new(RemoteDesk::new(self.cluster()));
        self.set_whole_desk(desk.clone());
        desk
    }
}
