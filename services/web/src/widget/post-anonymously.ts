// Calls a method that needs only the site's key. Unlike `callApi`, it needs no preflight request,
// outlives the page, and adds almost nothing to the loader. It sends no cookies.

/** Resolves with undefined after any failure. */
export function postAnonymously<Request, Answer>(
  { baseUrl, siteKey }: { baseUrl: string; siteKey: string },
  method: { path: string; request?: Request; decode(json: unknown): Answer },
  request: NoInfer<{ [Name in keyof Request]?: Request[Name] | undefined }>,
): Promise<Answer | undefined> {
  return fetch(baseUrl + method.path, {
    method: "POST",
    body: JSON.stringify({ siteKey, ...request }),
    keepalive: true,
    credentials: "omit",
    referrerPolicy: "origin",
  })
    .then(async (response) => (response.ok ? method.decode(await response.json()) : undefined))
    .catch(() => undefined);
}
