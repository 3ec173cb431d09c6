//! An agent's list of open conversations, kept only from pushes.

use crate::week::api::{Api, items_of, text_of};
use axum::body::BodyDataStream;
use futures::StreamExt as _;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::timeout;

/// Timers and restarts go on during a comparison, so it may have to be repeated.
const MAX_COMPARISONS: usize = 15;

pub(crate) struct ListOnScreen {
    agent: String,
    batches: BodyDataStream,
    ids: BTreeSet<String>,
}

impl ListOnScreen {
    pub(crate) async fn open(api: &Api, agent: &str) -> Self {
        let list = json!({ "query": { "state": "LISTED_STATE_OPEN" }, "size": 500 });
        let frames = json!([
            { "id": 1, "hello": { "token": agent } },
            { "id": 2, "watchInbox": { "enabled": true, "lists": [list] } },
        ]);
        let batches = api.open_stream(frames).await;

        let mut list = Self { agent: agent.into(), batches, ids: BTreeSet::new() };
        list.assert_agrees_with_api(api).await;
        list
    }

    pub(crate) async fn assert_agrees_with_api(&mut self, api: &Api) {
        let mut listed = BTreeSet::<String>::new();
        for _ in 0..MAX_COMPARISONS {
            while let Ok(chunk) = timeout(Duration::from_millis(500), self.batches.next()).await {
                // A stream has a time limit.
                let Some(Ok(chunk)) = chunk else { return };
                self.apply_batches(&String::from_utf8_lossy(&chunk));
            }

            let rows = api.list_conversations(&self.agent, "state=LISTED_STATE_OPEN").await;
            listed = rows.iter().map(|row| text_of(&row["conversationId"]).to_owned()).collect();
            if listed == self.ids {
                break;
            }
        }
        assert_eq!(self.ids, listed, "P10: a pushed list differs from the API's");
    }

    fn apply_batches(&mut self, lines: &str) {
        let lines = lines.lines().map(|line| line.trim_start_matches("data:"));
        let batches: Vec<Value> = lines.flat_map(serde_json::from_str).collect();
        for frame in batches.iter().flat_map(|batch| items_of(&batch["frames"])) {
            let push = &frame["list"];
            if push["isSnapshot"] == true {
                self.ids.clear();
            }
            for id in items_of(&push["removedIds"]) {
                assert!(self.ids.remove(text_of(id)), "{id} is removed, but was never pushed");
            }
            for row in items_of(&push["rows"]) {
                self.ids.insert(text_of(&row["conversation"]["conversationId"]).to_owned());
            }
        }
    }
}
