//! The state that all steps of receiving share: budgets, the email key and the parser's threads.
//! Each step adds its methods in its own file, and `receiver` calls them in order.

use super::parsing::parsed_email::{ParsedEmail, parse_email};
use crate::CourierContext;
use crate::channels::email::outgoing::EmailKey;
use crate::shared::budgets::CourierBudgets;
use frontdesk_conversation::SenderCheck;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_desk_rpc::incoming_email::RawEmail;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;
use std::sync::Arc;
use tokio::sync::{OnceCell, Semaphore};

const MAX_PARSING_THREADS: usize = 2;

pub(crate) struct EmailReceiver {
    pub(super) context: CourierContext,
    /// The user name of the IMAP mailbox, if that is an address.
    pub(super) mailbox_address: Option<EmailAddress>,
    ordinary_budgets: CourierBudgets,
    forged_email_budgets: CourierBudgets,
    email_key: OnceCell<EmailKey>,
    parsing_places: Arc<Semaphore>,
}

impl EmailReceiver {
    pub(super) fn new(context: &CourierContext, mailbox_address: Option<EmailAddress>) -> Self {
        Self {
            context: context.clone(),
            mailbox_address,
            ordinary_budgets: CourierBudgets::new(&context.settings.limits),
            forged_email_budgets: CourierBudgets::new(&context.settings.limits),
            email_key: OnceCell::new(),
            parsing_places: Arc::new(Semaphore::new(MAX_PARSING_THREADS)),
        }
    }

    /// Emails that failed their check share no budget with others, not even that of the site.
    pub(super) fn choose_budgets(&self, email: &ParsedEmail) -> &CourierBudgets {
        match email.check {
            SenderCheck::Failed => &self.forged_email_budgets,
            _ => &self.ordinary_budgets,
        }
    }

    /// A panic of the parser ends only its thread's task.
    pub(super) async fn parse_on_thread(&self, raw: RawEmail) -> Option<ParsedEmail> {
        let place = self.parsing_places.clone().acquire_owned().await;
        let parsing = spawn_blocking(move || {
            let _place = place;
            parse_email(raw)
        });
        parsing.await.ok().flatten()
    }

    pub(super) async fn load_email_key(&self) -> Result<&EmailKey, ApiError> {
        self.email_key.get_or_try_init(|| EmailKey::load_from_store(&self.context.store)).await
    }
}
