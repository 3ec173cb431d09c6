// The page of a call, for the agent and for the customer. Opening it turns on nothing of the
// customer's, and accepts nothing, because messengers and mail filters open links too.

import "../workspace/kit/kit.css";
import {
  MicIcon,
  MicOffIcon,
  PhoneIcon,
  PhoneOffIcon,
  ScreenShareIcon,
  VideoIcon,
  VideoOffIcon,
} from "lucide-preact";
import { render } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "../ui/buttons";
import { useStore } from "../ui/observable-store";
import { playTones } from "../ui/tones";
import { PAGE_LANGUAGE } from "../workspace/language/page-language";
import { CallSession, SOURCES, type Source } from "./call-session";
import { t } from "./texts";
import "./call.css";

const ICONS = { microphone: MicIcon, camera: VideoIcon, screen: ScreenShareIcon };
const OFF_ICONS = { ...ICONS, microphone: MicOffIcon, camera: VideoOffIcon };
const session = new CallSession();

function describeCall({ state, endReason, deviceId, hasConnected, isConnected }: CallSession) {
  if (endReason) return t.optional(`end.${endReason}`) ?? t("end.hung_up");
  if (hasConnected) return t(isConnected ? "connected" : "interrupted");
  if (state?.isAgent && deviceId && !state.isAccepted) return t("waiting");
  return state && !deviceId ? t("invited", { name: state.agentName ?? "" }) : t("connecting");
}

function CallPage() {
  const { state, endReason, blockedSource, hasConnected, deviceId } = useStore(session);
  const status = describeCall(session);
  useLayoutEffect(() => {
    document.title = status;
    // The agent may be in another tab, with the microphone on.
    if (status !== t("connected")) return;
    const audio = new AudioContext();
    void audio.resume().then(() => playTones(audio, [660, 880]));
    return () => void audio.close();
  }, [status]);
  return (
    <main class="call-page">
      <header>
        <span class="empty-state-icon">{endReason ? <PhoneOffIcon /> : <PhoneIcon />}</span>
        <h1>{state?.siteTitle || t("call")}</h1>
        <p role="status">{status}</p>
      </header>
      {state && !endReason && (
        <>
          <CallTracks />
          {blockedSource && (
            <p class="field-problem" role="alert">
              {t(`blocked.${blockedSource}`)}
            </p>
          )}
          <div class="cluster">
            {SOURCES.map((source) => (
              <SourceButton key={source} source={source} />
            ))}
            <Button class="secondary danger" onClick={() => session.endCall()}>
              <PhoneOffIcon /> {t(deviceId ? "hangUp" : "decline")}
            </Button>
          </div>
          {hasConnected && !session.findPeerTrack("microphone") && (
            <p class="muted">{t("peerIsMuted")}</p>
          )}
          {!deviceId && <p class="muted">{t("privacy")}</p>}
        </>
      )}
    </main>
  );
}

function SourceButton({ source }: { source: Source }) {
  const [isOn, isInvited] = [session.ownTracks.has(source), !session.deviceId];
  const Icon = (isOn || isInvited ? ICONS : OFF_ICONS)[source];
  const accepts = isInvited && source === "microphone";
  // Most phones cannot share their screen.
  if (source === "screen" && !navigator.mediaDevices.getDisplayMedia) return null;
  if (source === "camera" && isInvited) return null;
  return (
    <Button
      class={isOn || accepts ? "primary" : "secondary"}
      onClick={() => session.toggleSource(source)}
    >
      <Icon /> {accepts ? t("accept") : t(isOn ? `stop.${source}` : `start.${source}`)}
    </Button>
  );
}

function CallTracks() {
  const tracks = [
    [t("peerScreen"), session.findPeerTrack("screen")],
    [t("peerCamera"), session.findPeerTrack("camera")],
    [t("ownCamera"), session.ownTracks.get("camera")],
  ] as const;
  const voice = session.findPeerTrack("microphone");
  return (
    <>
      <div class="call-stage">
        {tracks.map(
          ([label, track]) => track && <Player key={label} label={label} track={track} />,
        )}
      </div>
      {voice && <Player track={voice} />}
    </>
  );
}

/** Shows the browser's controls if the browser plays only after a click. */
function Player({ track, label }: { track: MediaStreamTrack; label?: string }) {
  const player = useRef<HTMLVideoElement>(null);
  const [needsClick, setNeedsClick] = useState(false);
  useEffect(() => {
    if (!player.current) return;
    player.current.srcObject = new MediaStream([track]);
    player.current.play().catch((error) => setNeedsClick(error.name === "NotAllowedError"));
  }, [track]);
  const props = { ref: player, controls: needsClick, "aria-label": label };
  return track.kind === "audio" ? <audio {...props} /> : <video {...props} muted playsInline />;
}

document.documentElement.lang = PAGE_LANGUAGE;
// A browser does not load the page again for a link that differs only after the `#`.
addEventListener("hashchange", () => location.reload());
addEventListener("pagehide", () => session.deviceId && session.endCall());
render(<CallPage />, document.body);
void session.followCall();
