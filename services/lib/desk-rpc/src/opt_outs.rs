//! The courier's calls that carry opt-outs from one site to another. The caller has checked the
//! permission.

use frontdesk_conversation_rpc::api::courier::any_courier_route;
use frontdesk_core::ids::SiteId;
use frontdesk_proto::v1;
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

role_calls! {
    "frontdesk.internal.v1.OptOuts", ToCluster;
    pub trait OptOuts {
        /// Those of the addresses that have opted out, once for each platform or for `email`.
        async fn find_opt_outs(&site: SiteId, addresses: Vec<v1::CustomerAddress>)
            -> Vec<v1::CustomerAddress> => any_courier_route();

        /// Takes what `find_opt_outs` returns. Repeating it is harmless.
        async fn import_opt_outs(&site: SiteId, opt_outs: Vec<v1::CustomerAddress>) -> ()
            => any_courier_route();
    }
}
