//! The commands below `frontdesk ctl agents`: they create links for passwords, sign an account out,
//! disable it, reset its two-factor authentication, and unlink it from its identity at the OpenID
//! provider.

use super::credentials::format_time;
use crate::cli::{AgentsCommand, OutputFormat};
use crate::ctl::ApiClient;
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::terminal::replace_control_characters;
use frontdesk_client::GatewayAddress;
use frontdesk_proto::v1::{
    CreatePasswordLinkRequest, DisableAccountRequest, PasswordLinkPurpose, ResetTwoFactorRequest,
    SignOutAccountRequest, UnlinkProviderRequest,
};

pub(crate) async fn run_agents_command(
    api: &ApiClient,
    output: OutputFormat,
    gateway: &GatewayAddress,
    command: AgentsCommand,
) -> Result<(), CtlError> {
    match command {
        AgentsCommand::Invite { account } => {
            print_password_link(api, output, gateway, account, PasswordLinkPurpose::Invitation)
                .await
        }
        AgentsCommand::ResetPassword { account } => {
            print_password_link(api, output, gateway, account, PasswordLinkPurpose::Reset).await
        }
        AgentsCommand::SignOut { account } => {
            let answer = api.call(SignOutAccountRequest { account }).await?;
            print_answer(output, &answer, |_| {
                println!("{} is signed out on all devices", answer.email)
            })
        }
        AgentsCommand::Disable { account } => {
            let answer = api.call(DisableAccountRequest { account: account.clone() }).await?;
            print_answer(output, &answer, |answer| {
                println!("{account} is disabled and signed out");
                for id in &answer.api_key_ids {
                    println!("They created the API key {id}, which works until you revoke it.");
                }
            })
        }
        AgentsCommand::ResetTwoFactor { account } => {
            let answer = api.call(ResetTwoFactorRequest { account: account.clone() }).await?;
            print_answer(output, &answer, |_| {
                println!("{account} has no two-factor authentication now")
            })
        }
        AgentsCommand::UnlinkProvider { account } => {
            let answer = api.call(UnlinkProviderRequest { account }).await?;
            print_answer(output, &answer, |answer| {
                if answer.removed_identities.is_empty() {
                    return println!("{} was not linked to the OpenID provider", answer.email);
                }
                for identity in &answer.removed_identities {
                    let subject = replace_control_characters(&identity.subject);
                    let issuer = replace_control_characters(&identity.issuer);
                    println!("{} is no longer linked to {subject} of {issuer}", answer.email);
                }
                println!("{} is signed out on all devices", answer.email);
            })
        }
    }
}

/// The link is the only text on standard output, so that a script can pass it on.
async fn print_password_link(
    api: &ApiClient,
    output: OutputFormat,
    gateway: &GatewayAddress,
    account: String,
    purpose: PasswordLinkPurpose,
) -> Result<(), CtlError> {
    let request = CreatePasswordLinkRequest { account, purpose: purpose.into() };
    let answer = api.call(request).await?;
    print_answer(output, &answer, |created| {
        if let Some(link) = &created.link {
            let email = &link.email;
            let end = format_time(link.expires_at.as_ref());
            eprintln!("Send this link to {email}. It works once, until {end}.");
        }
        println!("{gateway}/#link={}", created.token);
    })
}
