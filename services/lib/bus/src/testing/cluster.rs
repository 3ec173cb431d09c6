//! Starts a Redis Cluster of three masters for tests.

use super::{RedisServer, settings_with_short_timeouts, wait_until};
use crate::RedisSettings;

/// The first and last slot of each master. A cluster has 16,384 slots.
const SLOT_RANGES: [(&str, &str); 3] = [("0", "5460"), ("5461", "10922"), ("10923", "16383")];
/// Arguments of a node. A node that is silent for two seconds counts as failed.
const NODE_ARGUMENTS: &[&str] = &["--cluster-enabled", "yes", "--cluster-node-timeout", "2000"];

/// A cluster of three masters, each with a third of the slots. It has no replicas until
/// `promote_new_replica` adds one.
#[derive(Debug)]
pub(crate) struct RedisCluster {
    nodes: Vec<RedisServer>,
}

impl RedisCluster {
    /// Starts a cluster and waits until all nodes agree.
    pub(crate) fn start() -> Self {
        let nodes: Vec<_> =
            (0..3).map(|_| RedisServer::start_with_arguments(NODE_ARGUMENTS)).collect();
        for ((first, last), node) in SLOT_RANGES.into_iter().zip(&nodes) {
            node.run_command::<()>(&["CLUSTER", "ADDSLOTSRANGE", first, last])
                .expect("cannot assign slots of the new cluster");
        }
        let cluster = Self { nodes };
        cluster.nodes[1..].iter().for_each(|node| cluster.join_node(node));
        cluster.wait_until_nodes_agree();
        cluster
    }

    fn join_node(&self, node: &RedisServer) {
        let setting = self.nodes[0].run_command::<Vec<String>>(&["CONFIG", "GET", "cluster-port"]);
        let bus_port = &setting.expect("a node does not answer")[1];
        let meet = ["CLUSTER", "MEET", "127.0.0.1", &self.nodes[0].port().to_string(), bus_port];
        node.run_command::<()>(&meet).expect("a node does not answer");
    }

    fn wait_until_nodes_agree(&self) {
        let expected_line = format!("cluster_known_nodes:{}", self.nodes.len());
        wait_until("the nodes agree on the cluster state", || {
            self.nodes.iter().all(|node| {
                let info = node.run_command::<String>(&["CLUSTER", "INFO"]);
                info.is_ok_and(|info| {
                    info.contains("cluster_state:ok") && info.contains(&expected_line)
                })
            })
        });
    }

    /// Settings to connect without a login.
    pub(crate) fn settings(&self) -> RedisSettings {
        let cluster = self.nodes.iter().map(RedisServer::address).collect();
        RedisSettings { cluster, ..settings_with_short_timeouts() }
    }

    /// Lets the cluster serve its remaining slots while other nodes are down.
    pub(crate) fn allow_partial_coverage(&self) {
        let set = ["CONFIG", "SET", "cluster-require-full-coverage", "no"];
        for node in &self.nodes {
            node.run_command::<()>(&set).expect("a node does not answer");
        }
    }

    /// The node that was the first master of a key or channel.
    pub(crate) fn first_master_of_key(&mut self, key: &str) -> &mut RedisServer {
        let keyslot = ["CLUSTER", "KEYSLOT", key];
        let slot: u16 = self.nodes[0].run_command(&keyslot).expect("a node does not answer");
        let third = usize::from(slot > 5_460) + usize::from(slot > 10_922);
        &mut self.nodes[third]
    }

    /// Adds a replica of the master of a key or channel, and promotes it.
    pub(crate) fn promote_new_replica(&mut self, key: &str) {
        let master: String = self
            .first_master_of_key(key)
            .run_command(&["CLUSTER", "MYID"])
            .expect("the master does not answer");
        let replica = RedisServer::start_with_arguments(NODE_ARGUMENTS);
        self.join_node(&replica);
        self.nodes.push(replica);
        self.wait_until_nodes_agree();

        let replica = &self.nodes[self.nodes.len() - 1];
        wait_until("the replica accepts its master", || {
            replica.run_command::<()>(&["CLUSTER", "REPLICATE", &master]).is_ok()
        });
        let info = ["INFO", "replication"];
        let replica_info_contains =
            |text: &str| replica.run_command::<String>(&info).is_ok_and(|info| info.contains(text));
        wait_until("the replica has all data", || replica_info_contains("master_link_status:up"));

        // The master refuses the takeover by a replica that it does not know yet.
        let listed = format!("slave {master}");
        wait_until("the nodes know the replica", || {
            self.nodes.iter().all(|node| {
                let nodes = node.run_command::<String>(&["CLUSTER", "NODES"]);
                nodes.is_ok_and(|nodes| nodes.contains(&listed))
            })
        });
        replica.run_command::<()>(&["CLUSTER", "FAILOVER"]).expect("the replica cannot take over");
        wait_until("the replica is the master", || replica_info_contains("role:master"));
    }
}
