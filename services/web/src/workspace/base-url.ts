// The server's address, which has a path if a proxy serves Frontdesk below one.

/** The staff's pages lie one folder below it, such as `/chat/console/`. */
export function getBaseUrl(): string {
  return new URL("..", location.href).href.slice(0, -1);
}
