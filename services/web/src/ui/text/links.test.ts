import { describe, expect, it } from "vitest";
import cases from "../../../../lib/conversation/src/content/messages/bare_links.json";
import { splitTextAtLinks } from "./link-finder";
import { parseWebAddress } from "./links";

const linkAddresses = (text: string) => splitTextAtLinks(text).flatMap((part) => part.href ?? []);

describe("splitTextAtLinks", () => {
  it("returns text without addresses unchanged", () => {
    expect(splitTextAtLinks("no <b>links</b> here")).toEqual([{ text: "no <b>links</b> here" }]);
  });

  it("finds each address in every surrounding, as the server does", () => {
    const findLabels = (text: string) =>
      splitTextAtLinks(text).flatMap((part) => (part.href ? part.text : []));
    for (const surrounding of cases.surroundings) {
      for (const address of cases.addresses) {
        const text = surrounding.replace("LINK", address);
        expect.soft(findLabels(text), text).toEqual([address]);
      }
    }
    for (const text of cases.without_link) expect(findLabels(text), text).toEqual([]);
  });

  it("returns parts that join to the original text", () => {
    const text =
      "see https://a.example/x?y=1#z, or (http://b.example). 再见 https://c.example/路。";
    const joined = splitTextAtLinks(text).map((part) => part.text);
    expect(joined.join("")).toBe(text);
  });

  it("excludes the sentence's punctuation from the address", () => {
    expect(linkAddresses("Go to https://a.example/path. Or (https://b.example/x)!")).toEqual([
      "https://a.example/path",
      "https://b.example/x",
    ]);
    expect(linkAddresses("https://a.example/wiki/X_(y)")).toEqual(["https://a.example/wiki/X_(y)"]);
  });

  it("ends an address at Chinese punctuation", () => {
    expect(linkAddresses("请看https://shop.example/12，还没到")).toEqual([
      "https://shop.example/12",
    ]);
  });

  it("links www, but not in an email address", () => {
    const text = "www.shop.example/help, a@www.shop.example www.a.example@b.example www.no";
    expect(linkAddresses(text)).toEqual(["https://www.shop.example/help"]);
  });

  it("links only http and https", () => {
    expect(linkAddresses("javascript:alert(1) data:text/html,x ftp://a.example https://")).toEqual(
      [],
    );
    expect(parseWebAddress("javascript:alert(1)")).toBeUndefined();
  });

  it("ends an address at quotes and angle brackets", () => {
    expect(linkAddresses('<a href="https://a.example/x">')).toEqual(["https://a.example/x"]);
  });
});
