// The state that all settings pages share: who is signed in, calls to the server, and the document.

import {
  type ApiRequest,
  type ApiResponse,
  HttpError,
  type MethodName,
} from "@frontdesk/client/api";
import { decodeDouble, decodeObject, messageDecoder } from "@frontdesk/client/decode";
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { readStoredJson, removeStoredKey, writeStoredJson } from "../../ui/browser-storage";
import { ObservableStore, useStore } from "../../ui/observable-store";
import type { StaffSession } from "../store/staff-session";
import { readTokenClaims } from "../store/token-claims";
import { DocumentStore } from "./document/document-store";
import { t } from "./texts";

const POLL_INTERVAL_MS = 3_000;
const TOAST_DURATION_MS = 6_000;
const HTTP_UNAUTHORIZED = 401;

const decodeDraftState = messageDecoder(
  { version: decodeDouble, saved: decodeObject, draft: decodeObject },
  "version",
  "saved",
  "draft",
);

export class AdminStore extends ObservableStore {
  readonly session: StaffSession;
  readonly baseUrl: string;
  readonly me: { id: string; name: string };
  readonly site: string;
  readonly isSupervisor: boolean;
  /** Only an administrator gets the document. */
  readonly isAdministrator: boolean;
  readonly document: DocumentStore;
  readonly #onSignedOut: (reason: string | undefined) => void;
  readonly #draftKey: string;
  #pollTimer: ReturnType<typeof setTimeout> | undefined;
  #toastTimer: ReturnType<typeof setTimeout> | undefined;
  #hasEnded = false;
  toastText: string | undefined;
  /** Why the latest check for a newer version failed. */
  refreshError: unknown;

  constructor(session: StaffSession, onSignedOut: (reason: string | undefined) => void) {
    super();
    const claims = readTokenClaims(session.currentToken ?? "");
    this.session = session;
    this.baseUrl = session.baseUrl;
    this.me = { id: claims.sub ?? "", name: claims.name ?? "" };
    this.site = claims.site ?? "";
    this.isSupervisor = claims.role !== "agent";
    this.isAdministrator = claims.role === "administrator";
    this.#onSignedOut = onSignedOut;
    this.#draftKey = `frontdesk:admin:draft:${this.me.id}`;
    this.document = new DocumentStore(
      {
        call: (method, request) => this.call(method, request),
        onChange: () => this.notifyChange(),
        onForeignVersion: ({ id, name }) => {
          if (id !== this.me.id) this.showToast(t("changedBy", { name: name || t("operator") }));
        },
        onSaveFailed: (error) => this.showToast(describeFailure(error)),
      },
      readStoredJson("sessionStorage", this.#draftKey, decodeDraftState),
    );
    addEventListener("beforeunload", this.#warnOfUnsavedDraft);
    if (this.isAdministrator) void this.#poll();
  }

  /** Rejects with `HttpError`. An expired session leads to the sign-in form. */
  async call<Method extends MethodName>(
    method: Method,
    request: ApiRequest<Method>,
  ): Promise<ApiResponse<Method>> {
    try {
      return await this.session.call(method, request);
    } catch (error) {
      if (error instanceof HttpError && error.status === HTTP_UNAUTHORIZED && !this.#hasEnded) {
        // The draft continues after the next sign-in.
        if (this.document.isDirty)
          writeStoredJson("sessionStorage", this.#draftKey, this.document.state);
        this.#endSession(t("sessionEnded"));
      }
      throw error;
    }
  }

  /** Shows a toast and gives `undefined` if the action fails. */
  async attempt<Result>(action: () => Promise<Result>): Promise<Result | undefined> {
    try {
      return await action();
    } catch (error) {
      this.showToast(describeFailure(error));
      return undefined;
    }
  }

  showToast(text: string | undefined): void {
    clearTimeout(this.#toastTimer);
    this.toastText = text;
    if (text) this.#toastTimer = setTimeout(() => this.showToast(undefined), TOAST_DURATION_MS);
    this.notifyChange();
  }

  signOut(): void {
    this.#endSession(undefined);
  }

  #endSession(reason: string | undefined): void {
    this.#hasEnded = true;
    clearTimeout(this.#pollTimer);
    removeEventListener("beforeunload", this.#warnOfUnsavedDraft);
    this.session.signOut({ onServer: reason === undefined });
    this.#onSignedOut(reason);
  }

  readonly #warnOfUnsavedDraft = (event: Event) => {
    if (this.document.isDirty) event.preventDefault();
  };

  async #poll(): Promise<void> {
    if (!this.document.isLoaded || !document.hidden) {
      const previousError = this.refreshError;
      try {
        await this.document.refresh();
        this.refreshError = undefined;
        removeStoredKey("sessionStorage", this.#draftKey);
      } catch (error) {
        this.refreshError = error;
      }
      if (this.refreshError !== previousError) this.notifyChange();
    }
    if (!this.#hasEnded) this.#pollTimer = setTimeout(() => this.#poll(), POLL_INTERVAL_MS);
  }
}

export function describeFailure(error: unknown): string {
  if (!(error instanceof HttpError)) return t("failure.unknown");
  if (error.status === 0 || error.status >= 500) return t("failure.unreachable");
  if (error.status === 429) return t("failure.busy");
  if (error.status === 403) return t("failure.forbidden");
  return t("failure.refused", { reason: error.message });
}

export const AdminContext = createContext<AdminStore | undefined>(undefined);

/** The store. The component renders again with each of its changes. */
export function useAdmin(): AdminStore {
  const store = useContext(AdminContext);
  if (!store) throw new Error("useAdmin() needs the AdminContext of the settings pages");
  return useStore(store);
}
