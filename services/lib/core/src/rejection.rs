//! The wordings with which a request is rejected because of the present state or the caller's
//! rights, and the reason that clients get for each.
//!
//! Such an error travels between roles as its text alone, also from an older version. The gateway
//! therefore finds the reason by the text, so a wording must not change after its release. A
//! wording may be only the end of a message that begins with a number or a name. An error that needs
//! arguments is a `Problem` instead. Each reason is a value of `ErrorReason` in the schema, and has a
//! text in the workspace.

/// Declares reasons. Each has one or more wordings, which become constants.
macro_rules! rejections {
    ($($reason:ident { $($name:ident = $text:literal;)+ })+) => {
        $($(pub const $name: &str = $text;)+)+
        const REASONS_OF_WORDINGS: &[(&str, &str)] = &[$($(($name, stringify!($reason)),)+)+];
    };
}

/// The value of `Error.reason` for a message that ends with one of the wordings.
pub fn find_reason_of_rejection(message: &str) -> Option<&'static str> {
    let known = REASONS_OF_WORDINGS.iter().find(|(wording, _)| message.ends_with(wording));
    known.map(|(_, reason)| *reason)
}

rejections! {
    site_suspended {
        SITE_SUSPENDED = "the operator has suspended this site";
    }
    unseen_messages {
        UNSEEN_MESSAGE = "a message has arrived that you have not seen";
    }
    stale_version {
        STALE_VERSION = "this has changed since you read it; read it again";
    }
    conversation_resolved {
        CONVERSATION_RESOLVED = "the conversation is resolved";
        THREAD_RESOLVED = "the conversation is resolved, and only its gateway may reopen it";
    }
    conversation_erased {
        CONVERSATION_ERASED = "the conversation was erased";
    }
    conversation_full {
        MAXIMUM_LENGTH = "the conversation has reached its maximum length";
        TOO_MANY_REMOVALS = "1,000 messages are removed already; remove the conversation";
        TOO_MANY_FILES = "files; continue in a new conversation";
        TOO_MANY_EDITS = "1,000 messages are edited already; continue in a new conversation";
    }
    conversation_changed {
        NOT_WAITING = "the conversation is not waiting";
        NOT_LIVE = "the conversation is not live";
        TURNED_LIVE = "the conversation has turned live, try again";
        CONTACT_TOO_LATE = "contact details are accepted only while the conversation waits";
        VISITOR_CONNECTED = "the visitor is connected";
        RULE_NOT_DUE = "the rule is not due yet";
        RULES_NOT_DUE = "the rules are not due yet";
    }
    required_field_empty {
        REQUIRED_FIELD_EMPTY = "a required field is empty";
    }
    reply_scheduled {
        REPLY_SCHEDULED = "a reply is scheduled; send or cancel it";
    }
    reply_not_scheduled {
        NO_SCHEDULED_REPLY = "no such reply is scheduled";
        REPLY_SENT = "the reply has already been sent";
    }
    reply_not_delayable {
        REPLY_NOT_DELAYABLE = "a reply in a live chat cannot be delayed";
    }
    reply_owed {
        BOT_OWES_REPLY = "a bot must reply or transfer before it resolves";
    }
    recipients_changed {
        RECIPIENTS_CHANGED = "the recipients have changed; edit the reply";
    }
    copies_need_email {
        CC_NEEDS_EMAIL = "only a reply by email can have Cc";
        BCC_NEEDS_EMAIL = "only a reply by email can have Bcc";
    }
    offer_ended {
        OFFER_EXPIRED = "the offer has expired";
        OFFER_ENDED = "the offer has ended";
    }
    already_assigned {
        ALREADY_ASSIGNED = "the conversation already has an assignee";
        ALREADY_ACCEPTED = "the conversation is already accepted";
    }
    not_accepted {
        NOT_ACCEPTED = "accept or pick the conversation first";
        MENTION_BEFORE_ACCEPTING = "accept the offer before you mention anybody";
    }
    agent_offline {
        AGENT_OFFLINE = "the agent is offline";
        AGENT_NOT_CONNECTED = "the agent is not connected";
        AGENT_NOT_ONLINE = "the agent is not online";
    }
    agent_full {
        AGENT_FULL = "the agent has too few free slots";
        AGENT_AT_QUEUE_LIMIT = "the agent has as many conversations of this queue as allowed";
    }
    agent_not_assignable {
        AGENT_DISABLED = "the agent's account is disabled";
        COLLABORATOR_AS_ASSIGNEE = "a collaborator cannot be an assignee";
        INTEGRATION_AS_ASSIGNEE = "an integration cannot be an assignee";
    }
    no_skilled_agent {
        NO_SKILLED_AGENT = "has these skills";
    }
    question_closed {
        QUESTION_CLOSED = "the question is not open";
        ACTION_NOT_WAITING = "the action no longer waits for this";
    }
    in_quick_replies {
        IN_QUICK_REPLIES = "the visitor is in the quick replies";
    }
    rule_removed {
        UNKNOWN_MACRO = "the site has no such macro";
        UNKNOWN_DELAYED_RULE = "the site has no such delayed rule";
    }
    message_removed {
        TRANSLATED_MESSAGE_REMOVED = "the translated message was removed";
        EDITED_MESSAGE_REMOVED = "a removed message cannot be edited";
    }
    cannot_split {
        CANNOT_SPLIT = "messages from a messenger, and emails in a chat, cannot be split off";
        ADDRESS_CHANGED = "the conversation's address was changed";
    }
    side_conversation {
        SIDE_KEEPS_QUEUE = "a side conversation stays in the queue of its parent; move the parent";
        TAKES_NO_LINK = "an erased conversation or a side conversation takes no link";
    }
    limit_reached {
        TOO_MANY_GUESTS = "the conversation already has 8 guests";
        TOO_MANY_FOLLOWERS = "the conversation already has 16 followers";
        TOO_MANY_LINKS = "a conversation has at most 20 links";
        TOO_MANY_SCHEDULED_REPLIES = "5 replies are already scheduled";
        TOO_MANY_EXIST = "exist: delete one";
        ARTICLES_TOO_LARGE = "the articles have 128 MiB: shorten or delete one";
        TOO_MANY_LANGUAGES = "languages; remove one";
    }
    too_many_open {
        TOO_MANY_OPEN = "open conversations; end one";
        TOO_MANY_FOLLOWED = "this connection follows too many conversations";
    }
    consent_required {
        CONSENT_REQUIRED = "of the site's consent text (consent_version)";
    }
    transcript_too_early {
        TRANSCRIPT_TOO_EARLY = "no agent has had the conversation yet";
    }
    too_many_transcripts {
        TOO_MANY_TRANSCRIPTS = "the transcript was requested too often";
    }
    email_not_set_up {
        SITE_SENDS_NO_EMAIL = "the site sends no email";
        NO_SENDER_ADDRESS = "the site sends no email; set email.sender_address";
        NO_MAIL_SERVER = "there is no mail server; connect a mailbox, or set courier.smtp_url";
        EMAIL_UNAVAILABLE = "email cannot be sent now";
    }
    customer_unreachable {
        NO_EMAIL_ADDRESS = "the customer has no email address";
        NO_EXTERNAL_ID = "the customer has no external id, so cannot sign in";
        CHANNEL_CANNOT_WRITE_FIRST = "only WhatsApp and SMS can write first";
    }
    customer_being_erased {
        CUSTOMER_BEING_ERASED = "the customer is being erased";
    }
    customer_anonymous {
        CUSTOMER_ANONYMOUS = "the customer is anonymous or is being erased";
        KEY_NEEDS_SIGN_IN = "only a signed-in customer may use a key";
    }
    customer_exists {
        CUSTOMER_EXISTS = "has this external id or verified address; merge them";
    }
    customer_changed {
        CUSTOMER_CHANGED = "the customer was merged or changed meanwhile, so it was not erased";
    }
    customer_too_large {
        CUSTOMER_TOO_LARGE = "has too many conversations";
    }
    call_in_progress {
        CALL_IN_PROGRESS = "a colleague has a call with this customer";
    }
    code_could_leak {
        CODE_COULD_LEAK =
            "the code could reach a stranger: the conversation has recipients in Cc, or an \
             address that is unchecked or was corrected";
    }
    mirrored_article {
        MIRRORED_ARTICLE = "change that page, or copy the website";
    }
    no_model {
        NO_MODEL = "no model is set";
    }
    needs_operator {
        ASSISTANT_OFF = "the operator has switched the assistant off";
        NO_PUBLIC_URL = "channels need the setting courier.public_url";
    }
    upgrade_unfinished {
        UPGRADE_UNFINISHED = "finish the upgrade with frontdesk ctl format activate";
    }
    assignee_only {
        ASSIGNEE_OR_SUPERVISOR_ONLY = "only the assignee or a supervisor may do this";
        ONLY_IN_CHARGE = "only the assigned agent or a supervisor may do this";
        ASSIGNEE_ONLY = "only the assigned agent may do this";
        ASSIGNEE_OR_GUEST_ONLY = "only the assigned agent or a guest may do this";
        CHAT_AGENT_ONLY = "only the chat's agent or a supervisor may do this";
        REMOVING_OTHERS = "only the assigned agent or a supervisor may remove others";
        NOT_INVITED = "only invited or mentioned agents may join";
    }
    supervisors_only {
        SUPERVISORS_ONLY = "only a supervisor may do this";
        PUBLIC_ARTICLE = "only a supervisor may change a public article";
        UNNAMED_PRIORITY = "an agent may set only named priorities";
    }
    outside_own_queues {
        COMPANIES_NEED_ALL_QUEUES = "only an agent of all queues may edit companies";
        CUSTOMER_PARTLY_HIDDEN = "the customer also has conversations outside your queues";
        IDENTITIES_NEED_ALL_QUEUES =
            "only an agent of all queues may merge customers, change their identities or add \
             forms to them";
        BLOCK_REACHES_OTHER_QUEUES =
            "the block would affect conversations outside your queues; ask a supervisor";
    }
    sender_unverified {
        NO_VERIFIED_MESSAGE =
            "the conversation has no verified message of this customer; ask a supervisor to \
             confirm it";
        NO_VERIFIED_MESSAGE_ASSIGNED =
            "no conversation with a verified message of the customer is assigned to you";
        NO_VERIFIED_MESSAGE_IN_QUEUES = "the customer has no verified message in your queues";
    }
    unsafe_change {
        CHANGE_COULD_LEAK =
            "this change could give a customer's data to another person; start a new \
             conversation with the other address";
        ADDRESS_MAY_BE_FOREIGN =
            "this record gets the emails of an address that may be another person's; add the \
             new address as a claim, or verify the first one";
        FIRST_ADDRESS_OWNS =
            "this conversation belongs to the owner of its first address; start a new \
             conversation with the other address";
    }
    own_review {
        OWN_REVIEW = "nobody may review their own replies";
    }
    not_own_message {
        NOT_OWN_MESSAGE = "only the author of a message may change it";
    }
    edit_too_late {
        EDIT_TOO_LATE = "the time for changing this message has passed";
    }
    message_has_left {
        MESSAGE_HAS_LEFT = "a message by email or in a messenger cannot be changed";
    }
    message_not_editable {
        MESSAGE_NOT_EDITABLE = "a question, an answer or a prepared message cannot be edited";
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_wording_hides_another() {
        for (wording, reason) in REASONS_OF_WORDINGS {
            assert_eq!(find_reason_of_rejection(wording), Some(*reason), "{wording}");
        }
    }
}
