//! The courier's calls for search.

use crate::calls::role_calls;
use crate::remote::RemoteCourier;

role_calls! {
    "frontdesk.internal.v1.Search", RemoteCourier;
    pub trait Search {}
}
