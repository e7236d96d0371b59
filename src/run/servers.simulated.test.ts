/** The built-in servers as Linux programs, under the built command line. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { onPath } from "../../cluster/installation.ts";
import { faultline } from "../../tests/testing/command-line.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-servers-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

async function call(line: string) {
  const { status, stdout, stderr } = await faultline([...line.split(" "), "--json"], home);
  expect([0, 1, 2], stderr).toContain(status);
  return JSON.parse(stdout);
}

const RUN = "run --place simulated --seed 1 --shrink-budget 0 --rate 5";

it("etcd takes the faults of its administration, and its replicas are compared", async () => {
  const faults = "membership,restore,compact";
  const result = await call(`${RUN} --system etcd -n 3 -w register -f ${faults} -d 14 --fault-interval 4`);
  expect(result.validity, result.summary).toBe("valid");
  expect(result.faults.filter(({ hits }) => hits > 0).map(({ fault }) => fault)).toEqual(faults.split(","));
  expect(result.verdicts.map(({ checker }) => checker)).toContain("final-state");
  expect(result.reached["become-leader"]).toBeGreaterThan(1);
});

it("an upgrade repeats, and a replay names the binary that has changed", async () => {
  const binary = join(home, "newer-redis");
  fs.copyFileSync(onPath("redis-server"), binary);
  const result = await call(
    `${RUN} --system redis -f upgrade --upgrade-to ${binary} -d 4 --fault-interval 1`,
  );
  expect(result).toMatchObject({ validity: "valid", vacuous: false });
  const replay = (path: string) => call(`replay ${path} --allow upgrade.to=${binary}`);
  const { identical, otherPlatform } = await replay("store/latest");
  expect([identical, otherPlatform]).toEqual([true, undefined]);
  fs.appendFileSync(binary, "\0");
  fs.copyFileSync(join(home, "store/latest/report.html"), join(home, "sent.html"));
  for (const path of ["store/latest", "sent.html"])
    expect((await replay(path)).otherPlatform).toContain("newer-redis");
});

it.each(["redis-failover-loses-writes", "postgres-async-failover", "sql-dirty-read", "zookeeper-watch-gap"])(
  "%s shows, and repeats in another process",
  async (scenario) => {
    const { forms } = await call(`repro ${scenario} --place simulated --only broken`);
    expect(forms).toMatchObject([{ expected: true }]);
    expect(await call("replay")).toMatchObject({ identical: true });
  },
);

it("a follower of ZooKeeper 3.8.0 loses a znode for good", async () => {
  fs.copyFileSync(new URL("testdata/zookeeper-diverged.json", import.meta.url), join(home, "diverged.json"));
  const result = await call("run --plan diverged.json --shrink-budget 0");
  expect(result.summary).toContain("stale read");
  // ZooKeeper's own comparison of its replicas confirms the verdict.
  expect(fs.readFileSync(join(home, "store/latest/members/n1.log"), "utf8")).toContain("digest mismatch");
});
