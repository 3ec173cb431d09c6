// The settings page that tests each address of the relay, from this browser.

import type { CallRelay } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { CONNECT_TIMEOUT_MS, createConnection } from "../../../call/peer-connection";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { Button, Card, LoadFailure, Loading, Notice, Page } from "../kit";
import { t } from "./texts";

type Outcome = "passed" | "rejected" | "unreachable" | "blocked";

/** Connects two ends, because a relay may accept the password and still carry nothing. */
function testRelay(relay: CallRelay): Promise<Outcome> {
  const [first, second] = [createConnection(relay).connection, createConnection(relay).connection];
  return new Promise<Outcome>((resolve, reject) => {
    let failure: Outcome = "unreachable";
    setTimeout(() => resolve(failure), CONNECT_TIMEOUT_MS / 2);
    first.onicecandidateerror = ({ errorCode }) => errorCode === 401 && resolve("rejected");
    first.onconnectionstatechange = () =>
      first.connectionState === "connected" && resolve("passed");
    const describe = async (own: RTCPeerConnection, peer: RTCPeerConnection) => {
      own.onicecandidate = ({ candidate }) => {
        if (!candidate?.candidate) return;
        failure = "blocked";
        peer.addIceCandidate(candidate).catch(reject);
      };
      await own.setLocalDescription();
      await peer.setRemoteDescription(own.localDescription as RTCSessionDescription);
    };
    describe(first, second)
      .then(() => describe(second, first))
      .catch(reject);
  }).finally(() => {
    first.close();
    second.close();
  });
}

export default function RelayPage() {
  const query = useQuery("GetCallRelay", {});
  const guide = (
    <a class="secondary" href="docs/operate/relay" target="_blank" rel="noreferrer">
      {t("guide")}
    </a>
  );
  return (
    <Page title={t("title")} description={t("description")} actions={guide}>
      {query.isLoading ? <Loading /> : <LoadFailure {...query} />}
      {!window.isSecureContext && <Notice tone="bad">{t("needsHttps")}</Notice>}
      {query.data && !query.data.urls && <Notice tone="warning">{t("noRelay")}</Notice>}
      {query.data?.urls?.map((url) => (
        <RelayCard key={url} url={url} />
      ))}
    </Page>
  );
}

function RelayCard({ url }: { url: string }) {
  const store = useStaffStore();
  const [outcome, setOutcome] = useState<Outcome | "running">();
  const runTest = async () => {
    if (outcome === "running") return;
    setOutcome("running");
    const test = async () => testRelay({ ...(await store.call("GetCallRelay", {})), urls: [url] });
    setOutcome(await store.attempt(test));
  };
  const tone = outcome === "passed" ? "good" : "bad";
  return (
    <Card
      title={t("relay")}
      description={url}
      actions={<Button onClick={runTest}>{t("test")}</Button>}
    >
      {outcome && (
        <Notice tone={outcome === "running" ? "info" : tone}>{t(`outcome.${outcome}`)}</Notice>
      )}
    </Card>
  );
}
