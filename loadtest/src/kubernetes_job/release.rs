//! Finds out what a load test must know about a release of the chart, from its pods and services.

use serde_json::Value;
use std::net::{IpAddr, SocketAddr};

#[derive(Debug, Clone)]
pub struct ChartRelease {
    /// A ready pod that runs a gateway.
    pub(super) gateway_pod: Value,
    pub(super) gateway_container: Value,
    /// Resolves to the address of each gateway.
    pub(super) gateways_url: String,
    /// Each in the form `ROLE=URL`.
    pub(super) metrics_urls: Vec<String>,
}

impl ChartRelease {
    /// `None` if no gateway is ready.
    pub(super) fn from_objects(objects: &[Value]) -> Option<Self> {
        let ready_pods = || objects.iter().filter(|object| is_ready_pod(object));
        let (gateway_pod, gateway_container) =
            ready_pods().find_map(|pod| Some((pod, find_port(pod, "clients")?.0)))?;

        Some(Self {
            gateway_pod: gateway_pod.clone(),
            gateway_container: gateway_container.clone(),
            gateways_url: objects.iter().find_map(url_of_all_gateways)?,
            metrics_urls: ready_pods().filter_map(metrics_url).collect(),
        })
    }
}

/// Empty if the value is no array.
pub(super) fn array_items(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

fn is_ready_pod(object: &Value) -> bool {
    let mut conditions = array_items(&object["status"]["conditions"]).iter();
    object["kind"] == "Pod"
        && object["metadata"]["deletionTimestamp"].is_null()
        && conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

/// The container that has the port with this name, and the port's number.
fn find_port<'a>(pod: &'a Value, name: &str) -> Option<(&'a Value, u16)> {
    array_items(&pod["spec"]["containers"]).iter().find_map(|container| {
        let port = array_items(&container["ports"]).iter().find(|port| port["name"] == name)?;
        Some((container, u16::try_from(port["containerPort"].as_u64()?).ok()?))
    })
}

fn metrics_url(pod: &Value) -> Option<String> {
    let ip: IpAddr = pod["status"]["podIP"].as_str()?.parse().ok()?;
    let (container, port) = find_port(pod, "health")?;
    // The pod's label would call a node `presence`, although it runs all roles.
    let role = container["name"].as_str()?;
    Some(format!("{role}=http://{}/metrics", SocketAddr::new(ip, port)))
}

/// `None` for every object but the headless service of the gateways.
fn url_of_all_gateways(service: &Value) -> Option<String> {
    let port = &service["spec"]["ports"][0];
    if service["spec"]["clusterIP"] != "None" || port["targetPort"] != "clients" {
        return None;
    }
    let scheme = if port["appProtocol"] == "https" { "https" } else { "http" };
    Some(format!("{scheme}://{}:{}", service["metadata"]["name"].as_str()?, port["port"]))
}
