//! The desk's tables, the search index and uploaded files on PostgreSQL, and the move of a data folder
//! into it.

mod attachments;
mod data_move;
mod desk;
mod desk_location;
mod fair_pool;
mod search_index;
mod start_rehearsal;

pub use attachments::PostgresAttachments;
pub use data_move::{DataMove, MoveError, MovedPart, check_move_targets};
pub use desk::DESK_CONNECTIONS;
pub use desk_location::{check_desk_location, desk_has_sites};
pub use start_rehearsal::{rehearse_connections, rehearse_desk_start, rehearse_journal_start};
