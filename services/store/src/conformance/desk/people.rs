//! Tests of `OwnAccountStore` and `VisitorBlockStore`.

use super::{DeskSubject, add_account, add_sites, agent_id, sample_account, site_id};
use crate::desk::DeskStoreError::Missing;
use crate::people::VisitorBlockRemoval;
use frontdesk_core::identity::password_link::{LinkPurpose, PasswordLinkRecord};
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::limits::visitor_block::{VisitorBlockDetails, VisitorBlockRecord};
use frontdesk_core::site::AgentAccount;
use frontdesk_core::time::Timestamp;
use uuid::Uuid;

const EMAIL: &str = "zoe@example.com";

fn sample_link(token: u8, purpose: LinkPurpose) -> PasswordLinkRecord {
    PasswordLinkRecord {
        site: site_id("one"),
        account: agent_id(1),
        token_hash: [token; 32],
        purpose,
        token_generation: 0,
        expires_at: Timestamp::from_millis(1_700_000_000_123),
    }
}

fn sample_block(visitor: u128, created_at: u64, ends_at: u64) -> VisitorBlockRecord {
    VisitorBlockRecord {
        site: site_id("one"),
        visitor: VisitorId::from_uuid(Uuid::from_u128(visitor)),
        created_at: Timestamp::from_millis(created_at),
        ends_at: Timestamp::from_millis(ends_at),
        details: VisitorBlockDetails {
            conversation: ConversationId::from_uuid(Uuid::from_u128(7)),
            visitor_name: "Zoë\0".into(),
            reason: "'\"\\ %s $1".into(),
            blocked_by_name: "Kim".into(),
        },
    }
}

pub async fn accounts_with_email_are_found_in_all_sites(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let (newer, older) = (sample_account("one", 2, EMAIL), sample_account("two", 1, EMAIL));
    for account in [&newer, &older, &sample_account("one", 3, "kim@example.com")] {
        assert_eq!(add_account(&*desk, account).await, Ok(()));
    }
    let expected = [older, newer].map(|account| (account, "$argon2id$".to_owned()));
    assert_eq!(desk.list_accounts_with_email(EMAIL, 9).await, Ok(expected.to_vec()));
    assert_eq!(desk.list_accounts_with_email(EMAIL, 1).await, Ok(expected[..1].to_vec()));
    assert_eq!(desk.list_accounts_with_email("a\0b", 9).await, Ok(Vec::new()));
}

pub async fn name_change_undoes_no_other_change(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one"]).await;
    let mut account = AgentAccount { disabled: false, ..sample_account("one", 1, EMAIL) };
    assert_eq!(add_account(&*desk, &account).await, Ok(()));
    account.profile.name = "Kim \"Ö\"".into();
    let mut outdated = account.clone();
    outdated.profile.capacity += 1;
    assert_eq!(desk.change_account_name(outdated).await, Ok(()));
    assert_eq!(desk.find_account(&account.site, account.id).await, Ok(Some(account.clone())));
    assert_eq!(desk.change_account(sample_account("one", 1, EMAIL)).await, Ok(()));
    assert_eq!(desk.change_account_name(account).await, Err(Missing("account")));
}

pub async fn password_link_works_once(subject: &mut dyn DeskSubject) {
    let (desk, one) = (subject.desk_store(), site_id("one"));
    add_sites(&*desk, &["one", "two"]).await;
    assert_eq!(add_account(&*desk, &sample_account("one", 1, EMAIL)).await, Ok(()));
    let (first, second) =
        (sample_link(1, LinkPurpose::Reset), sample_link(2, LinkPurpose::Invitation));
    let of_other_site = PasswordLinkRecord { site: site_id("two"), ..first.clone() };
    assert_eq!(desk.put_password_link(of_other_site).await, Err(Missing("account")));
    for link in [first, second.clone()] {
        assert_eq!(desk.put_password_link(link.clone()).await, Ok(()));
        assert_eq!(desk.find_password_link(link.token_hash).await, Ok(Some(link)));
    }
    assert_eq!(desk.list_password_links(&one).await, Ok(vec![second]));
    assert_eq!(desk.list_password_links(&site_id("two")).await, Ok(Vec::new()));
    assert_eq!(desk.use_password_link([1; 32], "replaced".into()).await, Err(Missing("link")));

    let use_link = || desk.use_password_link([2; 32], "new".into());
    let results: [_; 2] = tokio::join!(use_link(), use_link()).into();
    assert!(results.contains(&Ok(1)) && results.contains(&Err(Missing("link"))), "{results:?}");
    let stored = desk.find_account_and_password_hash(&one, EMAIL).await;
    assert_eq!(stored.map(|found| found.map(|(_, hash)| hash)), Ok(Some("new".into())));
    assert_eq!(desk.find_password_link([2; 32]).await, Ok(None));
}

pub async fn password_link_ends_with_its_generation(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one"]).await;
    assert_eq!(add_account(&*desk, &sample_account("one", 1, EMAIL)).await, Ok(()));
    assert_eq!(desk.put_password_link(sample_link(1, LinkPurpose::Reset)).await, Ok(()));
    assert_eq!(desk.revoke_account_tokens(&site_id("one"), agent_id(1)).await, Ok(1));
    assert_eq!(desk.use_password_link([1; 32], "new".into()).await, Err(Missing("link")));
}

pub async fn visitor_blocks_end_and_are_removed(subject: &mut dyn DeskSubject) {
    let (desk, one, at) = (subject.desk_store(), site_id("one"), Timestamp::from_millis);
    assert_eq!(desk.put_visitor_block(sample_block(1, 5, 6)).await, Err(Missing("site")));
    add_sites(&*desk, &["one", "two"]).await;
    let [old, short, long] = [(1, 10, 900), (2, 20, 100), (3, 30, 900)]
        .map(|(visitor, created_at, ends_at)| sample_block(visitor, created_at, ends_at));
    for block in [&sample_block(1, 5, 6), &old, &short, &long] {
        assert_eq!(desk.put_visitor_block(block.clone()).await, Ok(()));
    }
    assert_eq!(desk.find_visitor_block(&one, short.visitor, at(99)).await, Ok(Some(short.clone())));
    assert_eq!(desk.find_visitor_block(&one, short.visitor, at(100)).await, Ok(None));
    assert_eq!(desk.find_visitor_block(&site_id("two"), short.visitor, at(99)).await, Ok(None));
    assert_eq!(
        desk.list_visitor_blocks(&one, at(100), 9).await,
        Ok(vec![long.clone(), old.clone()])
    );
    assert_eq!(desk.list_visitor_blocks(&one, at(0), 1).await, Ok(vec![long.clone()]));

    let of_visitor = VisitorBlockRemoval::OfVisitor(long.visitor);
    assert_eq!(desk.remove_visitor_blocks(&site_id("two"), of_visitor).await, Ok(()));
    let expired = |created_until| VisitorBlockRemoval::Expired { now: at(100), created_until };
    let steps = [
        (expired(None), vec![long.clone(), old]),
        (expired(Some(at(10))), vec![long]),
        (of_visitor, vec![]),
    ];
    for (removal, remaining) in steps {
        assert_eq!(desk.remove_visitor_blocks(&one, removal).await, Ok(()));
        assert_eq!(desk.list_visitor_blocks(&one, at(0), 9).await, Ok(remaining));
    }
}
