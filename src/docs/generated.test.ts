/** What stands between `<!--NAME-->` and `<!--/-->` in a page is made from the source. `npm run docs` rewrites it. */
import { join } from "node:path";
import { expect, it } from "vitest";
import { pages, read, root } from "./testing/pages.ts";
import type { Parts } from "./testing/parts/markdown.ts";
import { storeParts } from "./testing/parts/store.ts";

const REGION = /^<!--([\w:-]+)-->\n[\s\S]*?^<!--\/-->$/gm;
const parts: Parts = { ...storeParts() };
const namesIn = (page: string) => [...read(page).matchAll(REGION)].map(([, name]) => name);
const marked = pages.filter((page) => namesIn(page).length > 0);

it("every generated part stands in the manual once", () => {
  expect(marked.flatMap(namesIn).sort()).toEqual(Object.keys(parts).sort());
});

it.each(marked)("%s is current; npm run docs rewrites it", async (page) => {
  const text = read(page).replace(REGION, (_, name) => `<!--${name}-->\n${parts[name]}\n\n<!--/-->`);
  await expect(text).toMatchFileSnapshot(join(root, page));
});
