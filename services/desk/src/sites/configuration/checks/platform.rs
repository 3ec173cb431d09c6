//! The platform's document has the form of a site's, but only a few of its settings apply to all
//! sites. Any other would be without effect, and probably belongs to the document of a site.

use crate::sites::configuration::documents::document_base::SETTINGS_OF_PLATFORM;
use crate::sites::configuration::problems::Problems;
use frontdesk_core::problem::Problem;
use frontdesk_desk_core::integrations::webhooks::WebhookFormat;
use frontdesk_desk_core::sites::configuration::{SiteConfig, SiteDocument};
use serde_json::json;

pub(super) fn check_platform(
    problems: &mut Problems,
    document: &SiteDocument,
    stored: &SiteConfig,
) {
    let wanted = json!(document.site);
    let stored = json!(stored);
    for (name, value) in wanted.as_object().into_iter().flatten() {
        if *value != stored[name] && !SETTINGS_OF_PLATFORM.contains(&name.as_str()) {
            let reason = format!("the platform has only {}", SETTINGS_OF_PLATFORM.join(", "));
            problems.reject(name, Problem::without_code(reason));
        }
    }

    problems.for_each("webhooks", &document.site.webhooks, |problems, webhook, _| {
        let is_for_one_site =
            !matches!(webhook.format, WebhookFormat::Events | WebhookFormat::BeforeSend);
        let reason = "the platform has only the formats events and before_send";
        problems.reject_if(is_for_one_site, "format", Problem::without_code(reason));
        let reason = "the rules of a site cannot name a webhook of the platform";
        problems.reject_if(
            webhook.only_from_rules,
            "only_from_rules",
            Problem::without_code(reason),
        );
    });
    problems.for_each("agents", &document.agents, |problems, agent, _| {
        let reason = "the platform has only the accounts of the operator's keys";
        problems.reject_if(!agent.bot, "email", Problem::without_code(reason));
    });
}
