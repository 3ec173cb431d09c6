//! P13: a broken connection tells an administrator, and a working one raises no alarm.

use crate::week::api::items_of;
use crate::week::outside::Outage;
use crate::week::shop::OWNER_ADDRESS;
use crate::week::week_run::Week;

pub(crate) const SILENT_OUTAGE: &str = "P13: Health does not show a broken connection";

impl Week {
    pub(super) async fn check_health(&self) {
        self.panics.assert_no_other_task_failed();

        let health = self.api.get(&self.shop.owner, "/v1/health").await;
        let (actions, others): (Vec<_>, Vec<_>) = items_of(&health["entries"])
            .iter()
            .filter(|entry| entry["state"] == "broken")
            .partition(|entry| entry["kind"] == "action");
        if actions.is_empty() != self.outside.lock().unchangeable_orders.is_empty() {
            self.ledger.fail("P13: Health is wrong about an action", &health.to_string());
        }

        let mut broken = others.into_iter();
        let Some(outage) = self.outside.lock().outage else {
            // A flood is real, and WhatsApp counts as broken until the next reply has arrived.
            for entry in
                broken.filter(|entry| entry["kind"] != "flood" && entry["name"] != "whatsapp")
            {
                self.ledger.fail("P13: Health shows a working part as broken", &entry.to_string());
            }
            return;
        };

        let (field, value) = match outage {
            Outage::MailServer => ("kind", "mail_server"),
            Outage::Mailbox => ("kind", "mailbox"),
            Outage::UnpaidWhatsApp => ("name", "whatsapp"),
            Outage::Telegram => ("name", "telegram"),
            Outage::Model => ("kind", "model"),
        };
        if !broken.any(|entry| entry[field] == value) {
            self.ledger.fail(SILENT_OUTAGE, &format!("{value} in {health}"));
        }
        self.check_notices(outage);
    }

    fn check_notices(&self, outage: Outage) {
        let outside = self.outside.lock();
        let since = outside.outage_began_at;
        let mut pushes = outside.pushes.iter().filter(|push| push.address == OWNER_ADDRESS);
        let has_push = pushes.any(|push| push.at >= since && push.topic.is_nil());
        let has_email = outside.arrivals_at(OWNER_ADDRESS).any(|email| email.at >= since);

        if !has_push || !has_email && outage != Outage::MailServer {
            let details = format!("{outage:?}, push: {has_push}, email: {has_email}");
            self.ledger.fail("P13: the administrator is not told of an outage", &details);
        }
    }
}
