//! Keeps the search index and the list of customers.

use crate::follow::Subject;
use crate::{CourierContext, CourierStartError};

pub(crate) struct SearchService;

impl SearchService {
    pub(crate) fn new(_: &CourierContext) -> Result<Self, CourierStartError> {
        Ok(Self)
    }
}

impl Subject for SearchService {}

impl frontdesk_rpc::Search for SearchService {}
