//! Fires the rules that wait for days.

use crate::follow::Subject;
use crate::{CourierContext, CourierStartError};

pub(crate) struct DelayedRuleService;

impl DelayedRuleService {
    pub(crate) fn new(_: &CourierContext) -> Result<Self, CourierStartError> {
        Ok(Self)
    }
}

impl Subject for DelayedRuleService {}
