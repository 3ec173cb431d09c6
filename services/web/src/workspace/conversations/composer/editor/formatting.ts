// The editor's commands, with their keys and the Markdown that triggers them while typing.

import { baseKeymap, chainCommands, lift, toggleMark, wrapIn } from "prosemirror-commands";
import { history, redo, undo } from "prosemirror-history";
import {
  InputRule,
  inputRules,
  textblockTypeInputRule,
  undoInputRule,
  wrappingInputRule,
} from "prosemirror-inputrules";
import { keymap } from "prosemirror-keymap";
import type { MarkType } from "prosemirror-model";
import { liftListItem, splitListItem, wrapInList } from "prosemirror-schema-list";
import type { Command, EditorState } from "prosemirror-state";
import type { TextFormat } from "../composer-field";
import type { EditorSchema } from "./schema";

export function hasFormat(state: EditorState, format: TextFormat): boolean {
  const { $from, from, to, empty } = state.selection;
  const mark = state.schema.marks[format];
  if (!mark) return $from.blockRange($from, (node) => node.type.name === format) !== null;
  if (empty) return mark.isInSet(state.storedMarks ?? $from.marks()) !== undefined;
  return state.doc.rangeHasMark(from, to, mark);
}

export function toggleFormat(format: TextFormat): Command {
  return (state, dispatch) => {
    const { nodes, marks } = state.schema as EditorSchema;
    const isOn = hasFormat(state, format);
    if (format === "quote") return (isOn ? lift : wrapIn(nodes.quote))(state, dispatch);
    if (format === "bulletList" || format === "orderedList")
      return (isOn ? liftListItem(nodes.listItem) : wrapInList(nodes[format]))(state, dispatch);
    return toggleMark(marks[format])(state, dispatch);
  };
}

/** Links the selected words, or else inserts the address. */
export function addLink(address: string): Command {
  return ({ tr, schema, selection: { from, to, empty } }, dispatch) => {
    const { marks } = schema as EditorSchema;
    const link = marks.link.spec.parseAddress(address);
    if (!link) return false;
    if (empty) tr.insertText(address.replace(/^mailto:/, ""));
    dispatch?.(tr.addMark(from, tr.mapping.map(to), marks.link.create(link)));
    return true;
  };
}

/** An empty last line ends a block of code, as it ends a list. */
const leaveCode: Command = ({ tr, schema, selection: { $head } }, dispatch) => {
  const { nodes } = schema as EditorSchema;
  const { parent, pos } = $head;
  if (!parent.textContent.endsWith("\n") || pos < $head.end()) return false;
  dispatch?.(tr.delete(pos - 1, pos).split(pos - 1, 1, [{ type: nodes.paragraph }]));
  return true;
};

function createMarkRule(pattern: RegExp, type: MarkType): InputRule {
  const format = (
    { tr, schema }: EditorState,
    [, text = "", address]: string[],
    start: number,
    end: number,
  ) => {
    const attributes = address === undefined ? null : type.spec.parseAddress(address);
    if (attributes === false) return null;
    return tr
      .replaceWith(start, end, schema.text(text, [type.create(attributes)]))
      .removeStoredMark(type);
  };
  return new InputRule(pattern, format, { inCodeMark: false });
}

export function createPlugins({ nodes, marks }: EditorSchema) {
  const addLine = chainCommands(
    leaveCode,
    splitListItem(nodes.listItem),
    baseKeymap.Enter as Command,
  );

  return [
    history(),
    inputRules({
      rules: [
        createMarkRule(/(?<![\w*])\*\*([^*\s](?:[^*]*[^*\s])?)\*\*$/, marks.strong),
        createMarkRule(/(?<![^\s(])\*([^*\s](?:[^*]*[^*\s])?)\*$/, marks.em),
        createMarkRule(/(?<![\w`])`([^`]+)`$/, marks.code),
        createMarkRule(/\[([^[\]]+)\]\(([^\s()]+)\)$/, marks.link),
        wrappingInputRule(/^[-*]\s$/, nodes.bulletList),
        wrappingInputRule(/^1\.\s$/, nodes.orderedList),
        wrappingInputRule(/^>\s$/, nodes.quote),
        textblockTypeInputRule(/^```$/, nodes.codeBlock),
      ],
    }),
    keymap({
      Enter: addLine,
      "Shift-Enter": addLine,
      Backspace: undoInputRule,
      "Mod-z": undo,
      "Mod-y": redo,
      "Mod-Shift-z": redo,
      "Mod-b": toggleFormat("strong"),
      "Mod-i": toggleFormat("em"),
    }),
    keymap(baseKeymap),
  ];
}
