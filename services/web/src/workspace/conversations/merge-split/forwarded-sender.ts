// Finds the original sender in the text of a forwarded email. Anybody can type such lines, so the
// result is only a claim that the agent may accept. Pure.

const FORWARD_SUBJECT = /^\s*(fwd?|wg|rv|tr|转发|轉寄)\s*[:：]/i;
const FROM_LINE = /^[> \t*]{0,20}(?:from|von|de|发件人|寄件者)[\s*]{0,3}[:：](.{1,400})/im;
const ADDRESS = /[\w.+'-]+@[\w-]+(\.[\w-]+)+/g;

export interface ForwardedSender {
  email: string;
  name: string;
}

export function findForwardedSender(subject: string, text: string): ForwardedSender | undefined {
  const line = (FORWARD_SUBJECT.test(subject) && FROM_LINE.exec(text)?.[1]) || "";
  // A name may look like an address, and comes first.
  const email = line.match(ADDRESS)?.at(-1)?.toLowerCase();
  const name = line.replace(/[<[(].*|["*]/g, "").trim();
  return email ? { email, name: name.includes("@") ? "" : name } : undefined;
}

export const removeForwardPrefix = (subject: string) => subject.replace(FORWARD_SUBJECT, "").trim();

/** Leaves out the colleague's own words and the lines of headers, if the text has a From line. */
export function findForwardedText(text: string): string {
  const start = text.search(FROM_LINE);
  if (start < 0) return text;
  const forwarded = text.slice(start).replace(/^> ?/gm, "");
  return forwarded.slice(Math.max(0, forwarded.search(/\n[ \t\r]*\n/))).trim() || forwarded;
}
