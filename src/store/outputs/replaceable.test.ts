import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, expect, it } from "vitest";
import { htmlDocument } from "../../../reports/html/document.ts";
import { html } from "../../../reports/html/html.ts";
import { requireReplaceable } from "./replaceable.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-replaceable-"));
afterAll(() => rmSync(folder, { recursive: true }));

function replacing(kind, content) {
  writeFileSync(join(folder, "file"), content);
  return () => requireReplaceable("--flag", join(folder, "file"), kind);
}

it("replaces the pages of this release and of every earlier one", () => {
  const testdata = "tests/stored/testdata";
  const earlier = readdirSync(testdata, { recursive: true })
    .filter((name) => /\.html(\.gz)?$/.test(name))
    .map((name) => (name.endsWith(".gz") ? gunzipSync : Buffer.from)(readFileSync(join(testdata, name))));
  expect(earlier.length).toBeGreaterThan(4);
  for (const page of [htmlDocument({ title: "", style: "", body: html`` }), ...earlier])
    expect(replacing("page", page)).not.toThrow();
});

it("replaces the results of every release, but none of its plans and other stored files", () => {
  const testdata = "tests/stored/testdata";
  const stored = (pattern) =>
    readdirSync(testdata, { recursive: true })
      .filter((name) => pattern.test(name))
      .map((name) => JSON.stringify(JSON.parse(readFileSync(join(testdata, name), "utf8")), null, 2));
  const [results, others] = [
    /\b(summary|result|tuning)\.json$/,
    /\b(plan|package|campaign|F-\w+)\.json$/,
  ].map(stored);
  expect(Math.min(results.length, others.length)).toBeGreaterThan(20);
  for (const text of results) expect(replacing("result", text)).not.toThrow();
  for (const text of others) expect(replacing("result", text)).toThrow();
});

it.each([
  { access_token: "a", scope: "read" },
  { name: "shop", version: "1.0.0", summary: "A shop" },
  { cluster: "production", hosts: ["a", "b"] },
  { name: "stale-read", summary: "A read is stale", script: [] },
  { validity: "365d", machine: "m5.large" },
  [{ id: 1, state: "open" }],
  [{ id: "a", file: "a.png" }],
  { bug: "no-fsync" },
])("keeps the user's %j", (value) => {
  expect(replacing("result", `${JSON.stringify(value, null, 2)}\n`)).toThrow("exists");
});

it.each([
  ["page", ""],
  ["result", '{\n  "validity": "valid"\n}\n'],
  ["result", '[{"name":"a","summary":"b"}]\n'],
  ["result", "null\n"],
  ["export", "{:index 0, :faultline/origin {}}\n"],
  ["export", '{"index":0,"type":"invoke"}\n'],
])("replaces the %s %j", (kind, content) => {
  expect(replacing(kind, content)).not.toThrow();
});

it.each([
  ["page", "export const store = 1;\n"],
  ["page", '<!doctype html>\n<html lang="en">\n<head>\n<meta charset="utf-8">\n<title>Faultline</title>'],
  ["result", readFileSync("package.json", "utf8")],
  ["result", "name: nightly\n"],
  ["result", '{ "state": "written by hand" }\n'],
  ["export", "{:index 0, :type :invoke}\n"],
])("keeps what is no %s: %#", (kind, content) => {
  expect(replacing(kind, content)).toThrow(/^--flag: .* exists, .*name another file/);
});
