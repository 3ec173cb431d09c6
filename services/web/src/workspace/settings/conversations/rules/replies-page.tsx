// Canned replies: their list, and the form of one.

import { SquareSlashIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { ImportRepliesButton } from "../../../integrations/import-export/csv-menu";
import { containsTyped } from "../../../kit/typed-match";
import { useQuery } from "../../../store/use-workspace";
import { Card, TextField } from "../../kit";
import { useSettings } from "../../settings-store";
import { EditorPage, RuleNameField, RuleSwitch, VisitorTextField } from "./form-parts";
import { ItemRow, ListPage, useListedRules } from "./list-parts";
import { findActionValue, type LocalizedText, type Rule, uniqueName } from "./rule-document";
import { textForStaff } from "./rule-sentences";
import SAMPLES from "./sample-texts.json";
import { t } from "./texts";
import { type OpenItem, useAddToDraft, useOpenItem, useRuleContext } from "./use-rule-editing";
import { VisitorPreview } from "./visitor-preview";

/** A shorter list needs no search. */
const MIN_REPLIES_TO_SEARCH = 8;
/** Thousands of rows would make each key stroke slow. */
const MAX_SHOWN_REPLIES = 100;
const MAX_REPLIES_TO_SEARCH_FULLY = 500;

const textOf = (rule: Rule) => findActionValue<LocalizedText>(rule.do, "message") ?? {};

export default function RepliesPage({ rest }: { rest: string }) {
  const open = useOpenItem("rules", rest);
  return open ? <ReplyForm key={rest} open={open} /> : <ReplyList />;
}

function ReplyList() {
  const { rules } = useRuleContext();
  const settings = useSettings();
  const listed = useListedRules("replies");
  const counts = useQuery("GetRuleCounts", {}).data;
  const uses = new Map(Object.entries(counts?.cannedReplyUses ?? {}));
  const [search, setSearch] = useState<string>();
  const addToDraft = useAddToDraft();
  const add = () => {
    const name = uniqueName(t("newReply"), rules, "");
    // Without a value, the placeholder {name} stays in the text.
    const message = SAMPLES.reply;
    addToDraft({ rules: [{ name, on: "hand", do: [{ message }] }] }, "rules");
  };
  // Comparing every spelling of megabytes of text would take a quarter of a second for each key.
  const isLarge = listed.length > MAX_REPLIES_TO_SEARCH_FULLY;
  const typed = search ?? "";
  const hasText = (text: string) =>
    isLarge ? text.toLowerCase().includes(typed.toLowerCase()) : containsTyped(text, typed);
  const matches = ({ rule }: { rule: Rule }) =>
    Object.values(textOf(rule)).some(hasText) || containsTyped(rule.name, typed);
  const found = search ? listed.filter(matches) : listed;
  const shown = found.slice(0, MAX_SHOWN_REPLIES);
  const help =
    shown.length < found.length
      ? t("someShown", { shown: shown.length, all: found.length })
      : undefined;
  const field = listed.length >= MIN_REPLIES_TO_SEARCH && (
    <TextField type="search" label={t("search")} help={help} value={search} onChange={setSearch} />
  );
  return (
    <ListPage
      page="replies"
      Icon={SquareSlashIcon}
      addLabel={t("addReply")}
      add={add}
      search={field}
      otherAction={<ImportRepliesButton onImported={() => settings.refreshDocument()} />}
    >
      {shown.map(({ rule, path }) => (
        <ItemRow
          key={rule.name}
          route={`replies/${rule.name}`}
          path={path}
          title={`/${rule.name}`}
          summary={textForStaff(textOf(rule))}
          figure={counts && t("uses", { count: uses.get(rule.name) ?? 0 })}
        />
      ))}
    </ListPage>
  );
}

function ReplyForm({ open }: { open: OpenItem<Rule> }) {
  const { item: rule, path } = open;
  const parts = Array.from({ length: rule.do?.length || 1 }, (_, index) => ["do", index]);
  return (
    <EditorPage
      page="replies"
      title={`/${rule.name}`}
      path={path}
      fieldPaths={[["name"], ...parts]}
      preview={<VisitorPreview message={{ text: textOf(rule) }} />}
    >
      <Card>
        <RuleNameField open={open} label={t("shortcut")} help={t("shortcutHelp")} />
        {parts.map((part, index) => (
          <VisitorTextField
            key={index}
            label={index === 0 ? t("text") : `${t("text")} ${index + 1}`}
            path={[...path, ...part]}
            textPath={[...path, ...part, "message"]}
            multiline
            canUseName
          />
        ))}
        <RuleSwitch path={path} label={t("isOn")} />
      </Card>
    </EditorPage>
  );
}
