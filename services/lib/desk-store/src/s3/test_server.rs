//! An object store for tests: a small server that checks signatures, on a free port. Its objects
//! are files in a temporary folder.

use super::settings::S3Settings;
use frontdesk_store::free_port::reserve_free_port;
use frontdesk_store::test_server_folder::TestServerFolder;
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, io};

/// The longest time that a start may take on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// `tests/tools/install.sh s3` installs the server there, within the repository.
const SERVER_BINARY_FOLDER: &str = "target/tools/s3";
const PID_FILE: &str = "pid";
const TEST_BUCKET: &str = "frontdesk-files";
const TEST_ACCESS_KEY_ID: &str = "FRONTDESKTESTS";
const TEST_SECRET_KEY: &str = "a/secret+of=tests";

/// A server with one bucket. Dropping it kills the server.
pub struct TestS3Server {
    folder: TestServerFolder,
    port: u16,
    server_process: Option<Child>,
}

impl TestS3Server {
    pub fn start() -> io::Result<Self> {
        let folder = TestServerFolder::new(PID_FILE, "-KILL")?;
        fs::create_dir_all(folder.path().join("data").join(TEST_BUCKET))?;
        let mut server = Self { folder, port: reserve_free_port()?.port(), server_process: None };
        server.restart_server()?;
        Ok(server)
    }

    /// The settings for its bucket, with keys below a prefix.
    pub fn settings(&self, prefix: &str) -> S3Settings {
        S3Settings {
            endpoint: Some(format!("http://127.0.0.1:{}", self.port)),
            bucket: TEST_BUCKET.to_owned(),
            prefix: prefix.to_owned(),
            access_key_id: Some(TEST_ACCESS_KEY_ID.to_owned()),
            secret_access_key: Some(TEST_SECRET_KEY.to_owned()),
            allow_http: true,
            ..Default::default()
        }
    }

    /// Keys and contents of all objects below a prefix, read from the disk.
    pub fn read_objects(&self, prefix: &str) -> io::Result<Vec<(String, Vec<u8>)>> {
        let bucket = self.folder.path().join("data").join(TEST_BUCKET);
        let mut objects = Vec::new();
        let mut folders = vec![bucket.join(prefix)];
        while let Some(folder) = folders.pop() {
            if !folder.is_dir() {
                continue;
            }
            for entry in fs::read_dir(folder)? {
                let path = entry?.path();
                let key = path.strip_prefix(&bucket).unwrap_or(&path).display().to_string();
                // Files of the server itself.
                if key.contains(".nanio") {
                } else if path.is_dir() {
                    folders.push(path);
                } else {
                    objects.push((key, fs::read(path)?));
                }
            }
        }
        objects.sort();
        Ok(objects)
    }

    /// Starts the server again with the same objects and port, and waits until it listens.
    pub fn restart_server(&mut self) -> io::Result<()> {
        let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let binary_folder = repository.join(SERVER_BINARY_FOLDER);
        if !binary_folder.is_dir() {
            return Err(io::Error::other(
                "no object store for tests: run tests/tools/install.sh s3",
            ));
        }

        let server_process = Command::new("python3")
            .args(["-m", "nanio", "serve", "--host", "127.0.0.1", "--no-access-log"])
            .args(["--log-level", "warning", "--port", &self.port.to_string(), "--data-dir"])
            .arg(self.folder.path().join("data"))
            .env("PYTHONPATH", binary_folder)
            .env("NANIO_ACCESS_KEY", TEST_ACCESS_KEY_ID)
            .env("NANIO_SECRET_KEY", TEST_SECRET_KEY)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(fs::File::create(self.folder.path().join("log"))?)
            .spawn()?;
        fs::write(self.folder.path().join(PID_FILE), format!("{}\n", server_process.id()))?;

        let server_process = self.server_process.insert(server_process);
        let deadline = Instant::now() + START_TIMEOUT;
        while TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).is_err() {
            if server_process.try_wait()?.is_some() || Instant::now() >= deadline {
                let log = fs::read_to_string(self.folder.path().join("log"))?;
                return Err(io::Error::other(format!(
                    "the object store for tests does not start: {log}"
                )));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    /// Ends the server at once, like a crash. Acknowledged objects are kept.
    pub fn kill_server(&mut self) {
        let Some(mut server_process) = self.server_process.take() else { return };
        // Fails only if the server has already ended.
        let _ = server_process.kill();
        let _ = server_process.wait();
        // Another process may soon have the same id.
        let _ = fs::remove_file(self.folder.path().join(PID_FILE));
    }
}

impl Drop for TestS3Server {
    fn drop(&mut self) {
        self.kill_server();
    }
}
