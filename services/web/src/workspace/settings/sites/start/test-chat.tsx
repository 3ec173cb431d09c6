// A real chat with the site's own widget, in a frame that ends with this step.

import { useState } from "preact/hooks";
import { TEXTS_LANGUAGE } from "../../../language/page-language";
import { useStaffStore } from "../../../store/use-workspace";
import { Button } from "../../kit";
import { t } from "./texts";

const EMPTY_PAGE = `<!doctype html><html lang="${TEXTS_LANGUAGE}"><title>Frontdesk</title><body></body></html>`;

export function TestChat({ widgetKey }: { widgetKey: string }) {
  const { baseUrl } = useStaffStore().session;
  const [isShown, setShown] = useState(false);
  const addWidget = (page: Window | null) => {
    if (!page) return;
    page.frameElement?.scrollIntoView({ block: "start" });
    // A frame is only transparent if its colour scheme is that of the page around it.
    page.document.documentElement.style.colorScheme = "light dark";
    const script = page.document.createElement("script");
    script.src = `${baseUrl}/widget/loader.js`;
    script.dataset.siteKey = widgetKey;
    script.onload = () => page.frontdesk?.("open");
    page.document.head.append(script);
  };
  return (
    <>
      <p>{t("text.chat")}</p>
      <div class="section-actions">
        <a class="secondary" href="#/inbox/mine" target="_blank" rel="noopener">
          {t("openInbox")}
        </a>
        {!isShown && (
          <Button class="primary" onClick={() => setShown(true)}>
            {t("action.chat")}
          </Button>
        )}
      </div>
      {isShown && (
        <iframe
          class="test-chat"
          title={t("title.chat")}
          srcdoc={EMPTY_PAGE}
          onLoad={(event) => addWidget(event.currentTarget.contentWindow)}
        />
      )}
    </>
  );
}
