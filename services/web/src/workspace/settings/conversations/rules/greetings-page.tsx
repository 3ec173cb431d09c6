// The greetings that the widget shows by itself: their list, and the form of one.

import type { InvitationResult } from "@frontdesk/client/api";
import { HandIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useQuery } from "../../../store/use-workspace";
import { Card, DurationField, FieldRow, NumberField, SwitchField } from "../../kit";
import { useDocument } from "../../settings-store";
import { ConditionFields } from "./condition-fields";
import { EditorPage, RuleNameField, RuleSwitch, VisitorTextField } from "./form-parts";
import { describeTotals, GreetingResults } from "./greeting-results";
import { ItemRow, ListPage, useListedRules } from "./list-parts";
import {
  type ConditionName,
  findActionValue,
  type LocalizedText,
  PAGE_CONDITIONS,
  type Rule,
  uniqueName,
} from "./rule-document";
import { describeRule, textForStaff } from "./rule-sentences";
import SAMPLES from "./sample-texts.json";
import { t } from "./texts";
import { type OpenItem, useAddToDraft, useOpenItem, useRuleContext } from "./use-rule-editing";
import { VisitorPreview } from "./visitor-preview";

const VARIANTS = ["a", "b", "c", "d"] as const;

type Variant = (typeof VARIANTS)[number];

type Invitation = Partial<Record<Variant, LocalizedText>> & { nothing?: string };

const invitationOf = (rule: Rule) => findActionValue<Invitation>(rule.do, "invite") ?? {};

export default function GreetingsPage({ rest }: { rest: string }) {
  const open = useOpenItem("rules", rest);
  const results = useQuery("GetRuleCounts", {}, { deps: [rest] }).data?.invitations ?? [];
  if (!open) return <GreetingList results={results} />;
  const result = results.find(({ rule }) => rule === open.item.name);
  return <GreetingForm key={rest} open={open} result={result} />;
}

function GreetingList({ results }: { results: InvitationResult[] }) {
  const site = useRuleContext();
  const listed = useListedRules("greetings");
  const addToDraft = useAddToDraft();
  const add = () => {
    // A new greeting must not inherit the counts of a deleted one.
    const counted = results.map(({ rule = "" }) => ({ name: rule }));
    const name = uniqueName(t("newGreeting"), [...site.rules, ...counted]);
    const invite = { a: SAMPLES.greeting };
    addToDraft({ rules: [{ name, on: "visit", after: "15s", do: [{ invite }] }] }, "rules");
  };
  return (
    <ListPage page="greetings" Icon={HandIcon} addLabel={t("addGreeting")} add={add}>
      {listed.map(({ rule, path }) => (
        <ItemRow
          key={rule.name}
          route={`greetings/${rule.name}`}
          path={path}
          title={textForStaff(invitationOf(rule).a) || rule.name}
          summary={describeRule(rule, site)}
          figure={describeTotals(results.find((result) => result.rule === rule.name))}
        >
          <RuleSwitch path={path} label={t("isOnNamed", { name: rule.name })} hideLabel />
        </ItemRow>
      ))}
    </ListPage>
  );
}

function GreetingForm(props: { open: OpenItem<Rule>; result: InvitationResult | undefined }) {
  const { open, result } = props;
  const { item: rule, path } = open;
  const document = useDocument();
  const site = useRuleContext();
  const [editedVariant, setEditedVariant] = useState<Variant>("a");
  const invitation = invitationOf(rule);
  const invitePath = [...path, "do", 0, "invite"];
  const variants = VARIANTS.filter((variant) => variant === "a" || invitation[variant]);
  const textField = (variant: Variant) => (
    <div key={variant} onFocusIn={() => setEditedVariant(variant)}>
      <VisitorTextField
        label={variant === "a" ? t("text") : t("variant", { letter: variant.toUpperCase() })}
        textPath={[...invitePath, variant]}
        multiline
      />
    </div>
  );
  const pinned: ConditionName[] = ["page", "during", "visits"];
  if (rule.on === "event") pinned.unshift("event");
  const fieldPaths = [
    ...["name", "after", "every"].map((member) => [member]),
    ...Object.keys(rule.when ?? {}).map((name) => ["when", name]),
    ...[...variants, "nothing"].map((variant) => ["do", 0, "invite", variant]),
  ];
  return (
    <EditorPage
      page="greetings"
      title={rule.name}
      description={describeRule(rule, site)}
      {...{ path, fieldPaths }}
      preview={<VisitorPreview invitation={invitation[editedVariant] ?? invitation.a ?? {}} />}
    >
      <Card>
        {textField("a")}
        <FieldRow>
          <DurationField
            label={t("showAfter")}
            units={["s", "m"]}
            {...document.bind<string>([...path, "after"])}
          />
          <DurationField
            label={t("showAgainAfter")}
            help={t("showAgainHelp")}
            units={["d", "h"]}
            {...document.bind<string>([...path, "every"])}
          />
        </FieldRow>
        <RuleSwitch path={path} label={t("isOn")} />
      </Card>
      {result && <GreetingResults result={result} />}
      <Card title={t("audience")} description={t("audienceHelp")}>
        <SwitchField
          label={t("waitForEvent")}
          value={rule.on === "event"}
          onChange={(isOn) => {
            document.set([...path, "on"], isOn ? "event" : "visit");
            document.set([...path, "when", "event"], undefined);
          }}
        />
        <ConditionFields {...{ rule, path, pinned }} allowed={[...PAGE_CONDITIONS, ...pinned]} />
      </Card>
      <Card title={t("compare")} description={t("compareHelp")}>
        {(["b", "c", "d"] as const).map(
          (variant, index) =>
            (index < variants.length || invitation[variant]) && (
              <div key={variant} class="stack">
                <SwitchField
                  label={t(`tryText.${variant}`)}
                  value={invitation[variant] !== undefined}
                  onChange={(isOn) => document.set([...invitePath, variant], isOn ? {} : undefined)}
                />
                {invitation[variant] && textField(variant)}
              </div>
            ),
        )}
        <NumberField
          label={t("controlShare")}
          help={t("controlShareHelp")}
          path={[...invitePath, "nothing"]}
          min={0}
          max={90}
          value={invitation.nothing ? Number.parseFloat(invitation.nothing) : undefined}
          onChange={(share) =>
            document.set([...invitePath, "nothing"], share ? `${share}%` : undefined)
          }
        />
        <RuleNameField open={open} label={t("name")} help={t("greetingNameHelp")} />
      </Card>
    </EditorPage>
  );
}
