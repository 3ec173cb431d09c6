//! Converts the staff's commands, such as `/join`, into requests.

use super::{generate_uuid, terminal};
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::transfer_conversation::Target;
use frontdesk_proto::v1::{
    AddNote, AgentState, ForceRelease, InviteAgent, JoinConversation, LeaveConversation,
    ResolveConversation, SendWhisper, SetFields, SetPriority, SetTags, SnoozeConversation,
    TakeOver, TransferConversation, WakeConversation, WakesOn,
};

/// The commands that `parse_staff_command` knows.
pub(super) const STAFF_COMMANDS: [&str; 15] = [
    "/note",
    "/tags",
    "/transfer",
    "/warm",
    "/resolve",
    "/snooze",
    "/wake",
    "/field",
    "/invite",
    "/join",
    "/leave",
    "/whisper",
    "/takeover",
    "/release",
    "/priority",
];

/// Converts a command into a request, or returns why it is invalid.
pub(super) fn parse_staff_command(
    command: &str,
    arguments: &str,
    conversation: &str,
    team: &[AgentState],
) -> Result<Request, String> {
    let conversation_id = conversation.to_owned();
    let (first_argument, rest) = arguments.split_once(' ').unwrap_or((arguments, ""));
    Ok(match command {
        "/note" => Request::AddNote(AddNote {
            conversation_id,
            client_msg_id: generate_uuid(),
            text: arguments.to_owned(),
            mention_agent_ids: mentioned_agent_ids(arguments, team),
        }),
        "/tags" => {
            let tags = arguments.split(',').map(|tag| tag.trim().to_owned()).collect();
            Request::SetTags(SetTags { conversation_id, tags })
        }
        "/transfer" | "/warm" => Request::Transfer(TransferConversation {
            conversation_id,
            target: Some(Target::Queue(first_argument.to_owned())),
            note: rest.to_owned(),
            warm: command == "/warm",
        }),
        "/resolve" => Request::Resolve(ResolveConversation { conversation_id }),
        "/snooze" => Request::Snooze(parse_snooze_command(conversation_id, arguments.trim())?),
        "/wake" => Request::Wake(WakeConversation { conversation_id }),
        "/field" => {
            let values = [(first_argument.to_owned(), rest.trim().to_owned())].into();
            Request::SetFields(SetFields { conversation_id, values })
        }
        "/invite" => {
            let (agent_id, note) = (find_agent_id(first_argument, team)?, rest.to_owned());
            Request::Invite(InviteAgent { conversation_id, agent_id, note })
        }
        "/join" => Request::Join(JoinConversation { conversation_id }),
        "/leave" => {
            let agent_id = if first_argument.is_empty() {
                String::new()
            } else {
                find_agent_id(first_argument, team)?
            };
            Request::Leave(LeaveConversation { conversation_id, agent_id })
        }
        "/whisper" => Request::Whisper(SendWhisper {
            conversation_id,
            client_msg_id: generate_uuid(),
            text: arguments.to_owned(),
        }),
        "/takeover" => Request::TakeOver(TakeOver { conversation_id }),
        "/release" => Request::ForceRelease(ForceRelease {
            conversation_id,
            reason: arguments.to_owned(),
            agent_id: String::new(),
        }),
        "/priority" => {
            let minutes = arguments.trim().parse();
            let extra_priority_minutes =
                minutes.map_err(|_| "usage: /priority MINUTES".to_owned())?;
            Request::SetPriority(SetPriority { conversation_id, extra_priority_minutes })
        }
        _ => return Err(format!("unknown command {command}")),
    })
}

/// Without a duration, the conversation is snoozed until the visitor answers.
fn parse_snooze_command(
    conversation_id: String,
    duration: &str,
) -> Result<SnoozeConversation, String> {
    let (wakes_on, until) = if duration.is_empty() {
        (WakesOn::Reply, None)
    } else {
        let duration = humantime::parse_duration(duration).ok();
        let until = duration.and_then(|duration| jiff::Timestamp::now().checked_add(duration).ok());
        let until = until.ok_or("usage: /snooze [DURATION], for example /snooze 2h")?;
        let (seconds, nanos) = (until.as_second(), until.subsec_nanosecond());
        (WakesOn::Time, Some(ProtoTimestamp { seconds, nanos }))
    };
    Ok(SnoozeConversation { conversation_id, wakes_on: wakes_on.into(), until, seen_seq: 0 })
}

/// Describes a colleague in one line.
pub(super) fn format_team_member(agent: &AgentState) -> String {
    let status = terminal::enum_value_label(agent.status().as_str_name());
    let participant = agent.agent.clone().unwrap_or_default();
    format!("{} ({status}) {}", terminal::participant_name(&participant), participant.id)
}

/// Returns the id of the only colleague whose name starts with `name_or_id`. Also accepts an id.
fn find_agent_id(name_or_id: &str, team: &[AgentState]) -> Result<String, String> {
    if uuid::Uuid::try_parse(name_or_id).is_ok() {
        return Ok(name_or_id.to_owned());
    }
    let name_matches = |name: &str| name.to_lowercase().starts_with(&name_or_id.to_lowercase());
    let participants = team.iter().filter_map(|agent| agent.agent.as_ref());
    let mut matches = participants
        .filter(|participant| !name_or_id.is_empty() && name_matches(&participant.name));
    match (matches.next(), matches.next()) {
        (Some(participant), None) => Ok(participant.id.clone()),
        (Some(_), Some(_)) => {
            Err(format!("several colleagues have names that begin with {name_or_id}"))
        }
        (None, _) => Err(format!("found no colleague {name_or_id}: /team lists them")),
    }
}

/// The colleagues that a note mentions with `@`.
fn mentioned_agent_ids(text: &str, team: &[AgentState]) -> Vec<String> {
    let names = text.split_whitespace().filter_map(|word| word.strip_prefix('@'));
    let names = names.map(|name| name.trim_end_matches([',', '.', ':', ';', '!', '?']));
    names.filter_map(|name| find_agent_id(name, team).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_proto::v1::Participant;

    fn sample_team() -> Vec<AgentState> {
        let team_member = |(id, name): (&str, &str)| AgentState {
            agent: Some(Participant { id: id.into(), name: name.into(), ..Default::default() }),
            ..AgentState::default()
        };
        [("1", "Alex"), ("2", "Bea"), ("3", "Ben")].map(team_member).to_vec()
    }

    #[test]
    fn agent_is_found_by_name_prefix_or_id() {
        assert_eq!(find_agent_id("al", &sample_team()), Ok("1".into()));
        assert!(
            find_agent_id("be", &sample_team()).is_err()
                && find_agent_id("", &sample_team()).is_err()
        );
        let id = generate_uuid();
        assert_eq!(find_agent_id(&id, &sample_team()), Ok(id.clone()));
        assert_eq!(mentioned_agent_ids("ask @bea, or @Nobody", &sample_team()), ["2"]);
    }

    #[test]
    fn every_staff_command_is_parsed() {
        for command in STAFF_COMMANDS {
            let arguments = match command {
                "/invite" => "alex please",
                "/priority" => "-15",
                "/snooze" => "2h",
                _ => "",
            };
            parse_staff_command(command, arguments, "c", &sample_team())
                .unwrap_or_else(|e| panic!("{command}: {e}"));
        }
        assert!(parse_staff_command("/priority", "soon", "c", &sample_team()).is_err());
        assert!(parse_staff_command("/snooze", "soon", "c", &sample_team()).is_err());
    }
}
