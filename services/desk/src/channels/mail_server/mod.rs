//! Shows the state of the mail servers and the emails that were kept out, and keeps signatures. The
//! courier sends and receives the emails.

pub(crate) mod store;

use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::feature::Feature;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::{problem, size_limits};
use frontdesk_desk_core::shared::content_version::content_version;
use frontdesk_desk_rpc::incoming_email::EmailReceipt;
use frontdesk_desk_store::desk::{CustomerExport, FeatureTables, PersonalData};
use frontdesk_desk_store::searched_texts;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use store::{erase_emails, export_emails};

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("mail_server")), personal_data: PERSONAL_DATA },
    handlers: &[add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[
    PersonalData::Erased {
        tables: &["kept_out_emails"],
        export: CustomerExport::With(|database, customer| {
            Box::pin(export_emails(database.into(), customer))
        }),
        erase: |database, erasure| Box::pin(erase_emails(database.into(), erasure)),
    },
    searched_texts!(
        "filtered_email",
        "SELECT id, email, coalesce(CASE WHEN NOT is_for_agents THEN conversation END, visitor),
            '[]'
        FROM kept_out_emails WHERE site = $1"
    ),
];

const EMAILS_PER_PAGE: u32 = 50;

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(get_mail_server_status);
    handlers.add(send_test_email);
    handlers.add(get_mailbox_status);
    handlers.add(list_kept_out_emails);
    handlers.add(restore_kept_out_email);
    handlers.add(get_own_email_signature);
    handlers.add(set_own_email_signature);
}

async fn get_mail_server_status(
    call: ApiCall,
    _: v1::GetMailServerStatusRequest,
) -> Result<v1::GetMailServerStatusResponse, DeskError> {
    Ok(call.courier.outgoing_email.check_mail_server().await?)
}

async fn send_test_email(
    call: ApiCall,
    request: v1::SendTestEmailRequest,
) -> Result<v1::SendTestEmailResponse, DeskError> {
    let to = request.email.trim().parse::<EmailAddress>();
    let to = to.map_err(|reason| ApiError::invalid_field("email", reason))?;
    call.courier.outgoing_email.send_test_email(call.site(), to, &request.language).await?;
    Ok(v1::SendTestEmailResponse {})
}

async fn get_mailbox_status(
    call: ApiCall,
    _: v1::GetMailboxStatusRequest,
) -> Result<v1::MailboxStatus, DeskError> {
    Ok(call.courier.incoming_email.describe_mailbox(call.site()).await?)
}

/// A filtered email has no queue, so limited and restricted agents see none.
async fn may_see_kept_out_emails(call: &ApiCall) -> Result<bool, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let role = call.caller.role;
    Ok(role.may_supervise() || role.may_pick() && !site.privacy.limit_agents_to_own_queues)
}

async fn list_kept_out_emails(
    call: ApiCall,
    request: v1::ListKeptOutEmailsRequest,
) -> Result<v1::ListKeptOutEmailsResponse, DeskError> {
    let skipped: u32 = parse_optional("page_token", &request.page_token)?.unwrap_or(0);
    if !may_see_kept_out_emails(&call).await? {
        return Ok(v1::ListKeptOutEmailsResponse::default());
    }

    let store = &call.desk.store;
    let is_supervisor = call.caller.role.may_supervise();
    let mut emails = store
        .list_kept_out_emails(call.site(), is_supervisor, skipped, EMAILS_PER_PAGE + 1)
        .await?;
    let next =
        emails.get(EMAILS_PER_PAGE as usize).map(|_| (skipped + EMAILS_PER_PAGE).to_string());
    emails.truncate(EMAILS_PER_PAGE as usize);
    Ok(v1::ListKeptOutEmailsResponse { emails, next_page_token: next.unwrap_or_default() })
}

async fn restore_kept_out_email(
    call: ApiCall,
    request: v1::RestoreKeptOutEmailRequest,
) -> Result<v1::RestoreKeptOutEmailResponse, DeskError> {
    let store = &call.desk.store;
    let site = call.site();
    let may_see = may_see_kept_out_emails(&call).await?;
    let found =
        store.find_kept_out_email(site, call.caller.role.may_supervise(), &request.id).await?;
    let (listed, source) = found.filter(|_| may_see).ok_or(DeskError::NotFound("email"))?;

    let receipt = call.courier.incoming_email.restore_email(site, listed, source).await?;
    let conversation_id = match receipt {
        EmailReceipt::Started(id) | EmailReceipt::Continued(id) => id.to_string(),
        EmailReceipt::Rejected(reason) => {
            return Err(ApiError::Conflict(problem::other_server_failed(reason).into()).into());
        }
        EmailReceipt::Duplicate
        | EmailReceipt::Bounce
        | EmailReceipt::Robot
        | EmailReceipt::Spam => String::new(),
    };

    store.remove_kept_out_email(site, &request.id).await?;
    Ok(v1::RestoreKeptOutEmailResponse { conversation_id })
}

async fn get_own_email_signature(
    call: ApiCall,
    _: v1::GetOwnEmailSignatureRequest,
) -> Result<v1::EmailSignature, DeskError> {
    let text = call.desk.store.read_email_signature(call.site(), call.author.id).await?;
    Ok(v1::EmailSignature { version: content_version(&text), text })
}

async fn set_own_email_signature(
    call: ApiCall,
    request: v1::SetOwnEmailSignatureRequest,
) -> Result<v1::EmailSignature, DeskError> {
    let text = request.text.trim().replace(|c: char| c.is_control() && c != '\n', "");
    size_limits::SIGNATURE.check_text("text", &text)?;

    let old = call.desk.store.read_email_signature(call.site(), call.author.id).await?;
    check_expected_version(
        &request.expected_version,
        &content_version(&old),
        &content_version(&text),
    )?;
    call.desk.store.put_email_signature(call.site(), call.author.id, &text).await?;
    Ok(v1::EmailSignature { version: content_version(&text), text })
}
