//! Declares calls of `AdminService` that only supervisors may make, with one line each.

use crate::admission::peer_address::PeerAddress;
use frontdesk_core::principal::Principal;

/// The supervisor who makes a call.
pub(super) struct CallingSupervisor {
    pub(super) principal: Principal,
    pub(super) peer: PeerAddress,
}

/// Each handler is an `async fn(&ApiState, &CallingSupervisor, Request)` that returns
/// `Result<Response, ApiError>`. `async_trait` does not see into a macro, so this has the signature
/// that it would generate.
macro_rules! supervisor_calls {
    ($($method:ident($Request:ident) -> $Response:ident = $handler:path;)*) => {$(
        fn $method<'service, 'future>(
            &'service self,
            request: Request<v1::$Request>,
        ) -> futures::future::BoxFuture<'future, Result<Response<v1::$Response>, Status>>
        where
            'service: 'future,
            Self: 'future,
        {
            Box::pin(async move {
                let principal = self.authenticate_supervisor(&request).await?;
                let caller = CallingSupervisor { principal, peer: peer_of_request(&request) };
                to_grpc_response($handler(&self.shared, &caller, request.into_inner()).await)
            })
        }
    )*};
}

pub(super) use supervisor_calls;
