import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { version } from "../../core/version.ts";
import { parseShard } from "../settings/shard.ts";
import { CampaignDirectory } from "./campaign-directory.ts";
import { findShards } from "./shards.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-shards-"));
afterAll(() => rmSync(home, { recursive: true }));
const fingerprint = { build: `${version} (a)`, files: {} };

function stores(...shards: [shard: string, change?: object][]): string {
  const folder = mkdtempSync(join(home, "all-"));
  for (const [i, [shard, change = {}]] of shards.entries()) {
    const campaign = {
      command: "sweep",
      started: new Date(0).toISOString(),
      fingerprint,
      settings: { input: { nodes: 3 } },
    } as const;
    const directory = CampaignDirectory.create(join(folder, String(i), "store"), {
      ...campaign,
      shard: parseShard(shard),
      ...("unfinished" in change ? {} : change),
    });
    if (!("unfinished" in change)) directory.finish();
  }
  return folder;
}

it("finds shards in their order, each once however often it is named", () => {
  const folder = stores(["2/2"], ["1/2"]);
  expect(
    findShards([folder, join(folder, "0")], fingerprint).map(({ campaign }) => campaign.shard?.index),
  ).toEqual([1, 2]);
});

it.each<[string, Parameters<typeof stores>]>([
  ["holds no shard", []],
  ["2 of 3 shards missing: 1/3, 3/3", [["2/3"]]],
  ["shard 1/2 is there twice", [["1/2"], ["1/2"], ["2/2"]]],
  ["they differ in the number of shards", [["1/2"], ["2/3"]]],
  ["they differ in command", [["1/2"], ["2/2", { command: "hunt" }]]],
  ["they differ in input.nodes", [["1/2"], ["2/2", { settings: { input: { nodes: 5 } } }]]],
  [
    `another build of Faultline: shard 2/2 has ${version} (b)`,
    [["1/2"], ["2/2", { fingerprint: { build: `${version} (b)`, files: {} } }]],
  ],
  ["with Faultline 0.9.0", [["1/2"], ["2/2", { fingerprint: { build: "0.9.0 (a)", files: {} } }]]],
  ["shard 2/2 did not finish", [["1/2"], ["2/2", { unfinished: true }]]],
])("refuses: %s", (message, shards) => {
  expect(() => findShards([stores(...shards)], fingerprint)).toThrow(message);
});

it.each(["0/8", "9/8", "2", "2/0", "a/b", "1.5/2", "1/99999999"])("takes %s for no shard", (text) => {
  expect(() => parseShard(text)).toThrow("write 2/8");
});
