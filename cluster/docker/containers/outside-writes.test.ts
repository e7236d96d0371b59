import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { watchOutsideWrites } from "./outside-writes.ts";

it.each([
  { spared: ["/shared"], usesDisk: false, passes: false },
  { spared: ["/shared"], usesDisk: true, passes: true },
  { spared: ["/tmp", "/run"], usesDisk: false, passes: true },
])("disk faults that cannot reach $spared pass: $passes", async ({ spared, usesDisk, passes }) => {
  const disk = fs.mkdtempSync(join(tmpdir(), "faultline-disk-"));
  onTestFinished(() => fs.rmSync(disk, { recursive: true }));
  const missed = await watchOutsideWrites("n1", { changes: async () => [] }, disk, ["/data"], spared);
  if (usesDisk) fs.writeFileSync(join(disk, "log"), "entry");
  expect(await missed(true)).toMatchObject(
    passes ? [] : [{ isRequired: true, remark: expect.stringContaining("/shared") }],
  );
});

it("names the files of an application's service that disk faults have missed, and lets the run pass", async () => {
  const changes = [];
  const missed = await watchOutsideWrites("db-1", { changes: async () => changes }, "/nowhere", [], []);
  changes.push({ Path: "/srv/db/wal", Kind: 1 });
  const [omission] = await missed(false);
  expect([omission.detail, omission.isRequired]).toEqual([expect.stringContaining("/srv/db/wal"), undefined]);
});
