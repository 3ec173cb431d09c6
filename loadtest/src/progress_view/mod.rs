//! Shows a run while it happens: a line every five seconds and, on a terminal, a progress bar below
//! the lines. A separate thread does all writing, so that a slow terminal never delays the run.

mod progress_lines;
mod run_overview;

pub use run_overview::{ProgressUpdate, RunOverview};

use indicatif::{ProgressBar, ProgressStyle};
use progress_lines::ProgressLines;
use std::io::{self, Write};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

/// Messages that wait to be shown: a minute of updates. When the queue is full, new ones are dropped.
const MAX_QUEUED_MESSAGES: usize = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProgressMode {
    /// Lines, and a progress bar when standard error is a terminal.
    Auto,
    Lines,
}

enum ViewMessage {
    Update(ProgressUpdate),
    Note(String),
}

/// Shows a run on standard error. Dropping it waits until all queued messages are shown.
#[derive(Debug)]
pub struct ProgressView {
    /// `None` after the end was requested.
    message_sender: Option<SyncSender<ViewMessage>>,
    /// Ends when the channel is closed.
    thread: Option<JoinHandle<()>>,
}

impl ProgressView {
    /// Starts to show a run. Fails when the thread cannot be created.
    pub fn start(overview: RunOverview, mode: ProgressMode) -> io::Result<Self> {
        let bar = match mode {
            ProgressMode::Auto => ProgressBar::new(overview.total_duration().as_secs()),
            ProgressMode::Lines => ProgressBar::hidden(),
        };
        let style = ProgressStyle::with_template("{prefix} {wide_bar} {pos}/{len} s  {msg}");
        bar.set_style(style.expect("the template is valid"));
        Self::spawn_view_thread(move |messages| {
            show_messages(ProgressLines::new(overview), &bar, io::stderr(), messages);
        })
    }

    fn spawn_view_thread(
        run_view: impl FnOnce(Receiver<ViewMessage>) + Send + 'static,
    ) -> io::Result<Self> {
        let (message_sender, message_receiver) = sync_channel(MAX_QUEUED_MESSAGES);
        let thread = std::thread::Builder::new().name("view".into());
        let thread = thread.spawn(move || run_view(message_receiver))?;
        Ok(Self { message_sender: Some(message_sender), thread: Some(thread) })
    }

    /// Shows one second of the run. Never blocks.
    pub fn show_update(&self, update: ProgressUpdate) {
        self.try_send_to_view_thread(ViewMessage::Update(update));
    }

    /// Shows a note with the current time of the run. Never blocks.
    pub fn show_note(&self, text: impl Into<String>) {
        self.try_send_to_view_thread(ViewMessage::Note(text.into()));
    }

    fn try_send_to_view_thread(&self, message: ViewMessage) {
        if let Some(messages) = &self.message_sender {
            // The run continues when the queue is full or the thread has panicked.
            let _ = messages.try_send(message);
        }
    }
}

impl Drop for ProgressView {
    fn drop(&mut self) {
        self.message_sender = None;
        if let Some(thread) = self.thread.take() {
            // A panic was already printed.
            let _ = thread.join();
        }
    }
}

fn show_messages(
    mut lines: ProgressLines,
    bar: &ProgressBar,
    mut out: impl Write,
    messages: impl IntoIterator<Item = ViewMessage>,
) {
    // A reader that closes the pipe does not end the run. Control characters in a scenario or in
    // the output of a fault's command would move the cursor.
    let mut write_line = |line: String| {
        let _ = bar.suspend(|| writeln!(out, "{}", line.replace(char::is_control, " ").trim_end()));
    };
    lines.describe_planned_run().into_iter().for_each(&mut write_line);

    for message in messages {
        match message {
            ViewMessage::Update(update) => {
                bar.set_position(update.run_time.as_secs());
                lines.add_update(update).into_iter().for_each(&mut write_line);
                bar.set_prefix(lines.phase_name());
                bar.set_message(lines.describe_violations());
            }
            ViewMessage::Note(text) => write_line(lines.format_note(&text)),
        }
    }
    lines.take_progress_line().into_iter().for_each(write_line);
    bar.finish_and_clear();
}

#[cfg(test)]
mod tests {
    use super::progress_lines::tests::{sample_overview, sample_update};
    use super::*;
    use std::sync::mpsc;

    #[test]
    fn notes_lose_control_characters_and_the_last_seconds_are_shown() {
        let messages =
            [ViewMessage::Update(sample_update(1)), ViewMessage::Note("a\n\x1b[2Jb".into())];
        let lines = ProgressLines::new(sample_overview());
        let mut out = Vec::new();
        show_messages(lines, &ProgressBar::hidden(), &mut out, messages);
        let text = String::from_utf8(out).unwrap();
        assert!(text.contains("faults: kill-owner 0:15\n   0:01  ! a  [2Jb\n"), "{text}");
        assert!(text.ends_with("no violations\n"), "{text}");
    }

    #[test]
    fn blocked_terminal_does_not_block_the_run() {
        let (release, released) = mpsc::channel::<()>();
        let (message_count_sender, message_counts) = mpsc::channel();
        let view = ProgressView::spawn_view_thread(move |messages| {
            let _ = released.recv();
            message_count_sender.send(messages.iter().count()).unwrap();
        });
        let view = view.unwrap();
        for second in 0..1_000 {
            view.show_update(sample_update(second));
        }
        release.send(()).unwrap();
        drop(view);
        assert_eq!(message_counts.recv().unwrap(), MAX_QUEUED_MESSAGES);
    }
}
