//! The courier's calls for outgoing mail.

use crate::calls::role_calls;
use crate::remote::RemoteCourier;

role_calls! {
    "frontdesk.internal.v1.OutgoingMail", RemoteCourier;
    pub trait OutgoingMail {}
}
