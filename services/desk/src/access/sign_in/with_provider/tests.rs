//! Tests sign-ins through an identity provider, with the actual store.

use super::*;
use crate::StandaloneDesk;
use crate::shared::test_api::TestApi;
use crate::tests::{demo_site_id, read_audit_log, start_demo_desk};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::oidc_identity::AccountProof;
use frontdesk_desk_rpc::desk::Desk as _;
use frontdesk_proto::v1;
use futures::future::join_all;

/// The log, oldest first.
async fn read_actions_and_subjects(desk: &StandaloneDesk) -> Vec<(String, String)> {
    let log = read_audit_log(desk).await;
    log.into_iter().rev().map(|entry| (entry.action.to_string(), entry.subject)).collect()
}

async fn read_audit_actions(desk: &StandaloneDesk) -> Vec<String> {
    read_actions_and_subjects(desk).await.into_iter().map(|(action, _)| action).collect()
}

fn provider_identity(subject: &str) -> OidcIdentity {
    OidcIdentity { issuer: "https://login.example".into(), subject: subject.into() }
}

fn provider_sign_in(subject: &str, email: &str) -> ProviderSignIn {
    ProviderSignIn {
        site: demo_site_id(),
        identity: provider_identity(subject),
        email: email.into(),
        email_trust: ProviderEmailTrust::Verified,
        name: "Kim".into(),
        role: None,
        create_account: false,
        at: Timestamp::from_millis(7),
        client_address: "192.0.2.7".into(),
    }
}

fn agent_sign_in(subject: &str) -> ProviderSignIn {
    provider_sign_in(subject, "agent@demo.example")
}

#[tokio::test]
async fn account_is_found_created_or_rejected() {
    let (desk, _temp) = start_demo_desk().await;
    let supervisor = desk
        .sign_in_with_provider(provider_sign_in("sam", "Supervisor@demo.example"))
        .await
        .unwrap();
    assert_eq!(supervisor.role, UserRole::Administrator, "the role stays the same");
    let stranger = desk.sign_in_with_provider(provider_sign_in("kim", "kim@demo.example")).await;
    assert_eq!(stranger, Err(ApiError::NotFound("account".into())));

    let new =
        ProviderSignIn { create_account: true, ..provider_sign_in("kim", "kim@demo.example") };
    let created = desk.sign_in_with_provider(new.clone()).await.unwrap();
    assert_eq!((created.role, created.profile.name.to_string()), (UserRole::Agent, "Kim".into()));
    assert_eq!(desk.sign_in_with_provider(new.clone()).await, Ok(created.clone()), "once");

    let supervisor_id = supervisor.id.to_string();
    let kim = created.id.to_string();
    let expected = [
        ("link_provider", &*supervisor_id),
        ("sign_in", &*supervisor_id),
        ("create_account", "kim@demo.example"),
        ("link_provider", &*kim),
        ("sign_in", &*kim),
        ("sign_in", &*kim),
    ];
    assert_eq!(
        read_actions_and_subjects(&desk).await,
        expected.map(|(action, subject_id)| (action.into(), subject_id.into()))
    );

    let elsewhere = ProviderSignIn { site: "nowhere".parse().unwrap(), ..new };
    assert_eq!(desk.sign_in_with_provider(elsewhere).await, Err(ApiError::NotFound("site".into())));
    let invalid = ProviderSignIn { create_account: true, ..provider_sign_in("nobody", "nobody") };
    assert!(matches!(desk.sign_in_with_provider(invalid).await, Err(ApiError::InvalidValue(_))));
    for subject in ["", "a\0", &"x".repeat(256)] {
        let rejected = desk.sign_in_with_provider(agent_sign_in(subject)).await;
        assert!(matches!(rejected, Err(ApiError::InvalidArgument(_))), "{rejected:?}");
    }
}

#[tokio::test]
async fn account_stays_bound_when_addresses_change() {
    let (desk, _temp) = start_demo_desk().await;
    let alex = desk.sign_in_with_provider(agent_sign_in("alex")).await.unwrap();
    // The person's address has changed, even to that of another account.
    for email in ["alexandra@demo.example", "supervisor@demo.example"] {
        let again = ProviderSignIn { create_account: true, ..provider_sign_in("alex", email) };
        assert_eq!(desk.sign_in_with_provider(again).await, Ok(alex.clone()), "{email}");
    }

    // A person who gets the address later gets neither this account nor a new one.
    for _ in 0..3 {
        let stranger = desk
            .sign_in_with_provider(ProviderSignIn { create_account: true, ..agent_sign_in("heir") })
            .await;
        let Err(ApiError::Forbidden(reason)) = &stranger else { panic!("signed in: {stranger:?}") };
        assert!(
            reason.contains(&alex.id.to_string()) && reason.contains("unlink-provider"),
            "{reason}"
        );
    }
    assert_eq!(
        read_audit_actions(&desk).await,
        ["link_provider", "sign_in", "sign_in", "sign_in", "rejected_sign_in"]
    );

    let log = read_audit_log(&desk).await;
    let rejected = &log[0];
    let details: serde_json::Value = serde_json::from_str(&rejected.details).unwrap();
    let method = &details["method"];
    let reason = &details["reason"];
    assert_eq!((method, reason), (&json!("provider"), &json!("linked_to_another")), "{details}");
    assert_eq!(
        (&details["subject"], &*rejected.author.network_address),
        (&json!("heir"), "192.0.2.7")
    );

    // An identity of another provider that the operator trusts can use the same account.
    let other_provider =
        OidcIdentity { issuer: "https://new.example".into(), ..provider_identity("heir") };
    let moved = ProviderSignIn { identity: other_provider, ..agent_sign_in("") };
    assert_eq!(desk.sign_in_with_provider(moved).await, Ok(alex.clone()));
    assert_eq!(desk.sign_in_with_provider(agent_sign_in("alex")).await, Ok(alex));
}

#[tokio::test]
async fn unbound_account_can_be_bound_to_another_person() {
    let api = TestApi::start().await;
    let desk = &api.desk;
    let alex = desk.sign_in_with_provider(agent_sign_in("alex")).await.unwrap();
    let unlink = async |account: &str| -> Result<Vec<_>, ApiError> {
        let unlinked = api.call(v1::UnlinkProviderRequest { account: account.into() }).await?;
        Ok(unlinked.removed_identities.into_iter().map(|identity| identity.subject).collect())
    };
    let generation =
        async || desk.list_token_revocations(&demo_site_id()).await.unwrap()[&alex.id].generation;
    for id_or_email in ["nobody@demo.example", &uuid::Uuid::now_v7().to_string()] {
        assert_eq!(unlink(id_or_email).await, Err(ApiError::NotFound("account".into())));
    }
    assert_eq!(unlink("Agent@demo.example").await.unwrap(), ["alex"]);
    assert_eq!(generation().await, 1);

    let successor = desk.sign_in_with_provider(agent_sign_in("heir")).await.unwrap();
    assert_eq!((successor.id, successor.token_generation), (alex.id, 1));
    assert!(
        desk.sign_in_with_provider(agent_sign_in("alex")).await.is_err(),
        "the account is linked to another person"
    );
    assert_eq!(unlink(&alex.id.to_string()).await.unwrap(), ["heir"]);
    assert!(unlink(&alex.id.to_string()).await.unwrap().is_empty());
    assert_eq!(generation().await, 2, "nothing was changed");

    let actions = read_audit_actions(desk).await;
    let count = |name| actions.iter().filter(|action| *action == name).count();
    let names = ["link_provider", "sign_in", "rejected_sign_in", "unlink_provider"];
    assert_eq!((names.map(count), actions.len()), ([2, 2, 1, 2], 7));
}

#[tokio::test]
async fn only_one_concurrent_first_sign_in_binds_account() {
    let (desk, _temp) = start_demo_desk().await;
    let subjects: Vec<String> = (0..6).map(|n| format!("subject {n}")).collect();
    let all =
        join_all(subjects.iter().map(|subject| desk.sign_in_with_provider(agent_sign_in(subject))))
            .await;
    assert_eq!(all.iter().filter(|answer| answer.is_ok()).count(), 1, "{all:?}");
    let forbidden = |answer: &&Result<_, ApiError>| matches!(answer, Err(ApiError::Forbidden(_)));
    assert_eq!(all.iter().filter(forbidden).count(), 5, "{all:?}");

    // Several sign-ins of one person lead to one account.
    for n in 0..20 {
        let new = ProviderSignIn {
            create_account: true,
            ..provider_sign_in(&format!("kim {n}"), &format!("{n}@demo.example"))
        };
        let all = join_all((0..4).map(|_| desk.sign_in_with_provider(new.clone()))).await;
        assert!(all.iter().all(|answer| *answer == all[0]) && all[0].is_ok(), "{all:?}");
    }
}

#[tokio::test]
async fn provider_role_applies_at_once() {
    let (desk, _temp) = start_demo_desk().await;
    for role in [UserRole::Supervisor, UserRole::Supervisor, UserRole::Agent] {
        let sign_in = ProviderSignIn { role: Some(role), ..agent_sign_in("alex") };
        let account = desk.sign_in_with_provider(sign_in).await.unwrap();
        assert_eq!(
            (account.role, account.profile.supervisor),
            (role, role == UserRole::Supervisor)
        );
        let seen = desk.find_agent_account(&demo_site_id(), account.id).await.unwrap().unwrap();
        assert_eq!(*seen, account);
    }
    let changes =
        read_audit_actions(&desk).await.into_iter().filter(|action| action == "change_role");
    assert_eq!(changes.count(), 2, "once for each change");
    let visitor = ProviderSignIn { role: Some(UserRole::Visitor), ..agent_sign_in("alex") };
    assert!(desk.sign_in_with_provider(visitor).await.is_err());
}

#[tokio::test]
async fn provider_never_demotes_the_last_administrator() {
    let (desk, _temp) = start_demo_desk().await;
    let sign_in_as = |name: &str, role| {
        let sign_in = provider_sign_in(name, &format!("{name}@demo.example"));
        desk.sign_in_with_provider(ProviderSignIn { role: Some(role), ..sign_in })
    };
    let only_one = sign_in_as("supervisor", UserRole::Agent).await.unwrap();
    assert_eq!(only_one.role, UserRole::Administrator);
    sign_in_as("agent", UserRole::Administrator).await.unwrap();
    join_all(["agent", "supervisor"].map(|name| sign_in_as(name, UserRole::Agent))).await;
    let accounts = desk.list_accounts(&demo_site_id()).await.unwrap();
    assert_eq!(accounts.iter().filter(|a| a.role == UserRole::Administrator).count(), 1);
}

#[tokio::test]
async fn disabled_account_can_neither_sign_in_nor_be_bound() {
    let (desk, _temp) = start_demo_desk().await;
    let stored =
        desk.store.find_account_by_email(&demo_site_id(), "agent@demo.example").await.unwrap();
    let stored = AgentAccount { disabled: true, ..stored.unwrap() };
    desk.store.change_account(stored.clone()).await.unwrap();

    for _ in 0..3 {
        let sign_in = ProviderSignIn { create_account: true, ..agent_sign_in("alex") };
        assert!(matches!(
            desk.sign_in_with_provider(sign_in).await,
            Err(ApiError::Unauthenticated(_))
        ));
    }
    assert_eq!(
        read_audit_actions(&desk).await,
        ["rejected_sign_in"],
        "recorded once, and not linked"
    );
}

#[tokio::test]
async fn trusted_address_creates_an_account_but_links_one_only_with_its_proof() {
    let (desk, _temp) = start_demo_desk().await;
    let sign_in = |subject: &str, email: &str, proof| {
        desk.sign_in_with_provider(ProviderSignIn {
            email_trust: ProviderEmailTrust::TrustedDomain(proof),
            create_account: true,
            ..provider_sign_in(subject, email)
        })
    };
    let kind = AccountProofKind::Invitation;
    let proof = |account, token_generation| Some(AccountProof { account, token_generation, kind });
    let email = "agent@demo.example";
    let alex = desk.accounts.find_account_by_id_or_email(&demo_site_id(), email).await.unwrap().id;
    let kim = sign_in("kim", "kim@demo.example", None).await.unwrap().id;

    for wrong in [None, proof(kim, 0), proof(alex, 1)] {
        let answer = sign_in("thief", email, wrong).await;
        assert_eq!(answer, Err(ApiError::InvalidState(NEEDS_PROOF.into())));
    }
    assert_eq!(sign_in("kim", email, None).await.unwrap().id, kim, "the subject decides");

    assert_eq!(sign_in("alex", email, proof(alex, 0)).await.unwrap().id, alex);
    assert_eq!(sign_in("alex", email, None).await.unwrap().id, alex);
    assert!(sign_in("thief", email, proof(alex, 0)).await.is_err());
}
