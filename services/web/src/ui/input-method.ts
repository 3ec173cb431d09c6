// Keeps the keys of an input method, as for Chinese or Japanese, from all handlers below a root. The
// Enter that confirms a word must never send a message or submit a form.

/** Safari ends the composition before it reports the key, so that only this code tells. */
const INPUT_METHOD_KEY_CODE = 229;

export function hideInputMethodKeys(root: EventTarget, options?: AddEventListenerOptions): void {
  const hideKey = (event: Event) => {
    const { isComposing, keyCode, key } = event as KeyboardEvent;
    // Android's keyboards report every key like this, and an editor needs to see them.
    if (key === "Unidentified" || !(isComposing || keyCode === INPUT_METHOD_KEY_CODE)) return;
    event.stopImmediatePropagation();
    if (!isComposing && (key === "Enter" || key === "Escape")) event.preventDefault();
  };
  root.addEventListener("keydown", hideKey, { ...options, capture: true });
}
