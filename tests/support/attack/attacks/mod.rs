//! All attacks. Each comes from one network, and uses only what a client can send.

mod bombs;
mod chats;
mod every_request;
mod files;
mod floods;
mod http_frames;
mod queries;
mod readers;
mod request_generator;
mod sign_ins;
mod sockets;
mod stolen_accounts;
mod strangers;
mod texts;
mod widget_routes;

use crate::attack::suite::{Attack, AttackProof};

macro_rules! attack {
    ($name:literal, $run:path, accepted: $accepted:literal, rejected: $rejected:literal) => {
        Attack {
            name: $name,
            run: |attacker| Box::pin($run(attacker)),
            proof: AttackProof { accepted: $accepted, rejected: $rejected },
            restarts_queueing: false,
        }
    };
}

static ATTACKS: &[Attack] = &[
    attack!("stalled-downloads", files::stall_downloads, accepted: 1, rejected: 100),
    attack!("stalled-transcripts", files::stall_transcripts, accepted: 1, rejected: 100),
    attack!("slow-uploads", files::upload_slowly, accepted: 1, rejected: 1),
    attack!("upload-flood", files::flood_with_uploads, accepted: 1, rejected: 1),
    attack!("crafted-files", files::upload_crafted_files, accepted: 10, rejected: 0),
    attack!("half-bodies", sockets::send_half_bodies, accepted: 100, rejected: 0),
    attack!("stream-resets", sockets::open_and_reset_streams, accepted: 100, rejected: 0),
    attack!("endless-headers", sockets::send_endless_headers, accepted: 100, rejected: 0),
    attack!("http2-frames", floods::flood_with_http2_frames, accepted: 3, rejected: 0),
    attack!("empty-fragments", floods::flood_with_empty_fragments, accepted: 3, rejected: 0),
    attack!("padded-batches", floods::flood_with_padded_batches, accepted: 3, rejected: 0),
    attack!("page-flood", floods::flood_with_page_requests, accepted: 100, rejected: 0),
    attack!("widget-routes", widget_routes::flood_widget_routes, accepted: 10, rejected: 50),
    attack!("hint-flood", floods::flood_with_hints, accepted: 20, rejected: 0),
    attack!("chat-flood", chats::flood_with_chats, accepted: 5, rejected: 1),
    attack!("open-chat-race", chats::race_for_open_chats, accepted: 3, rejected: 25),
    attack!("rotating-ipv6", chats::rotate_ipv6_addresses, accepted: 5, rejected: 1),
    attack!("message-flood", chats::flood_with_messages, accepted: 100, rejected: 0),
    attack!("invented-accounts", sign_ins::invent_accounts, accepted: 1, rejected: 100),
    attack!("account-lockout", sign_ins::lock_out_colleagues, accepted: 20, rejected: 4),
    attack!("forged-credentials", sign_ins::forge_credentials, accepted: 2, rejected: 1),
    attack!("http-polls", http_frames::hold_polls_and_streams, accepted: 50, rejected: 0),
    attack!("http-reconnects", http_frames::flood_with_short_connections, accepted: 3, rejected: 0),
    attack!("costly-text", texts::start_with_costly_text, accepted: 5, rejected: 0),
    attack!("costly-markdown", texts::preview_costly_markdown, accepted: 3, rejected: 0),
    attack!("control-characters", texts::send_control_characters, accepted: 0, rejected: 40),
    attack!("statistics-flood", queries::flood_with_statistics, accepted: 0, rejected: 50),
    attack!("slow-readers", readers::read_slowly, accepted: 50, rejected: 0),
    attack!("subscriptions", readers::subscribe_by_the_thousand, accepted: 3, rejected: 1_000),
    attack!("old-cursors", readers::reconnect_with_old_cursors, accepted: 3, rejected: 0),
    attack!("transcript-flood", readers::flood_with_transcripts, accepted: 2, rejected: 0),
    attack!("bombs", bombs::send_bombs, accepted: 1, rejected: 7),
    attack!("forged-hooks", strangers::forge_hooks, accepted: 10, rejected: 10),
    attack!("help-flood", strangers::flood_help_centre, accepted: 20, rejected: 20),
    attack!("assistant-flood", strangers::flood_assistant, accepted: 10, rejected: 1),
    attack!("call-intruders", strangers::intrude_on_call, accepted: 50, rejected: 50),
    attack!("api-writes", stolen_accounts::flood_with_writes, accepted: 10, rejected: 5),
    attack!("room-flood", stolen_accounts::flood_team_room, accepted: 10, rejected: 5),
    attack!("push-flood", stolen_accounts::flood_with_pushes, accepted: 60, rejected: 0),
    attack!("long-lines", every_request::send_long_lines, accepted: 10, rejected: 200),
    attack!("random-requests", every_request::send_random_requests, accepted: 20, rejected: 20),
    Attack {
        restarts_queueing: true,
        ..attack!("large-attributes", texts::start_with_large_attributes, accepted: 5, rejected: 1)
    },
];

/// All attacks if there are no names.
pub fn select_attacks(names: &[String]) -> Result<Vec<&'static Attack>, String> {
    if names.is_empty() {
        return Ok(ATTACKS.iter().collect());
    }
    let find_attack = |name: &String| {
        ATTACKS.iter().find(|attack| attack.name == name).ok_or_else(|| {
            let known_names: Vec<_> = ATTACKS.iter().map(|attack| attack.name).collect();
            format!("there is no attack {name}; choose from: {}", known_names.join(" "))
        })
    };
    names.iter().map(find_attack).collect()
}
