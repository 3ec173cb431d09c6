//! The state of the layer that serves pages.

use super::demo_order_book::DemoOrders;
use super::image_cache::ImageCache;
use super::widget_document_cache::WidgetDocumentCache;
use crate::live::transports::TransportState;
use derive_more::Deref;
use parking_lot::Mutex;
use std::sync::Arc;

#[derive(Deref)]
pub(crate) struct PagesState {
    #[deref(forward)]
    pub(crate) transports: Arc<TransportState>,
    pub(super) images: ImageCache,
    pub(super) widget_documents: WidgetDocumentCache,
    pub(super) demo_orders: Mutex<DemoOrders>,
}

impl PagesState {
    pub(crate) fn new(transports: Arc<TransportState>) -> Arc<Self> {
        let images = ImageCache::new(transports.deps.desk.change_feed());
        Arc::new(Self {
            transports,
            images,
            widget_documents: WidgetDocumentCache::default(),
            demo_orders: Mutex::default(),
        })
    }
}
