// The switches for pushes and On call in the agent's menu.

import { useId, useState } from "preact/hooks";
import { Button, Switch } from "../../kit";
import { useWorkspace } from "../../store/use-workspace";
import { choosePush, endOnCall, findPushObstacle, testPush } from "./device-push";
import { t } from "./texts";
import { readPushChoice } from "./use-push";

export default function PushSwitches() {
  const store = useWorkspace();
  const hintId = useId();
  // The browser may take seconds to subscribe. The switch shows the wish meanwhile.
  const [pending, setPending] = useState<{ push?: boolean; onCall?: boolean }>();
  const change = (wish: typeof pending, apply: () => Promise<void>) => {
    setPending({ ...(pending ?? wish) });
    if (!pending) void apply().finally(() => setPending(undefined));
  };
  const obstacle = findPushObstacle();
  const isOnCall = pending?.onCall ?? store.agentState.onCall ?? false;
  return (
    <>
      <Switch
        label={t("push")}
        checked={pending?.push ?? readPushChoice(store) !== ""}
        disabled={obstacle !== undefined}
        onChange={(push) => change({ push }, () => choosePush(store, push ? "push" : ""))}
      />
      {store.mayEdit && (
        <Switch
          label={t("onCall")}
          checked={isOnCall}
          disabled={obstacle !== undefined && !isOnCall}
          aria-describedby={hintId}
          onChange={(onCall) =>
            change({ onCall }, () => (onCall ? choosePush(store, "onCall") : endOnCall(store)))
          }
        />
      )}
      <p id={hintId} class="caption" role="status" style={{ minHeight: "2lh" }}>
        {pending ? t("pending") : (obstacle ?? (store.mayEdit && t("onCallHint")))}
      </p>
      {readPushChoice(store) !== "" && (
        <Button onClick={() => change({}, () => testPush(store))}>{t("test")}</Button>
      )}
    </>
  );
}
