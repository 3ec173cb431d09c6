// Turns on the embedding model that runs inside Frontdesk, and follows its download.

import { useEffect, useState } from "preact/hooks";
import { useQuery, useStaffStore } from "../../../store/use-workspace";
import { Badge, Button, Card, LoadFailure, Loading, Notice } from "../../kit";
import { t } from "./texts";

const PHASES = {
  BUILT_IN_MODEL_PHASE_UNSPECIFIED: ["off", "neutral"],
  BUILT_IN_MODEL_PHASE_OFF: ["off", "neutral"],
  BUILT_IN_MODEL_PHASE_REPLACED: ["replaced", "neutral"],
  BUILT_IN_MODEL_PHASE_DOWNLOADING: ["downloading", "info"],
  BUILT_IN_MODEL_PHASE_LOADING: ["loading", "info"],
  BUILT_IN_MODEL_PHASE_READY: ["ready", "good"],
  BUILT_IN_MODEL_PHASE_FAILED: ["failed", "bad"],
} as const;

export function BuiltInModelCard() {
  const store = useStaffStore();
  const [intervalMs, setIntervalMs] = useState(0);
  const query = useQuery("GetBuiltInModel", {}, { intervalMs });
  const model = query.data;
  const [phase, tone] = PHASES[model?.phase ?? "BUILT_IN_MODEL_PHASE_OFF"];
  const isBusy = phase === "downloading" || phase === "loading";
  useEffect(() => setIntervalMs(isBusy || phase === "failed" ? 1_000 : 0), [phase]);

  const turn = (enabled: boolean) => () =>
    store.attempt(() => store.call("SetBuiltInModel", { enabled })).then(query.reload);
  const percent = model?.downloadedPercent ?? 0;
  const canSwitch = model && !model.isSetByOperator && phase !== "replaced";
  const badge = model && <Badge tone={tone}>{t(`builtIn.${phase}`, { percent })}</Badge>;

  return (
    <Card title={t("builtIn.title")} description={t("builtIn.help")} actions={badge}>
      {query.isLoading ? <Loading /> : <LoadFailure {...query} />}
      {isBusy && (
        <progress
          key={phase}
          aria-label={t("builtIn.title")}
          style={{ inlineSize: "100%", accentColor: "var(--accent)" }}
          {...(phase === "downloading" && { max: 100, value: percent })}
        />
      )}
      {phase === "ready" && <p>{t("builtIn.inUse", { name: model?.name ?? "" })}</p>}
      {phase === "replaced" && <p>{t("builtIn.endpointFirst")}</p>}
      {phase === "failed" && (
        <Notice tone="bad">{t("builtIn.failure", { reason: model?.failure ?? "" })}</Notice>
      )}
      {(canSwitch || phase === "failed") && (
        <div class="cluster">
          {phase === "failed" && <Button onClick={turn(true)}>{t("builtIn.retry")}</Button>}
          {canSwitch && (
            <Button onClick={turn(phase === "off")}>
              {t(phase === "off" ? "builtIn.turnOn" : "builtIn.turnOff")}
            </Button>
          )}
        </div>
      )}
    </Card>
  );
}
