//! Keeps each site's encoded widget document, and the origins that the desk has heard of.

use bytes::Bytes;
use frontdesk_conversation::automation::rules::PublicInvitation;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::page_origins::PageOrigin;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::widget::WidgetSettings;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use serde::Serialize;
use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::time::Instant;

/// Opening hours can change the document at any moment.
const MAX_ENCODED_AGE: Duration = Duration::from_secs(1);

/// The desk hears of an origin once in this time.
const ORIGIN_REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// Origins of a site that are reported in that time. Invented ones must not keep the desk busy.
const MAX_REPORTED_ORIGINS: usize = 16;

#[derive(Serialize)]
struct WidgetDocument<'s> {
    #[serde(flatten)]
    settings: &'s WidgetSettings,
    invitations: Vec<PublicInvitation>,
}

pub(super) struct EncodedWidgetDocument {
    source: Weak<SiteConfig>,
    encoded_at: Instant,
    pub(super) json: Bytes,
    pub(super) etag: String,
}

/// Has one entry for each site that exists.
#[derive(Default)]
pub(crate) struct WidgetDocumentCache {
    documents: Mutex<HashMap<SiteId, Arc<EncodedWidgetDocument>>>,
    reported_origins: Mutex<HashMap<SiteId, Vec<(PageOrigin, Instant)>>>,
}

impl WidgetDocumentCache {
    pub(super) fn find_or_encode(
        &self,
        site: &Arc<SiteConfig>,
        now: Timestamp,
    ) -> Result<Arc<EncodedWidgetDocument>, ApiError> {
        let cached = self.documents.lock().get(&site.id).cloned();
        if let Some(cached) = cached
            && cached.source.as_ptr() == Arc::as_ptr(site)
            && cached.encoded_at.elapsed() < MAX_ENCODED_AGE
        {
            return Ok(cached);
        }

        let invitations = site.rules.public_invitations(&site.calendars, now);
        let json = serde_json::to_vec(&WidgetDocument { settings: &site.widget, invitations })
            .map_err(|error| ApiError::Internal(error.to_string()))?;
        let encoded = Arc::new(EncodedWidgetDocument {
            source: Arc::downgrade(site),
            encoded_at: Instant::now(),
            etag: format!("\"{}\"", sha1_smol::Sha1::from(&json).digest()),
            json: json.into(),
        });
        self.documents.lock().insert(site.id.clone(), encoded.clone());
        Ok(encoded)
    }

    /// Returns whether the desk must hear of the origin now.
    pub(super) fn remember_origin_if_due(&self, site: &SiteId, origin: &PageOrigin) -> bool {
        let mut sites = self.reported_origins.lock();
        let reported = sites.entry(site.clone()).or_default();
        reported.retain(|(_, reported_at)| reported_at.elapsed() < ORIGIN_REPORT_INTERVAL);
        let is_due =
            reported.len() < MAX_REPORTED_ORIGINS && reported.iter().all(|(o, _)| o != origin);
        if is_due {
            reported.push((origin.clone(), Instant::now()));
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn few_origins_are_reported_each_minute() {
        let cache = WidgetDocumentCache::default();
        let is_due = |site: &str, n: usize| {
            let origin = PageOrigin::from_header(&format!("https://shop-{n}.example"));
            cache.remember_origin_if_due(&site.parse().unwrap(), &origin)
        };
        assert!(is_due("one", 0) && !is_due("one", 0));
        assert_eq!((1..100).filter(|n| is_due("one", *n)).count(), MAX_REPORTED_ORIGINS - 1);
        assert!(is_due("two", 0));
        tokio::time::advance(ORIGIN_REPORT_INTERVAL).await;
        assert!(is_due("one", 0));
    }
}
