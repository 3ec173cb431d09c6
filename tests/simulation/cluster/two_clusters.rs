//! Tests that only one of two clusters writes to a journal, before and after a takeover.

use crate::cluster::engine::{SecondClusterScene, check_two_clusters};
use crate::seed_processes::{assert_seeds_pass, assert_some_seed_breaks};

const SCENE: SecondClusterScene =
    SecondClusterScene { is_first_frozen: false, checks_the_owner: true };

#[test]
fn second_cluster_writes_only_after_the_takeover() {
    assert_seeds_pass(1, |seed| check_two_clusters(seed, SCENE));
}

#[test]
fn frozen_cluster_writes_nothing_after_the_takeover() {
    let scene = SecondClusterScene { is_first_frozen: true, ..SCENE };
    assert_seeds_pass(1, |seed| check_two_clusters(seed, scene));
}

#[test]
fn epochs_alone_let_both_clusters_write() {
    let scene = SecondClusterScene { checks_the_owner: false, ..SCENE };
    assert_some_seed_breaks("P5", |seed| check_two_clusters(seed, scene));
}
