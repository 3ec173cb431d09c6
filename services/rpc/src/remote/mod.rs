//! Clients that implement the roles' traits for other processes. They send each call to the node
//! that the placement names, and repeat it where that is safe.

mod courier;
mod desk;
mod observer;
mod presence;
mod queueing;
mod routing;

pub use courier::RemoteCourier;
pub use desk::RemoteDesk;
pub use observer::RemoteConversationObserver;
pub(crate) use observer::conversation_observer_service;
pub use presence::RemotePresence;
pub(crate) use queueing::stream_queue_changes;
pub use queueing::{QueueChangesTask, RemoteQueueing};
pub use routing::RemoteRouting;
