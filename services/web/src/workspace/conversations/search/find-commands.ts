// Finds commands by the words that somebody has typed.

import { foldText } from "../../../ui/text/fold-text";
import { containsTyped } from "../../kit/typed-match";
import type { Command } from "../../navigation/commands";

/** A title that begins with the text comes first, and a match in the keywords last. */
export function findCommands(commands: readonly Command[], text: string): Command[] {
  const wanted = foldText(text);
  const hasWords = (folded: string) =>
    wanted.split(/\s+/).every((word) => containsTyped(folded, word));
  const ranked = commands.flatMap((command) => {
    const title = foldText(command.title);
    const everything = `${title} ${foldText(`${command.group} ${command.keywords ?? ""}`)}`;
    const rank = [
      title === wanted,
      title.startsWith(wanted),
      hasWords(title),
      hasWords(everything),
    ].indexOf(true);
    return rank < 0 || command.hidden ? [] : { command, rank };
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ command }) => command);
}

/** The groups keep the order in which they first occur. */
export function groupCommands<Entry extends { group: string }>(
  entries: readonly Entry[],
): Entry[][] {
  const groups = new Set(entries.map(({ group }) => group));
  return [...groups].map((group) => entries.filter((entry) => entry.group === group));
}
