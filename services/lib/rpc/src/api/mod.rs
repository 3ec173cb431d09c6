//! The traits by which the roles call each other.
//!
//! A caller holds an `Arc<dyn Trait>` and cannot tell whether the role runs in this process or in
//! another one. Types are those of `core`: bytes are parsed at the edge and trusted inside.
//!
//! A list that clients can make grow ends by count and by bytes (`list_size`). A list that must be
//! complete, such as that of all sites, has no limit on its way.

mod api_keys;
mod assistant;
mod channels;
mod cluster_view;
mod courier;
mod desk;
mod desk_api;
mod incoming_email;
mod link_secret;
mod list_requests;
mod list_size;
mod old_desks;
mod outgoing_email;
mod paging;
mod people;
mod presence;
mod process;
mod proposal_sender;
mod queueing;
mod routing;
mod search;
mod sessions;
mod sign_in;
mod staff_pushes;
mod statistics;
mod visitor_data;
mod voter;
mod webhooks;
mod websites;

pub use api_keys::{API_KEY_PREFIX, ApiKeyWithAccount, SentApiKey, encode_hex, hash_secret};
pub use assistant::trials::{AssistantTrials, TRIAL_DEADLINE};
pub use assistant::{AbsentAssistant, Assistant};
pub use channels::{
    CHANNEL_DEADLINE, ChannelProblem, ChannelValues, Channels, HookAnswer, HookRequest,
};
pub use cluster_view::ClusterView;
pub use courier::{COURIER_SINGLETON_SHARD, Courier, CourierCalls, HeadNotice};
pub use desk::{AttachmentFilter, Desk, RoomChanges, SAVING_DEADLINE};
pub use desk_api::{
    AgentsListViews, ApiHandlers, DeskApi, ForwardedAnswer, ForwardedCall, ListEntry,
    decode_api_request, parse_optional, resolve_page_limit,
};
pub use frontdesk_core::conversation::CommandEnvelope;
pub use frontdesk_core::site::{
    AgentAccount, AttachmentRecord, AttachmentState, QueueConfig, SiteConfig,
};
pub use incoming_email::{
    EmailReceipt, IncomingEmail, KeptOutSources, LinkReply, RECEIVE_EMAIL_DEADLINE, RawEmail,
};
pub use link_secret::{
    LINK_RANDOM_CHARS, LINK_SECRET_CHARS, LINK_SECRET_PREFIX, build_link_secret,
    build_password_token, is_link_for_address,
};
pub use list_requests::{
    VIEWS_FEATURE, alert_to_proto, check_lasting_query, format_list_token, micros_to_proto,
    parse_list_filter, parse_list_token, sorting_from_proto,
};
pub use list_size::{ListByteBudget, MAX_LIST_BYTES, truncate_list_by_bytes};
pub use old_desks::{
    OLD_DESK_DEADLINE, OldDeskAccess, OldDeskCredential, OldDeskFile, OldDeskPage, OldDeskRecords,
    OldDesks,
};
pub use outgoing_email::{
    DevEmail, DevEmailDraft, EMAIL_CALL_DEADLINE, OutgoingEmail, PasswordLinkEmail,
};
pub use paging::OpenConversationPager;
pub use people::{
    MAX_PASSWORD_BYTES, PasswordLinkUse, PasswordLinkWithAccount, PasswordOutcome, VerifiedAccount,
    WEAK_PASSWORD_PROBLEM,
};
pub use presence::{
    NewAgentConnection, Presence, PresenceChange, ReserveRequest, rejection_to_default_error,
};
pub use process::{ProcessCalls, ProcessInfo};
pub use proposal_sender::{MAX_RESERVATION_BATCHING, ProposalSender};
pub use queueing::{
    QueueChange, QueueChangeSource, QueueKey, QueuePosition, QueueView, Queueing, WaitingEntry,
};
pub use routing::{ConversationObserver, Routing, RoutingExplanation};
pub use search::{SEARCH_DEADLINE, Search, SearchPageRequest};
pub use sessions::{
    CommandReplyFuture, ConversationFilter, ConversationOwner, ConversationPageStart,
    ConversationSummaryPage, EventPage, EventPageEntry, EventPageQuery, FollowedEvent,
    FollowedEventPage, GatewayAttachReply, GatewayAttachRequest, ScannedEventPage, Sessions,
    StatisticsRecordPage, TicketPage, count_visitor_chats,
};
pub use sign_in::{
    NewSignIn, PasswordSignIn, ProviderSignIn, SignInTimeAndAddress, TokenRevocations,
    TwoFactorProof, TwoFactorRejection, TwoFactorStep,
};
pub use staff_pushes::{StaffAlert, StaffPushes};
pub use statistics::{QueueDayCounts, Statistics};
pub use visitor_data::VisitorData;
pub use voter::{
    ClusterUpdate, GroupUpdateStreamFn, MembershipChange, PresenceGroupStatus, PresenceProposal,
    Voter, VoterId, VoterStatus,
};
pub use webhooks::{WebhookBacklog, Webhooks};
pub use websites::{WEB_FETCH_DEADLINE, Websites};
