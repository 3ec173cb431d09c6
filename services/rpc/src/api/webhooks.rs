//! The courier's calls for webhooks.

use crate::calls::role_calls;
use crate::remote::RemoteCourier;

role_calls! {
    "frontdesk.internal.v1.Webhooks", RemoteCourier;
    pub trait Webhooks {}
}
