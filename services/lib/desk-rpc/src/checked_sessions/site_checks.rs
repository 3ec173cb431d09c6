//! Keeps the checks of those sites that have one in memory, and loads them when they change. A message
//! must not wait for the desk, so the last known checks apply while it is away.
//!
//! The platform's check applies to all sites. It comes second, so that a seller's receiver cannot write
//! into a message what the platform forbids.

use crate::desk::{Desk, find_platform};
use frontdesk_conversation::content::payment_cards::MaskCardNumbers as _;
use frontdesk_conversation::message_check::MessageRules;
use frontdesk_conversation::{Command, CommandEnvelope};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::Audience;
use frontdesk_desk_core::integrations::webhooks::WebhookConfig;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangedSites, KnownCopy, LoadedCopies, SiteCopies};
use std::collections::VecDeque;
use std::sync::Arc;

pub(super) struct SiteCheck {
    /// The site, or the platform.
    pub(super) owner: SiteId,
    rules: MessageRules,
    pub(super) webhook: Option<WebhookConfig>,
    checks_customers: bool,
    keeps_card_numbers: bool,
}

impl SiteCheck {
    fn of_site(site: &SiteConfig) -> Option<Arc<Self>> {
        let checks_customers = site.checks_messages_of(Audience::Public);
        if !checks_customers && !site.checks_messages_of(Audience::Internal) {
            return None;
        }
        Some(Arc::new(Self {
            owner: site.id.clone(),
            rules: MessageRules::new(&site.message_checks),
            webhook: site.active_before_send_webhook().cloned(),
            checks_customers,
            keeps_card_numbers: site.privacy.keep_card_numbers,
        }))
    }

    /// Returns whether the receiver must see the command too. An `Err` explains a rejection.
    pub(super) fn apply_rules(&self, envelope: &mut CommandEnvelope) -> Result<bool, String> {
        // The staff would otherwise watch a phone number being typed, up to its last digit.
        if let Command::Typing { text, .. } = &mut envelope.command
            && self.checks_customers
        {
            *text = None;
        }
        // The owner does this too, but only after the receiver has seen the texts.
        if !self.keeps_card_numbers {
            envelope.mask_card_numbers();
        }

        let Some(message) = envelope.find_message_to_check() else { return Ok(false) };
        envelope.apply_verdict(self.rules.judge(&message))?;
        Ok(self.webhook.as_ref().is_some_and(|webhook| webhook.from.include(message.side())))
    }
}

/// The checks that a message has still to pass, in their order.
pub(super) type CheckChain = VecDeque<Arc<SiteCheck>>;

pub(super) struct SiteChecks {
    desk: Arc<dyn Desk>,
    platform: SiteId,
    by_site: Arc<SiteCopies<Arc<SiteCheck>>>,
}

impl SiteChecks {
    pub(super) fn new(desk: Arc<dyn Desk>) -> Self {
        Self { desk, platform: SiteId::platform(), by_site: Arc::new(SiteCopies::not_loaded()) }
    }

    /// `None` if this process has not loaded them yet.
    pub(super) fn find_known(&self, site: &SiteId) -> Option<CheckChain> {
        let mut owners = [Some(site), None];
        if frontdesk_rpc::is_format_active(DataFormat::SECOND) {
            owners[1] = Some(&self.platform);
        }

        let mut chain = CheckChain::new();
        for owner in owners.into_iter().flatten() {
            match self.by_site.find_or_request(owner) {
                KnownCopy::NotLoaded => return None,
                KnownCopy::Absent => {}
                KnownCopy::Present(check) => chain.push_back(check),
            }
        }
        Some(chain)
    }

    /// For a command that comes before the first load. One without words needs no settings.
    pub(super) async fn load_for_command(
        &self,
        site: &SiteId,
        envelope: &mut CommandEnvelope,
    ) -> Result<CheckChain, ApiError> {
        let is_draft = matches!(envelope.command, Command::Typing { text: Some(_), .. });
        if !is_draft && envelope.find_message_to_check().is_none() {
            return Ok(CheckChain::new());
        }

        let configs = [self.desk.find_site_config(site).await?, find_platform(&*self.desk).await?];
        Ok(configs.iter().flatten().filter_map(|config| SiteCheck::of_site(config)).collect())
    }

    /// Runs until it is aborted.
    pub(super) async fn follow(self: Arc<Self>) {
        let mut loader = self.by_site.begin_loading(self.desk.change_feed());
        loop {
            loader.load_next(|changed| self.load_checks(changed)).await;
        }
    }

    async fn load_checks(
        &self,
        changed: ChangedSites,
    ) -> Result<LoadedCopies<Arc<SiteCheck>>, ApiError> {
        let sites = self.desk.load_changed_sites(&changed).await?;
        Ok(sites.iter().map(|site| (site.id.clone(), SiteCheck::of_site(site))).collect())
    }
}
