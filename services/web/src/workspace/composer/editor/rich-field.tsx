// The composer's text field with formatting. It loads after the inbox, because it is large.

import { useLayoutEffect, useRef } from "preact/hooks";
import { type Node, Slice } from "prosemirror-model";
import { EditorState, Selection } from "prosemirror-state";
import { EditorView } from "prosemirror-view";
import type { FieldControls, FieldProps } from "../composer-field";
import { addLink, hasFormat, PLUGINS, toggleFormat } from "./formatting";
import { parseMarkdown, parsePlainText, writeMarkdown } from "./markdown";
import { schema } from "./schema";

/** Other pasted text stays as it is, such as `2*3*4` or `__init__`. */
const CLEAR_MARKDOWN = /\*\*\w[^*\n]*\*\*|\]\(https?:|^(?:- |1\. |> |```)/m;

export function RichField(props: FieldProps) {
  const { markdown, attributes, controls } = props;
  const element = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(null);
  const shownMarkdown = useRef(markdown);
  const latest = useRef(props);
  latest.current = props;
  useLayoutEffect(() => {
    const view = createView(element.current as HTMLElement, latest, shownMarkdown);
    editor.current = view;
    controls.current = createControls(view);
    return () => view.destroy();
  }, []);
  useLayoutEffect(
    () => editor.current?.setProps({}),
    [JSON.stringify(attributes), props.placeholder],
  );
  // The draft was sent, or another tab has changed it.
  useLayoutEffect(() => {
    if (markdown === shownMarkdown.current) return;
    editor.current?.updateState(createState(markdown));
    props.onCaret("");
    shownMarkdown.current = markdown;
  });
  return <div ref={element} />;
}

function createView(
  mount: HTMLElement,
  latest: { current: FieldProps },
  shownMarkdown: { current: string },
) {
  const view: EditorView = new EditorView(
    { mount },
    {
      state: createState(shownMarkdown.current),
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
          shownMarkdown.current = writeMarkdown(doc);
          latest.current.onInput(shownMarkdown.current);
        }
        const isTyped = change.docChanged && !change.getMeta("paste");
        latest.current.onCaret(isTyped ? doc.textBetween($from.start(), $from.pos) : "");
      },
      handleKeyDown: (_, event) => latest.current.onKeyDown(event),
      handleDOMEvents: { blur: () => latest.current.onCaret("") },
      handlePaste({ state, dispatch }, { clipboardData }) {
        const text = clipboardData?.getData("text/plain") ?? "";
        return !state.selection.empty && !/\s/.test(text) && addLink(text)(state, dispatch);
      },
      clipboardTextParser: (text, _, isPlain) =>
        toSlice((!isPlain && CLEAR_MARKDOWN.test(text) ? parseMarkdown : parsePlainText)(text)),
      clipboardTextSerializer: ({ content }) => content.textBetween(0, content.size, "\n"),
    },
  );
  return view;
}

function createState(markdown: string): EditorState {
  const doc = parseMarkdown(markdown);
  return EditorState.create({ doc, selection: Selection.atEnd(doc), plugins: PLUGINS });
}

/** Its first and last line join the text around the caret. */
function toSlice({ content, firstChild, lastChild }: Node): Slice {
  const openDepth = (block: Node | null) => Number(block?.type === schema.nodes.paragraph);
  return new Slice(content, openDepth(firstChild), openDepth(lastChild));
}

function createControls(view: EditorView): FieldControls {
  return {
    focus: () => view.focus(),
    insert(text, { replacedLength = 0, isMarkdown, beginsWord } = {}) {
      const { tr, selection } = view.state;
      tr.delete(selection.from - replacedLength, selection.from);
      if (beginsWord && /\S$/.test(selection.$from.nodeBefore?.text ?? "")) tr.insertText(" ");
      if (isMarkdown) tr.replaceSelection(toSlice(parseMarkdown(text)));
      else tr.insertText(text);
      view.dispatch(tr.scrollIntoView());
      view.focus();
    },
    formats: {
      has: (format) => hasFormat(view.state, format),
      isInBlock: () => view.state.selection.$from.node(1)?.type !== schema.nodes.paragraph,
      toggle: (format) => toggleFormat(format)(view.state, view.dispatch),
      addLink: (address) => addLink(address)(view.state, view.dispatch),
    },
  };
}
