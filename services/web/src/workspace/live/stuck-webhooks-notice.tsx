// Tells an administrator about webhooks whose deliveries have failed for three days.

import { useEffect, useState } from "preact/hooks";
import { AlertIcon } from "../../ui/icons";
import type { StaffSession } from "../store/staff-session";
import { t } from "./texts";

const CHECK_INTERVAL_MS = 60_000;

async function listStuckWebhooks(session: StaffSession): Promise<string[]> {
  const { webhooks = [] } = await session.call("ListWebhooks", {});
  const stuck = webhooks.filter(({ state }) => state === "WEBHOOK_STATE_STUCK");
  return stuck.map(({ name = "" }) => name);
}

export function StuckWebhooksNotice({ session }: { session: StaffSession }) {
  const [names, setNames] = useState<string[]>([]);
  useEffect(() => {
    // After a failure the last answer stays. The board reports a lost connection itself.
    const check = () => listStuckWebhooks(session).then(setNames, () => undefined);
    const timer = setInterval(check, CHECK_INTERVAL_MS);
    void check();
    return () => clearInterval(timer);
  }, [session]);
  if (names.length === 0) return null;
  return (
    <div class="stuck-webhooks" role="alert">
      <AlertIcon />
      <p>
        {t("stuckWebhooks", { count: names.length, names: names.join(", ") })}{" "}
        <a href="../admin/#/webhooks">{t("openWebhooks")}</a>
      </p>
    </div>
  );
}
