// The settings of one webhook in the draft.

import { useState } from "preact/hooks";
import { questionTitle } from "../../conversations/rules/rule-sentences";
import { useRuleContext } from "../../conversations/rules/use-rule-editing";
import { type DocumentWebhook, isCard } from "../../document/site-document";
import {
  Button,
  CheckboxGroup,
  ConfirmButton,
  SegmentedField,
  SelectField,
  Setting,
  SwitchField,
  TextField,
} from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { t } from "./texts";
import { isWebhookUrl, webhooksOf } from "./webhook-document";

type EventMode = "all" | "chosen" | "rules" | "unread";
const EVENT_MODES: readonly EventMode[] = ["all", "chosen", "rules", "unread"];

interface WebhookSettingsProps {
  webhook: DocumentWebhook;
  index: number;
  eventTypes: readonly string[];
}

export function WebhookSettings({ webhook, index, eventTypes }: WebhookSettingsProps) {
  const document = useDocument();
  const { format = "events" } = webhook;
  const remove = () => {
    const others = webhooksOf(document.draft).filter(({ name }) => name !== webhook.name);
    document.set(["webhooks"], others.length > 0 ? others : undefined);
  };
  return (
    <div class="disclosure-body">
      <TextField
        label={common("field.url")}
        help={t.optional(`urlHelp.${format}`)}
        type="url"
        problem={isWebhookUrl(webhook.url ?? "") ? undefined : t("urlProblem")}
        {...document.bind<string>(["webhooks", index, "url"])}
      />
      {format === "events" && <EventSettings {...{ webhook, index, eventTypes }} />}
      {format === "events" && <Setting path={["webhooks", index, "in_batches"]} />}
      {format === "mailchimp" && <MailchimpSettings index={index} />}
      {format === "before_send" && (
        <>
          <Setting path={["webhooks", index, "from"]} />
          <Setting path={["webhooks", index, "allow_when_down"]} />
        </>
      )}
      <Setting path={["webhooks", index, "title"]} placeholder={webhook.name} />
      <ConfirmButton
        danger
        class="secondary danger"
        label={t(isCard(webhook) ? "removeCard" : "remove")}
        title={common("removeItem", { name: webhook.title ?? webhook.name })}
        submit={remove}
      >
        <p>{t("removeText")}</p>
      </ConfirmButton>
    </div>
  );
}

function MailchimpSettings({ index }: { index: number }) {
  const document = useDocument();
  const site = useRuleContext();
  const options = site.questions
    .filter(({ choices }) => choices?.some(({ name }) => name === "yes"))
    .map(({ name }) => ({ value: name, label: questionTitle(name, site) }));
  return (
    <>
      <SelectField
        label={common("field.consent")}
        help={t("consentHelp")}
        options={options}
        {...document.bind<string>(["webhooks", index, "agreed"])}
      />
      <Setting path={["webhooks", index, "only_from_rules"]} />
    </>
  );
}

function eventModeOf(webhook: DocumentWebhook): EventMode {
  if (webhook.only_unread_after !== undefined) return "unread";
  if (webhook.only_from_rules) return "rules";
  return webhook.events ? "chosen" : "all";
}

function EventSettings({ webhook, index, eventTypes }: WebhookSettingsProps) {
  const document = useDocument();
  const change = (fields: Partial<DocumentWebhook>) => {
    for (const [field, value] of Object.entries(fields))
      document.set(["webhooks", index, field], value);
  };
  const chooseMode = (mode: EventMode | undefined) =>
    change({
      events: mode === "chosen" ? ["message"] : undefined,
      only_from_rules: mode === "rules" || undefined,
      only_unread_after: mode === "unread" ? "30s" : undefined,
      audience: mode === "unread" ? undefined : webhook.audience,
    });
  const mode = eventModeOf(webhook);
  return (
    <>
      <SegmentedField<EventMode>
        label={common("field.events")}
        help={mode === "rules" && t("rulesHelp")}
        options={EVENT_MODES.map((value) => ({ value, label: t(`mode.${value}`) }))}
        path={["webhooks", index, "only_from_rules"]}
        value={mode}
        onChange={chooseMode}
      />
      {mode === "chosen" && <EventChoice {...{ webhook, index, eventTypes }} />}
      {mode === "unread" && <Setting path={["webhooks", index, "only_unread_after"]} />}
      {(mode === "all" || mode === "chosen") && (
        <SwitchField
          label={t("internal")}
          path={["webhooks", index, "audience"]}
          help={t("internalHelp")}
          value={webhook.audience === "internal"}
          onChange={(isOn) => change({ audience: isOn ? "internal" : undefined })}
        />
      )}
    </>
  );
}

/** The common types have names in words. The others appear on request, as the schema names them. */
function EventChoice({ webhook: { events = [] }, index, eventTypes }: WebhookSettingsProps) {
  const document = useDocument();
  const [showsAll, setShowsAll] = useState(false);
  const path = ["webhooks", index, "events"];
  const wordsFor = (type: string) => t.optional(`event.${type}`);
  const others = eventTypes.filter((type) => !wordsFor(type));
  const shown = [
    ...eventTypes.filter(wordsFor),
    ...others.filter((type) => showsAll || events.includes(type)),
  ];
  return (
    <div class="webhook-events">
      <CheckboxGroup
        label={t("mode.chosen")}
        hideLabel
        options={shown.map((value) => ({ value, label: wordsFor(value) ?? value }))}
        value={[...events]}
        path={path}
        // The last type stays, because an empty list would select all events.
        onChange={(chosen) => document.set(path, chosen ?? [...events])}
      />
      <Button class="link-button" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
        {t("moreEvents")}
      </Button>
    </div>
  );
}
