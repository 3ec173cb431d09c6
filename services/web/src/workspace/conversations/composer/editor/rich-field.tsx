// The composer's text field with formatting. It loads after the inbox, because it is large.

import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { type Node, Slice } from "prosemirror-model";
import { EditorState, type Plugin, Selection } from "prosemirror-state";
import { EditorView } from "prosemirror-view";
import type { FieldControls, FieldProps } from "../composer-field";
import { addLink, createPlugins, hasFormat, toggleFormat } from "./formatting";
import { parseMarkdown, parsePlainText, writeMarkdown } from "./markdown";
import { parseLink, schema } from "./schema";

/** Other pasted text stays as it is, such as `2*3*4` or `__init__`. */
export const CLEAR_MARKDOWN = /\*\*\w[^*\n]*\*\*|\]\(https?:|^(?:- |1\. |> |```)/m;

/** The Markdown that a field holds. An article has more of it than a message. */
export interface MarkdownDialect {
  plugins: Plugin[];
  parse(markdown: string): Node;
  /** `isPlain` if the user has asked to paste without formatting. */
  parsePasted(text: string, isPlain: boolean): Node;
  write(doc: Node): string;
}

const MESSAGE_DIALECT: MarkdownDialect = {
  plugins: createPlugins(schema),
  parse: parseMarkdown,
  parsePasted: (text, isPlain) =>
    (!isPlain && CLEAR_MARKDOWN.test(text) ? parseMarkdown : parsePlainText)(text),
  write: writeMarkdown,
};

interface RichFieldProps extends FieldProps {
  dialect?: MarkdownDialect;
  /** For commands that `controls` lacks. */
  editor?: RefObject<EditorView | null>;
}

export function RichField(props: RichFieldProps) {
  const { markdown, attributes, controls, dialect = MESSAGE_DIALECT } = props;
  const element = useRef<HTMLDivElement>(null);
  const ownEditor = useRef<EditorView>(null);
  const editor = props.editor ?? ownEditor;
  const shownMarkdown = useRef(markdown);
  const latest = useRef(props);
  latest.current = props;
  useLayoutEffect(() => {
    const view = createView(element.current as HTMLElement, dialect, latest, shownMarkdown);
    editor.current = view;
    controls.current = createControls(view, dialect);
    return () => view.destroy();
  }, []);
  useLayoutEffect(
    () => editor.current?.setProps({}),
    [JSON.stringify(attributes), props.placeholder],
  );
  // The draft was sent, or another tab has changed it.
  useLayoutEffect(() => {
    if (markdown === shownMarkdown.current) return;
    editor.current?.updateState(createState(markdown, dialect));
    props.onCaret("");
    shownMarkdown.current = markdown;
  });
  return <div ref={element} />;
}

function createView(
  mount: HTMLElement,
  dialect: MarkdownDialect,
  latest: { current: FieldProps },
  shownMarkdown: { current: string },
) {
  const view: EditorView = new EditorView(
    { mount },
    {
      state: createState(shownMarkdown.current, dialect),
      attributes: ({ doc }) => ({
        ...latest.current.attributes,
        role: "textbox",
        tabindex: "0",
        "aria-multiline": "true",
        "aria-placeholder": latest.current.placeholder,
        "data-empty": String(doc.content.size <= 2),
      }),
      dispatchTransaction(change) {
        view.updateState(view.state.apply(change));
        const {
          doc,
          selection: { $from },
        } = view.state;
        if (change.docChanged) {
          shownMarkdown.current = dialect.write(doc);
          latest.current.onInput(shownMarkdown.current);
        }
        const isTyped = change.docChanged && !change.getMeta("paste");
        latest.current.onCaret(isTyped ? doc.textBetween($from.start(), $from.pos) : "");
      },
      handleKeyDown: (_, event) => latest.current.onKeyDown(event),
      handleDOMEvents: { blur: () => latest.current.onCaret("") },
      handlePaste({ state, dispatch }, { clipboardData }) {
        const text = clipboardData?.getData("text/plain") ?? "";
        const isAddress = !/\s/.test(text) && parseLink(text) !== false;
        return !state.selection.empty && isAddress && addLink(text)(state, dispatch);
      },
      clipboardTextParser: (text, _, isPlain) => toSlice(dialect.parsePasted(text, isPlain)),
      clipboardTextSerializer: ({ content }) => content.textBetween(0, content.size, "\n"),
    },
  );
  return view;
}

function createState(markdown: string, { parse, plugins }: MarkdownDialect): EditorState {
  const doc = parse(markdown);
  return EditorState.create({ doc, selection: Selection.atEnd(doc), plugins });
}

/** Its first and last line join the text around the caret. */
function toSlice({ content, firstChild, lastChild }: Node): Slice {
  const openDepth = (block: Node | null) => Number(block?.type.name === "paragraph");
  return new Slice(content, openDepth(firstChild), openDepth(lastChild));
}

function createControls(view: EditorView, dialect: MarkdownDialect): FieldControls {
  return {
    focus: () => view.focus(),
    insert(text, { replacedLength = 0, isMarkdown, beginsWord } = {}) {
      const { tr, selection } = view.state;
      tr.delete(selection.from - replacedLength, selection.from);
      if (beginsWord && /\S$/.test(selection.$from.nodeBefore?.text ?? "")) tr.insertText(" ");
      if (isMarkdown) tr.replaceSelection(toSlice(dialect.parse(text)));
      else tr.insertText(text);
      view.dispatch(tr.scrollIntoView());
      view.focus();
    },
    formats: {
      has: (format) => hasFormat(view.state, format),
      isInBlock: () => view.state.selection.$from.node(1)?.type.name !== "paragraph",
      toggle: (format) => toggleFormat(format)(view.state, view.dispatch),
      addLink: (address) => addLink(address)(view.state, view.dispatch),
    },
  };
}
