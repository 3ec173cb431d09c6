// The steps from the first start to the first chat.

import "./start.css";
import type { SetupStatus } from "@frontdesk/client/api";
import { CheckIcon, ChevronDownIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useQuery, useStaffStore } from "../../../store/use-workspace";
import { ConnectionKindLinks } from "../../channels/mailboxes/mailbox-list";
import { Badge, Card, LoadFailure, Loading, Page } from "../../kit";
import { settingsHref } from "../../routing";
import { useDocument } from "../../settings-store";
import { ScriptTagField } from "../installation/script-tag-field";
import { SeenSites, useSetupStatus } from "../installation/seen-sites";
import { findDoneSteps, SETUP_STEPS, type SetupStep } from "./setup-steps";
import { TestChat } from "./test-chat";
import { t } from "./texts";

const STEP_PAGES = { hours: "hours", people: "people", greeting: "greetings" };

export default function StartPage() {
  const { me } = useStaffStore();
  const status = useSetupStatus();
  return (
    <Page title={t("welcome", { name: me.name ?? "" })} description={t("intro")}>
      <BackupPlaceCard />
      <LoadFailure {...status} />
      {status.data ? <Steps status={status.data} /> : !status.error && <Loading />}
      <Card
        title={t("lookTitle")}
        description={t("lookText")}
        actions={
          <a class="secondary" href={settingsHref("widget")}>
            {t("lookAction")}
          </a>
        }
      />
      <Card
        title={t("articlesTitle")}
        description={t("articlesText")}
        actions={
          <a class="secondary" href={settingsHref("assistant")}>
            {t("articlesAction")}
          </a>
        }
      />
    </Page>
  );
}

/** This is no step, because only the server's settings can name the place. */
function BackupPlaceCard() {
  const entries = useQuery("GetHealth", {}).data?.entries;
  if (!entries?.some(({ state }) => state === "at_risk")) return null;
  return (
    <Card
      title={t("backupTitle")}
      description={t("backupText")}
      actions={
        <a class="secondary" href={settingsHref("health")}>
          {t("backupAction")}
        </a>
      }
    />
  );
}

function Steps({ status }: { status: SetupStatus }) {
  const done = findDoneSteps(useDocument().saved, status);
  const total = SETUP_STEPS.length;
  const next = SETUP_STEPS.find((step) => !done.includes(step));
  return (
    <Card
      title={next ? t("progress", { done: done.length, total }) : t("allDone")}
      actions={
        <span class="setup-progress" aria-hidden="true">
          {SETUP_STEPS.map((step, index) => (
            <i key={step} data-done={index < done.length} />
          ))}
        </span>
      }
    >
      <ul class="disclosure-list setup-steps card-rows">
        {SETUP_STEPS.map((step) => (
          <Step
            key={step}
            {...{ step, status }}
            isDone={done.includes(step)}
            isNext={step === next}
          />
        ))}
      </ul>
    </Card>
  );
}

interface StepProps {
  step: SetupStep;
  status: SetupStatus;
  isDone: boolean;
  isNext: boolean;
}

function Step({ step, status, isDone, isNext }: StepProps) {
  // A step stays open when it becomes done, so that people see the result.
  const [wantsOpen, setOpen] = useState<boolean>();
  const isOpen = wantsOpen ?? isNext;
  return (
    <li data-done={isDone}>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class="step-number" aria-hidden="true">
            {isDone ? <CheckIcon /> : SETUP_STEPS.indexOf(step) + 1}
          </span>
          <span class="disclosure-title">
            <strong>{t(`title.${step}`)}</strong>
            <span class="muted">{t(`summary.${step}`)}</span>
          </span>
          {isDone && <Badge tone="good">{t("done")}</Badge>}
          <ChevronDownIcon />
        </summary>
        {isOpen && (
          <div class="disclosure-body">
            <StepContent {...{ step, status }} />
          </div>
        )}
      </details>
    </li>
  );
}

function StepContent({ step, status }: Pick<StepProps, "step" | "status">) {
  const { widgetKey = "", seenOrigins } = status;
  if (step === "chat") return <TestChat widgetKey={widgetKey} />;
  if (step === "mailbox") return <ConnectionKindLinks />;
  if (step === "install")
    return (
      <>
        <ScriptTagField widgetKey={widgetKey} />
        <SeenSites origins={seenOrigins} />
      </>
    );
  return (
    <>
      <p>{t(`text.${step}`)}</p>
      <a class="primary" href={settingsHref(STEP_PAGES[step])}>
        {t(`action.${step}`)}
      </a>
    </>
  );
}
