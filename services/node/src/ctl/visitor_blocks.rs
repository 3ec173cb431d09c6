//! `frontdesk ctl blocks`: blocks visitors, and lists or lifts their blocks.

use super::credentials::format_time;
use super::table::print_table;
use super::{ApiClient, CtlError, print_answer};
use crate::chat::terminal::replace_control_characters;
use crate::cli::{BlocksCommand, OutputFormat};
use frontdesk_proto::convert::duration_to_proto;
use frontdesk_proto::v1;

pub(super) async fn run_blocks_command(
    api: &ApiClient,
    output: OutputFormat,
    command: BlocksCommand,
) -> Result<(), CtlError> {
    match command {
        BlocksCommand::Add { conversation, reason, duration } => {
            let duration = Some(duration_to_proto(duration));
            let request =
                v1::BlockVisitorRequest { conversation_id: conversation, reason, duration };
            let answer = api.call(request).await?;
            print_answer(output, &answer, |block| {
                let end = format_time(block.ends_at.as_ref());
                println!("visitor {} is blocked until {end}", blocked_visitor_id(block));
            })
        }
        BlocksCommand::List => {
            print_answer(output, &api.call(v1::ListVisitorBlocksRequest {}).await?, |list| {
                let rows = list.blocks.iter().map(block_row).collect();
                print_table(&["VISITOR", "NAME", "UNTIL", "BY", "REASON"], rows);
            })
        }
        BlocksCommand::Lift { visitor } => {
            let request = v1::LiftVisitorBlockRequest { visitor_id: visitor };
            let answer = api.call(request).await?;
            print_answer(output, &answer, |block| {
                println!("visitor {} is no longer blocked", blocked_visitor_id(block));
            })
        }
    }
}

fn blocked_visitor_id(block: &v1::VisitorBlock) -> &str {
    block.visitor.as_ref().map_or("", |visitor| &visitor.id)
}

fn block_row(block: &v1::VisitorBlock) -> Vec<String> {
    vec![
        blocked_visitor_id(block).to_owned(),
        replace_control_characters(block.visitor.as_ref().map_or("", |visitor| &visitor.name)),
        format_time(block.ends_at.as_ref()),
        replace_control_characters(&block.blocked_by_name),
        replace_control_characters(&block.reason),
    ]
}
