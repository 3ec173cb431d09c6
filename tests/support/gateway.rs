//! A site as its people reach it through one gateway, of a single server or of a cluster.

use crate::binary_paths::frontdesk_command;
use crate::caller::TestCaller;
use crate::deadline::wait_until;
use crate::http_client::TestHttpClient;
use crate::ready_message::StaffAccount;
use frontdesk_client::GatewayAddress;
use frontdesk_proto::v1::Token;
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::process::Command;

#[derive(Debug, Clone, Default)]
pub struct TestGateway {
    pub url: String,
    pub site: String,
    pub site_key: String,
    pub accounts: Vec<StaffAccount>,
}

impl TestGateway {
    pub fn base_url(&self) -> &str {
        &self.url
    }

    pub fn listen_address(&self) -> SocketAddr {
        self.gateway_address().authority().parse().expect("the gateway has no IP address")
    }

    /// The address for the client library.
    pub fn gateway_address(&self) -> GatewayAddress {
        self.url.parse().expect("the gateway has an invalid address")
    }

    pub fn http_client(&self) -> TestHttpClient {
        TestHttpClient::new(self.listen_address())
    }

    pub fn accounts_with_role(&self, role: &str) -> Vec<StaffAccount> {
        self.accounts.iter().filter(|account| account.role == role).cloned().collect()
    }

    /// The account of agent number `n`, from 0.
    pub fn agent_account(&self, n: usize) -> StaffAccount {
        self.accounts_with_role("agent").into_iter().nth(n).expect("the site has fewer agents")
    }

    /// The demo's administrator, who also supervises.
    pub fn supervisor_account(&self) -> StaffAccount {
        self.accounts.iter().find(|a| a.role != "agent").expect("there is no supervisor").clone()
    }

    pub async fn request_visitor_token(&self) -> Token {
        self.request_token("IssueVisitorToken", json!({ "siteKey": self.site_key })).await
    }

    pub async fn sign_in(&self, StaffAccount { email, password, .. }: &StaffAccount) -> Token {
        let request = json!({ "site": self.site, "email": email, "password": password });
        self.request_token("SignIn", request).await
    }

    /// A busy machine makes calls between the roles of a cluster time out, so this tries again.
    async fn request_token(&self, method: &str, request: Value) -> Token {
        wait_until(format!("{method} succeeds"), || async {
            let answer = self.stranger().call_over_http(method, request.clone()).await;
            (answer.status != 503).then(|| answer.expect_ok().parse_json_body())
        })
        .await
    }

    /// Calls the API with a token or an API key.
    pub fn caller(&self, token: &str) -> TestCaller {
        TestCaller { gateway: self.gateway_address(), token: token.to_owned() }
    }

    /// Calls the API without a token.
    pub fn stranger(&self) -> TestCaller {
        self.caller("")
    }

    /// Calls the API as the supervisor.
    pub async fn supervisor(&self) -> TestCaller {
        self.caller(&self.sign_in(&self.supervisor_account()).await.token)
    }

    /// `frontdesk ctl` for this gateway. The first word is the command's name.
    pub fn terminal_command(&self, account: Option<&StaffAccount>, arguments: &[&str]) -> Command {
        let mut command = frontdesk_command();
        command.args([arguments[0], "--target", &self.url]);
        if let Some(account) = account {
            command.args(["--email", &account.email]);
            command.env("FRONTDESK_PASSWORD", account.password.as_deref().unwrap_or_default());
        }
        command.args(&arguments[1..]);
        command
    }

    /// Runs `frontdesk ctl`. Returns its output, or its error output if it refuses or fails.
    pub fn try_ctl(&self, account: &StaffAccount, arguments: &[&str]) -> Result<String, String> {
        let output = self.terminal_command(Some(account), &["ctl"]).args(arguments).output();
        let output = output.expect("cannot run the program");
        let text = |bytes| String::from_utf8(bytes).expect("the output is not UTF-8");
        match output.status.code() {
            Some(0) => Ok(text(output.stdout)),
            Some(1) => Err(text(output.stderr)),
            _ => panic!("ctl {arguments:?}: {output:?}"),
        }
    }

    /// Runs `frontdesk ctl` as the supervisor, which must succeed.
    #[track_caller]
    pub fn run_ctl(&self, arguments: &[&str]) -> String {
        let output = self.try_ctl(&self.supervisor_account(), arguments);
        output.unwrap_or_else(|errors| panic!("ctl {arguments:?}: {errors}"))
    }

    #[track_caller]
    pub fn run_ctl_json(&self, arguments: &[&str]) -> Value {
        let output = self.run_ctl(&[&["-o", "json"], arguments].concat());
        serde_json::from_str(&output).unwrap_or_else(|e| panic!("not JSON ({e}): {output}"))
    }

    /// Runs `frontdesk ctl call` as the supervisor.
    #[track_caller]
    pub fn run_ctl_call(&self, method: &str, request: Value) -> Value {
        self.run_ctl_json(&["call", method, &request.to_string()])
    }

    /// Applies a configuration document, and keeps what it does not mention.
    #[track_caller]
    pub fn apply_document(&self, document: &str) {
        self.run_ctl_with_document(&["apply"], document);
    }

    /// Applies a configuration document, and deletes what it does not mention.
    #[track_caller]
    pub fn replace_document(&self, document: &str) {
        self.run_ctl_with_document(&["apply", "--prune"], document);
    }

    /// Adds `-f` and a file with this document to the arguments.
    #[track_caller]
    pub fn run_ctl_with_document(&self, arguments: &[&str], document: &str) -> String {
        let file = tempfile::NamedTempFile::new().expect("cannot create a temporary file");
        std::fs::write(&file, document).expect("cannot write the file");
        self.run_ctl(&[arguments, &["-f", &file.path().display().to_string()]].concat())
    }
}
