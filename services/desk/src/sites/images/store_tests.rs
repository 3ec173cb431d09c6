//! Tests the table of images on both databases.

use crate::access::accounts::store_tests::agent_id;
use crate::shared::store::TestDeskStore;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::images::{ImageId, ImageKey};
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_store::conformance::sample_data::site_id;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    image_is_kept_while_any_site_has_it,
);

async fn image_is_kept_while_any_site_has_it(desk: &mut TestDeskStore) {
    let one = site_id("one");
    let two = site_id("two");
    add_sites(desk, &["one", "two"]).await;

    let at = Timestamp::from_millis;
    let picture = ImageKey::AgentPicture(agent_id(1));
    let [first, second] = [1, 2].map(|n| ImageKey::Uploaded(ImageId(n)));
    for (site, key, byte) in [
        (&one, first, 1),
        (&two, first, 1),
        (&one, second, 2),
        (&one, picture, 3),
        (&one, picture, 4),
    ] {
        assert_eq!(desk.put_image(site, key, vec![0, byte], at(byte.into())).await, Ok(()));
    }
    assert_eq!(desk.find_image(picture).await, Ok(Some(vec![0, 4])));
    assert_eq!(desk.mark_image_used(&one, ImageId(1), at(9)).await, Ok(()));

    let listed = desk.list_uploaded_images(&one).await;
    assert_eq!(listed, Ok(vec![(ImageId(1), at(9)), (ImageId(2), at(2))]));
    for (site, found) in [(&one, Some(vec![0, 1])), (&two, None)] {
        assert_eq!(desk.remove_image(site, first).await, Ok(()));
        assert_eq!(desk.find_image(first).await, Ok(found));
    }
}
