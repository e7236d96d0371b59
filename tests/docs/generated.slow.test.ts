/**
 * What stands between `<!--NAME-->` and `<!--/-->` in a page is made from the source, and so are the files of schemas/.
 * `npm run docs` rewrites them.
 */
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { partitionShapes, targets } from "../../nemesis/targets.ts";
import { listCheckers } from "../../src/catalogue.ts";
import { headings, names, pages, read, root } from "./testing/pages.ts";
import { checkerParts, meaningOf, sourceOf } from "./testing/parts/checkers.ts";
import { commandParts } from "./testing/parts/commands.ts";
import { faultParts } from "./testing/parts/faults.ts";
import { fieldParts } from "./testing/parts/fields.ts";
import { figureParts } from "./testing/parts/figures.ts";
import { limitParts } from "./testing/parts/limits.ts";
import { storeParts } from "./testing/parts/store.ts";
import { workloadParts } from "./testing/parts/workloads.ts";
import { schemas } from "./testing/schemas.ts";

// To see which options each workload declares.
vi.mock("../../workloads/options.ts", { spy: true });

const REGION = /^<!--([\w:-]+)-->\n[\s\S]*?^<!--\/-->$/gm;
const parts = {
  ...checkerParts(),
  ...commandParts(),
  ...faultParts(),
  ...fieldParts(),
  ...figureParts(),
  ...limitParts(),
  ...storeParts(),
  ...workloadParts(),
};
const namesIn = (page: string) => [...read(page).matchAll(REGION)].map(([, name]) => name);
const marked = pages.filter((page) => namesIn(page).length > 0);

it("every generated part stands in the manual once", () => {
  expect(marked.flatMap(namesIn).sort()).toEqual(Object.keys(parts).sort());
});

it.each(marked)("%s is current; npm run docs rewrites it", async (page) => {
  const text = read(page).replace(REGION, (_, name) => `<!--${name}-->\n${parts[name]}\n\n<!--/-->`);
  await expect(text).toMatchFileSnapshot(join(root, page));
});

it.each(Object.entries(schemas()))(
  "schemas/%s.json is current; npm run docs rewrites it",
  async (name, schema) => {
    await expect(`${lines(schema)}\n`).toMatchFileSnapshot(join(root, `schemas/${name}.json`));
  },
);

/** JSON with about one field a line, which keeps files and their diffs small. */
function lines(value: unknown, indent = ""): string {
  const text = JSON.stringify(value);
  if (text.length < 400 || typeof value !== "object") return text;
  const isList = Array.isArray(value);
  const items = Object.entries(JSON.parse(text)).map(
    ([key, each]) => `${indent} ${isList ? "" : `${JSON.stringify(key)}: `}${lines(each, `${indent} `)}`,
  );
  return `${text.at(0)}\n${items.join(",\n")}\n${indent}${text.at(-1)}`;
}

it("every checker, target and shape is described", () => {
  const sections = headings(read("docs/reference/checkers.md"));
  expect(names(listCheckers()).filter((name) => !sections.includes(name))).toEqual([]);
  const faults = read("docs/reference/faults.md");
  expect([...targets, ...partitionShapes].filter((name) => !faults.includes(`\`${name}\``))).toEqual([]);
});

it("reports have words for every anomaly that a checker names", () => {
  const source = names(listCheckers()).map(sourceOf).join("\n");
  // First arguments of `add`, the values of `name`, and what a variable `name` may hold.
  const places = [
    /\badd\(\s*((?:[^,"]*"[^"]*")+)[^,"]*,/g,
    /\bname: ("[^"]* [^"]*")/g,
    /\b(?:found|findings\.\w+)\(\s*("[^"]*")/g,
    /\bconst name =\s(?!\(\w+:)([^;]*);/g,
  ].flatMap((pattern) => [...source.matchAll(pattern)]);
  const named = places
    .flatMap(([, place = ""]) => [...place.matchAll(/"([^"]*)"/g)].map(([, name = ""]) => name))
    .filter((name) => name.includes(" "));
  expect(named).toContain("stale read");
  expect(named.filter((name) => meaningOf(name) === undefined)).toEqual([]);
});
