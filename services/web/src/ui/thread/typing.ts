// Sends typing hints while the person types, and one when they stop. Also tracks the hints of the
// other side, which expire.

const TYPING_REPEAT_MS = 3_000;
const TYPING_IDLE_MS = 4_000;
const TYPING_EXPIRY_MS = 6_000;

export class TypingSender {
  readonly #sendTyping: (typing: boolean) => void;
  #sentAt = 0;
  #idleTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(sendTyping: (typing: boolean) => void) {
    this.#sendTyping = sendTyping;
  }

  /** Call this when the text has changed. */
  handleTextInput(text: string): void {
    if (text.trim() === "") {
      this.stopTyping();
      return;
    }
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => this.stopTyping(), TYPING_IDLE_MS);
    if (Date.now() - this.#sentAt < TYPING_REPEAT_MS) return;
    this.#sentAt = Date.now();
    this.#sendTyping(true);
  }

  /** Call this when the text was sent or deleted. Also called after a pause in typing. */
  stopTyping(): void {
    clearTimeout(this.#idleTimer);
    if (this.#sentAt === 0) return;
    this.#sentAt = 0;
    this.#sendTyping(false);
  }
}

export class TypingIndicator {
  readonly #onChange: () => void;
  #expiryTimer: ReturnType<typeof setTimeout> | undefined;
  visible = false;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  setTyping(typing: boolean): void {
    clearTimeout(this.#expiryTimer);
    if (typing) this.#expiryTimer = setTimeout(() => this.setTyping(false), TYPING_EXPIRY_MS);
    if (typing === this.visible) return;
    this.visible = typing;
    this.#onChange();
  }
}
