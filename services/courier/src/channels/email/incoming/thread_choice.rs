//! Narrows the conversations to which an email refers down to those that it may enter. A stranger
//! must not be able to lead it into one in which it is filtered.

use super::personal_email::PersonalEmail;
use super::receiver_state::EmailReceiver;
use super::thread_search::FoundThread;
use frontdesk_core::ids::VisitorId;
use frontdesk_core::limits::visitor_block::WriteAttempt;
use frontdesk_rpc::ApiError;

impl EmailReceiver {
    /// Searches beyond the `known` threads only if the email continues none of them.
    pub(super) async fn list_safe_threads(
        &self,
        personal: &PersonalEmail<'_>,
        known: Vec<FoundThread>,
    ) -> Result<Vec<FoundThread>, ApiError> {
        let PersonalEmail { site, email, sender, .. } = *personal;
        let known_ids = Vec::from_iter(known.iter().map(|thread| thread.summary.id));
        let mut threads = self.drop_blocked_threads(personal, known).await?;
        if threads
            .iter()
            .any(|thread| sender.check_for_continuing(&thread.as_candidate()).is_some())
        {
            return Ok(threads);
        }

        let mut cited = self.find_unsigned_threads(&site.id, email, &email.sender_key()).await?;
        cited.retain(|thread| !known_ids.contains(&thread.summary.id));
        threads.extend(self.drop_blocked_threads(personal, cited).await?);
        Ok(threads)
    }

    async fn drop_blocked_threads(
        &self,
        personal: &PersonalEmail<'_>,
        threads: Vec<FoundThread>,
    ) -> Result<Vec<FoundThread>, ApiError> {
        let mut kept = Vec::new();
        for thread in threads {
            if !self.has_block_for_another(personal, &thread).await? {
                kept.push(thread);
            }
        }
        Ok(kept)
    }

    /// A block covers only its conversation if a forger or a person in Cc may have caused it. The
    /// reply of the address's owner then starts a new one.
    async fn has_block_for_another(
        &self,
        personal: &PersonalEmail<'_>,
        thread: &FoundThread,
    ) -> Result<bool, ApiError> {
        let summary = &thread.summary;
        let has_evidence = thread.is_signed || personal.sender.check.is_verified();
        if !(has_evidence
            && thread.has_address(personal.from)
            && summary.verified_email().is_some())
        {
            return Ok(false);
        }

        let visitor = VisitorId::from_uuid(summary.visitor.id);
        let here = WriteAttempt::of_visitor(&summary.site, visitor, Some(summary.id));
        let elsewhere = WriteAttempt::of_visitor(&summary.site, visitor, None);
        Ok(self.context.is_any_blocked(vec![here]).await?
            && !self.context.is_any_blocked(vec![elsewhere]).await?)
    }
}
