//! The requests of the messengers' platforms. `samples/KIND.txt` has one valid input on each line.

use crate::fuzz_target::{FuzzTarget, new_fuzz_target};
use frontdesk_courier::{fuzz_channel_request, list_channel_kinds};

macro_rules! targets_of_kinds {
    ($($kind:ident)*) => {
        vec![$(new_fuzz_target(
            concat!("channel-", stringify!($kind)),
            include_str!(concat!("../samples/", stringify!($kind), ".txt")).lines(),
            |input| fuzz_channel_request(stringify!($kind), input),
        )),*]
    };
}

pub(crate) fn channel_fuzz_targets() -> Vec<FuzzTarget> {
    let targets =
        targets_of_kinds!(generic instagram messenger qq telegram twilio wechat wecom whatsapp);
    assert_eq!(targets.len(), list_channel_kinds().len(), "a kind of channel has no fuzz target");
    targets
}
