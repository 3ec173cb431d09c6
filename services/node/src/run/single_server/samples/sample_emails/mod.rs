//! The open emails of the sample shop. They arrive as from a mail server. Only resolved emails are
//! imported, because reports need their past dates.

use crate::run::single_server::SingleServer;
use crate::run::single_server::error::SingleServerError;
use frontdesk_conversation::{Command, CommandEnvelope};
use frontdesk_core::principal::{Origin, Principal, ReadableQueues};
use frontdesk_desk::DevSite;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, RawEmail};
use frontdesk_wiring::retry_during_start;

/// Each with the name of its assignee, who adds the tag. Mei's two emails invite a merge.
const SAMPLE_EMAILS: [(&str, Option<(&str, &str)>); 5] = [
    (include_str!("tracking.eml"), Some(("Alex", "refund"))),
    (include_str!("first-order.eml"), Some(("Sam", "wholesale"))),
    (include_str!("refund.eml"), None),
    (include_str!("order-change.eml"), None),
    (include_str!("voucher.eml"), None),
];

pub(crate) async fn receive_sample_emails(
    server: &SingleServer,
    demo: &DevSite,
) -> Result<(), SingleServerError> {
    let deps = &server.gateway_deps;
    for (source, triage) in SAMPLE_EMAILS {
        let receive = || {
            let email = RawEmail::from_bytes(source.into());
            deps.courier.incoming_email.receive_email(&demo.site.id, email)
        };
        let receipt = retry_during_start(receive).await?;
        let (EmailReceipt::Started(conversation), Some((name, tag))) = (receipt, triage) else {
            continue;
        };
        let found = demo.accounts.iter().find(|one| &*one.account.profile.name == name);
        let Some(AgentAccount { id, site, role, profile, .. }) =
            found.map(|one| one.account.clone())
        else {
            continue;
        };

        let agent = Principal {
            site,
            role,
            id: id.as_uuid(),
            name: profile.name,
            is_bot: false,
            queues: ReadableQueues::All,
        };
        let assign = (Origin::System, Command::AssignInTurn { assignee: agent.to_participant() });
        let add_tag = Command::ChangeTags { add: vec![tag.into()], remove: Vec::new() };
        for (origin, command) in [assign, (Origin::Client(agent), add_tag)] {
            let envelope = CommandEnvelope { conversation, origin, command };
            retry_during_start(|| deps.sessions.submit_command(envelope.clone())).await?;
        }
    }
    Ok(())
}
