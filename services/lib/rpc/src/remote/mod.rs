//! Clients that implement the roles' traits for other processes. They send each call to the node
//! that the placement names, and repeat it where that is safe. Calls to the courier, to queueing
//! and to routing need no tasks, so `ClusterClient` itself implements them.

mod observer;
mod presence;

pub use observer::RemoteConversationObserver;
pub use presence::RemotePresence;
