//! Fetches the files of incoming messages. A file that cannot be had leaves a line in the text. A
//! slow one follows as a message of its own, so that the platform gets its answer in time.

use super::channel::Channel;
use super::store::SenderThread;
use super::{
    FILE_TOO_LARGE, Platform, PlatformError, PlatformFile, PlatformResult, unsupported_text,
};
use crate::shared::conversations::{hashed_message_id, visitor_origin};
use crate::shared::files::{FileIntake, FileNeed, NewFile, StoredFiles, max_files_of_message};
use frontdesk_conversation::content::files::file_name::clean_file_name;
use frontdesk_conversation::{
    Command, LateFile, MAX_TEXT_BYTES, MessageOmission, MessageOrigin, ReceivedMessage,
};
use frontdesk_core::ids::{ClientMsgId, VisitorId};
use frontdesk_core::limits::Resource;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::ChannelHistory;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout_at};

const LATE_FILE_TIME: Duration = Duration::from_secs(45);
const LATE_FILE_PATIENCE: Millis = Millis::from_mins(24 * 60);
const MAX_REFERENCE_BYTES: usize = 4_096;
/// Only WhatsApp's documents are larger.
const ORDINARY_FILE_BYTES: usize = 25 * 1024 * 1024;

/// Files pass through memory, so a process holds only one larger file at a time.
static LARGE_FILE_TURN: Semaphore = Semaphore::const_new(1);

#[derive(Default)]
pub(super) struct Downloads {
    pub(super) stored: StoredFiles,
    late: Vec<PlatformFile>,
    /// Lines for the text.
    rejections: Vec<String>,
}

impl Downloads {
    fn reject_file(&mut self, name: &str, reason: &str) {
        self.rejections.push(format!("[{}: {reason}]", clean_file_name(name)));
    }

    pub(super) fn to_message(
        &self,
        client_msg_id: ClientMsgId,
        text: &str,
        mut origin: MessageOrigin,
    ) -> ReceivedMessage {
        let late = self.late.iter().map(|file| format!("[{}]", clean_file_name(&file.name)));
        let lines = [text.to_owned()].into_iter().chain(late).chain(self.rejections.clone());
        let mut text = Vec::from_iter(lines).join("\n");
        let attachments = self.stored.to_attachments();
        if text.trim().is_empty() && attachments.is_empty() {
            text = unsupported_text("empty");
        }
        let text = Shortened::to_bytes(&text, MAX_TEXT_BYTES).or_tell(|_| {
            origin.omissions.insert(MessageOmission::TextShortened);
        });
        if !self.rejections.is_empty() {
            origin.omissions.insert(MessageOmission::FilesRejected);
        }
        origin.late_files = Vec::from_iter(
            self.late.iter().cloned().map(|PlatformFile { reference, name, size }| LateFile {
                reference,
                name,
                size,
            }),
        );
        let text = text.trim().into();
        ReceivedMessage {
            client_msg_id,
            text,
            attachments,
            origin,
            start: None,
            contact: None,
            company: None,
            customer_name: None,
        }
    }
}

impl Channel {
    pub(super) async fn download_files(
        &self,
        SenderThread { visitor, conversation, .. }: SenderThread,
        files: &[PlatformFile],
        max_files: usize,
        deadline: Instant,
    ) -> Downloads {
        let site = &*self.site;
        let budgets = &*self.context.budgets;
        let requester =
            site.remote_requester().with_person(visitor.as_uuid()).with_conversation(conversation);
        let intake = FileIntake { site, conversation, need: FileNeed::Required };
        let mut downloads = Downloads::default();
        for (place, file) in files.iter().enumerate() {
            if place >= max_files {
                downloads.reject_file(&file.name, "the message has too many files");
                continue;
            }
            // The file follows when the budget has recovered.
            if budgets.spend_budget(Resource::UploadBytes, &requester, 0).is_err() {
                downloads.late.push(file.clone());
                continue;
            }

            let stored = match timeout_at(deadline, self.fetch_file_in_turn(file)).await {
                Ok(Ok((fetched, _turn))) => {
                    intake.store_files(&self.context, &[fetched]).await.ok()
                }
                Ok(Err(PlatformError::Never(reason))) => {
                    downloads.reject_file(&file.name, &reason);
                    continue;
                }
                Ok(Err(_)) | Err(_) => None,
            };
            match stored {
                Some(stored) if stored.has_rejected_files => {
                    downloads.reject_file(&file.name, "the site does not accept the file")
                }
                // The bytes count once they are stored, so a failing store uses up no budget.
                Some(stored) => {
                    let bytes = stored.records.iter().map(|one| u64::from(one.size_bytes)).sum();
                    budgets.spend_budget_afterwards(Resource::UploadBytes, &requester, bytes);
                    downloads.stored.records.extend(stored.records);
                }
                None => downloads.late.push(file.clone()),
            }
        }
        downloads
    }

    async fn fetch_file_in_turn(
        &self,
        file: &PlatformFile,
    ) -> PlatformResult<(NewFile, Option<SemaphorePermit<'static>>)> {
        let max_bytes = self.context.settings.channel_file_max_bytes;
        match self.fetch_file(file, max_bytes.min(ORDINARY_FILE_BYTES)).await {
            Err(PlatformError::Never(reason))
                if reason == FILE_TOO_LARGE && max_bytes > ORDINARY_FILE_BYTES =>
            {
                let turn = LARGE_FILE_TURN.acquire().await.ok();
                Ok((self.fetch_file(file, max_bytes).await?, turn))
            }
            fetched => Ok((fetched?, None)),
        }
    }

    async fn fetch_file(
        &self,
        file: &PlatformFile,
        max_file_bytes: usize,
    ) -> PlatformResult<NewFile> {
        if file.size > max_file_bytes as u64 {
            return Err(PlatformError::Never(FILE_TOO_LARGE.into()));
        } else if file.reference.len() + file.name.len() > MAX_REFERENCE_BYTES {
            return Err(PlatformError::Never("the address is too long".into()));
        }

        let fetch = |platform: Platform| async move {
            self.adapter.fetch_file(&Platform { max_file_bytes, ..platform }, file).await
        };
        let answer = self.call_platform(fetch).await?;
        let mut parameters = answer.header("content-disposition").split(';');
        let told =
            parameters.find_map(|one| one.trim().strip_prefix("filename=")).unwrap_or_default();
        let name = if file.name.is_empty() { told.trim_matches('"') } else { &file.name };
        let mut fetched = NewFile::examine(name, answer.body.clone());
        // The site's list of accepted files looks at the ending.
        if !fetched.name.contains('.') {
            let ending = match fetched.media_type {
                "image/jpeg" => "jpg",
                "audio/mpeg" => "mp3",
                text if text.starts_with("text/") => "txt",
                other => other.rsplit('/').next().filter(|end| end.len() <= 4).unwrap_or("bin"),
            };
            fetched.name = clean_file_name(&format!("{}.{ending}", fetched.name));
        }
        Ok(fetched)
    }

    /// Returns the time of the next attempt, if a file is still missing.
    pub(super) async fn fetch_late_files(
        &self,
        history: &ChannelHistory,
    ) -> Result<Option<Timestamp>, ApiError> {
        let deadline = Instant::now() + LATE_FILE_TIME;
        let mut next_attempt = None;
        for (event, origin) in Vec::from_iter(history.received_messages()) {
            let id = hashed_message_id("files", &[origin.external_id.as_bytes()]);
            if origin.late_files.is_empty() || history.find_event(&id).is_some() {
                continue;
            }

            let files =
                Vec::from_iter(origin.late_files.iter().cloned().map(
                    |LateFile { reference, name, size }| PlatformFile { reference, name, size },
                ));
            let visitor = VisitorId::from_uuid(event.by.id);
            let conversation = event.conversation;
            let thread = SenderThread { visitor, conversation, earlier: None };
            let mut downloads =
                self.download_files(thread, &files, max_files_of_message(), deadline).await;
            let now = self.context.clock.now();
            let summary = self.context.find_summary(conversation).await?;
            if summary.is_none_or(|summary| summary.is_message_removed(event.seq)) {
                continue;
            } else if !downloads.late.is_empty() && now.since(event.at) < LATE_FILE_PATIENCE {
                let pause = now.since(event.at).clamp(Millis::from_secs(1), Millis::from_mins(10));
                next_attempt = Some(now + pause);
                continue;
            }

            for file in std::mem::take(&mut downloads.late) {
                downloads.reject_file(&file.name, "the platform does not deliver the file");
            }

            let origin =
                MessageOrigin { files_of_seq: Some(event.seq), ..origin.without_content() };
            let mut received = downloads.to_message(id, "", origin);
            received.company = self.context.find_company_facts(&self.site, visitor, None).await?;
            let command = Command::ReceiveMessage(received.into());
            let author = visitor_origin(&self.site.id, visitor, "");
            self.context.append_message(conversation, author, command, &downloads.stored).await?;
        }
        Ok(next_attempt)
    }
}
