//! The layer that serves the built pages, help centres, pictures, files and transcripts.

pub(crate) mod action_link;
pub(crate) mod built_pages;
mod demo_order_book;
mod demo_orders;
pub(crate) mod email_frame;
pub(crate) mod files;
pub(crate) mod help;
mod image_cache;
pub(crate) mod images;
pub(crate) mod mailbox;
pub(crate) mod mailbox_page;
pub(crate) mod plain_page;
mod state;
pub(crate) mod transcript;
pub(crate) mod unknown_paths;
pub(crate) mod unsubscribe;
pub(crate) mod widget_document;
mod widget_document_cache;

use crate::admission::route_list::RouteList;
use built_pages::serve_web_file;
use files::attachments;
pub(crate) use state::PagesState;
use std::sync::Arc;

pub(crate) fn routes(shared: Arc<PagesState>) -> RouteList {
    let for_all_origins = RouteList::traced()
        .add_get_route("/v1/widget/{key}", widget_document::serve_widget_document)
        .add_get_route("/v1/images/{image}", images::serve_image)
        .add_post_route("/v1/conversations/{id}/attachments", attachments::serve_attachment_upload)
        .add_get_route("/v1/attachments/{id}", attachments::serve_attachment_download)
        .add_get_route("/v1/conversations/{id}/transcript", transcript::serve_transcript)
        .allow_other_origins();

    let for_own_pages = RouteList::traced()
        .add_get_route("/v1/sites/{site}/agents/{agent}/picture", images::serve_agent_picture)
        .add_get_route("/v1/unsubscribe/{site}/{token}", unsubscribe::serve_unsubscribe)
        .add_post_route("/v1/unsubscribe/{site}/{token}", unsubscribe::serve_unsubscribe)
        .add_get_route(action_link::ACTION_LINK_PATH, action_link::serve_action_link)
        .add_post_route(action_link::ACTION_LINK_PATH, action_link::serve_action_link)
        .add_get_route(email_frame::EMAIL_FRAME_PATH, email_frame::serve_email_frame)
        .add_get_route("/help/", help::serve_help_page)
        .add_get_route("/help/{*path}", help::serve_help_page)
        .add_post_route("/help/{*path}", help::serve_help_vote)
        .add_get_route("/mailbox/", mailbox::serve_mailbox)
        .add_post_route("/mailbox/", mailbox::serve_mailbox_form);

    RouteList::untraced()
        .add_get_route("/", serve_web_file)
        .add_get_route("/manifest.webmanifest", serve_web_file)
        .add_get_route("/service-worker.js", serve_web_file)
        .add_get_route("/assets/{*path}", serve_web_file)
        .add_get_route("/icons/{*path}", serve_web_file)
        .add_get_route("/widget/{*path}", serve_web_file)
        .add_get_route("/call/", serve_web_file)
        .add_get_route("/call/{*path}", serve_web_file)
        .add_get_route("/portal/", serve_web_file)
        .add_get_route("/portal/{*path}", serve_web_file)
        .add_get_route("/docs/", help::handbook::serve_handbook_page)
        .add_get_route("/docs/{*path}", help::handbook::serve_handbook_page)
        .add_get_route("/demo/config.json", built_pages::serve_demo_config)
        .add_post_route("/demo/orders", demo_orders::serve_demo_orders)
        .add_get_route("/demo/", built_pages::serve_demo_file)
        .add_get_route("/demo/{*path}", built_pages::serve_demo_file)
        .merge(for_all_origins)
        .merge(for_own_pages)
        .with_state(shared)
}
