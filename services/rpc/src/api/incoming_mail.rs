//! The courier's calls for incoming mail.

use crate::calls::role_calls;
use crate::remote::RemoteCourier;

role_calls! {
    "frontdesk.internal.v1.IncomingMail", RemoteCourier;
    pub trait IncomingMail {}
}
