// Turns what people type or paste into an entry of `origins`. Pure.

/** "Shop.example/cart" gives "https://shop.example". The server explains what is no address. */
export function toOrigin(text: string): string {
  if (text === "*") return text;
  // Older browsers find no host after an app's own scheme.
  const appOrigin = /^(?!https?:)[a-z][\w+.-]*:\/\/[^/?#]+/i.exec(text)?.[0];
  if (appOrigin) return appOrigin.toLowerCase();
  const isLocal = /^(localhost|127\.0\.0\.1)(:|\/|$)/.test(text);
  const address = text.includes("://") ? text : `${isLocal ? "http" : "https"}://${text}`;
  // Browsers disagree about a star in a host name.
  const star = /:\/\/\*\./.test(address) ? "*." : "";
  try {
    const { protocol, host } = new URL(address.replace("://*.", "://"));
    return host.includes("%") ? text : `${protocol}//${star}${host}`;
  } catch {
    return text;
  }
}

export function scriptTag(baseUrl: string, widgetKey: string): string {
  return `<script src="${baseUrl}/widget/loader.js" data-site-key="${widgetKey}" async></script>`;
}
