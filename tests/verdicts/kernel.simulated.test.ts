/** Verdicts that depend on details of Linux: errors of fsync and the timers of TCP. */
import { expect, it } from "vitest";
import { NODE } from "../../src/cli/testing/command-line.ts";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("kernel");
const RUN = "run -s 1 --shrink-budget 0";
const OWN = `${RUN} --system ./system.mjs -f none -d 1s`;
const probe = (CASE: string, plan: string) => ({
  args: `${RUN} --system ./kernel.mjs --plan ${plan}.yaml`,
  env: { CASE },
});
const idle = (KEEPALIVE: string) => ({
  args: `${RUN} --system ./idle.mjs --plan idle.yaml`,
  env: { KEEPALIVE },
});
const UNHEARD = { code: 1, anomaly: "everything is heard: wrong final state" };

testCases(open, {
  "fsync-error-both-writers": { ...probe("fsync", "fsync"), code: 0 },
  "user-timeout": { ...probe("user-timeout", "timeout"), code: 0 },
  "idle-system-keepalive": { ...idle("system"), ...UNHEARD },
  "idle-no-keepalive": { ...idle("off"), ...UNHEARD },
  "idle-short-keepalive": { ...idle("short"), code: 2, reason: /VACUOUS.*idle-drop/ },
  "idle-slow-keepalive": { ...idle("slow"), code: 0 },
});

it("a program's own timeout holds, and the result names the socket option that is not simulated", async () => {
  const project = open();
  await project.check({ ...probe("own-timeout", "timeout"), code: 0 });
  expect(project.read("store/latest/result.json")).toContain("SO_RCVBUF in api");
});

it("a service reads its own file in store/, and does not see the runs there", () =>
  open().write("own-store/store/settings.json", '"hello"').check({ args: OWN, cwd: "own-store", code: 0 }));

it("a program with a native addon is told that it needs user namespaces", () => {
  // The limit holds only inside the new namespace.
  const forbid = 'echo 0 >/proc/sys/user/max_user_namespaces && exec "$@"';
  const node = ["unshare", "-Ur", "sh", "-c", forbid, "sh", ...NODE];
  return open()
    .write("addon/own.node", "")
    .check({ args: OWN, cwd: "addon", node, code: 254, reason: "user namespaces" });
});
