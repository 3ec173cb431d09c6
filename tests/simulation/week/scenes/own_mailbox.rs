//! The shop moves its address from the operator's mail servers to its own.

use crate::week::shop::SUPPORT_ADDRESS;
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn connect_mailbox(&mut self) {
        let [imap, smtp] = [143, 25]
            .map(|port| json!({ "host": "localhost", "port": port, "encryption": "none" }));
        let request =
            json!({ "address": SUPPORT_ADDRESS, "imap": imap, "smtp": smtp, "password": "secret" });

        self.api.call(&self.shop.owner, "POST /v1/mailboxes:connect", request).await;
        self.outside.lock().has_mailbox_moved = true;

        // The mailbox learns from this email that its server checks senders.
        let test = json!({ "address": SUPPORT_ADDRESS });
        let result = self.api.call(&self.shop.owner, "POST /v1/mailboxes:test", test).await;
        assert_eq!(result, json!({}), "the test email has not come back");
    }
}
