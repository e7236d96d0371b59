import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { type Acceptance, readAccepted, writeAccepted } from "./accepted.ts";
import { Pattern } from "./pattern.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-accepted-"));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, "accepted.yaml");

const entry = (id: string, reason: string): Acceptance => ({
  id,
  reason,
  system: "bank",
  backend: "simulated",
  patterns: [Pattern.parse({ signature: "set: lost", faults: ["kill"] })],
  plan: { seed: 1, script: [{ at: 0.1, f: "read", value: null }] },
});

it.each(["", "# ours\n", "# ours\naccepted: []\n", "\ufeff# ours\r\naccepted:\r\n"])(
  "adds to %j, and keeps comments",
  (text) => {
    writeFileSync(file, text);
    writeAccepted([entry("F-000001", "a: #1\nb")], file);
    writeAccepted([entry("F-000002", "old")], file);
    writeAccepted([entry("F-000002", "true")], file);
    expect(readAccepted(file)).toEqual([entry("F-000001", "a: #1\nb"), entry("F-000002", "true")]);
    expect(readFileSync(file, "utf8")).toContain(text === "" ? "# Findings" : "# ours");
  },
);

it.each([
  ["accepted: [", /is not YAML/],
  [JSON.stringify({ accepted: [entry("12", "x")] }), /accepted.0.id: is not the id of a finding/],
  [JSON.stringify({ accepted: [entry("F-000001", " ")] }), /accepted.0.reason/],
  [
    JSON.stringify({ accepted: [entry("F-000001", "x"), entry("F-000001", "y")] }),
    /F-000001 is listed twice/,
  ],
])("refuses %s, and leaves it as it is", (text, message) => {
  writeFileSync(file, text);
  expect(() => writeAccepted([entry("F-000003", "x")], file)).toThrow(message);
  expect(readFileSync(file, "utf8")).toBe(text);
});

it("keeps what an entry of format 1 has meant when it is accepted again", () => {
  const patterns = [{ signature: "set: lost", faults: ["disk"] }];
  const old = { ...entry("F-000001", "x"), patterns, plan: { faults: ["bit-flip"] } };
  writeFileSync(file, JSON.stringify({ accepted: [old] }));
  writeAccepted([entry("F-000001", "y")], file);
  expect(readAccepted(file)).toMatchObject([{ reason: "y", patterns: [{ faults: ["disk-damage"] }] }]);
});
