//! An agent writes first on WhatsApp. The reply must find that conversation, and an opt-out holds.

use crate::week::api::text_of;
use crate::week::calendar::now;
use crate::week::ledger::Channel;
use crate::week::outside::post_whatsapp_event;
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn write_first(&mut self) -> Option<()> {
        let customer = self.ledger.add_customer(Channel::WhatsApp);
        let number = self.ledger.customers[customer].address.clone();
        let route = "POST /v1/conversations";
        let request = json!({
            "kind": "FIRST_MESSAGE_KIND_MESSENGER",
            "channel": "whatsapp",
            "to": format!("+{number}"),
            "text": "Your teapot is ready.",
        });
        self.ledger.tell(customer, "gets a template");
        let started = self.api.call(&self.shop.agents[0], route, request.clone()).await;
        self.ledger.other_replies.push(now());
        self.wait(10).await;

        self.ask(customer, "Can my brother collect it?", false).await;
        let screen = self.open_last_question().await?;
        if screen.id != text_of(&started["conversationId"]) {
            self.fail_screen(&screen, "P10: the reply to a template has started a conversation");
        }

        let preference = json!({ "wa_id": number, "value": "stop" });
        post_whatsapp_event(&self.api, "user_preferences", preference).await;
        self.ledger.customers[customer].opted_out_at = Some(now());
        self.ledger.tell(customer, "opts out");
        let second = self.api.try_call(&screen.agent, route, request).await;
        if !second.is_err_and(|error| error.contains("opted out")) {
            self.fail_screen(&screen, "P11: an opt-out has not held");
        }
        self.serve(screen).await;
        Some(())
    }
}
