//! The owner imports a conversation, and later its answer and its end. Its customer hears nothing.

use crate::week::calendar::{MINUTE, now, to_rfc3339};
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn import_twice(&mut self) {
        let at = to_rfc3339(now());
        self.ledger.other_replies.push(now());
        let address = format!("moved{}@customer.example", now());
        let messages = [
            json!({ "at": at, "text": "Is the old shop closed?" }),
            json!({ "at": at, "text": "It has moved.", "agent": { "name": "Kim" } }),
        ];

        for (count, outcome) in [(1, "IMPORT_OUTCOME_IMPORTED"), (2, "IMPORT_OUTCOME_UPDATED")] {
            let history = json!({
                "externalId": at, "channel": "email", "customer": { "email": address },
                "messages": &messages[..count], "resolvedAt": at,
            });
            let records = json!({ "records": [{ "conversation": history }] });
            let answer = self.api.call(&self.shop.owner, "POST /v1/records:import", records).await;
            assert_eq!(answer["results"][0]["outcome"], outcome);
            self.wait(5 * MINUTE).await;
        }
        assert_eq!(self.outside.lock().arrivals_at(&address).count(), 0);
    }
}
