// Shows an article over the home screen or the conversation, which keep their state below it.

import { type HelpArticle, methods } from "@frontdesk/client/api";
import { ChevronLeftIcon } from "lucide-preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import type { PanelStore } from "../panel-store";
import { postAnonymously } from "../post-anonymously";
import { fillCount } from "../widget-texts";
import { type ArticleName, drawArticleHtml } from "./article-html";

export function ArticleReader({ store, name }: { store: PanelStore; name: ArticleName }) {
  const { texts, host } = store;
  const [article, setArticle] = useState<HelpArticle>();
  const [hasVoted, setVoted] = useState(false);
  const scroller = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    scroller.current?.focus();
    void postAnonymously(host, methods.ReadHelpArticle, name).then((read) =>
      setArticle(read ?? {}),
    );
  }, []);
  const body = useMemo(() => drawArticleHtml(article?.html ?? "", host.baseUrl), [article]);
  const vote = (outcome: "HELPED" | "DID_NOT_HELP") => () => {
    store.countHelp(outcome, name.slug);
    setVoted(true);
    scroller.current?.focus();
  };
  const unread = store.chat?.state.unread;
  return (
    <div class="article-reader">
      <button type="button" class="link-button row" onClick={() => store.showArticle()}>
        <ChevronLeftIcon />
        {unread ? fillCount(texts.newMessages, unread, store.language) : texts.backToHome}
      </button>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: people without a mouse scroll it by keys. */}
      <article ref={scroller} tabIndex={0}>
        {article?.title ? (
          <>
            <div class="article-body" lang={article.language} dir="auto">
              <h2>{article.title}</h2>
              {body}
            </div>
            <div class="row" role="status">
              <p>{hasVoted ? texts.ratingThanks : texts.helpQuestion}</p>
              {!hasVoted && <Button onClick={vote("HELPED")}>{texts.helpYes}</Button>}
              {!hasVoted && <Button onClick={vote("DID_NOT_HELP")}>{texts.helpNo}</Button>}
            </div>
          </>
        ) : article ? (
          <p role="alert">{texts.requestFailed}</p>
        ) : (
          <span class="spinner panel-spinner" />
        )}
      </article>
    </div>
  );
}
