//! The only metric that names sites. The recorder never forgets a series, so it would end up with one
//! for each of thousands of sites. This list is replaced as a whole instead.

use crate::metric_catalog::{self, Metric};
use parking_lot::Mutex;

/// The length of the list.
pub const BUSIEST_SITE_COUNT: usize = 10;

static REQUESTS_BY_SITE: Mutex<Vec<(String, u64)>> = Mutex::new(Vec::new());

/// A site's name has only characters that a label takes as they are.
pub fn replace_busiest_sites(requests_by_site: Vec<(String, u64)>) {
    *REQUESTS_BY_SITE.lock() = requests_by_site;
}

pub(crate) fn append_busiest_sites(page: &mut String) {
    let Metric { name, kind, help, .. } = metric_catalog::GATEWAY_BUSIEST_SITE_REQUESTS.metric;
    let sites = REQUESTS_BY_SITE.lock();
    if !sites.is_empty() {
        *page += &format!("# HELP {name} {help}\n# TYPE {name} {kind}\n");
    }
    for (site, requests) in sites.iter() {
        *page += &format!("{name}{{site=\"{site}\"}} {requests}\n");
    }
}
