/** Users' own servers that are slow to boot, make rare system calls, or speak a known protocol. */
import { execFileSync } from "node:child_process";
import { expect, it, vi } from "vitest";
import { background } from "../../src/cli/testing/background-command.ts";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("clusters");
const SMALL = "run --system ./small.mjs --seed 1";
const HASTY = "run --system ./hasty.mjs --seed 1";
const OWN = "run --config protocols.mjs --seed 1 --shrink-budget 0 --system";
const POSTGRES = `${OWN} own-postgres --set isolation=read-committed`;
/** The node's shell runs the script before the server, and has the project's folder in CASES. */
const after = (script: string): string => `${SMALL} --set 'first=/usr/bin/python3 -S $CASES/${script}'`;

testCases(open, {
  "busy-start": { args: after("busy.py 75000"), code: 0 },
  "busy-start-short": { args: after("busy.py 5000"), code: 0 },
  "boot-timeout": { args: `${SMALL} --set late=1 --set seconds=130`, code: 0 },
  "late-node": {
    args: `${SMALL} --nodes 3 --set late=2`,
    code: 254,
    reason: /node n2 .*200 virtual.*preparing/s,
  },
  "late-first-node": { args: `${SMALL} --nodes 3 --set late=1`, code: 254, reason: "preparing" },
  "short-boot-timeout": {
    args: `${HASTY} --set late=1 --set seconds=8`,
    code: 254,
    reason: "waited 5 virtual seconds",
  },
  "short-boot-timeout-logging": { args: `${HASTY} --set 'first=sleep 4; echo joined; sleep 4'`, code: 0 },
  listeners: { args: after("listeners.py"), code: 0 },
  "refused-call": {
    args: after("refused.py"),
    code: 254,
    reason: /fatal: no ring.*io_uring_setup \(ENOSYS\)/s,
  },
  dqlite: { args: "run --system ./dqlite.ts --faults none --duration 2s --seed 1", code: 0 },
  "own-postgres": { args: POSTGRES, code: 0 },
  "own-postgres-claims-more": {
    args: `${POSTGRES} --set workloadOptions.consistency=serializable`,
    code: 1,
    anomaly: "list-append: G-single-item",
  },
  "own-mariadb": { args: `${OWN} own-mariadb --set isolation=repeatable-read`, code: 0 },
  "own-redis": { args: `${OWN} own-redis --workload lock`, code: 0 },
});

it("a program may use Linux's asynchronous I/O", async () => {
  const project = open();
  execFileSync("cc", ["-o", "aio", "aio.c"], { cwd: project.path() });
  await project.check({ args: `${SMALL} --set first=$CASES/aio`, code: 0 });
});

it("a boot that never ends shows its progress, and leaves its logs when it is interrupted", async () => {
  const project = open();
  const words = "run --system ./endless.mjs --seed 1 --nodes 3 --set late=2 --set seconds=1000000000";
  const run = background(words.split(" "), project.path());
  await vi.waitFor(() => expect(run.output()).toMatch(/booting .* n2 has not opened its port/), 600_000);
  run.kill("SIGINT");
  expect(await run.ended).toMatchObject({
    status: 130,
    output: expect.stringContaining("interrupted during the boot"),
  });
  expect(project.read("store/latest/members/n2.log")).toContain("preparing");
});
