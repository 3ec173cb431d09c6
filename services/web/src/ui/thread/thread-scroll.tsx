// Decides which part of a thread is on the screen, and finds out which messages have been there.
//
// A thread opens at its question or at its end. Emails and pictures get their height later, and the
// composer grows, so that place is held until the reader scrolls. A view that is at the end follows
// new messages, but it never carries an unseen one out at the top. If ten messages arrive in a hidden
// tab, for example, the reader returns to the first of them, and a button counts the rest.
//
// The page marks its elements: `data-seq` on each stored message, `data-new` on those that the reader
// should not miss, and `data-question` on the one at which the thread opens.

import { ChevronDownIcon } from "lucide-preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";

/** A reader within this distance counts as being at the end. */
const NEAR_END_PX = 80;
const SPACE_ABOVE_MESSAGE_PX = 8;
/** A message is on the screen if it is whole, or if this much of its beginning is. */
const READABLE_PX = 64;
/** No event tells that a dialog or another pane has stopped covering the thread. */
const COVER_CHECK_MS = 300;

interface ThreadScrollOptions {
  opensAt: "question" | "end";
  /** Changes with each new message. */
  newMessage: unknown;
  /** Changes with each new message of the reader. */
  ownMessage?: unknown;
  /** A new message also moves a view that still stands at the question. */
  isLive?: boolean;
  /** Changes with each event that the thread has drawn. Undefined while it is incomplete. */
  drawnVersion?: string | number | undefined;
  /** The reader can see the thread, and has got past all messages except these. */
  onSeen?(unseen: HTMLElement[]): void;
}

class ThreadScroll {
  readonly scroller: { current: HTMLDivElement | null } = { current: null };
  held: "question" | "end" | "nothing";
  /** The message that has kept the view from reaching the end. */
  #stoppedAt: HTMLElement | undefined;
  #last = { top: 0, size: "", isAtEnd: true };
  readonly #seen = new WeakSet<Element>();
  #reportedVersion: unknown;
  coverTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    public options: ThreadScrollOptions,
    readonly setCountBelow: (count: number) => void,
  ) {
    this.held = options.opensAt;
  }

  readonly update = (): void => {
    const view = this.scroller.current;
    if (!view) return;
    // The reader may have scrolled just now, and the event for it comes only with the next frame.
    this.#noteScrolling(view);

    if (this.held === "end") view.scrollTop = this.#findFollowingTop(view);
    else if (this.held === "question") {
      // The browser stops at the end, so a short thread shows all that follows the question.
      const question = view.querySelector<HTMLElement>("[data-question=true]");
      view.scrollTop = question ? topOf(question) : view.scrollHeight;
    }
    this.#last = measureView(view);
    this.#noteSeenMessages(view);
  };

  readonly onScroll = (): void => {
    const view = this.scroller.current;
    if (!view) return;
    this.#noteScrolling(view);
    this.#last = measureView(view);
    this.#noteSeenMessages(view);
  };

  followNewMessage(): void {
    if (this.#last.isAtEnd || (this.options.isLive && this.held === "question")) this.follow();
  }

  follow(): void {
    this.held = "end";
    this.#stoppedAt = undefined;
  }

  #noteScrolling(view: HTMLElement): void {
    const now = measureView(view);
    // Our own scrolling and a new size also move the view.
    if (now.size !== this.#last.size || now.top === this.#last.top) return;
    if (now.isAtEnd && now.top > this.#last.top) {
      this.follow();
      // The reader has chosen the end, so a skipped message must not pull the view back.
      this.#noteSeenMessages(view);
    } else this.held = "nothing";
  }

  #findFollowingTop(view: HTMLElement): number {
    const end = view.scrollHeight - view.clientHeight;
    const first = this.#stoppedAt?.isConnected
      ? this.#stoppedAt
      : this.#listUnseen(view).find(isNew);
    const top = first ? Math.min(topOf(first), end) : end;
    this.#stoppedAt = end - top < NEAR_END_PX ? undefined : first;
    return top;
  }

  /** A read mark is one position, so the messages above a seen one count as seen too. */
  #listUnseen(view: HTMLElement): HTMLElement[] {
    const unseen: HTMLElement[] = [];
    for (const message of view.querySelectorAll<HTMLElement>("[data-seq]")) {
      if (this.#seen.has(message)) unseen.length = 0;
      else unseen.push(message);
    }
    return unseen;
  }

  #noteSeenMessages(view: HTMLElement): void {
    const { drawnVersion, onSeen } = this.options;
    clearTimeout(this.coverTimer);
    if (drawnVersion === undefined) return;

    const unseen = this.#listUnseen(view);
    const box = view.getBoundingClientRect();
    const below = unseen.filter((message) => {
      const { top, height } = message.getBoundingClientRect();
      return top + Math.min(height, READABLE_PX) > box.bottom + 1;
    });
    this.setCountBelow(below.filter(isNew).length);

    const reached = unseen[unseen.length - below.length - 1];
    if (document.hidden || (!reached && drawnVersion === this.#reportedVersion)) return;
    // The browser knows best what lies in front, be it a dialog, an article or a phone's other pane.
    const wantedY = (reached ?? view).getBoundingClientRect().top + READABLE_PX / 4;
    const y = Math.max(box.top + 1, Math.min(wantedY, box.bottom - 1));
    const root = view.getRootNode() as Document | ShadowRoot;
    if (!view.contains(root.elementFromPoint(box.left + box.width / 2, y))) {
      this.coverTimer = setTimeout(this.update, COVER_CHECK_MS);
      return;
    }

    if (reached) this.#seen.add(reached);
    this.#reportedVersion = drawnVersion;
    onSeen?.(below);
  }
}

const isNew = (message: HTMLElement) => message.dataset.new === "true";
const topOf = (message: HTMLElement) => message.offsetTop - SPACE_ABOVE_MESSAGE_PX;
const measureView = (view: Element) => ({
  top: view.scrollTop,
  size: [view.scrollHeight, view.clientHeight, view.clientWidth].join(),
  isAtEnd: view.scrollHeight - view.scrollTop - view.clientHeight < NEAR_END_PX,
});

export function useThreadScroll(options: ThreadScrollOptions) {
  const [countBelow, setCountBelow] = useState(0);
  const [scroll] = useState(() => new ThreadScroll(options, setCountBelow));
  const { scroller, update, onScroll } = scroll;
  const { newMessage, ownMessage } = options;
  scroll.options = options;

  useLayoutEffect(() => void (newMessage && scroll.followNewMessage()), [newMessage]);
  useLayoutEffect(() => void (ownMessage && scroll.follow()), [ownMessage]);
  // Other effects still change the page, which the browser would then lay out twice.
  useLayoutEffect(() => queueMicrotask(update));
  useEffect(() => {
    if (!scroller.current) return;
    const observer = new ResizeObserver(update);
    for (const part of [scroller.current, ...scroller.current.children]) observer.observe(part);
    document.addEventListener("visibilitychange", update);
    return () => {
      observer.disconnect();
      document.removeEventListener("visibilitychange", update);
      clearTimeout(scroll.coverTimer);
    };
  }, []);

  const showNewMessages = () => {
    // The pressed button disappears.
    scroller.current?.focus({ preventScroll: true });
    scroll.follow();
    update();
  };
  return {
    scroller,
    onScroll,
    /** Call this when the reader unfolds something, so that it stays under the pointer. */
    release() {
      scroll.held = "nothing";
    },
    /** The result must be the scroller's last child. */
    renderMarker: (label: (count: number) => string) =>
      countBelow > 0 && (
        <div class="new-messages-place">
          <button type="button" class="new-messages" onClick={showNewMessages}>
            <ChevronDownIcon />
            {label(countBelow)}
          </button>
        </div>
      ),
  };
}
