// The site's language models and their daily budget. They are saved at once, outside the document.

import type { ApiResponse } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { causeOfError, hasCode } from "../../problems/problem-cause";
import { translateCause } from "../../problems/problem-texts";
import { t as problemText } from "../../problems/texts";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import {
  Badge,
  Button,
  Card,
  FieldRow,
  Form,
  LoadFailure,
  Loading,
  Notice,
  NumberField,
  Page,
  TextField,
} from "../kit";
import { t } from "./texts";

type ModelJob = "chat" | "embeddings" | "speech";

interface ModelsProps {
  models: ApiResponse<"GetModels">;
  reload(): void;
}

export default function ModelsPage() {
  const query = useQuery("GetModels", {});
  const props = query.data && { models: query.data, reload: query.reload };
  return (
    <Page title={t("title")} description={t("description")}>
      {query.isLoading ? <Loading /> : <LoadFailure {...query} />}
      {props && <ModelCard job="chat" {...props} />}
      {props && <ModelCard job="embeddings" {...props} />}
      {props && <ModelCard job="speech" {...props} />}
      {props && <BudgetCard {...props} />}
    </Page>
  );
}

function ModelCard({ job, models, reload }: ModelsProps & { job: ModelJob }) {
  const [store, saved] = [useStaffStore(), models[job]];
  const [form, setForm] = useState({ url: saved?.url, model: saved?.model, apiKey: "" });
  const [test, setTest] = useState<"running" | "passed" | Error>();
  const save = async (next: typeof form) => {
    setTest("running");
    try {
      const { url, model } = (await store.call("SetModel", { job, ...next }))[job] ?? {};
      setForm({ url, model, apiKey: "" });
      if (url) await store.call("TestModel", { job });
      setTest(url ? "passed" : undefined);
    } catch (error) {
      setTest(error as Error);
    }
    reload();
  };
  const submit = () => {
    if (test !== "running") void save(form);
  };
  const field = (name: keyof typeof form) => ({
    label: t(`field.${name}`),
    value: form[name],
    onChange: (value = "") => setForm({ ...form, [name]: value }),
  });
  const keyHint = t(saved?.hasApiKey && saved.url === form.url ? "keyIsStored" : "keyIsOptional");
  const badge = <Badge tone={saved ? "info" : "neutral"}>{t(saved ? "isSet" : "notSet")}</Badge>;
  return (
    <Card title={t(`job.${job}`)} description={t(`help.${job}`)} actions={badge}>
      <Form class="stack" aria-label={t(`job.${job}`)} autocomplete="off" submit={submit}>
        <TextField {...field("url")} type="url" required placeholder="https://api.example.com/v1" />
        <FieldRow>
          <TextField {...field("model")} required />
          <TextField {...field("apiKey")} placeholder={keyHint} />
        </FieldRow>
        {test === "passed" && <Notice tone="good">{t("answers")}</Notice>}
        {test instanceof Error && <Notice tone="bad">{describeProblem(test)}</Notice>}
        <div class="cluster">
          <button type="submit" class="secondary" aria-busy={test === "running"}>
            {t("saveAndTest")}
          </button>
          {saved && (
            <Button class="ghost danger" onClick={() => save({ url: "", model: "", apiKey: "" })}>
              {t("remove")}
            </Button>
          )}
        </div>
      </Form>
    </Card>
  );
}

function describeProblem(error: Error): string {
  const cause = causeOfError(error);
  const status = Number(cause?.arguments?.status);
  if ([401, 403].includes(status)) return problemText("code.invalid_model_key");
  if ([400, 404].includes(status) || hasCode(cause, "unusable_answer", "invalid_url"))
    return t("problem.name");
  if (hasCode(cause, "receiver_not_public")) return t("problem.private");
  if (hasCode(cause, "receiver_unreachable", "receiver_timed_out")) return t("problem.away");
  return translateCause(cause) ?? error.message;
}

function BudgetCard({ models: { dailyCalls: saved = 0, callsToday = 0 }, reload }: ModelsProps) {
  const store = useStaffStore();
  const [dailyCalls, setDailyCalls] = useState<number | undefined>(saved);
  const submit = () => {
    void store.attempt(() => store.call("SetModelBudget", { dailyCalls })).then(reload);
  };
  const badge = (
    <Badge tone={callsToday < saved ? "neutral" : "bad"}>
      {t("usedToday", { count: callsToday })}
    </Badge>
  );
  return (
    <Card title={t("budget")} description={t("budgetHelp")} actions={badge}>
      <Form class="stack" submit={submit}>
        <NumberField label={t("dailyCalls")} min={0} value={dailyCalls} onChange={setDailyCalls} />
        <div>
          <button type="submit" class="secondary" disabled={(dailyCalls ?? saved) === saved}>
            {t("saveBudget")}
          </button>
        </div>
      </Form>
    </Card>
  );
}
