//! Sends mail.

use crate::follow::Subject;
use crate::{CourierContext, CourierStartError};

pub(crate) struct OutgoingMailService;

impl OutgoingMailService {
    pub(crate) fn new(_: &CourierContext) -> Result<Self, CourierStartError> {
        Ok(Self)
    }
}

impl Subject for OutgoingMailService {}

impl frontdesk_rpc::OutgoingMail for OutgoingMailService {}
