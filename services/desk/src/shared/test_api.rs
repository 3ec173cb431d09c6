//! Calls the desk's methods of the public API as a gateway would, for tests.

use crate::shared::feature_deps::FeatureDeps;
use crate::shared::test_chats::TestChats;
use crate::tests::{operator_author, start_desk};
use crate::{ConnectedDesk, DeskDeps, StandaloneDesk, VisitorDataService};
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_desk_rpc::assistant::AbsentAssistant;
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_desk_rpc::desk_api::{DeskApi, ForwardedCall};
use frontdesk_desk_rpc::opt_outs::OptOuts;
use frontdesk_desk_store::attachments::LocalAttachments;
use frontdesk_fakes::{FakeEngine, test_principal};
use frontdesk_macros::async_impl;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::SystemClock;
use prost::Message as _;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

/// The courier of a site where nobody has opted out.
struct NoOptOuts;

#[async_impl]
impl frontdesk_desk_rpc::opt_outs::stand_in::OptOuts for NoOptOuts {
    async fn find_opt_outs(
        &self,
        _: &SiteId,
        _: Vec<v1::CustomerAddress>,
    ) -> Result<Vec<v1::CustomerAddress>, ApiError> {
        Ok(Vec::new())
    }
}

/// A desk with the site `demo`, whose calls come from an administrator.
pub(crate) struct TestApi {
    pub(crate) desk: Arc<StandaloneDesk>,
    pub(crate) visitor_data: Arc<VisitorDataService>,
    pub(crate) context: FeatureDeps,
    pub(crate) chats: TestChats,
    api: Arc<dyn DeskApi>,
    _folder: TempDir,
}

impl TestApi {
    pub(crate) async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let clock = Arc::new(SystemClock);
        let desk = Arc::new(start_desk(folder.path()).await);
        desk.setup.ensure_dev_site().await.unwrap();
        let FakeEngine { sessions, presence, calls, .. } = FakeEngine::new(clock.clone());
        let chats = TestChats { role: sessions.clone(), calls, ..TestChats::new() };
        let files = Arc::new(LocalAttachments::open(folder.path().join("files")).unwrap());

        let supervisor = Supervisor::new();
        let deps = DeskDeps {
            service: desk.clone(),
            sessions,
            presence,
            files,
            clock,
            courier_tables: &[],
        };
        let connected = ConnectedDesk::new(deps);
        let courier = CourierCalls {
            opt_outs: <dyn OptOuts>::from_stand_in(Arc::new(NoOptOuts)),
            ..CourierCalls::absent()
        };
        let api = connected.start(courier.clone(), Arc::new(AbsentAssistant), &supervisor);
        // The tests decide when a job's work runs.
        supervisor.stop().await;

        let context = connected.create_feature_deps(courier, Arc::new(AbsentAssistant));
        Self { desk, visitor_data: connected.visitor_data, context, chats, api, _folder: folder }
    }

    pub(crate) async fn call<R: UnaryRequest>(&self, request: R) -> Result<R::Answer, ApiError> {
        self.call_with(request, |_| {}).await
    }

    /// `change` may choose another caller, for example.
    pub(crate) async fn call_with<R: UnaryRequest>(
        &self,
        request: R,
        change: impl FnOnce(&mut ForwardedCall),
    ) -> Result<R::Answer, ApiError> {
        let method = api_methods().unwrap().iter().find(|method| method.grpc_path == R::PATH);
        let mut call = ForwardedCall {
            method: R::PATH.into(),
            request: request.encode_to_vec(),
            caller: test_principal(UserRole::Administrator, operator_author().id.as_uuid()),
            sign_in: None,
            has_recent_sign_in: true,
            author: operator_author(),
            audit_action: method.unwrap().audit_action.clone(),
            random_bytes: rand::random(),
            timeout: Duration::ZERO,
        };
        change(&mut call);
        let answer = self.api.answer_forwarded_call(call).await?.into_result()?;
        Ok(R::Answer::decode(answer.as_slice()).unwrap())
    }
}
