//! Answers to questions, and macros. The conversation's owner carries out all actions.

use super::agent_lookup;
use super::conversation_editor::ConversationEditor;
use super::execution::{RequestExecution, RequestResult};
use super::request_scopes::address_change_by_link_error;
use super::submission::{share_after, submit_for_sent};
use crate::identity::session_basis::ConversationScope;
use crate::identity::visitor_blocks::check_visitor_not_blocked;
use crate::live::client::ConnectedClient;
use crate::live::delivery::history_budget::read_page_within_budget;
use crate::live::frames::codec::history_event_to_push;
use frontdesk_conversation::automation::rules::{AnswerInput, PERSON_CHOICE, Rule};
use frontdesk_conversation::content::localized_text::LocalizedText;
use frontdesk_conversation::content::text::fold_words;
use frontdesk_conversation::{CONFIRMATION_QUESTION, Command, ConversationSummary};
use frontdesk_conversation_proto::answer_input_from_proto;
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::{ClientMsgId, ConversationId, Seq, VisitorId};
use frontdesk_core::rejection;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1::{self, event::Body, server_frame::Frame};
use frontdesk_rpc::{ApiError, with_deadline};
use std::sync::Arc;
use std::time::Duration;

const NAME_DEADLINE: Duration = Duration::from_secs(1);
/// With its bytes, this keeps a list within one reply.
const MAX_LISTED_MACROS: usize = 256;
const MAX_LISTED_BYTES: usize = 700_000;
const MAX_QUERY_BYTES: usize = 200;
const MAX_FAVOURITES: usize = 50;

pub(super) fn send_answer(
    client: &Arc<ConnectedClient>,
    r: &v1::SendMessage,
    answer: &v1::Answer,
) -> RequestResult {
    if !r.attachment_ids.is_empty() {
        return Err(ApiError::InvalidArgument("an answer cannot have attachments".into()));
    }

    let client_msg_id = ClientMsgId::from_client(&r.client_msg_id)?;
    let previous_message = Some(r.previous_client_msg_id.as_str()).filter(|id| !id.is_empty());
    let id = r.conversation_id.parse()?;
    let answer = answer_input_from_proto(answer);
    let command = Command::Answer {
        client_msg_id: client_msg_id.clone(),
        answer: answer.clone(),
        previous_message: previous_message.map(str::parse).transpose()?,
    };
    let may_change_address = client.basis.conversation_scope() == ConversationScope::Any;
    if may_change_address && answer.comment.is_empty() {
        let sent = submit_for_sent(client, id, client_msg_id, command);
        return Ok(RequestExecution::Concurrent(sent));
    }

    let client = client.clone();
    // Later requests must not overtake the answer while it is checked.
    Ok(RequestExecution::ordered_start(async move {
        // A comment can reopen a resolved conversation.
        if !answer.comment.is_empty() {
            check_visitor_not_blocked(&client.shared, client.principal(), id).await?;
        }
        if !may_change_address {
            check_answer_through_link(&client, id, &answer).await?;
        }
        Ok(submit_for_sent(&client, id, client_msg_id, command))
    }))
}

/// The answer to an email question becomes the address, which a link must not change.
async fn check_answer_through_link(
    client: &ConnectedClient,
    id: ConversationId,
    answer: &AnswerInput,
) -> Result<(), ApiError> {
    let ask = load_question(client, id, answer.ask_seq).await?;
    // The link may be months old, or forwarded.
    if ask.question == CONFIRMATION_QUESTION && &*answer.value != PERSON_CHOICE {
        return Err(ApiError::Forbidden("sign in to the website to confirm an action".into()));
    }
    if ask.kind() != v1::QuestionKind::Email {
        return Ok(());
    }

    let summary = client.load_conversation_summary(id).await?;
    match &summary.email_address {
        Some(address) if address.eq_ignore_ascii_case(answer.value.trim()) => Ok(()),
        _ => Err(address_change_by_link_error()),
    }
}

/// Fails if the event does not exist yet, because it could later become an email question.
async fn load_question(
    client: &ConnectedClient,
    conversation: ConversationId,
    ask_seq: Seq,
) -> Result<Box<v1::Ask>, ApiError> {
    let query = EventPageQuery::single_event(conversation, client.principal(), ask_seq);
    let page = read_page_within_budget(&client.shared, &client.requester, query).await?;
    let entry = page.events.first().filter(|entry| entry.seq == ask_seq);
    let push = entry.map(history_event_to_push).transpose()?;
    let ask = match push.and_then(|push| push.event?.body) {
        Some(Body::Message(message)) => message.ask,
        _ => None,
    };
    ask.ok_or_else(|| ApiError::InvalidState(rejection::QUESTION_CLOSED.into()))
}

pub(super) fn run_macro(client: &Arc<ConnectedClient>, r: v1::RunMacro) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let client_msg_id = ClientMsgId::from_client(&r.client_msg_id)?;
    let mut command = Command::RunMacro {
        client_msg_id: client_msg_id.clone(),
        name: r.name.into(),
        seen_seq: (r.seen_seq != 0).then_some(Seq::new(r.seen_seq)),
    };
    let id = r.conversation_id.parse()?;
    let seen_until = r.seen_merged_until.as_ref().and_then(timestamp_from_proto);

    let client = client.clone();
    Ok(RequestExecution::ordered_start(async move {
        let Some(mut group) = ConversationEditor::of_client(&client).find_group(id).await? else {
            return Ok(submit_for_sent(&client, id, client_msg_id, command));
        };
        group.prepare_command(&mut command, seen_until).await?;
        Ok(share_after(submit_for_sent(&client, id, client_msg_id, command), group))
    }))
}

pub(super) fn list_macros(client: &Arc<ConnectedClient>, r: &v1::ListMacros) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let client = client.clone();
    let id: ConversationId = r.conversation_id.parse()?;
    if r.query.len() > MAX_QUERY_BYTES {
        return Err(ApiError::invalid_field("query", "has at most 200 bytes"));
    }
    if r.favourites.len() > MAX_FAVOURITES {
        return Err(ApiError::invalid_field("favourites", "has at most 50 names"));
    }

    let request = r.clone();
    // In order, because the list may be large: only one is built at a time.
    Ok(RequestExecution::ordered(async move {
        let mut summary = client.load_conversation_summary(id).await?;
        if let Some(name) = find_corrected_name(&client, &summary).await {
            summary.ticket.corrected_name = Some(name.into());
        }
        let site = agent_lookup::load_own_site(&client).await?;
        let agent_name = client.principal().name.clone();
        let all = build_macro_list(site.rules.macros(), &summary, &agent_name);
        if !all.partial {
            return Ok(Some(Frame::MacroList(all)));
        }

        // Searching megabytes of text would hold up the messages of other clients.
        let search = frontdesk_runtime::tasks::spawn_blocking(move || {
            let ranked = rank_macros(site.rules.macros(), &request, &summary.language);
            build_macro_list(ranked.into_iter(), &summary, &agent_name)
        });
        let found = search.await.map_err(|error| ApiError::Internal(error.to_string()))?;
        Ok(Some(Frame::MacroList(v1::MacroList { partial: true, ..found })))
    }))
}

/// While no desk answers, the texts have the name that the conversation knows.
async fn find_corrected_name(
    client: &ConnectedClient,
    summary: &ConversationSummary,
) -> Option<String> {
    // A forged email must not tell a limited agent the name of a hidden record.
    if client.principal().is_limited() && summary.reader_history.lacks_verified_message {
        return None;
    }
    let visitor = VisitorId::from_uuid(summary.visitor.id);
    let call = client.shared.deps.visitor_data.find_corrected_name(&summary.site, visitor);
    with_deadline(NAME_DEADLINE, "desk", call).await.ok().flatten()
}

/// The others follow the matches, because a client may match in more ways, such as by pinyin.
fn rank_macros<'a>(
    macros: impl Iterator<Item = &'a Rule>,
    request: &v1::ListMacros,
    language: &str,
) -> Vec<&'a Rule> {
    let query = fold_words(request.query.trim());
    let mut macros = Vec::from_iter(macros);
    macros.sort_by_cached_key(|rule| !request.favourites.iter().any(|name| **name == *rule.name));

    let (mut found, others): (Vec<&Rule>, Vec<&Rule>) =
        macros.into_iter().partition(|rule| fold_words(&rule.name).contains(&query));
    // "refund" must be found although hundreds of longer names contain it.
    found.sort_by_cached_key(|rule| fold_words(&rule.name) != query);

    let mut rest = Vec::new();
    for rule in others {
        let has_query =
            |texts: &LocalizedText| fold_words(&texts.text_for_language(language)).contains(&query);
        if found.len() < MAX_LISTED_MACROS && rule.message_texts().any(has_query) {
            found.push(rule);
        } else {
            rest.push(rule);
        }
    }
    found.extend(rest);
    found
}

/// A text is whole or missing, because the composer inserts what it gets.
fn build_macro_list<'a>(
    rules: impl Iterator<Item = &'a Rule>,
    summary: &ConversationSummary,
    agent_name: &str,
) -> v1::MacroList {
    let mut list = v1::MacroList::default();
    let mut bytes = 0;
    for rule in rules {
        let text = rule.message_text(&summary.language, |text| {
            summary.fill_placeholders(text, Some(agent_name))
        });
        bytes += text.len();
        if list.macros.len() == MAX_LISTED_MACROS || bytes > MAX_LISTED_BYTES {
            list.partial = true;
            break;
        }
        let actions = rule.actions.iter().map(|action| action.action_kind().as_str().to_owned());
        list.macros.push(v1::Macro {
            name: rule.name.to_string(),
            text,
            actions: actions.collect(),
        });
    }
    list
}
