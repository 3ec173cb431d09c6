//! Connects the trait `Routing` with `RoutingService` of `routing.proto`.

use crate::api::routing::{ConversationObserver, Routing, RoutingExplanation};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::agent_matching::{AgentRejection, AgentVerdict, MatchTrace};
use frontdesk_core::ids::{AgentId, ConversationId, OfferId, SiteId};
use frontdesk_core::principal::{Participant, Principal};
use frontdesk_presence_core::NodeRole;
use frontdesk_proto::internal;
use frontdesk_proto::internal::routing_service_server::RoutingService;
use frontdesk_rpc::calls::CallRoute;
use frontdesk_rpc::grpc_service::{answer_unary_call, read_request};
use frontdesk_rpc::wire::{wire_enum, wire_oneof, wire_struct, wire_tuple, wire_wrapper};
use frontdesk_rpc::{ClusterClient, grpc_service};
use std::sync::Arc;
use tonic::{Request, Response, Status};

fn routing_owner_route(site: &SiteId) -> CallRoute {
    CallRoute::to_site_owner(NodeRole::Routing, site)
}

#[derive(Clone)]
pub(crate) struct RoutingServer {
    pub(crate) role: Arc<dyn Routing>,
    pub(crate) observer: Arc<dyn ConversationObserver>,
}

grpc_service! {
    impl Routing for ClusterClient {
        fn accept_offer(&principal: Principal, conversation: ConversationId, offer: OfferId) -> ()
            => AcceptOfferRequest -> Empty, routing_owner_route(&principal.site);

        fn decline_offer(
            &principal: Principal, conversation: ConversationId, offer: OfferId, &reason: str
        ) -> ()
            => DeclineOfferRequest -> Empty, routing_owner_route(&principal.site);

        fn assign_conversation(
            &principal: Principal, conversation: ConversationId, &assignee: Participant, only_if_unassigned: bool
        ) -> ()
            => AssignConversationRequest -> Empty, routing_owner_route(&principal.site);

        fn push_frame_to_agent(&site: SiteId, agent: AgentId, frame: Vec<u8>) -> ()
            => PushFrameToAgentRequest -> Empty, routing_owner_route(site);

        fn slow_down_offers(&site: SiteId) -> ()
            => SlowDownOffersRequest -> Empty, routing_owner_route(site);

        fn list_guest_conversations(&site: SiteId, agent: AgentId) -> Vec<ConversationId>
            => ListGuestConversationsRequest -> ListGuestConversationsResponse.conversations,
            routing_owner_route(site);

        fn list_invitations_and_mentions(&site: SiteId, agent: AgentId) -> Vec<ConversationId>
            => ListInvitationsAndMentionsRequest -> ListInvitationsAndMentionsResponse.conversations,
            routing_owner_route(site);

        fn explain_routing(
            &site: SiteId, conversation: ConversationId
        ) -> Option<RoutingExplanation>
            => ExplainRoutingRequest -> ExplainRoutingResponse.explanation,
            routing_owner_route(site);
    }

    batches RoutingCallBatch -> RoutingAnswerBatch in routing_answer_batch;

    impl RoutingService for RoutingServer {
        async fn route_changed_conversations(
            &self,
            request: Request<internal::RouteChangedConversationsRequest>,
        ) -> Result<Response<internal::Empty>, Status> {
            answer_unary_call(request, |request| async {
                self.observer.observe_changed_conversations(read_request(request)?).await
            })
            .await
        }

        async fn reconcile_assignments(
            &self,
            request: Request<internal::ReconcileAssignmentsRequest>,
        ) -> Result<Response<internal::Empty>, Status> {
            answer_unary_call(request, |_| self.observer.observe_gap()).await
        }
    }
}

wire_wrapper!(Vec<Arc<ConversationSummary>> = RouteChangedConversationsRequest.changed);
wire_struct!(RoutingExplanation { decided_at, queue, waiting_since, match_trace });
wire_struct!(MatchTrace { conversation, required_skills, language, candidates });
wire_tuple!((AgentId, AgentVerdict) = CandidateVerdict { agent, verdict });
wire_oneof!(AgentVerdict in agent_verdict { Chosen, Rejected(value) });
wire_enum!(AgentRejection {
    NotServing,
    Unskilled,
    LanguageNotSpoken,
    NotOnline,
    HeldForTarget,
    HeldForPrevious,
    Excluded,
    AskedJustNow,
    QueueLimitReached,
    AgentLimitReached,
    NoRoom,
    SavedForHeavier,
    Outranked
});
