//! The owner enters the shop's website. Its page must stay current through crashes and restarts.

use crate::week::api::{items_of, text_of};
use crate::week::calendar::{DAY, now};
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn add_website(&self) {
        let website = json!({ "url": "about.shop.example" });
        self.api.call(&self.shop.owner, "POST /v1/websites:crawl", website).await;
    }

    /// The page's title is the time of its request.
    pub(super) async fn check_website(&self) {
        let list = self.api.get(&self.shop.owner, "/v1/articles?includeSources=true").await;
        let source = items_of(&list["articles"]).iter().find(|one| one["sourceUrl"].is_string());

        let title = text_of(&source.expect("the page is no source")["texts"][0]["title"]);
        let read_at: u64 = title.parse().expect("the title is no time");
        assert!(now() - read_at < DAY, "the daily crawl has stopped");
    }
}
