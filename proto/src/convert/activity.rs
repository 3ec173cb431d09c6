//! Activities, in both directions. On the wire, the audience stands beside the activity.

use super::enums::WireEnum as _;
use super::event::parse_field;
use super::{ConvertError, string_map_from_proto, string_map_to_proto};
use crate::v1;
use frontdesk_core::conversation::Activity;
use frontdesk_core::principal::Audience;

pub(super) fn activity_to_proto(activity: &Activity) -> v1::Activity {
    v1::Activity {
        id: activity.id.as_str().to_owned(),
        kind: activity.kind.to_string(),
        data: string_map_to_proto(&activity.data),
        text: activity.text.to_string(),
    }
}

pub(super) fn activity_from_proto(
    audience: v1::Audience,
    activity: v1::Activity,
) -> Result<Box<Activity>, ConvertError> {
    Ok(Box::new(Activity {
        id: parse_field(&activity.id, "activity.id")?,
        kind: activity.kind.into(),
        audience: Audience::from_proto(audience).unwrap_or(Audience::Internal),
        data: string_map_from_proto(activity.data),
        text: activity.text.into(),
    }))
}
