//! Makes a message of a filtered email when an agent asks. Restoring skips filters and limits, but
//! must never make a sender more trusted.

use super::parsing::automatic_email::EmailAuthor;
use super::parsing::kept_sources::FILES_LEFT_OUT_FIELD;
use super::parsing::parsed_email::ParsedEmail;
use super::parsing::trusted_server::TrustedServer;
use super::receiver_state::EmailReceiver;
use crate::shared::conversations::hash_fields;
use crate::shared::files::FileNeed;
use frontdesk_conversation::{MessageOmission, SenderCheck};
use frontdesk_conversation_proto::verification_to_proto;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, RawEmail};
use frontdesk_proto::v1::KeptOutEmail;
use frontdesk_rpc::ApiError;

impl ParsedEmail {
    fn mark_as_restored(&mut self, id: &str) {
        self.restored_id = id.parse().ok();
        if self.headers.values_of(FILES_LEFT_OUT_FIELD).next().is_some() {
            self.omissions.insert(MessageOmission::FilesRejected);
        }

        // No rule may answer, in case the filter was right.
        if self.author != EmailAuthor::Person || self.from.is_none() {
            self.author = EmailAuthor::Machine;
        }
        if self.from.is_none() {
            self.from = format!("{}@unknown.invalid", hash_fields(&[id.as_bytes()])).parse().ok();
        }
    }
}

impl EmailReceiver {
    pub(super) async fn restore_kept_out_email(
        &self,
        site: &SiteId,
        listed: &KeptOutEmail,
        source: RawEmail,
    ) -> Result<EmailReceipt, ApiError> {
        let site = self.context.desk.find_site_config(site);
        let site = site.await?.ok_or_else(|| ApiError::NotFound("site".into()))?;
        let email = self.parse_on_thread(source).await;
        let mut email =
            email.ok_or_else(|| ApiError::Internal("cannot parse a kept email".into()))?;

        // The source has lost its signatures, and the listed conversation verifies nobody.
        let answered = Vec::from_iter(listed.conversation_id.parse().ok());
        let threads = self.load_threads(answered).await?;
        let was_verified =
            listed.verification == verification_to_proto(SenderCheck::Verified.verification());
        let server = was_verified.then_some(TrustedServer::AS_ON_ARRIVAL);
        email.identify_sender(&site.email, &threads, server.as_ref());
        email.mark_as_restored(&listed.id);

        Ok(self.receive_from_sender(&site, &email, threads, FileNeed::Required).await?)
    }
}
