/** What published applications have: start commands, workspaces, fixed ports, logins and their own ways to crash. */
import { chmodSync, mkdirSync, symlinkSync } from "node:fs";
import { dirname } from "node:path";
import { expect, it } from "vitest";
import { type Project, projectsOf, testCases } from "./testing/cases.ts";
import { APPLICATIONS } from "./testing/planted/others.ts";
import { testReplays } from "./testing/searches.ts";

const open = projectsOf("applications");
const RUN = "run --system ./system.ts --seed 1 --shrink-budget 0";
const SIMULATED = `${RUN} --place simulated`;

/** A project with the links that an install would make. */
function installed(): Project {
  const project = open();
  chmodSync(project.path("start/tool/cli.cjs"), 0o755);
  for (const [link, target] of Object.entries({
    "start/node_modules/tiny-framework": "../tool",
    "start/node_modules/.bin/tiny-framework": "../tiny-framework/cli.cjs",
    "workspace/node_modules/@shop/api": "../../packages/api",
    "workspace/node_modules/@shop/ids": "../../packages/ids",
  })) {
    mkdirSync(dirname(project.path(link)), { recursive: true });
    symlinkSync(target, project.path(link));
  }
  return project;
}

it.each([
  ["start", "node dist/main.js"],
  ["start", "tiny-framework start"],
  ["start", "npm start"],
  ["start", "node dist/main"],
  ["start", "node dist/configured.js"],
  ["workspace", "npm -w @shop/api start"],
  ["workspace", "pnpm --filter @shop/api start"],
  ["workspace", "tsx packages/api/by-name.ts"],
  ["workspace", "tsx packages/api/by-path.ts"],
  ["workspace", "tsx packages/api/by-js-path.ts"],
  ["refusals", "node main.cjs"],
])("in %s/, the simulator runs %s", (cwd, START) =>
  installed().check({ args: SIMULATED, cwd, env: { START }, code: 0 }),
);

it("a command with npx is simulated by default", async () => {
  const project = installed();
  await project.check({ args: RUN, cwd: "start", env: { START: "npx tiny-framework start" }, code: 0 });
  expect(JSON.parse(project.read("start/store/latest/plan.json")).place).toBe("simulated");
});

const CRASH = {
  args: RUN,
  cwd: "crash",
  code: 1,
  anomaly: "crash: Error: Connection terminated unexpectedly",
};

testCases(open, {
  "postgres-port": { args: SIMULATED, cwd: "ports", env: { DB: "postgres" }, code: 0 },
  "redis-port": { args: SIMULATED, cwd: "ports", env: { DB: "redis" }, code: 0 },
  cookie: { args: `${RUN} -w cookie`, cwd: "login", code: 0 },
  "setup-state": { args: `${RUN} -w setup-state`, cwd: "login", code: 0 },
  "the cause of a crash is on the first screen": {
    ...CRASH,
    env: { TIDY: "1" },
    anomaly: "crash: ended by itself (exit code #): [ERROR] server - Error",
    prints: [/^(.*\n){0,24}.*(Connection terminated|ECONNRESET)/],
  },
});

it("a report does not call a crash a liveness violation", async () => {
  const project = open();
  await project.check(CRASH);
  expect(project.read("crash/store/latest/report.html")).not.toMatch(/(>|aria-label=")Liveness violation/);
});

testReplays(open, APPLICATIONS);
