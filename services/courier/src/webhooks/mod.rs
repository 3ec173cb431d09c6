//! Delivers events to webhooks.

use crate::follow::Subject;
use crate::{CourierContext, CourierStartError};

pub(crate) struct WebhookService;

impl WebhookService {
    pub(crate) fn new(_: &CourierContext) -> Result<Self, CourierStartError> {
        Ok(Self)
    }
}

impl Subject for WebhookService {}

impl frontdesk_rpc::Webhooks for WebhookService {}
