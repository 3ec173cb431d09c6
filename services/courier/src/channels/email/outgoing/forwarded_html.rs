//! Gives the emails in a forward their formatting back. The recipient must get no words and no
//! picture that the agent has not chosen, and must load nothing.

use crate::CourierContext;
use crate::channels::email::sanitiser::build_sanitiser;
use crate::shared::event_pages::read_events;
use crate::shared::files::read_file;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::messages::markdown_to_html;
use frontdesk_conversation::opening_hours::NamedTimeZone;
use frontdesk_conversation::{
    Attachment, ConversationSummary, Event, EventBody, LinkKind, MessageOmission, quote_for_forward,
};
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_desk_rpc::checked_attachments::is_file_withheld;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Further emails are quoted as text, so that the attachments still fit.
const MAX_HTML_BYTES: usize = 200_000;

pub(super) struct ForwardedHtml {
    /// The part of the forward's Markdown that it replaces.
    quotation: String,
    html: String,
}

/// `texts` and `files` are those of the outgoing email.
pub(super) async fn load_forwarded_html(
    context: &CourierContext,
    side: &ConversationSummary,
    zone: Option<&NamedTimeZone>,
    texts: &str,
    files: &[(Attachment, Vec<u8>)],
) -> Result<Vec<ForwardedHtml>, ApiError> {
    let mut found = Vec::new();
    let mut room = MAX_HTML_BYTES;
    for original in read_forwarded_messages(context, side.id).await? {
        let EventBody::Message { text, attachments, origin: Some(origin), .. } = &original.body
        else {
            continue;
        };
        let Some(file) = origin.email.html_id else { continue };
        let quotation = quote_for_forward(&original, text, zone).trim().to_owned();
        // The HTML also has the folded history, and the end of a shortened text.
        let has_more = !origin.email.folded_text.is_empty()
            || origin.omissions.contains(&MessageOmission::TextShortened);
        if has_more || !texts.contains(&quotation) {
            continue;
        }

        let stored = match read_file(context, &side.site, file).await {
            Err(ApiError::NotFound(_)) => continue,
            Err(error) if is_file_withheld(&error) => continue,
            bytes => bytes?,
        };
        let Some(rest) = room.checked_sub(stored.len()) else { continue };
        room = rest;

        let sources = match_picture_sources(attachments, files);
        let html =
            spawn_blocking(move || keep_pictures(&String::from_utf8_lossy(&stored), sources));
        found.extend(html.await.ok().map(|html| ForwardedHtml { quotation, html }));
    }
    Ok(found)
}

async fn read_forwarded_messages(
    context: &CourierContext,
    side: ConversationId,
) -> Result<Vec<Event>, ApiError> {
    let read_after = |conversation, exclusive_start, limit| {
        let query =
            EventPageQuery::forwards(conversation, SystemRight::Delivery, exclusive_start, limit);
        read_events(context, query)
    };
    let (opening, _) = read_after(side, Seq::ZERO, 10).await?;
    let link = opening.iter().find_map(|event| {
        let EventBody::Linked(link) = &event.body else { return None };
        (link.kind == LinkKind::ForwardedFrom)
            .then(|| (link.conversation_id, link.copied_seqs.clone()))
    });

    let mut messages = Vec::new();
    if let Some((source, seqs)) = link
        && context.find_summary(source).await?.is_some()
    {
        for seq in seqs {
            messages.extend(read_after(source, Seq::new(seq.get().saturating_sub(1)), 1).await?.0);
        }
    }
    Ok(messages)
}

/// From the address of each chosen picture to that of its copy.
fn match_picture_sources(
    originals: &[Attachment],
    files: &[(Attachment, Vec<u8>)],
) -> BTreeMap<String, String> {
    let pairs = originals.iter().filter_map(|old| {
        let (copy, _) =
            files.iter().find(|(new, _)| new.name == old.name && new.size == old.size)?;
        Some((format!("cid:{}", old.id), format!("cid:{}", copy.id)))
    });
    pairs.collect()
}

fn keep_pictures(html: &str, sources: BTreeMap<String, String>) -> String {
    let mut sanitiser = build_sanitiser();
    sanitiser.attribute_filter(move |_, attribute, value| match attribute {
        "src" => sources.get(value).cloned().map(Cow::Owned),
        _ => Some(Cow::Borrowed(value)),
    });
    sanitiser.clean(html).to_string()
}

pub(super) fn forward_to_html(mut markdown: &str, emails: &[ForwardedHtml]) -> String {
    let mut page = String::new();
    for ForwardedHtml { quotation, html } in emails {
        let Some((before, after)) = markdown.split_once(quotation.as_str()) else { continue };
        let heading = quotation.lines().next().unwrap_or_default();
        page.extend([before, heading].map(markdown_to_html));
        page.extend([r#"<blockquote style="overflow:auto">"#, html.as_str(), "</blockquote>"]);
        markdown = after;
    }
    page.push_str(&markdown_to_html(markdown));
    page
}
