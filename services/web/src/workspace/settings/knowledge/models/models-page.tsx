// The site's language models and their daily budget. They are saved at once, outside the document.

import type { ApiResponse } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { useSeenVersion } from "../../../kit";
import { causeOfError, hasCode } from "../../../problems/problem-cause";
import { translateCause } from "../../../problems/problem-texts";
import { t as problemText } from "../../../problems/texts";
import { useQuery, useStaffStore } from "../../../store/use-workspace";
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
  SelectField,
  TextField,
  useOwnForm,
} from "../../kit";
import { BuiltInModelCard } from "./built-in-card";
import { OwnWordsOffer } from "./own-words-offer";
import { CHAT_PRESETS } from "./presets";
import { t } from "./texts";

type ModelJob = "chat" | "embeddings" | "speech";

interface ModelsProps {
  models: ApiResponse<"GetModels">;
  reload(): unknown;
}

export default function ModelsPage() {
  const query = useQuery("GetModels", {});
  const props = query.data && { models: query.data, reload: query.reload };
  return (
    <Page title={t("title")} description={t("description")}>
      {query.isLoading ? <Loading /> : <LoadFailure {...query} />}
      {props && <BuiltInModelCard key={props.models.embeddings?.url} />}
      {props && <ModelCard job="chat" {...props} />}
      {props && <ModelCard job="embeddings" {...props} />}
      {props && <ModelCard job="speech" {...props} />}
      {props && <BudgetCard {...props} />}
    </Page>
  );
}

function ModelCard({ job, models, reload }: ModelsProps & { job: ModelJob }) {
  const [store, saved] = [useStaffStore(), models[job]];
  const savedForm = { url: saved?.url ?? "", model: saved?.model ?? "", apiKey: "" };
  const [form, setForm] = useOwnForm(`model/${job}`, t(`job.${job}`), savedForm);
  const [test, setTest] = useState<"running" | "passed" | Error>();
  const [list, setList] = useState<{
    url: string | undefined;
    names: string[];
    problem?: string;
  }>();
  const [isListing, setListing] = useState(false);
  const listed = list?.url === form.url ? list : undefined;
  const listModels = async () => {
    const { url, apiKey } = form;
    setListing(true);
    try {
      const { names = [] } = await store.call("ListProviderModels", { job, url, apiKey });
      setList({ url, names });
    } catch (error) {
      setList({ url, names: [], problem: describeProblem(error as Error) });
    }
    setListing(false);
  };
  const readSaved = async () => {
    const {
      version = "none",
      url = "",
      model = "",
    } = (await store.call("GetModels", {}))[job] ?? {};
    return { version, text: `${url}\n${model}`.trim() };
  };
  const edit = useSeenVersion(saved?.version ?? "none", readSaved, form !== savedForm);
  const save = async (next: typeof form) => {
    setTest("running");
    try {
      const { url } =
        (
          await edit.save((expectedVersion) =>
            store.call("SetModel", { job, ...next, expectedVersion }),
          )
        )[job] ?? {};
      await reload();
      setForm(undefined);
      setList(undefined);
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
    onChange: (value = "") => setForm({ [name]: value }),
  });
  const isHosted = CHAT_PRESETS.some(({ url }) => url === form.url && url.startsWith("https:"));
  const newKeyHint = isHosted ? "keyIsNeeded" : "keyIsOptional";
  const keyHint = t(saved?.hasApiKey && saved.url === form.url ? "keyIsStored" : newKeyHint);
  const badge = <Badge tone={saved ? "info" : "neutral"}>{t(saved ? "isSet" : "notSet")}</Badge>;
  return (
    <Card title={t(`job.${job}`)} description={t(`help.${job}`)} actions={badge}>
      <Form class="stack" aria-label={t(`job.${job}`)} autocomplete="off" submit={submit}>
        {job === "chat" && <ProviderField url={form.url} onChoose={setForm} />}
        <TextField {...field("url")} type="url" required placeholder="https://api.example.com/v1" />
        <FieldRow>
          <TextField {...field("apiKey")} placeholder={keyHint} />
          <ModelNameField
            {...field("model")}
            names={listed?.names}
            onOther={() => setList(undefined)}
          />
        </FieldRow>
        {listed?.names.length === 0 && (
          <Notice tone="warning">
            {t("noList")} {listed.problem}
          </Notice>
        )}
        {edit.conflict}
        {test === "passed" && <Notice tone="good">{t("answers")}</Notice>}
        {test instanceof Error && <Notice tone="bad">{describeProblem(test)}</Notice>}
        {test instanceof Error && saved && job === "chat" && (
          <Notice tone="warning">{t("staysInUse")}</Notice>
        )}
        {saved && job === "chat" && !(test instanceof Error) && <OwnWordsOffer />}
        <div class="cluster">
          <Button disabled={!form.url} aria-busy={isListing} onClick={listModels}>
            {t("listModels")}
          </Button>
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

interface ModelNameProps {
  label: string;
  value: string | undefined;
  names: string[] | undefined;
  onChange(name?: string): void;
  onOther(): void;
}

/** No model has this name, because the server trims names. */
const OTHER_MODEL = " ";

/** A list may lack a name that works, such as a deployment at Azure, so typing stays possible. */
function ModelNameField({ names, onOther, ...field }: ModelNameProps) {
  if (!names?.length) return <TextField {...field} required placeholder={t("modelHint")} />;

  const choices = new Set([field.value ?? "", ...names]);
  const options = [...choices].map((value) => ({ value, label: value || t("chooseModel") }));
  return (
    <SelectField<string>
      {...field}
      options={[...options, { value: OTHER_MODEL, label: t("otherModel") }]}
      onChange={(name) => (name === OTHER_MODEL ? onOther() : field.onChange(name))}
    />
  );
}

interface ProviderProps {
  url: string | undefined;
  onChoose(form: { url: string; model: string; apiKey: string }): void;
}

function ProviderField({ url, onChoose }: ProviderProps) {
  const options = CHAT_PRESETS.map(({ name }) => ({ value: name, label: name }));
  const choose = (name: string | undefined) => {
    const preset = CHAT_PRESETS.find((one) => one.name === name);
    onChoose({ url: preset?.url ?? "", model: "", apiKey: "" });
  };
  return (
    <SelectField<string>
      label={t("provider")}
      value={CHAT_PRESETS.find((one) => one.url === url)?.name}
      options={[...options, { value: "", label: t("otherProvider") }]}
      onChange={choose}
    />
  );
}

function describeProblem(error: Error): string {
  const cause = causeOfError(error);
  if (hasCode(cause, "provider_rejected")) return translateCause(cause) ?? error.message;
  const status = Number(cause?.arguments?.status);
  if ([401, 403].includes(status)) return problemText("code.invalid_model_key");
  if ([400, 404].includes(status) || hasCode(cause, "unusable_answer", "invalid_url"))
    return t("problem.name");
  if (hasCode(cause, "receiver_not_public")) return t("problem.private");
  if (hasCode(cause, "receiver_timed_out")) return t("problem.slow");
  if (hasCode(cause, "receiver_unreachable")) return t("problem.away");
  return translateCause(cause) ?? error.message;
}

const DAILY_LIMITS = [
  ["dailyCalls", "callsToday"],
  ["dailyTokens", "tokensToday"],
  ["dailyMinutes", "minutesToday"],
] as const;

function BudgetCard({ models, reload }: ModelsProps) {
  const store = useStaffStore();
  const { dailyCalls = 0, dailyTokens = 0, dailyMinutes = 0 } = models;
  const saved = { dailyCalls, dailyTokens, dailyMinutes };
  const [budget, setBudget] = useOwnForm<Partial<typeof saved>>("budget", t("budget"), saved);
  const readSaved = async () => {
    const current = await store.call("GetModels", {});
    const lines = DAILY_LIMITS.map(([limit]) => `${t(limit)}: ${current[limit] ?? 0}`);
    return { version: current.budgetVersion, text: lines.join("\n") };
  };
  const edit = useSeenVersion(models.budgetVersion, readSaved, budget !== saved);
  const update = (expectedVersion?: string) =>
    store.call("SetModelBudget", { ...budget, expectedVersion });
  const submit = async () => {
    const isStored = await store.attempt(() => edit.save(update));
    await reload();
    if (isStored) setBudget(undefined);
  };

  const isSaved = DAILY_LIMITS.every(([limit]) => budget[limit] === saved[limit]);
  const isUsedUp = DAILY_LIMITS.some(([limit, used]) => (models[used] ?? 0) >= saved[limit]);
  return (
    <Card title={t("budget")} description={t("budgetHelp")}>
      <Form class="stack" submit={submit}>
        <FieldRow>
          {DAILY_LIMITS.map(([limit, used]) => (
            <NumberField
              key={limit}
              label={t(limit)}
              help={t("usedToday", { count: models[used] ?? 0 })}
              min={0}
              value={budget[limit]}
              onChange={(value) => setBudget({ [limit]: value })}
            />
          ))}
        </FieldRow>
        {edit.conflict}
        {isUsedUp && <Notice tone="bad">{problemText("code.model_budget_used_up")}</Notice>}
        <div>
          <button type="submit" class="secondary" disabled={isSaved}>
            {t("saveBudget")}
          </button>
        </div>
      </Form>
    </Card>
  );
}
