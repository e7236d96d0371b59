/** The workload that switches authentication on, on real clusters. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { faultline } from "../../tests/testing/command-line.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-rights-"));
afterAll(() => rmSync(folder, { recursive: true }));

const RUN = "run --place processes -w rights -n 1 --rate 100 -s 1 --fault-interval 1s";
const AROUND_BUGS = "--set workloadOptions.nested=false --set workloadOptions.sameStart=false";

it.each([
  ["-d 3s -f compact", "VALID"],
  // A busy machine needs longer to get to the bug.
  ["-d 60s --fail-fast -f none --bug any-right-suffices", "INVALID"],
  [`-d 3s -f compact --system etcd ${AROUND_BUGS}`, "VALID"],
])("rights with %s is %s", async (flags, verdict) => {
  const { stdout } = await faultline(`${RUN} ${flags}`.split(" "), folder);
  expect(stdout).toMatch(new RegExp(`^${verdict} .*authorization`, "ms"));
});
