// The commands and keys that an article has beyond those of a message.

import { chainCommands, newlineInCode, setBlockType } from "prosemirror-commands";
import { inputRules, textblockTypeInputRule } from "prosemirror-inputrules";
import { keymap } from "prosemirror-keymap";
import type { Node } from "prosemirror-model";
import { liftListItem, sinkListItem } from "prosemirror-schema-list";
import { type Command, type EditorState, Plugin, Selection } from "prosemirror-state";
import { createPlugins } from "../../../conversations/composer/editor/formatting";
import { fill } from "./markdown";
import { schema } from "./schema";

const { nodes } = schema;

export const isHeading = ({ selection }: EditorState, level: number) =>
  selection.$from.parent.hasMarkup(nodes.heading, { level });

export const toggleHeading = (level: number): Command =>
  chainCommands(setBlockType(nodes.heading, { level }), setBlockType(nodes.paragraph));

function findTableDepth({ selection: { $from } }: EditorState): number {
  let depth = Math.max(0, $from.depth - 2);
  while (depth > 0 && $from.node(depth).type !== nodes.table) depth -= 1;
  return depth;
}

const createTable = (rows: Node[][]) =>
  fill(
    "table",
    rows.map((cells) => fill("row", cells)),
  );
const createCells = (length = 1) => Array.from({ length }, () => fill("cell"));

/** `change` edits the cells of the table around the caret, in place. */
function changeTable(change: (rows: Node[][], row: number, column: number) => unknown): Command {
  return (state, dispatch) => {
    const depth = findTableDepth(state);
    if (!depth || !dispatch) return depth > 0;

    const { $from } = state.selection;
    const rows = $from.node(depth).children.map((row) => [...row.children]);
    change(rows, $from.index(depth), $from.index(depth + 1));
    const table = rows.flat().length > 0 ? createTable(rows) : fill("paragraph");

    const tr = state.tr.replaceWith($from.before(depth), $from.after(depth), table);
    let caret = $from.before(depth);
    for (const level of [depth, depth + 1])
      caret = tr.doc
        .resolve(caret + 1)
        .posAtIndex(Math.min($from.index(level), (tr.doc.nodeAt(caret)?.childCount ?? 0) - 1));
    dispatch(tr.setSelection(Selection.near(tr.doc.resolve(caret))));
    return true;
  };
}

const insertTable: Command = (state, dispatch) => {
  if (findTableDepth(state)) return false;
  const position = state.selection.$to.after(1);
  const tr = state.tr.insert(position, createTable([createCells(2), createCells(2)]));
  dispatch?.(tr.setSelection(Selection.near(tr.doc.resolve(position))).scrollIntoView());
  return true;
};

export const TABLE_COMMANDS = [
  ["insert", insertTable],
  ["addRow", changeTable((rows, row) => rows.splice(row + 1, 0, createCells(rows[row]?.length)))],
  [
    "addColumn",
    changeTable((rows, _, column) =>
      rows.map((cells) => cells.splice(column + 1, 0, fill("cell"))),
    ),
  ],
  ["removeRow", changeTable((rows, row) => rows.splice(row, 1))],
  ["removeColumn", changeTable((rows, _, column) => rows.map((cells) => cells.splice(column, 1)))],
  ["remove", changeTable((rows) => rows.splice(0))],
] as const;

function leaveCell(direction: 1 | -1): Command {
  return (state, dispatch) => {
    const depth = findTableDepth(state);
    if (!depth) return false;
    const edge = state.selection.$from[direction > 0 ? "after" : "before"](depth + 2);
    const next = Selection.findFrom(state.doc.resolve(edge), direction);
    if (next) dispatch?.(state.tr.setSelection(next).scrollIntoView());
    return next !== null;
  };
}

const breakLine: Command = ({ tr }, dispatch) => {
  dispatch?.(tr.replaceSelectionWith(fill("lineBreak")).scrollIntoView());
  return true;
};

/** The caret could not get behind a table that ends the article. */
const lineAfterTable = new Plugin({
  appendTransaction: (_, __, { doc, tr }) =>
    doc.lastChild?.type === nodes.table ? tr.insert(doc.content.size, fill("paragraph")) : null,
});

export const ARTICLE_PLUGINS = [
  inputRules({
    rules: [
      textblockTypeInputRule(/^(#{1,6})\s$/, nodes.heading, ([, signs = ""]) => ({
        level: Math.max(2, signs.length),
      })),
    ],
  }),
  keymap({
    "Shift-Enter": chainCommands(newlineInCode, breakLine),
    Tab: chainCommands(leaveCell(1), sinkListItem(nodes.listItem)),
    "Shift-Tab": chainCommands(leaveCell(-1), liftListItem(nodes.listItem)),
  }),
  lineAfterTable,
  ...createPlugins(schema),
];
