// Cuts the lists of the stand-ins into pages. A list is an array, or has `length` and `at` like one.

export const listCustomers = (history) => ({ length: history.customers, at: history.customerAt });
export const listConversations = (history) => ({ length: history.conversations, at: history.conversationAt });

function takeItems(list, start, size) {
  return Array.from({ length: Math.min(size, list.length - start) }, (_, offset) => list.at(start + offset));
}

export function pageByNumber(list, page, size) {
  const number = Number(page ?? 1);
  return { items: takeItems(list, (number - 1) * size, size), number, pages: Math.ceil(list.length / size) };
}

/** Like a real cursor, this one has signs that a query must encode. */
export function pageByCursor(list, cursor, size) {
  const start = cursor ? Number(cursor.replace("a+b/=", "")) : 0;
  return { items: takeItems(list, start, size), next: start + size < list.length ? `a+b/=${start + size}` : null };
}
