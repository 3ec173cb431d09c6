// The interface between the loader and the app. A page that stays open during an upgrade loads a
// newer app into its older loader, so changes may only add members.

import type { VisitRecorder } from "./visits/visit-recorder";
import type { WidgetDocument } from "./widget-document";
import type { WidgetTexts } from "./widget-texts";

/** The customer's JWT, or a function that returns it, or undefined when nobody is signed in. */
export type CustomerJwtSource = string | (() => Promise<string | undefined>);

/** The page's values for the next chat. */
export interface StartDetails {
  queue: string | undefined;
  /** Prefills the form. */
  name: string | undefined;
  attributes: Record<string, string>;
}

/** The argument of each event of `frontdesk("on", …)`. The handbook describes them. */
export interface PageEvents {
  ready: Record<string, never>;
  open: Record<string, never>;
  close: Record<string, never>;
  start: { conversationId: string };
  message: {
    conversationId: string;
    from: "visitor" | "agent" | "system";
    name: string;
    text: string;
  };
  unread: { count: number };
  end: { conversationId: string };
  identity: { signedIn: boolean; name: string };
  error: { code: string; message: string };
}

/** The samples that a settings page shows in a preview. */
export interface PreviewContent {
  /** The text of an invitation. */
  invitation?: string | undefined;
  /** A message from the site. With a `kind` of the site's document, it is a question. */
  question?:
    | { text: string; kind?: string | undefined; choices?: string[] | undefined }
    | undefined;
}

/** An invitation that the visitor has clicked. */
export interface AcceptedInvitation {
  rule: string;
  variant: string;
  text: string;
}

/** The link in an email, which opens one conversation. */
export interface PortalLink {
  secret: string;
  conversationId: string;
  siteTitle: string;
  /** The rating that the customer has clicked in an email. It serves one survey. */
  clickedRating?: string | null;
}

/** The loader, as the app sees it. The app reads the values again in `WidgetApp.update`. */
export interface WidgetHost {
  /** The address of Frontdesk with its path, without a slash at the end. */
  readonly baseUrl: string;
  readonly siteKey: string;
  /** The app renders into this element. */
  readonly container: HTMLElement;
  readonly launcher: HTMLElement;
  readonly isOpen: boolean;
  readonly startDetails: StartDetails;
  readonly customerJwtSource: CustomerJwtSource | undefined;
  /** The tag for dates and numbers, such as "de-CH". */
  readonly language: string;
  /** The texts of that language, with the site's own. The app has the English ones. */
  readonly texts: Partial<WidgetTexts>;
  /** Empty until it has loaded. */
  readonly siteDocument: WidgetDocument;
  /** Set in the preview of a settings page. A preview never connects. */
  readonly preview: PreviewContent | undefined;
  /** Set in the portal, where the panel is the whole page and shows only one conversation. */
  readonly portal?: PortalLink | undefined;
  /** The first line of the next chat. */
  readonly invitation: AcceptedInvitation | undefined;
  /** Loads only for sites that count goals or show visited pages. It never rejects. */
  readonly visits?: Promise<VisitRecorder | undefined> | undefined;
  addStyles(css: string): void;
  open(): void;
  close(): void;
  showUnreadCount(count: number): void;
  forgetTrackedValues(): void;
  emit<Name extends keyof PageEvents>(name: Name, detail: PageEvents[Name]): void;
  /** Writes to the browser's console and emits `error`. */
  reportProblem(code: string, message: string): void;
}

export interface WidgetApp {
  /** Called when a value of the host has changed. */
  update(): void;
  /** Puts a text into the field, unless the visitor has typed something. */
  prefill(text: string): void;
  /** Called when another customer may have signed in. */
  checkIdentity(): void;
  /** Called when the staff has written first. */
  findUnseenChat(): void;
  /** Ends the connection and removes the panel. The app stores nothing afterwards. */
  unmount(): void;
}

/** The exports of `app.js`. */
export interface WidgetAppModule {
  mountApp(host: WidgetHost): WidgetApp;
}

/** The loader, as the code for invitations sees it. */
export interface InviterHost extends WidgetHost {
  /** Whether the panel or a chat is open, or a message is unread. */
  readonly isInUse: boolean;
  /** The language tags of the page and the browser, the most wanted one first. */
  readonly wantedLanguages: string[];
  /** When the page last tracked each name. The inviter removes the events that it has used. */
  readonly eventTimesMs: Map<string, number>;
  invitation: AcceptedInvitation | undefined;
  /** Resolves with whether the server has sent the site's document. */
  loadDocument(): Promise<boolean>;
}

export interface Inviter {
  /** Called when a value of the host has changed. */
  update(): void;
  countStartedChat(): void;
  /** Called at a logout. */
  forgetPerson(): void;
}

/** The exports of `invitations.js`. */
export interface InviterModule {
  startInviter(host: InviterHost): Inviter;
}
