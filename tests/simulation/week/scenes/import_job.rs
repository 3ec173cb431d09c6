//! The owner imports from a slow Zendesk. The job must outlast crashes, and count each record once.

use crate::week::outside::IMPORT_SOURCE_COMPANIES;
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn start_import_job(&self) {
        let login =
            json!({ "source": "IMPORT_SOURCE_ZENDESK", "url": "old.example", "token": "t" });
        self.api.call(&self.shop.owner, "POST /v1/imports", json!({ "login": login })).await;
        self.wait(60).await;
    }

    pub(super) async fn check_import_job(&self) {
        self.wait(900).await;

        let list = self.api.get(&self.shop.owner, "/v1/imports").await;
        let job = &list["imports"][0];
        assert_eq!(job["state"], "IMPORT_JOB_STATE_FINISHED", "{job}");
        assert_eq!(job["counts"][0]["imported"], IMPORT_SOURCE_COMPANIES, "{job}");
    }
}
