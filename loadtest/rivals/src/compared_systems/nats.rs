//! Starts one NATS server whose JetStream syncs every write to disk.

use super::go_server::start_go_server;
use super::{
    ComparedSystemError, ProgramLocations, SystemMeasurement, create_data_folder, find_free_port,
    measure_and_stop_servers,
};
use crate::adapters::NatsAdapter;
use crate::load_driver::ComparisonLoad;
use serde_json::json;

pub(super) async fn measure_jetstream(
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let folder = create_data_folder(locations)?;
    let port = find_free_port()?;
    let settings = json!({
        // The plain TCP port is not used. With -1, NATS chooses a free one.
        "host": "127.0.0.1",
        "port": -1,
        "log_file": folder.path().join("nats.log"),
        "websocket": { "host": "127.0.0.1", "port": port, "no_tls": true, "compression": false },
        "jetstream": { "store_dir": folder.path(), "sync_interval": "always" },
    });
    let program = &locations.nats_server;
    let processes = vec![start_go_server("nats", program, folder.path(), &settings, port).await?];
    let adapter = NatsAdapter { port, message_bytes: load.message_bytes };
    adapter.create_streams().await?;
    measure_and_stop_servers(&adapter, load, processes).await
}
