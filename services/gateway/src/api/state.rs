//! The state of the highest layer, which every call of the API can reach.

use super::call_series::CallSeries;
use super::rule_counter::RuleCounter;
use super::site_teams::SiteTeams;
use crate::pages::PagesState;
use derive_more::Deref;
use frontdesk_desk_rpc::api_methods::ApiMethod;
use std::sync::Arc;

#[derive(Deref)]
pub(crate) struct ApiState {
    #[deref(forward)]
    pub(crate) pages: Arc<PagesState>,
    pub(crate) methods: &'static [ApiMethod],
    pub(super) rule_counter: RuleCounter,
    pub(super) site_teams: SiteTeams,
    pub(super) call_series: CallSeries,
}
