// Lists the keys that work on the present page.

import "./search.css";
import { Dialog, Keys } from "../../kit";
import { type Command, keysLabel, listCommands } from "../../navigation/commands";
import { groupCommands } from "./find-commands";
import { t } from "./texts";

type Shortcut = Pick<Command, "title" | "group" | "keys">;

/** The composer handles these itself. */
const WRITING_KEYS = [
  ["send", "mod+enter"],
  ["newLine", "shift+enter"],
  ["cannedReply", "/"],
  ["mention", "@"],
  ["leave", "escape"],
] as const;

export default function ShortcutSheet({ close }: { close(): void }) {
  const writing = WRITING_KEYS.map(([name, keys]) => ({
    title: t(`writing.${name}`),
    group: t("writing"),
    keys: [keys],
  }));
  const shortcuts: Shortcut[] = [...listCommands().filter(({ keys }) => keys?.length), ...writing];
  return (
    <Dialog title={t("shortcuts")} layout="wide" close={close}>
      <p class="muted">{t("shortcutsHint", { mod: keysLabel("mod"), alt: keysLabel("alt") })}</p>
      <div class="shortcut-sheet">
        {groupCommands(shortcuts).map((group) => (
          <section key={group[0]?.group}>
            <h3>{group[0]?.group}</h3>
            <dl>
              {[...new Set(group.map(({ title }) => title))].map((title) => (
                <div key={title}>
                  <dt class="grow">{title}</dt>
                  {listKeys(group, title).map((keys) => (
                    <dd key={keys}>
                      <Keys keys={keys} />
                    </dd>
                  ))}
                </div>
              ))}
            </dl>
          </section>
        ))}
      </div>
    </Dialog>
  );
}

/** Numbered commands share a title, and show as "Alt 1–9". */
function listKeys(group: Shortcut[], title: string): string[] {
  const labels = group.flatMap((one) => (one.title === title && one.keys) || []).map(keysLabel);
  return /\d$/.test(labels[1] ?? "") ? [`${labels[0]}–${labels.length}`] : labels;
}
