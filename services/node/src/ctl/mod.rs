//! `frontdesk ctl`: inspects a running system through a gateway's API, and operates the
//! cluster through the voters.

pub(crate) mod access;
mod api_calls;
pub(crate) mod assistant_tests;
mod backup;
mod channels;
mod cluster;
mod configuration;
mod customers;
mod error;
mod health_requests;
mod holidays;
pub(crate) mod inspect;
pub(crate) mod integrations;
pub(crate) mod knowledge;
pub(crate) mod printing;
pub(crate) mod sign_in;
mod staffing;

pub(crate) use cluster::{VoterGroupConnection, activate_format_if_all_know_it, join_as_voter};
pub(crate) use health_requests::request_health_listener;

use crate::cli::{AgentsArgs, ConversationCommand, CtlArgs, CtlCommand, OutputFormat};
use crate::ctl::sign_in::{fetch_staff_token, sign_out};
pub(crate) use error::CtlError;
use frontdesk_client::ApiClient;
use frontdesk_proto::v1::{ListAgentsRequest, ListQueuesRequest, RebuildIndexesRequest};
use inspect::conversation_status::print_conversation_status;
use printing::output::print_answer;
pub(crate) use printing::output::print_json;

pub(crate) async fn run_ctl_command(args: CtlArgs) -> Result<(), CtlError> {
    let CtlArgs { target, api_key_file, config, output, without_audit, command } = args;
    let command = match command {
        CtlCommand::Cluster(command) => {
            return cluster::run_cluster_command(command, config, output, without_audit).await;
        }
        CtlCommand::Backup(args) => {
            return backup::create_or_check_backup(args, config, output).await;
        }
        CtlCommand::Restore(args) => return backup::restore_backup(args, config, output).await,
        CtlCommand::LogLevel(args) => {
            return health_requests::show_or_change_log_levels(args, output).await;
        }
        CtlCommand::Debug(args) => {
            return inspect::debug_pages::print_debug_page(args, config, output).await;
        }
        CtlCommand::Top(args) => {
            return inspect::top::print_busiest_requesters(args, config, output).await;
        }
        CtlCommand::Conversation(ConversationCommand::Show { conversation, health_listener }) => {
            return print_conversation_status(&conversation, &health_listener, config, output)
                .await;
        }
        command => command,
    };

    if let CtlCommand::Staffing(staffing_args) = &command
        && staffing::plan_staffing_for_given_load(staffing_args, output)?.is_some()
    {
        return Ok(());
    }

    let token = match &api_key_file {
        Some(file) => frontdesk_runtime::text_file::read_secret_file(file)
            .map_err(|source| CtlError::File { file: file.display().to_string(), source })?,
        None => fetch_staff_token(&target).await?,
    };

    if let Some(file) = &api_key_file
        && token.is_empty()
    {
        return Err(CtlError::Usage(format!(
            "{} is empty: put the API key into it",
            file.display()
        )));
    }

    let gateway = target.gateway_address()?;
    let api = &ApiClient::connect(&gateway, token.trim()).await?;
    let result = match command {
        CtlCommand::Cluster(_)
        | CtlCommand::LogLevel(_)
        | CtlCommand::Debug(_)
        | CtlCommand::Top(_)
        | CtlCommand::Conversation(_)
        | CtlCommand::Backup(_)
        | CtlCommand::Restore(_) => Ok(()),
        CtlCommand::Customer(command) => {
            customers::run_customer_command(api, output, command).await
        }
        CtlCommand::Agents(AgentsArgs { command: None }) => list_agents(api, output).await,
        CtlCommand::Agents(AgentsArgs { command: Some(command) }) => {
            access::accounts::run_agents_command(api, output, &gateway, command).await
        }
        CtlCommand::Bots(command) => {
            access::credentials::run_bots_command(api, output, command).await
        }
        CtlCommand::Identity(command) => {
            access::credentials::run_identity_command(api, output, command).await
        }
        CtlCommand::Channels(command) => channels::run_channels_command(api, output, command).await,
        CtlCommand::Webhooks(command) => {
            integrations::webhooks::run_webhooks_command(api, output, command).await
        }
        CtlCommand::Tests(command) => {
            assistant_tests::run_tests_command(api, output, command).await
        }
        CtlCommand::Imports(command) => {
            integrations::import_jobs::run_imports_command(api, output, command).await
        }
        CtlCommand::Queues => list_queues(api, output).await,
        CtlCommand::Export { folder } => {
            integrations::export::export_site(api, output, &folder).await
        }
        CtlCommand::Rebuild => rebuild_indexes(api, output).await,
        CtlCommand::Call { method, request } => {
            api_calls::call_by_name(api, &method, &request).await
        }
        CtlCommand::Import(args) => integrations::import::import_file(api, output, &args).await,
        CtlCommand::Apply(args) => configuration::apply_configuration_file(api, output, args).await,
        CtlCommand::Config(command) => {
            configuration::run_config_command(api, output, command).await
        }
        CtlCommand::Audit(args) => access::audit_log::run_audit_command(api, output, args).await,
        CtlCommand::Staffing(args) => {
            staffing::plan_staffing_for_measured_load(api, output, args).await
        }
        CtlCommand::Explain { conversation } => {
            inspect::explain::explain_assignment(api, output, conversation).await
        }
    };

    if api_key_file.is_none() {
        sign_out(&gateway, &token).await;
    }
    result
}

async fn list_agents(api: &ApiClient, output: OutputFormat) -> Result<(), CtlError> {
    let answer = api.call(ListAgentsRequest {}).await?;
    print_answer(output, &answer, |answer| printing::table::print_agents(&answer.agents))
}

async fn list_queues(api: &ApiClient, output: OutputFormat) -> Result<(), CtlError> {
    let answer = api.call(ListQueuesRequest {}).await?;
    print_answer(output, &answer, |answer| printing::table::print_queues(&answer.queues))
}

async fn rebuild_indexes(api: &ApiClient, output: OutputFormat) -> Result<(), CtlError> {
    let answer = api.call(RebuildIndexesRequest {}).await?;
    print_answer(output, &answer, |_| {
        println!("The rebuild has begun. Searches are marked as incomplete until it ends.");
    })
}
