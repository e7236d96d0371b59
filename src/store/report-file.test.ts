import { resolve } from "node:path";
import { expect, it, vi } from "vitest";
import { embedded } from "../../reports/html/html.ts";
import { RUN_RECORD } from "../../reports/pages/run.ts";
import { localPaths } from "./local-paths.ts";
import { digestOf, recordIn } from "./report-file.ts";

const record = { version: 1, plan: { seed: 7 }, history: digestOf(["a", "b"]) };
const page = (value: unknown) => embedded(RUN_RECORD, value).text;

it("reads back the plan of a report", () => {
  expect(recordIn(page(record), "r.html")).toMatchObject({ plan: { seed: 7 }, history: { events: 2 } });
});

it.each([
  ["<html>a page</html>", "not the report of a run"],
  ['<section id="checkers">', "did not record"],
  ['<section id="checkers"><section id="plan">', "render it again"],
  [page(record).slice(0, 70), "damaged"],
  [page({ ...record, history: null }), "damaged"],
  [page({ ...record, plan: { nodes: -1 } }), "nodes"],
  [page({ version: 2 }), "later release"],
  [page("x".repeat(20 << 20)), "damaged"],
])("refuses page %#", (text, error) => {
  expect(() => recordIn(text, "r.html")).toThrow(error);
});

it("writes paths without the directories of this machine", () => {
  const cwd = vi.spyOn(process, "cwd").mockReturnValue("/srv/ann (1)/kv");
  const relative = localPaths(resolve("store/a"));
  cwd.mockRestore();
  expect(relative("at f (file:///srv/ann (1)/kv/node.js:4:1)")).toBe("at f (./node.js:4:1)");
  expect(relative("dir=/srv/ann (1)/kv/store/a/members")).toBe("dir=RUN/members");
  expect(relative("/srv/ann (1)/kv2 /x/srv/ann (1)/kv")).toBe("/srv/ann (1)/kv2 /x/srv/ann (1)/kv");
});
