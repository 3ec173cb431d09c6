//! Checks that an export of the site has every question, whatever has happened to its conversation.

use crate::week::api::text_of;
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(crate) async fn check_export(&self) {
        let mut request = json!({ "kind": "RECORD_KIND_CONVERSATIONS" });
        let mut exported = String::new();
        loop {
            let page =
                self.api.call(&self.shop.owner, "POST /v1/records:export", request.clone()).await;
            exported.push_str(&page.to_string());
            match text_of(&page["nextPageToken"]) {
                "" => break,
                token => request["pageToken"] = token.into(),
            }
        }

        for question in &self.ledger.questions {
            if self.find_thread(question).is_some() && !exported.contains(&question.mark) {
                self.fail_question(question, "the export of the site lacks a question");
            }
        }
    }
}
