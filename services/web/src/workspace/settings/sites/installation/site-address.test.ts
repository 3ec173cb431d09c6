import { expect, it } from "vitest";
import { toOrigin } from "./site-address";

it.each([
  ["Shop.example/cart?x=1", "https://shop.example"],
  ["http://shop.example:8080/", "http://shop.example:8080"],
  ["*.shop.example", "https://*.shop.example"],
  ["localhost:3000", "http://localhost:3000"],
  ["bücher.example", "https://xn--bcher-kva.example"],
  ["Capacitor://Localhost/index.html", "capacitor://localhost"],
  ["my shop", "my shop"],
])("turns %s into %s", (text, origin) => expect(toOrigin(text)).toBe(origin));
