// The server's address, which has a path if a proxy serves Frontdesk below one.

export function getBaseUrl(): string {
  return new URL(".", location.href).href.slice(0, -1);
}
