//! `frontdesk ctl channels`.

use super::ApiClient;
use super::error::CtlError;
use crate::cli::{ChannelsCommand, OutputFormat};
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table::print_table;
use crate::reference::channels_page;
use frontdesk_proto::v1;
use std::time::Duration;

/// A test waits up to 20 s for the platform.
const CALL_TIMEOUT: Duration = Duration::from_secs(40);

pub(super) async fn run_channels_command(
    api: &ApiClient,
    output: OutputFormat,
    command: ChannelsCommand,
) -> Result<(), CtlError> {
    let api = &api.with_deadline(CALL_TIMEOUT);
    let tested = match command {
        ChannelsCommand::Kinds => {
            let answer = api.call(v1::ListChannelKindsRequest {}).await?;
            return print_answer(output, &answer, |answer| {
                print!("{}", channels_page(&answer.kinds))
            });
        }
        ChannelsCommand::List => {
            let answer = api.call(v1::ListChannelsRequest {}).await?;
            return print_answer(output, &answer, |answer| print_channels(&answer.channels));
        }
        ChannelsCommand::Remove { name } => {
            let answer = api.call(v1::DeleteChannelRequest { name }).await?;
            return print_answer(output, &answer, |_| println!("the channel is removed"));
        }
        ChannelsCommand::Test { name } => api.call(v1::TestChannelRequest { name }).await?,
        ChannelsCommand::Set { name, kind, title, queue: queue_id, language, settings } => {
            let settings = settings.into_iter().map(read_setting).collect::<Result<_, _>>()?;
            let kind = kind.unwrap_or_default();
            api.call(v1::SetChannelRequest {
                name,
                kind,
                title,
                queue_id,
                language,
                settings,
                ..Default::default()
            })
            .await?
        }
    };

    print_answer(output, &tested, |tested| {
        print_channels(std::slice::from_ref(tested));
        tested.settings.iter().for_each(|(name, value)| println!("{name}={value}"));
    })?;
    if tested.error.is_empty() { Ok(()) } else { Err(CtlError::FailedTest(tested.error)) }
}

fn read_setting(argument: String) -> Result<(String, String), CtlError> {
    if let Some((name, value)) = argument.split_once('=') {
        return Ok((name.into(), value.into()));
    }
    eprintln!("{argument}:");
    let line = frontdesk_runtime::text_file::read_input_line();
    let line = line.map_err(|source| CtlError::File { file: "standard input".into(), source })?;
    Ok((argument, line))
}

fn print_channels(channels: &[v1::SiteChannel]) {
    let rows = channels.iter().cloned().map(|one| {
        let state =
            if one.error.is_empty() { "working".into() } else { format!("broken: {}", one.error) };
        vec![one.name, one.kind, one.account, one.webhook_url, state]
    });
    print_table(&["NAME", "KIND", "ACCOUNT", "ADDRESS", "STATE"], rows.collect());
}
