// Tests each address of the relay for calls, from this browser.

import type { CallRelay } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { CONNECT_TIMEOUT_MS, createConnection } from "../../../../call/peer-connection";
import { useQuery, useStaffStore } from "../../../store/use-workspace";
import { Button, Card, LoadFailure, Loading, Notice } from "../../kit";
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

export function CallsCard() {
  const query = useQuery("GetCallRelay", {});
  const guide = (
    <a class="secondary" href="docs/operate/relay" target="_blank" rel="noreferrer">
      {t("guide")}
    </a>
  );
  return (
    <Card title={t("title")} description={t("description")} actions={guide}>
      {query.isLoading ? <Loading /> : <LoadFailure {...query} />}
      {!window.isSecureContext && <Notice tone="bad">{t("needsHttps")}</Notice>}
      {query.data && !query.data.urls && <Notice tone="warning">{t("noRelay")}</Notice>}
      {query.data?.urls?.map((url) => (
        <RelayTest key={url} url={url} />
      ))}
    </Card>
  );
}

function RelayTest({ url }: { url: string }) {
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
    <>
      <div class="cluster">
        <span class="row-text">
          <strong>{t("relay")}</strong>
          <span class="muted">{url}</span>
        </span>
        <Button onClick={runTest}>{t("test")}</Button>
      </div>
      {outcome && (
        <Notice tone={outcome === "running" ? "info" : tone}>{t(`outcome.${outcome}`)}</Notice>
      )}
    </>
  );
}
