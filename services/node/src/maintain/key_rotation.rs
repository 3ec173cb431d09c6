//! `frontdesk encryption`: rotates and revokes encryption keys beside the running processes. It
//! must never print a key. A command that was interrupted can be repeated.

use crate::cli::{EncryptionCommand, SettingsArgs};
use crate::ctl::printing::table::print_table;
use crate::keys::encryption::{ENCRYPTION_KEY_FILE, generate_secret};
use crate::maintain::recover::{RecoverError, open_installation};
use crate::shared::clock::now;
use frontdesk_desk_store::desk::{
    DeskDatabase, DeskStoreError, EncryptionKeyState, HeldKeys, KeyRotationError, REVOKED_KEY_MARK,
    encryption_key_id, is_line_of_key,
};
use frontdesk_rpc::write_file_durably;
use frontdesk_runtime::WithPath as _;
use frontdesk_runtime::text_file::read_text_file;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const HOLDER_CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Longer than a stopped process still counts as running.
const SPREAD_WAIT: Duration = Duration::from_secs(60);

#[derive(Debug, thiserror::Error)]
pub(crate) enum EncryptionCommandError {
    #[error(transparent)]
    Open(#[from] RecoverError),
    #[error(transparent)]
    Store(#[from] DeskStoreError),
    #[error(transparent)]
    Rotation(#[from] KeyRotationError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("these settings lack the active key: run this command with the server's settings")]
    NoActiveKey,
    #[error("the active key {active} is missing in {lacking}: add it to the list, and restart")]
    MissingInProcesses { active: String, lacking: String },
    #[error(
        "there is no new key: add the output of `openssl rand -hex 32` as another line of \
         encryption.secret_file or encryption.secret, for all processes"
    )]
    NoNewKey,
    #[error(
        "nothing was rotated, because the new key has not reached {0}: add it there, and repeat"
    )]
    KeyNotEverywhere(String),
    #[error("the change is stored, but has not reached {0}: see `frontdesk encryption status`")]
    StillSpreading(String),
}

type CommandResult<T> = Result<T, EncryptionCommandError>;

pub(crate) async fn run_encryption_command(command: EncryptionCommand) -> CommandResult<()> {
    match command {
        EncryptionCommand::Status(settings) => {
            print_status(&open_installation(&settings).await?.1).await
        }
        EncryptionCommand::Rotate { wait_seconds, settings } => {
            let wait = Duration::from_secs(wait_seconds.into());
            KeyEditor::open(&settings).await?.rotate_key(wait).await
        }
        EncryptionCommand::Revoke { id, settings } => {
            KeyEditor::open(&settings).await?.revoke_key(&id).await
        }
    }
}

async fn print_status(database: &DeskDatabase) -> CommandResult<()> {
    let mut rows = Vec::new();
    for key in database.list_encryption_keys().await? {
        let having = name_processes(database, |held| held.usable.contains(&key.id)).await?;
        let using = name_processes(database, |held| held.in_use == key.id).await?;
        rows.push(vec![key.id, key.state.to_string(), having, using]);
    }
    print_table(&["KEY", "STATE", "ACCEPTED BY", "USED BY"], rows);

    let Some(active) = database.find_active_key_id().await? else { return Ok(()) };
    let lacking = name_processes(database, |held| !held.usable.contains(&active)).await?;
    if !lacking.is_empty() {
        return Err(EncryptionCommandError::MissingInProcesses { active, lacking });
    }
    Ok(())
}

async fn name_processes(
    database: &DeskDatabase,
    matches: impl Fn(&HeldKeys) -> bool,
) -> CommandResult<String> {
    let mut holders = database.list_key_holders().await?;
    holders.retain(|holder| holder.is_running(now()) && matches(&holder.keys));
    Ok(Vec::from_iter(holders.into_iter().map(|holder| holder.process)).join(", "))
}

struct KeyEditor {
    database: DeskDatabase,
    keys: String,
    /// The file in the data folder, unless the operator supplies the keys.
    own_file: Option<PathBuf>,
    /// Two commands at once would drop each other's key from that file.
    _folder_lock: Option<File>,
}

fn lock_key_file(key_file: &Path) -> std::io::Result<File> {
    let path = key_file.with_extension("lock");
    let lock = File::create(&path).with_path(&path)?;
    lock.lock().with_path(&path)?;
    Ok(lock)
}

impl KeyEditor {
    async fn open(args: &SettingsArgs) -> CommandResult<Self> {
        let (settings, database) = open_installation(args).await?;
        let owns_file = !settings.encryption.is_set() && !settings.is_cluster();
        let own_file = owns_file.then(|| settings.data.join(ENCRYPTION_KEY_FILE));
        let lock = own_file.as_deref().map(lock_key_file).transpose()?;

        let keys = settings.encryption.find_secret(&settings.data)?;
        let keys = keys.ok_or(EncryptionCommandError::NoActiveKey)?;
        let database = database.with_encryption_secret(&keys);
        if !database.has_active_key().await? {
            return Err(EncryptionCommandError::NoActiveKey);
        }
        database.load_encryption_keys(&keys, now()).await?;
        Ok(Self { database, keys, own_file, _folder_lock: lock })
    }

    async fn rotate_key(&self, wait: Duration) -> CommandResult<()> {
        let old = self.database.held_keys().in_use;
        let new = self.find_or_create_new_key().await?;
        println!("Waiting until all processes have the key {new}.");
        if let Some(late) = self.wait_for_all(wait, |held| held.usable.contains(&new)).await? {
            return Err(EncryptionCommandError::KeyNotEverywhere(late));
        }

        self.database.activate_encryption_key(&new).await?;
        println!("The key {new} is active. Save a copy of the whole list now, and make a backup.");
        if let Some(file) = &self.own_file {
            println!("The list is in {}.", file.display());
        }
        println!("Earlier reply addresses and links work until you revoke the key {old}.");
        self.wait_for_spread(|held| held.in_use == new).await
    }

    async fn find_or_create_new_key(&self) -> CommandResult<String> {
        let usable = self.database.held_keys().usable;
        let mut stored = self.database.list_encryption_keys().await?;
        stored.retain(|key| key.state == EncryptionKeyState::New && usable.contains(&key.id));
        if let Some(newest) = stored.pop() {
            return Ok(newest.id);
        }

        let file = self.own_file.as_ref().ok_or(EncryptionCommandError::NoNewKey)?;
        let secret = generate_secret();
        let keys = format!("{}\n{secret}\n", self.keys);
        let stored_text = read_text_file(file).with_path(file)?;
        let with_comments = format!("{}\n{secret}\n", stored_text.trim_end());
        write_file_durably(file, with_comments.as_bytes())?;
        self.database.load_encryption_keys(&keys, now()).await?;
        Ok(encryption_key_id(&secret))
    }

    async fn revoke_key(&self, id: &str) -> CommandResult<()> {
        self.database.revoke_encryption_key(id).await?;
        println!("The key {id} is revoked.");
        self.mark_line_as_revoked(id)?;
        self.wait_for_spread(|held| held.usable.iter().all(|usable| usable != id)).await
    }

    /// The line stays, because it may be the only copy of a key that backups need.
    fn mark_line_as_revoked(&self, id: &str) -> std::io::Result<()> {
        let found = (1..).zip(self.keys.lines()).find(|(_, line)| is_line_of_key(line, id));
        let Some((number, line)) = found else { return Ok(()) };

        if !line.starts_with(REVOKED_KEY_MARK) {
            match &self.own_file {
                Some(file) => {
                    let marked = read_text_file(file)
                        .with_path(file)?
                        .replace(line, &format!("{REVOKED_KEY_MARK}{line}"));
                    write_file_durably(file, marked.as_bytes())?;
                }
                None => println!("Write {REVOKED_KEY_MARK:?} before key {number} of your list."),
            }
        }
        println!("Save a copy of the list: its mark keeps the key revoked after a restore.");
        println!("Remove key {number} from the list when no backup from its time is left.");
        Ok(())
    }

    async fn wait_for_spread(&self, is_ready: impl Fn(&HeldKeys) -> bool) -> CommandResult<()> {
        let late = self.wait_for_all(SPREAD_WAIT, is_ready).await?;
        late.map_or(Ok(()), |late| Err(EncryptionCommandError::StillSpreading(late)))
    }

    /// Returns the names of the processes that are not ready in time.
    async fn wait_for_all(
        &self,
        wait: Duration,
        is_ready: impl Fn(&HeldKeys) -> bool,
    ) -> CommandResult<Option<String>> {
        let deadline = Instant::now() + wait;
        loop {
            let late = name_processes(&self.database, |held| !is_ready(held)).await?;
            if late.is_empty() {
                return Ok(None);
            }
            if Instant::now() >= deadline {
                return Ok(Some(late));
            }
            sleep(HOLDER_CHECK_INTERVAL).await;
        }
    }
}
