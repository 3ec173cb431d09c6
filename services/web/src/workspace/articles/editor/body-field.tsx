// The text of an article in the composer's editor, or as its Markdown.

import { FileCodeIcon, Heading2Icon, Heading3Icon, ImageIcon, TableIcon } from "lucide-preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Command, NodeSelection } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import type { FieldControls, FieldProps } from "../../composer/composer-field";
import { FormatButtons } from "../../composer/composer-tools";
import { CLEAR_MARKDOWN, type MarkdownDialect, RichField } from "../../composer/editor/rich-field";
import { bindText, IconButton, Labeled, Menu } from "../../kit";
import type { StaffStore } from "../../store/staff-store";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "../texts";
import { ARTICLE_PLUGINS, isHeading, TABLE_COMMANDS, toggleHeading } from "./commands";
import { parseArticle, parsePlainArticle, writeArticle } from "./markdown";
import { createPastePlugin, insertPictures } from "./paste";

const HEADINGS = [
  [2, "heading", Heading2Icon],
  [3, "subheading", Heading3Icon],
] as const;

function createDialect(store: StaffStore): MarkdownDialect {
  const isMarkdown = (text: string) =>
    CLEAR_MARKDOWN.test(text) || /^(?:#+ |\* |\||!\[)/m.test(text);
  return {
    plugins: [createPastePlugin(store), ...ARTICLE_PLUGINS],
    parse: parseArticle,
    parsePasted: (text, isPlain) =>
      (!isPlain && isMarkdown(text) ? parseArticle : parsePlainArticle)(text),
    write: writeArticle,
  };
}

export function BodyField({ markdown, onInput }: Pick<FieldProps, "markdown" | "onInput">) {
  const store = useStaffStore();
  const dialect = useMemo(() => createDialect(store), [store]);
  const controls = useRef<FieldControls>(null);
  const editor = useRef<EditorView>(null);
  const [showsSource, showSource] = useState(false);
  // The tools follow the caret.
  const [{ view }, setEditor] = useState<{ view?: EditorView | null }>({});
  const updateTools = () => setEditor({ view: showsSource ? null : editor.current });
  useLayoutEffect(updateTools, [showsSource]);

  return (
    <div class="article-source">
      <div class="article-tools">
        {view && <ArticleTools view={view} controls={controls} />}
        <IconButton
          label={t("markdown")}
          Icon={FileCodeIcon}
          aria-pressed={showsSource}
          onClick={() => showSource(!showsSource)}
        />
      </div>
      {showsSource ? (
        <textarea rows={18} dir="auto" aria-label={t("body")} {...bindText(markdown, onInput)} />
      ) : (
        <RichField
          {...{ dialect, editor, controls, markdown, onInput }}
          placeholder=""
          attributes={{ class: "article-body", dir: "auto", "aria-label": t("body") }}
          onCaret={updateTools}
          onKeyDown={() => false}
        />
      )}
      {view && <PictureDescription view={view} />}
    </div>
  );
}

function ArticleTools({ view, controls }: { view: EditorView } & Pick<FieldProps, "controls">) {
  const store = useStaffStore();
  const chooser = useRef<HTMLInputElement>(null);
  const run = (command: Command) => {
    command(view.state, view.dispatch);
    view.focus();
  };
  const tableItems = TABLE_COMMANDS.map(
    ([name, command]) =>
      command(view.state) && { label: t(`table.${name}`), run: () => run(command) },
  );
  const addPictures = (input: HTMLInputElement) => {
    void insertPictures(store, view, [...(input.files ?? [])]);
    input.value = "";
  };

  return (
    <>
      {HEADINGS.map(([level, name, Icon]) => (
        <IconButton
          key={level}
          label={t(name)}
          Icon={Icon}
          aria-pressed={isHeading(view.state, level)}
          onClick={() => run(toggleHeading(level))}
        />
      ))}
      <FormatButtons controls={controls} />
      <Menu label={t("table")} Icon={TableIcon} items={tableItems} />
      <IconButton label={t("picture")} Icon={ImageIcon} onClick={() => chooser.current?.click()} />
      <input
        ref={chooser}
        type="file"
        accept="image/*"
        multiple
        hidden
        onChange={(event) => addPictures(event.currentTarget)}
      />
    </>
  );
}

function PictureDescription({ view }: { view: EditorView }) {
  const { selection } = view.state;
  if (!(selection instanceof NodeSelection) || selection.node.type.name !== "picture") return null;

  const describe = (alt: string) =>
    view.dispatch(view.state.tr.setNodeAttribute(selection.from, "alt", alt));
  return (
    <Labeled label={t("describePicture")}>
      <input dir="auto" {...bindText(selection.node.attrs.alt, describe)} />
    </Labeled>
  );
}
