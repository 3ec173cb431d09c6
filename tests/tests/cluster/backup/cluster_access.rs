//! Gives the test access to a cluster as its visitors, agents and supervisors have it.

use frontdesk_client::{
    ClientSession, ClientSessionSettings, GatewayAddress, TokenClient, Transport,
};
use frontdesk_proto::v1::AgentStatus;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::http_client::TestHttpClient;
use frontdesk_tests::program_paths;
use frontdesk_tests::ready_message::StaffAccount;
use serde_json::Value;
use std::process::Command;

const TRANSPORT: Transport = Transport::WebSocketProtobuf;

/// The access of users to a cluster.
pub(super) struct ClusterAccess<'a> {
    pub(super) gateway: GatewayAddress,
    pub(super) site: &'a str,
    site_key: &'a str,
    pub(super) accounts: &'a [StaffAccount],
}

impl<'a> ClusterAccess<'a> {
    pub(super) fn through_gateway(gateway_url: &str, cluster: &'a TestCluster) -> Self {
        let ready = cluster.ready_message();
        let gateway = gateway_url.parse().expect("invalid address");
        Self { gateway, site: &ready.site, site_key: &ready.site_key, accounts: &ready.agents }
    }

    pub(super) fn token_client(&self) -> TokenClient {
        TokenClient::new(&self.gateway).expect("cannot create the token client")
    }

    fn account_with_role(&self, role: &str) -> &StaffAccount {
        self.accounts
            .iter()
            .find(|account| account.role == role)
            .expect("the cluster has no account with this role")
    }

    pub(super) async fn sign_in_staff(&self, role: &str) -> String {
        let StaffAccount { email, password, .. } = self.account_with_role(role);
        let password = password.as_deref().expect("the account has no password");
        let token = self.token_client().sign_in(self.site, email, password).await;
        token.expect("cannot sign in").token
    }

    pub(super) fn open_session(&self, token: &str) -> ClientSession {
        ClientSession::new(ClientSessionSettings::new(
            self.gateway.clone(),
            TRANSPORT,
            token.to_owned(),
        ))
    }

    pub(super) async fn request_visitor_token(&self) -> String {
        self.token_client()
            .issue_visitor_token(self.site_key)
            .await
            .expect("cannot get a visitor token")
            .token
    }

    pub(super) async fn connect_online_agent(&self) -> ClientSession {
        let mut agent = self.open_session(&self.sign_in_staff("agent").await);
        agent.set_status(AgentStatus::Online).await.expect("the agent cannot go online");
        agent
    }

    /// All events as the staff see them, and the original bytes.
    pub(super) async fn download_transcript(
        &self,
        token: &str,
        conversation_id: &str,
    ) -> (Vec<Value>, Vec<u8>) {
        let http =
            TestHttpClient::new(self.gateway.authority().parse().expect("invalid gateway address"));
        let path = format!("/v1/conversations/{conversation_id}/transcript?format=json");
        let body = http.get_with_token(token, &path).await.expect_ok().body;
        let transcript: Value = serde_json::from_slice(&body).expect("the answer is not JSON");
        (
            transcript["events"].as_array().expect("the transcript has no events").clone(),
            body.to_vec(),
        )
    }

    /// Runs `frontdesk ctl` as a supervisor.
    pub(super) fn run_ctl_as_supervisor(&self, arguments: &[&str]) -> String {
        let supervisor = self.account_with_role("supervisor");
        let mut command = Command::new(program_paths::frontdesk_program_path());
        command.env(
            "FRONTDESK_PASSWORD",
            supervisor.password.as_deref().expect("the account has no password"),
        );
        command.args(["ctl", "--target", &format!("http://{}", self.gateway.authority())]);
        let output = command.args(["--email", &supervisor.email]).args(arguments).output();
        let output = output.expect("cannot run the program");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "ctl {arguments:?}: {errors}");
        String::from_utf8(output.stdout).expect("the output is not text")
    }
}
