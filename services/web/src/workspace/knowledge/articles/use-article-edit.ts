// The state of the editor. The tab keeps unsaved changes while its user answers a chat, and through
// a reload.

import { type Article, type ArticleText, HttpError } from "@frontdesk/client/api";
import * as decode from "@frontdesk/client/decode";
import { useEffect, useReducer, useRef, useState } from "preact/hooks";
import { readStoredJson, writeStoredText } from "../../../ui/browser-storage";
import { useUnloadWarning } from "../../kit";
import { currentRoute, navigate, routeHref, useRoute } from "../../navigation/router";
import { causeOfError, hasCode } from "../../problems/problem-cause";
import { requestErrorText } from "../../problems/request-error-texts";
import { joinTexts } from "../../store/unsent/chat-drafts";
import { useCreation } from "../../store/use-creation";
import { useStaffStore } from "../../store/use-workspace";
import { rebaseEdits } from "./article-rebase";
import { keepUnsavedEdits, selectSavedEdits } from "./article-saves";
import { ArticlePictures, type PictureHost } from "./editor/article-pictures";
import { t } from "./texts";

const TEXT_FIELDS = ["language", "title", "category", "body", "shortAnswer"];
const decodeText = decode.messageDecoder({
  ...Object.fromEntries(TEXT_FIELDS.map((name) => [name, decode.decodeString])),
  examples: decode.listDecoder(decode.decodeString),
  draft: decode.decodeBool,
  outOfDate: decode.decodeBool,
});
const ARTICLE_FIELDS = {
  slug: decode.decodeString,
  staffOnly: decode.decodeBool,
  needsNoAction: decode.decodeBool,
  pages: decode.listDecoder(decode.decodeString),
  texts: decode.listDecoder(decodeText),
  version: decode.decodeDouble,
};
const decodeArticle: decode.Decoder<UnsavedArticle> = decode.messageDecoder({
  ...ARTICLE_FIELDS,
  isRestored: decode.decodeBool,
  base: decode.messageDecoder(ARTICLE_FIELDS),
});

interface UnsavedArticle extends Article {
  /** An earlier version is saved in all its languages at once, until one of its texts is edited. */
  isRestored?: boolean;
  /** The stored article to which the edits refer. */
  base?: Article;
}

export type ArticleEdit = ReturnType<typeof useArticleEdit>;

export function isPublic({ staffOnly, texts = [] }: Article): boolean {
  return !staffOnly && texts.some((text) => !text.draft);
}

function storeUnsavedArticle(key: string, article: UnsavedArticle | undefined): void {
  writeStoredText("sessionStorage", key, article ? JSON.stringify(article) : "");
}

/** The edits keep the number of their first version, by which the page knows of the newer one. */
function followColleague(edits: UnsavedArticle | undefined, stored: Article) {
  if (!edits || edits.version === stored.version) return { unsaved: edits, conflicts: [] };

  const { article, base, conflicts } = rebaseEdits(edits.base ?? {}, edits, stored);
  const { version, isRestored } = edits;
  return { unsaved: { ...article, version, isRestored, base }, conflicts };
}

/** `latest` is also current in a callback that has waited for the server. */
function useUnsavedArticle(key: string, stored: Article) {
  const [edits, show] = useState(() => readStoredJson("sessionStorage", key, decodeArticle));
  const { unsaved, conflicts } = followColleague(edits, stored);
  const latest = useRef<UnsavedArticle | undefined>(unsaved);
  latest.current = unsaved;
  const setUnsaved = (article?: UnsavedArticle) => {
    latest.current = article && { base: stored, ...article };
    storeUnsavedArticle(key, latest.current);
    show(latest.current);
  };
  useUnloadWarning(unsaved !== undefined);
  return { unsaved, conflicts, latest, setUnsaved };
}

function usePictures(key: string, host: Omit<PictureHost, "onChange">) {
  const store = useStaffStore();
  const [, onChange] = useReducer<number, void>((count) => count + 1, 0);
  const latestHost = useRef({ ...host, onChange });
  latestHost.current = { ...host, onChange };
  const [pictures] = useState(() => new ArticlePictures(store, `${key}:pictures`, latestHost));
  // The uploads continue when the editor is opened again.
  useEffect(() => () => pictures.uploads.forgetUploads(), []);
  return pictures;
}

export function useArticleEdit(loaded: Article, reload: () => void) {
  const [store, route] = [useStaffStore(), useRoute()];
  const [saved, setSaved] = useState(loaded);
  const stored = (saved.version ?? 0) > (loaded.version ?? 0) ? saved : loaded;
  const { articleId = "", version = 0 } = stored;
  const toKey = (name = "") => `frontdesk:workspace:article:${store.me.id}:${name}`;
  const key = toKey(articleId || `${route.query}`);
  const { unsaved, conflicts, latest, setUnsaved } = useUnsavedArticle(key, stored);
  const creation = useCreation("CreateArticle", `${key}:attempts`);
  const [{ isBusy, problem }, setStatus] = useState<{ isBusy?: true; problem?: string }>({});
  const article = unsaved ?? stored;
  const texts = article.texts ?? [];
  const text = texts.find((one) => one.language === route.query.get("language")) ?? texts[0] ?? {};
  const readEdited = (): UnsavedArticle => latest.current ?? stored;

  const change = (changes: UnsavedArticle) => {
    if (!pictures.isInserting) pictures.uploads.stopWaiting();
    setUnsaved({ ...readEdited(), ...changes });
  };
  const editText = (language: string | undefined, edit: (old: ArticleText) => ArticleText) => {
    const old = readEdited().texts ?? [];
    const edited = old.find((one) => one.language === language) ?? old[0];
    const changed = old.map((one) => (one === edited ? { ...one, ...edit(one) } : one));
    change({ texts: changed, isRestored: false });
  };
  const changeText = (changes: ArticleText) => editText(text.language, () => changes);
  const pictures: ArticlePictures = usePictures(key, {
    language: text.language,
    appendToBody: (language, markdown) =>
      editText(language, ({ body }) => ({ body: joinTexts([body, markdown]) })),
  });
  const discard = () => {
    setUnsaved();
    creation.forget();
  };

  const send = (sent: Article) => {
    // The server keeps the stored value of `staffOnly` unless the request has one.
    const update = (id: string | undefined, seen: number | undefined) =>
      store.call("UpdateArticle", {
        articleId: id,
        article: { ...sent, staffOnly: sent.staffOnly ?? false, version: seen },
      });
    if (articleId) return update(articleId, version);
    return creation.create({ article: sent }, (created) =>
      update(created.articleId, created.version),
    );
  };

  /** `draft` concerns the shown language. */
  const save = async (draft: boolean) => {
    if (isBusy) return;
    setStatus({ isBusy: true });
    if (!(await pictures.uploads.waitUntilReady())) {
      setStatus({});
      return store.showToast(t(pictures.uploads.hasFailure ? "pictureFailed" : "pictureRunning"));
    }

    const { isRestored, base: _, ...edited } = readEdited();
    const sent = selectSavedEdits(
      isRestored && !draft ? edited : stored,
      edited,
      text.language,
      draft,
    );
    try {
      const answer = await send(sent);
      const kept = keepUnsavedEdits(answer, sent, latest.current ?? edited);
      const rest = kept && { ...kept, base: answer };
      setSaved(answer);
      setStatus({});
      const outcome = text.draft && !draft ? "published" : "saved";
      store.showToast(t(rest ? `partly.${outcome}` : outcome));
      if (articleId) return setUnsaved(rest);

      // From now on, the editor finds its unsaved changes under the article's id.
      discard();
      storeUnsavedArticle(toKey(answer.articleId), rest);
      pictures.moveTo(`${toKey(answer.articleId)}:pictures`);
      if (currentRoute() === route)
        navigate(routeHref(["articles", "edit", answer.articleId]), { replace: true });
    } catch (error) {
      setStatus({ problem: describeRejection(error) });
      reload();
    }
  };
  const state = { stored, unsaved, conflicts, article, texts, text, pictures, isBusy, problem };
  return { ...state, change, changeText, setUnsaved, discard, save };
}

function describeRejection(error: unknown): string {
  if (!(error instanceof HttpError)) return requestErrorText(error);

  const cause = causeOfError(error);
  const field = hasCode(cause, "in_use") ? cause?.arguments?.object : error.problems[0]?.field;
  if (field === "slug") return t("badSlug");
  if (field === "title" && hasCode(cause, "required")) return t("noTitle");
  if (field === "version" || hasCode(cause, "stale_version")) return "";

  const isExplained = error.problems.length > 0 || error.status === 409;
  return isExplained ? t("rejected", { reason: error.message }) : requestErrorText(error);
}
