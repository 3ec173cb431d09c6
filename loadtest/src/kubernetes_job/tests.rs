//! Tests the objects of a load test against the pods and services of a made-up release.

use super::release::array_items;
use super::{ChartRelease, JobObjects, JobPlan};
use serde_json::{Value, json};

fn pod_with_port(name: &str, port_name: &str, ready: &str) -> Value {
    let ports = json!([
        {"name": port_name, "containerPort": 8080},
        {"name": "health", "containerPort": 9090},
    ]);
    json!({
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {"containers": [{"name": "mesh"}, {"name": name, "image": "frontdesk:7", "ports": ports}]},
        "status": {"podIP": "fd00::7", "conditions": [{"type": "Ready", "status": ready}]},
    })
}

fn release_objects() -> Vec<Value> {
    let service = |name: &str, cluster_ip: &str| {
        let ports = json!([{"port": 8080, "targetPort": "clients"}]);
        json!({"metadata": {"name": name}, "spec": {"clusterIP": cluster_ip, "ports": ports}})
    };
    vec![
        service("chat-gateway", "10.0.0.1"),
        service("chat-gateway-pods", "None"),
        pod_with_port("desk", "peers", "True"),
        pod_with_port("starting", "clients", "False"),
        pod_with_port("serving", "clients", "True"),
    ]
}

fn build_objects(plan: &JobPlan) -> Vec<Value> {
    let release = ChartRelease::from_objects(&release_objects()).unwrap();
    array_items(&JobObjects::new(plan, &release).build_list("the-pass")["items"]).to_vec()
}

fn has_argument(job: &Value, argument: &str) -> bool {
    let container = &job["spec"]["template"]["spec"]["containers"][0];
    array_items(&container["args"]).contains(&json!(argument))
}

#[test]
fn release_needs_a_ready_gateway() {
    let mut objects = release_objects();

    let release = ChartRelease::from_objects(&objects).unwrap();
    objects.pop();

    assert_eq!(release.gateway_pod["metadata"]["name"], "serving");
    assert_eq!(release.gateway_container["image"], "frontdesk:7");
    assert!(ChartRelease::from_objects(&objects).is_none());
}

#[test]
fn small_test_is_one_job_that_reaches_every_gateway() {
    let objects = build_objects(&JobPlan { worker_count: 1, ..JobPlan::default() });

    let [secret, _policy, job] = &objects[..] else { panic!("{objects:?}") };
    assert!(has_argument(job, "--target=http://chat-gateway-pods:8080"), "{job}");
    assert!(has_argument(job, "--each-address"), "{job}");
    assert_eq!(secret["stringData"]["pass"], "the-pass");
    assert!(!job.to_string().contains("the-pass"), "readers of Jobs must not get the pass");
}

#[test]
fn workers_find_the_coordinator_and_stay_for_all_steps_of_a_search() {
    let target = Some("https://chat.example".to_owned());
    let plan = JobPlan { worker_count: 3, finds_limit: true, target, ..JobPlan::default() };

    let objects = build_objects(&plan);

    let [_secret, policy, service, workers, job] = &objects[..] else { panic!("{objects:?}") };
    let selects = |selector: &Value, job: &Value| {
        let labels = &job["spec"]["template"]["metadata"]["labels"];
        selector.as_object().unwrap().iter().all(|(key, value)| labels[key] == *value)
    };
    let service_selector = &service["spec"]["selector"];
    let policy_selector = &policy["spec"]["podSelector"]["matchLabels"];
    assert!(selects(service_selector, job) && !selects(service_selector, workers));
    assert!(selects(policy_selector, job) && selects(policy_selector, workers));
    assert_eq!(workers["spec"]["parallelism"], 3);
    assert!(has_argument(workers, "--repeat"), "{workers}");
    assert!(has_argument(job, "--listen=[::]:7000"), "{job}");
    assert!(has_argument(job, "--server-metrics=desk=http://[fd00::7]:9090/metrics"), "{job}");
    assert!(!has_argument(job, "--each-address"), "a load balancer has its own addresses");
}
