//! A collaborator and a restricted agent try to answer a question that is not theirs.

use crate::week::api::items_of;
use crate::week::ledger::Channel;
use crate::week::shop::{apply_document, sign_in_with_phone};
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn ask_outside_help(&mut self) -> Option<()> {
        let id = self.open_new_question(Channel::Email).await?.id;
        self.api.call(&self.shop.owner, "POST /v1/rooms", json!({ "name": "Team" })).await;

        for (role, may_read) in [("collaborator", true), ("restricted_agent", false)] {
            let email = format!("{role}{}@shop.example", rand::random::<u32>());
            let document = json!({ "agents": [{ "email": email, "name": "Lee", "role": role }] });
            let applied = apply_document(&self.api, &self.shop.owner, document).await;
            let token = sign_in_with_phone(&self.api, &applied["createdAccounts"][0]).await;

            for (kind, is_allowed) in [("notes", may_read), ("messages", false)] {
                let route = format!("POST /v1/conversations/{id}/{kind}");
                let answer = self.api.try_call(&token, &route, json!({ "text": "A bug" })).await;
                assert_eq!(answer.is_ok(), is_allowed, "{role} {route}: {answer:?}");
            }
            let list = self.api.get(&token, "/v1/conversations").await;
            assert!(may_read || items_of(&list["conversations"]).is_empty(), "{list}");
            let rooms = self.api.get(&token, "/v1/rooms").await;
            assert_eq!(!items_of(&rooms["rooms"]).is_empty(), may_read, "{rooms}");
        }
        Some(())
    }
}
