//! The link and the declaration each work once, and a refusal stores nothing.

use super::*;
use crate::shared::store::TestDeskStore;
use crate::tests::{cheap_hash_settings, operator_author, sign_in_origin};
use crate::{DeskSettings, StandaloneDesk};
use frontdesk_desk_core::access::audit::AuditQuery;
use frontdesk_desk_store::desk::DeskDatabase;

const TOKEN: &str = "0123456789abcdef01234567";
const PASSWORD: &str = "kettle marmot violin";

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; link_works_once, declared_site_is_created_once);

async fn start_desk(store: &DeskDatabase, setup: SetupSettings) -> StandaloneDesk {
    StandaloneDesk::new(store.clone(), &DeskSettings { setup, ..cheap_hash_settings() })
        .await
        .unwrap()
}

async fn link_works_once(store: &mut TestDeskStore) {
    let desk =
        start_desk(store, SetupSettings { token: Some(TOKEN.into()), ..Default::default() }).await;
    let set_up = |call: u128, change: fn(&mut v1::SetUpSiteRequest)| {
        let mut request = v1::SetUpSiteRequest {
            token: TOKEN.into(),
            site_name: format!("Tea & Co. {call}"),
            name: "Kim".into(),
            email: "kim@shop.example".into(),
            password: PASSWORD.into(),
            ..Default::default()
        };
        change(&mut request);
        desk.setup.set_up_by_link(
            request,
            AgentId::from_uuid(uuid::Uuid::from_u128(call)),
            sign_in_origin(),
        )
    };
    assert_eq!(set_up(1, |r| r.token.clear()).await, Err(DeskError::NotFound("link")));
    assert!(set_up(1, |r| r.origin = "no address".into()).await.is_err());
    assert!(set_up(1, |r| r.password = "1234567890".into()).await.is_err());
    assert!(set_up(1, |r| r.site_name.clear()).await.is_err());
    assert!(store.list_sites().await.unwrap().is_empty());

    let (first, second) = tokio::join!(set_up(1, |_| {}), set_up(2, |_| {}));
    let (call, won, lost) = if first.is_ok() { (1, first, second) } else { (2, second, first) };
    assert_eq!(lost, Err(DeskError::NotFound("link")));
    assert_eq!(set_up(call, |_| {}).await, won, "a gateway may repeat its call");
    let site: SiteId = won.unwrap().site.parse().unwrap();
    assert_eq!(site.as_str(), format!("tea-co-{call}"));
    let log = store.list_audit_entries(AuditQuery::query_for_site(site)).await.unwrap();
    assert_eq!(
        Vec::from_iter(log.into_iter().map(|entry| entry.action)),
        [AuditAction::SET_UP_SITE]
    );
    assert_eq!(store.list_sites().await.unwrap().len(), 1);
}

async fn declared_site_is_created_once(store: &mut TestDeskStore) {
    let file = tempfile::NamedTempFile::new().unwrap();
    let settings = SetupSettings {
        admin_email: Some("kim@shop.example".into()),
        admin_password: Some(PASSWORD.into()),
        document_file: Some(file.path().into()),
        ..Default::default()
    };
    let desk = start_desk(store, settings).await;
    let start_with = |document: &str| {
        std::fs::write(&file, document).unwrap();
        desk.setup.set_up_from_settings(operator_author())
    };
    let rejection = start_with("title: Tea\nqueus: []").await.unwrap_err().to_string();
    assert!(rejection.contains("queus"), "{rejection}");
    let demoting = "agents: [{ email: kim@shop.example, name: K },
        { email: al@shop.example, name: Al, role: administrator }]";
    assert!(start_with(demoting).await.unwrap_err().to_string().contains("list kim@"));
    start_with("title: Tea\nagents: [{ email: al@shop.example, name: Al }]").await.unwrap();
    start_with("title: Coffee").await.unwrap();

    let site = store.list_sites().await.unwrap().remove(0).value;
    let accounts = desk.list_accounts(&site.id).await.unwrap();
    let roles: Vec<_> = accounts.iter().map(|account| account.role).collect();
    assert_eq!((&*site.title, roles), ("Tea", vec![UserRole::Agent, UserRole::Administrator]));
}

#[test]
fn site_id_is_readable_in_any_script() {
    for (name, origin, id) in [
        ("Tee & Küche Müller", "https://tee.example", "tee-kuche-muller"),
        ("茶叶店", "https://www.chaye.example", "chaye"),
        ("茶叶店", "https://茶叶.example", "main"),
        ("茶叶店", "http://127.0.0.1:8080", "main"),
        ("茶叶店", "", "main"),
    ] {
        assert_eq!(super::choose_site_id(name, origin).unwrap().as_str(), id);
    }
}
