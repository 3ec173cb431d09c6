//! Reviews the rules in the schema. The other tests show that the server obeys them; these fail when
//! a rule opens a method to more callers, or hides it from the audit log, without a decision here.

use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_proto::v1::{ApiKeyScope, Callers, OperatorReach, Sensitivity};
use frontdesk_tests::caller::all_methods;
use http::Method;
use prost_reflect::MessageDescriptor;

const READ_CONVERSATIONS: &str =
    "GetConversation ListEvents ListConversations ListViews ListAlerts ListTags ListReviews";
const WRITE_CONVERSATIONS: &str = "CreateConversation CreateMessage ResendMessage \
    ScheduleReply SendScheduledReply CancelScheduledReply CreateNote CreateDraft UpdateConversation \
    MarkSpam MarkUnread UpdateNote UpdateMessage RemoveOwnMessage SetEmailCopies \
    PickConversation AssignConversation UnassignConversation SnoozeConversation \
    MergeConversations UnmergeConversations SplitConversation ForwardConversation ChangeCustomer \
    ResolveConversation ReopenConversation BatchUpdateConversations CreateView UpdateView DeleteView";
const WRITE_ARTICLES: &str = "ListArticles GetArticle CreateArticle UpdateArticle \
    SearchArticles ListArticleVersions PreviewArticle UploadImage";
/// The audit log must not reveal which colleagues write to each other.
const USE_ROOMS: &str = "ListRooms EnsureRoom ReadRoom PostToRoom";
const COPILOT: &str = "GetCopilot SuggestReply SummarizeText TranslateText";
const READ_CUSTOMERS: &str =
    "GetCustomer ListCustomers GetCard GetCompany ListCompanies ListCompanyMembers";
const WRITE_CUSTOMERS: &str =
    "CreateCustomer UpdateCustomer MergeCustomer CreateCustomerLink CreateCompany UpdateCompany";

/// Fails if `is_selected` accepts a method that is not among the names, which spaces separate.
#[track_caller]
fn assert_only(names: &str, is_selected: impl Fn(&ApiMethod) -> bool) {
    for method in all_methods().iter().filter(|method| is_selected(method)) {
        let name = method.descriptor.name();
        assert!(names.split(' ').any(|allowed| allowed == name), "review the rules of {name}");
    }
}

#[test]
fn few_methods_are_open_to_strangers_and_visitors() {
    assert_only(
        "IssueVisitorToken IssueVisitorChallenge SignIn CountInvitation OpenConversationLink \
         RateThroughLink CreateLoadTestSite DeleteLoadTestSite \
         RequestPasswordReset ReadPasswordLink UsePasswordLink SetUpSite DescribeWidgetHome \
         CheckUnseenConversation SearchHelp ReadHelpArticle CountHelpOutcome CountGoal SyncCall \
         UseSignInLink",
        |method| method.rules.callers() == Callers::Anybody,
    );
}

#[test]
fn few_methods_are_open_to_agents_and_their_bots() {
    let reading = "SearchConversations GetWaitingCount GetCannedReplyUses ListChannels GetReplyWindow \
         GetReplyReaders";
    let sending = &format!("BlockVisitor ListChannelTemplates CountCannedReplyUse {COPILOT}");
    assert_only(reading, |method| method.rules.scope() == ApiKeyScope::Read);
    assert_only(sending, |method| method.rules.scope() == ApiKeyScope::Send);
    let own = "ChangeOwnProfile ChangeOwnPassword ListOwnSignIns EndOwnSignIn GetOwnTwoFactor \
               SetUpOwnTwoFactor RemoveOwnTwoFactor EnsurePushKey SetOwnPushSubscription \
               SendTestPush ListOwnCannedReplies SetOwnCannedReply DeleteOwnCannedReply \
               GetOwnNotifications SetOwnNotifications DismissNotifications \
               DeleteOwnPushSubscription SetOnCall GetOwnEmailSignature SetOwnEmailSignature \
               OfferCall GetCallRelay DecideAction ListOwnSites SwitchToOwnSite";
    let all = format!(
        "{reading} {sending} {own} {READ_CONVERSATIONS} {WRITE_CONVERSATIONS} \
         {READ_CUSTOMERS} {WRITE_CUSTOMERS} {WRITE_ARTICLES} {USE_ROOMS} DeleteRoomMessage \
         ListKeptOutEmails RestoreKeptOutEmail"
    );
    assert_only(&all, |method| method.rules.callers() == Callers::Staff);
}

#[test]
fn collaborators_change_only_notes_and_their_own_things() {
    // The conversation's owner lets them use `UpdateConversation` only to follow.
    let changes = "CreateNote CreateDraft UpdateNote UpdateConversation \
                   CreateView UpdateView DeleteView \
                   DeleteRoomMessage DismissNotifications EnsurePushKey SendTestPush CountCannedReplyUse";
    let reads = "PreviewArticle SummarizeText TranslateText SearchConversations SearchArticles";
    assert_only(&format!("{changes} {reads} {USE_ROOMS}"), |method| {
        method.rules.collaborators
            && method.verb != Method::GET
            && !method.descriptor.name().contains("Own")
    });
}

#[test]
fn keys_for_configuration_and_email_reach_no_conversations_or_secrets() {
    assert_only(
        "GetConfiguration ApplyConfiguration PreviewHolidays ExplainQueueChoice ListQueues TryAssistant",
        |method| method.rules.scope() == ApiKeyScope::Configure,
    );
    assert_only("", |method| method.rules.scope() == ApiKeyScope::Email);
    assert_only("", |method| method.rules.scope() == ApiKeyScope::Relay);
}

#[test]
fn site_wide_scopes_open_only_their_own_methods() {
    let supervising = "FollowConversation ListCountedConversations ReplayChats ListQuestions \
                       ListAnswerPassages GetHelpSignals GetReviewSample ListAssistantTests \
                       DraftAssistantTest";
    for (scope, names) in [
        (ApiKeyScope::ConversationsRead, &*format!("{READ_CONVERSATIONS} {supervising}")),
        (
            ApiKeyScope::ConversationsWrite,
            &*format!(
                "{WRITE_CONVERSATIONS} SortQuestion SetReview RenameTag \
                 SaveAssistantTest DeleteAssistantTest"
            ),
        ),
        (ApiKeyScope::Notes, "CreateNote UpdateNote CreateDraft"),
        (ApiKeyScope::ArticlesRead, "ListArticles GetArticle SearchArticles"),
        (ApiKeyScope::CustomersRead, READ_CUSTOMERS),
        (
            ApiKeyScope::CustomersWrite,
            &*format!("{WRITE_CUSTOMERS} DeleteCompany DeleteCustomerDevices"),
        ),
        (
            ApiKeyScope::Reports,
            "GetStatistics PlanStaffing GetRuleCounts GetGoalResults GetAssistantAccuracy",
        ),
        (ApiKeyScope::Agents, "ListAgents CreateAgent"),
        (ApiKeyScope::Privacy, "ExportCustomer EraseCustomer RemoveMessage RemoveConversation"),
        (ApiKeyScope::Offboarding, "DisableAccount"),
        (ApiKeyScope::Audit, "ListAuditEntries"),
        (ApiKeyScope::Mailboxes, "ListMailboxes ConnectMailbox TestMailbox"),
        (
            ApiKeyScope::Import,
            "ImportRecords UploadImportPart PreviewImportRecords ReadImportTable",
        ),
        (
            ApiKeyScope::Articles,
            &*format!(
                "{WRITE_ARTICLES} DeleteArticle OrderArticles ListWebsites CrawlWebsite RemoveWebsite"
            ),
        ),
    ] {
        assert_only(names, |method| method.rules.scope() == scope);
    }
}

#[test]
fn few_tools_change_something_and_none_hides_it() {
    let only_reads = |method: &ApiMethod| method.mcp_tool.as_ref().map(|tool| tool.read_only);

    assert_only("CreateNote CreateDraft CreateMessage", |method| only_reads(method) == Some(false));
    assert_only("SearchConversations", |method| {
        only_reads(method) == Some(true) && method.verb != Method::GET
    });
}

#[test]
fn changes_by_administrators_need_a_recent_sign_in() {
    // Nothing may delay somebody who takes an intruder's access away.
    let removing = "SignOutAccount RevokeApiKey RemoveIdentitySecret DeleteCustomerDevices";
    // None of them gives access, sends data to a new place, or destroys any that cannot come back.
    let harmless = "PreviewHolidays PreviewImportRecords ReadImportTable \
        EmailPasswordLink PreviewImport ResumeImport CancelImport SendTestEmail \
        TestMailbox TestChannel TestModel SetBuiltInModel SetModelBudget TryRules RebuildIndexes \
        TestWebhook RetryWebhook ReplayWebhook SkipWebhook CrawlWebsite RemoveWebsite \
        ListProviderModels TestAppPush SetAppPushText";

    assert_only(&format!("{removing} {harmless}"), |method| {
        method.rules.callers() == Callers::Administrators
            && method.verb != Method::GET
            && method.rules.sensitivity() == Sensitivity::Unspecified
    });
}

#[test]
fn changes_and_reads_of_messages_are_audited() {
    let without_effect = "PreviewArticle PreviewHolidays PreviewImportRecords ReadImportTable \
        ExplainQueueChoice PlanStaffing TryRules TryAssistant RebuildIndexes SendTestEmail";
    // An image counts once a document names it, a link has its own entry, and a count is anonymous.
    // On call is part of the status, which the log does not record.
    let harmless = "TestChannel TestMailbox TestAppPush SetOnCall UploadImage EmailPasswordLink \
        CountCannedReplyUse";
    // It is recorded as a sign-in, in the other site. The first one must not learn of it.
    let switching = "SwitchToOwnSite";

    // Searched names could never be erased from the log. Opening a result is logged.
    let searches = "SearchConversations";
    let shows_messages = |method: &ApiMethod| {
        contains_events(method.descriptor.output())
            || ["ListQuestions", "ListCountedConversations"].contains(&method.descriptor.name())
    };

    let all = format!(
        "{without_effect} {harmless} {switching} {searches} {COPILOT} {USE_ROOMS} TestModel SendTestPush \
         DismissNotifications ListProviderModels"
    );
    assert_only(&all, |method| {
        let needs_entry = method.verb != Method::GET || shows_messages(method);
        needs_entry && method.rules.callers() != Callers::Anybody && method.rules.audit.is_none()
    });
}

#[test]
fn operators_key_reaches_only_settings_and_reads_no_conversation_by_itself() {
    let of_any_site = "GetConfiguration ApplyConfiguration ListConfigurationVersions \
        GetConfigurationVersion CreateApiKey ListApiKeys RevokeApiKey CreateIdentitySecret \
        ListIdentitySecrets RemoveIdentitySecret ListWebhooks CreateWebhookSecret SetWebhookHeaders \
        TestWebhook RetryWebhook ReplayWebhook SkipWebhook";
    let of_platform = "GetHealth ListAuditEntries GetAppPush ConnectApns ConnectFcm \
        DisconnectAppPush SetAppPushText TestAppPush";
    let is_open_to_operator = |method: &ApiMethod| {
        method.rules.callers() == Callers::Operator
            || method.rules.operator() != OperatorReach::Unspecified
    };

    assert_only(of_any_site, |method| method.rules.operator() == OperatorReach::AnySite);
    assert_only(of_platform, |method| method.rules.operator() == OperatorReach::Platform);
    // It also needs the buyer's JWT.
    assert_only("ExportBuyer", |method| {
        is_open_to_operator(method) && contains_events(method.descriptor.output())
    });
    assert_only("", |method| {
        method.rules.callers() == Callers::Operator && method.rules.audit.is_none()
    });
}

#[test]
fn repeating_a_read_fills_no_audit_log() {
    for method in all_methods().iter().filter(|method| method.verb == Method::GET) {
        let is_merged = method.audit_action.as_ref().is_none_or(|action| action.is_read());
        assert!(is_merged, "begin the action of {} with read_ or list_", method.grpc_path);
    }
}

/// Follows the schema, so that a new method which returns messages cannot be forgotten.
fn contains_events(answer: MessageDescriptor) -> bool {
    let mut seen = Vec::new();
    let mut unseen = vec![answer];
    while let Some(message) = unseen.pop() {
        if !seen.contains(&message) {
            unseen.extend(message.fields().filter_map(|field| field.kind().as_message().cloned()));
            seen.push(message);
        }
    }
    seen.iter().any(|message| message.full_name() == "frontdesk.v1.Event")
}
