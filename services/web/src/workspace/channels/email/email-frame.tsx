// Shows the HTML of an email in a sandboxed frame, once it is on the screen. After an error, the text
// stands in its place.

import type { Attachment, MessageOrigin } from "@frontdesk/client";
import { ImageIcon } from "lucide-preact";
import type { ComponentChildren, RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "../../kit";
import { getBaseUrl } from "../../navigation/base-url";
import { useStaffStore } from "../../store/use-workspace";
import { type FrameContent, fillFrame, loadFrameContent } from "./frame-content";
import { t } from "./texts";

/** A taller email scrolls inside its frame. */
const MAX_HEIGHT_PX = 3_000;
/** Emails that only pass the screen load nothing. */
const LOAD_DELAY_MS = 80;

interface EmailFrameProps {
  origin: MessageOrigin;
  attachments: readonly Attachment[];
  folded: string;
  text: ComponentChildren;
  /** Keeps the place until the HTML is there. */
  children: ComponentChildren;
}

export function EmailFrame({ origin, attachments, folded, text, children }: EmailFrameProps) {
  const box = useRef<HTMLDivElement>(null);
  const frame = useRef<HTMLIFrameElement>(null);
  const content = useFrameContent(
    useWasOnScreen(box) ? origin.email?.htmlId : undefined,
    attachments,
  );
  const [page, setPage] = useState<Document | null>(null);
  const [showsRemotePictures, setShowsRemotePictures] = useState(false);
  const [holdsPicturesBack, setHoldsPicturesBack] = useState(false);

  useLayoutEffect(() => {
    if (!page || !content || !frame.current) return;
    setHoldsPicturesBack(fillFrame(page, content, { folded, showsRemotePictures }));
    return connectFrame(frame.current, page);
  }, [page, content, folded]);

  const path = `/v1/emailFrame${showsRemotePictures ? "?pictures=remote" : ""}`;
  return (
    <div ref={box} class="email-frame">
      {content === null ? text : !page && children}
      {content && (
        <iframe
          // A new address in the same frame would add a step to the browser's history.
          key={path}
          ref={frame}
          hidden={!page}
          title={t("frameTitle", { address: origin.sender ?? "" })}
          sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox"
          src={getBaseUrl() + path}
          onLoad={(event) => setPage(event.currentTarget.contentDocument)}
        />
      )}
      {holdsPicturesBack && (
        <Button
          class="secondary small"
          data-tooltip={t("picturesHint")}
          onClick={() => setShowsRemotePictures(true)}
        >
          <ImageIcon /> {t("showPictures")}
        </Button>
      )}
    </div>
  );
}

/** Fits the frame to its page and passes the workspace's keys on, until the result is called. */
function connectFrame(frame: HTMLIFrameElement, page: Document): () => void {
  const fit = () => {
    frame.style.height = `${Math.min(page.body.offsetHeight + 1, MAX_HEIGHT_PX)}px`;
  };
  const passKey = (event: KeyboardEvent) => {
    if (event.key !== "Enter" && !frame.dispatchEvent(new KeyboardEvent(event.type, event)))
      event.preventDefault();
  };

  fit();
  const observer = new ResizeObserver(() => requestAnimationFrame(fit));
  observer.observe(page.body);
  page.addEventListener("keydown", passKey);
  return () => {
    observer.disconnect();
    page.removeEventListener("keydown", passKey);
  };
}

function useWasOnScreen(element: RefObject<HTMLElement | null>): boolean {
  const [wasOnScreen, setWasOnScreen] = useState(false);
  useEffect(() => {
    if (wasOnScreen || !element.current) return;
    let timer: number | undefined;
    const observer = new IntersectionObserver((entries) => {
      clearTimeout(timer);
      if (entries.at(-1)?.isIntersecting)
        timer = window.setTimeout(() => setWasOnScreen(true), LOAD_DELAY_MS);
    });
    observer.observe(element.current);
    return () => {
      clearTimeout(timer);
      observer.disconnect();
    };
  }, [wasOnScreen]);
  return wasOnScreen;
}

/** Undefined while it loads, and null if it cannot be loaded. */
function useFrameContent(htmlId: string | undefined, attachments: readonly Attachment[]) {
  const { downloadFile } = useStaffStore();
  const [content, setContent] = useState<FrameContent | null>();
  useEffect(() => {
    if (!htmlId) return;
    const loading = loadFrameContent(htmlId, attachments, downloadFile).catch(() => null);
    void loading.then(setContent);
    return () =>
      void loading.then((loaded) => {
        for (const url of loaded?.pictures.values() ?? []) URL.revokeObjectURL(url);
      });
  }, [htmlId]);
  return content;
}
