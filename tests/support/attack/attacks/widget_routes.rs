//! Floods the routes that need no token and make the gateway ask the desk.

use crate::attack::clients::Rejection;
use crate::attack::suite::{Attacker, Pace};
use http::Method;
use serde_json::json;

/// Each request invents a new name, so that no cache can answer it.
pub(super) async fn flood_widget_routes(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let key = &attacker.site.key;
    let get = |path: String| (client.build_request(Method::GET, &path, ""), String::new());
    let post =
        |path: &str, body: serde_json::Value| (client.build_json_request(path), body.to_string());
    let call_route = async |number: usize| {
        let invented = format!("{number:032x}");
        let (request, body) = match number % 8 {
            0 => {
                let (request, body) = get(format!("/v1/widget/{key}"));
                (request.header("origin", format!("https://shop-{number}.example")), body)
            }
            1 => get(format!("/v1/widget/pk_{invented}")),
            2 => get(format!("/v1/images/{invented}")),
            3 => {
                get(format!("/v1/sites/demo/agents/00000000-0000-7000-8000-{number:012x}/picture"))
            }
            4 => {
                let count =
                    json!({ "siteKey": key, "rule": invented, "step": "INVITATION_STEP_SHOWN" });
                post("/v1/invitations:count", count)
            }
            5 => post("/v1/passwordLinks:read", json!({ "token": invented })),
            6 => post("/v1/conversationLinks:open", json!({ "secret": invented })),
            _ => post("/v1/passwordLinks:use", json!({ "token": invented, "password": invented })),
        };
        client.call(request, body).await.map(drop)
    };
    attacker.repeat(Pace { at_once: 100, per_second: 2_000 }, call_route).await
}
