//! The macro `role_calls!`, which declares the calls of a role that takes JSON.

/// Declares the calls that other processes make to a role:
///
/// ```text
/// role_calls! {
///     "frontdesk.internal.v1.Desk", ToDesk;
///     /// Keeps configuration and accounts.
///     pub trait Desk {
///         async fn sites() -> Vec<SiteId> => CallRoute::from_target(CallTarget::AnyNode(Desk));
///     }
/// }
/// ```
///
/// An argument written `&name: Type` is borrowed by the trait's method. The expression after `=>`
/// selects the process that receives the call. The macro generates:
/// - the trait `Desk`, whose methods return `Result<_, ApiError>`; a method that a role does not
///   implement returns `Unimplemented`;
/// - `impl Desk` for the client that implements `JsonCallSender<ToDesk>`;
/// - `<dyn Desk>::CALLS` and `<dyn Desk>::answer_call`, for the process that has the role.
macro_rules! role_calls {
    (
        $service:literal, $Destination:ident;
        $(#[$about:meta])*
        pub trait $Role:ident $(: $($Parent:path),+)? {
            $(
                $(#[$doc:meta])*
                async fn $call:ident(
                    $( $(& $borrowed:ident)? $($owned:ident)? : $Type:ty ),* $(,)?
                ) -> $Answer:ty => $route:expr;
            )*
        }
    ) => {
        $(#[$about])*
        #[async_trait::async_trait]
        #[allow(unused_variables, reason = "the default bodies use no arguments")]
        pub trait $Role: $($($Parent +)+)? Send + Sync + 'static {
            $(
                $(#[$doc])*
                async fn $call(
                    &self,
                    $( $($borrowed: &$Type)? $($owned: $Type)? ),*
                ) -> Result<$Answer, $crate::ApiError> {
                    Err($crate::ApiError::Unimplemented(stringify!($call).into()))
                }
            )*
        }

        #[allow(non_camel_case_types, reason = "each request is named after its call")]
        mod requests {
            use super::*;
            $(
                #[derive(serde::Serialize, serde::Deserialize)]
                pub(super) struct $call {
                    $( $(pub(super) $borrowed: <$Type as ToOwned>::Owned)?
                       $(pub(super) $owned: $Type)? ),*
                }
            )*
        }

        #[async_trait::async_trait]
        impl<C> $Role for C
        where
            C: $($($Parent +)+)? $crate::calls::JsonCallSender<$crate::calls::$Destination>,
        {
            $(
                async fn $call(
                    &self,
                    $( $($borrowed: &$Type)? $($owned: $Type)? ),*
                ) -> Result<$Answer, $crate::ApiError> {
                    let route = $route;
                    let request = $crate::calls::encode_json(&requests::$call {
                        $( $($borrowed: $borrowed.to_owned())? $($owned)? ),*
                    })?;
                    let method = $crate::calls::RpcMethod::json($service, stringify!($call));
                    self.send_json_call(route, method, request).await
                }
            )*
        }

        impl dyn $Role {
            pub const CALLS: &[&str] = &[$(stringify!($call)),*];
            pub(crate) const SERVICE: &str = $service;

            /// Answers a call from another process. `request` is the encoded request.
            #[allow(unused_variables, reason = "a request without arguments is empty")]
            pub async fn answer_call(
                &self,
                call: &str,
                request: &[u8],
            ) -> Result<bytes::Bytes, $crate::ApiError> {
                match call {
                    $(
                        stringify!($call) => {
                            let request: requests::$call = $crate::calls::decode_json(request)?;
                            let answer = self.$call(
                                $( $(&request.$borrowed)? $(request.$owned)? ),*
                            );
                            $crate::calls::encode_json(&answer.await?)
                        }
                    )*
                    unknown => Err($crate::ApiError::Unimplemented(unknown.into())),
                }
            }
        }
    };
}

pub(crate) use role_calls;
