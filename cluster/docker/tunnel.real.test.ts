/** Members of a Docker daemon whose networks the tester has no part in. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { program } from "../installation.ts";
import { lacksDocker } from "./abilities.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-tunnel-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

const missing = lacksDocker();
if (missing !== undefined) console.warn(`SKIPPED: members of a daemon elsewhere, because ${missing}`);

/** A run of a tester that has another name than the daemon's machine, and no network but its own loopback. */
function runElsewhere(...words: readonly string[]) {
  const main = [process.execPath, program("src/cli/main"), "run", "--place", "docker", ...words];
  const script = `hostname elsewhere && ip link set lo up && exec ${main.join(" ")}`;
  return spawnSync("unshare", ["--net", "--uts", "sh", "-c", script], { cwd: home, encoding: "utf8" });
}

it.skipIf(missing !== undefined).each([
  ["raftkv", "partition,kill,pause,reset,membership"],
  ["etcd", "partition,kill,pause,reset"],
])("of %s serve, and are broken by %s", (system, kinds) => {
  const faults = ["-f", kinds, "--fault-interval", "1s"];
  const { status, stdout, stderr } = runElsewhere(
    ...["--system", system, "-w", "register", "-n", "3", "-d", "20s", "--seed", "1"],
    ...faults,
  );
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/Faults +.*partition x[1-9]/);
});

it.skipIf(missing !== undefined)("keep their disks, since their machine is out of reach", () => {
  const { status, stderr } = runElsewhere("-f", "disk-slow");
  expect(status).toBe(254);
  expect(stderr).toMatch(/the Docker daemon is on another machine: run faultline on /);
});

it.skipIf(missing !== undefined)("lose the requests of their clients", () => {
  const step = { at: 1, fault: "lost-request", duration: 2, value: { from: "clients", nth: [2, 5] } };
  const plan = { workload: "register", nodes: 1, duration: 4, seed: 1, faultSchedule: [step] };
  fs.writeFileSync(join(home, "lost.yaml"), JSON.stringify(plan));
  const { status, stdout, stderr } = runElsewhere("--plan", "lost.yaml");
  expect([status, stdout], stderr).toEqual([0, expect.stringMatching(/Faults +lost-request x[1-9]/)]);
});
