import { describe, expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { blocks, firsts, read, rows } from "./testing/pages.ts";

describe("docs/reference/formats.md", () => {
  const text = read("docs/reference/formats.md");

  it("has every file of a run", () => {
    const source = read("src/store/run-directory.ts");
    const files = source.slice(source.indexOf("const FILES = {"), source.indexOf("} as const"));
    const declared = [...files.matchAll(/: "([^"]+)"/g)].map(([, name]) => name as string);
    expect(firsts(rows(text, "File"))).toEqual(declared);
  });

  it("has an example that is a history, and no field that is none", () => {
    const [example] = blocks(text, /^json history$/);
    const events = (example?.body ?? "")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Op);
    const history = new History(events);
    expect(history.client.map(({ type }) => type)).toEqual(["ok", "ok", "info"]);
    const used = new Set(events.flatMap((event) => Object.keys(event)));
    expect([...used, "key"].sort()).toEqual(firsts(rows(text, "Field")).sort());
  });
});
