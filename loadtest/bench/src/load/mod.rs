//! The measurements in which the harness puts live chats on a server. The harness judges each run,
//! and these modules only choose the server and the scenario, and pick figures from the result.

mod chat_work;
mod chats;
mod comparison;
mod cpu_quota;
mod generator;
mod limit;
mod overload;
mod role_limit;
mod scale_out;
mod scenario;
mod team;

pub use chats::{LoadArgs, run_load};
pub use generator::time_live_chats;
pub use limit::{LimitArgs, run_limit};
pub use scenario::LoadSize;
pub use team::{TeamArgs, run_team};
