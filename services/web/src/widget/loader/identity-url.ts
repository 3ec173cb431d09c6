// Fetches the customer's JWT from the shop, with the shop's cookies.

const TIMEOUT_MS = 10_000;
const SIGNED_OUT_STATUSES = [401, 403];

/** Resolves with undefined when nobody is signed in. Rejects when the shop gives no JWT. */
export async function fetchCustomerJwt(url: string): Promise<string | undefined> {
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(), TIMEOUT_MS);
  try {
    // A cached answer could belong to the previous customer.
    const response = await fetch(url, { cache: "no-store", signal: deadline.signal });
    if (SIGNED_OUT_STATUSES.includes(response.status)) return undefined;
    if (!response.ok) throw new Error(`${url} answered with HTTP status ${response.status}`);
    return (await response.text()).trim() || undefined;
  } finally {
    clearTimeout(timer);
  }
}
