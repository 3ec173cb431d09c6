// The text of an article in the composer's editor, or as its Markdown.

import { FileCodeIcon, Heading2Icon, Heading3Icon, ImageIcon, TableIcon } from "lucide-preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Command, NodeSelection } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import { UploadListView } from "../../../../ui/files/file-upload";
import "../../../../ui/thread/messages.css";
import type { FieldControls, FieldProps } from "../../../conversations/composer/composer-field";
import { FormatButtons } from "../../../conversations/composer/composer-tools";
import { createUploadTexts } from "../../../conversations/composer/draft-files";
import {
  CLEAR_MARKDOWN,
  type MarkdownDialect,
  RichField,
} from "../../../conversations/composer/editor/rich-field";
import { bindText, IconButton, Labeled, Menu } from "../../../kit";
import { t } from "../texts";
import type { ArticlePictures } from "./article-pictures";
import { ARTICLE_PLUGINS, isHeading, TABLE_COMMANDS, toggleHeading } from "./commands";
import { parseArticle, parsePlainArticle, writeArticle } from "./markdown";
import { createPastePlugin } from "./paste";

const HEADINGS = [
  [2, "heading", Heading2Icon],
  [3, "subheading", Heading3Icon],
] as const;

type PictureProps = { pictures: ArticlePictures };

function createDialect(pictures: ArticlePictures): MarkdownDialect {
  const isMarkdown = (text: string) =>
    CLEAR_MARKDOWN.test(text) || /^(?:#+ |\* |\||!\[)/m.test(text);
  return {
    plugins: [createPastePlugin(pictures), ...ARTICLE_PLUGINS],
    parse: parseArticle,
    parsePasted: (text, isPlain) =>
      (!isPlain && isMarkdown(text) ? parseArticle : parsePlainArticle)(text),
    write: writeArticle,
  };
}

export function BodyField(props: Pick<FieldProps, "markdown" | "onInput"> & PictureProps) {
  const { markdown, onInput, pictures } = props;
  const dialect = useMemo(() => createDialect(pictures), [pictures]);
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
        {view && <ArticleTools {...{ view, controls, pictures }} />}
        <IconButton
          label={t("markdown")}
          Icon={FileCodeIcon}
          aria-pressed={showsSource}
          onClick={() => showSource(!showsSource)}
        />
      </div>
      <PendingPictures pictures={pictures} />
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

function PendingPictures({ pictures: { uploads } }: PictureProps) {
  const texts = createUploadTexts(uploads);
  // Pictures beyond those of one message only wait for their turn.
  texts.surplusText = texts.uploadingText;
  texts.errorTexts["type-rejected"] = t("noPicture");
  return <UploadListView {...{ uploads, texts }} />;
}

function ArticleTools(props: { view: EditorView } & Pick<FieldProps, "controls"> & PictureProps) {
  const { view, controls, pictures } = props;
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
    pictures.addPictures(view, [...(input.files ?? [])]);
    input.value = "";
    view.focus();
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
