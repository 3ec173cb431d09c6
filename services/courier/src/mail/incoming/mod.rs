//! Receives mail.

use crate::follow::Subject;
use crate::{CourierContext, CourierStartError};

pub(crate) struct IncomingMailService;

impl IncomingMailService {
    pub(crate) fn new(_: &CourierContext) -> Result<Self, CourierStartError> {
        Ok(Self)
    }
}

impl Subject for IncomingMailService {}

impl frontdesk_rpc::IncomingMail for IncomingMailService {}
