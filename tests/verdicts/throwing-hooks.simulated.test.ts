/** Makes each function of a definition throw in turn. No such run may be valid, or end with a stack trace. */
import { expect, it } from "vitest";
import { projectsOf } from "./testing/cases.ts";
import { HOOKS } from "./testing/hooks.ts";

const open = projectsOf("hooks");
const UPGRADE = "--faults upgrade --set upgrade.to.version=new";
const MEMBERS = "--faults membership --nodes 3 --duration 4s";
const OWN = "--workload own";

/** For each function, the flags of a run that calls it. */
const FLAGS: { readonly [hook: string]: string } = {
  program: "",
  node: "",
  tls: "",
  failoverMs: "",
  check: "",
  remarks: "",
  setup: "",
  ready: "",
  leads: "--faults pause --target leaders",
  workloadDefaults: "",
  nodeNames: "",
  loadDrivers: "",
  connect: "",
  disconnect: "",
  "clients.register": "",
  "places.simulated": "",
  "client.setup": "",
  "client.read": "",
  "client.write": "",
  "client.cas": "--rate 20",
  "client.close": "",
  "admin.snapshot": "--faults snapshot",
  "admin.transfer": "--faults transfer",
  "admin.add": MEMBERS,
  "admin.remove": MEMBERS,
  "admin.compact": "--faults compact",
  "admin.defragment": "--faults defragment",
  "admin.own": "--faults own",
  "admin.state": "",
  "admin.members.list": MEMBERS,
  "admin.members.remove": MEMBERS,
  "admin.members.transferLeader": "--faults transfer",
  "admin.quota.limit": "--faults quota",
  "admin.quota.clear": "--faults quota",
  "logs.fatal": "",
  "logs.role": "",
  "logs.events.own": "",
  "versions.isFinal": UPGRADE,
  "versions.check": UPGRADE,
  "versions.running": UPGRADE,
  "versions.prepare": UPGRADE,
  "simulation.attach": "",
  "simulation.quorum": "--faults pause",
  "simulation.eventsPerSecond": "",
  "swarm.draw": "--swarm",
  "swarm.bearable": "--swarm",
  "services.db.url": "",
  "services.db.simulatedAs": "",
  "services.db.observesIn": "",
  "services.db.admin.own": "--faults own",
  "workload.connect": OWN,
  "workload.close": OWN,
  "workload.setup": OWN,
  "workload.login": OWN,
  "workload.operations": OWN,
  "workload.operation.args": OWN,
  "workload.operation.run": OWN,
  "workload.operation.invariant": OWN,
  "workload.final.read": OWN,
  "workload.final.check": OWN,
  "workload.model.step.put": OWN,
  "fault.draw": "--faults own",
  "fault.begin": "--faults own --duration 4s",
  "fault.heal": "--faults own",
  "fault.settle": "--faults own",
  "checker.check": "",
  "checker.appliesTo": "",
};

/** The functions that no run of this store calls, by the reason. `src/run/declarations` has a unit test of each. */
const OUT_OF_REACH: { readonly [why: string]: readonly string[] } = {
  "needs Docker, ssh or a real server": [
    ...["image", "compose", "lockstep", "hasPeers", "versions.command", "versions.options"],
    ...["tenancy.setup", "tenancy.ready", "tenancy.leads", "tenancy.remove", "tenancy.connect"],
    ...["admin.backup.save", "admin.backup.restore", "admin.keys"],
  ],
  "needs nodes that replicate a log": [
    ...["admin.progress", "admin.keptEntries", "admin.members.add", "admin.members.promote"],
    ...["protocol.fields.own", "protocol.ignore"],
  ],
  "needs nodes that are written for the simulator": [
    ...["simulation.describe", "simulation.fields", "simulation.correlate", "simulation.isRequest"],
  ],
  "is called only after a failure": ["logs.expectedExit", "shrinking.faults", "clientDefaults"],
  "is called only by a study": ["serverTerms"],
  "has a test of its own, below": ["explain"],
  "has the rows of its parts": ["clients", "workloads", "places"],
};

/** An error that a fault could cause is forgiven, unless the function never succeeds. */
const ALWAYS_FAILING = ["leads", "admin.state", "admin.own", "admin.snapshot", "admin.remove", "logs.fatal"];

it("has a row for every function", () => {
  const rows = [...Object.keys(FLAGS), ...Object.values(OUT_OF_REACH).flat()];
  expect(HOOKS.map(([hook]) => hook).filter((hook) => !rows.includes(hook))).toEqual([]);
});

it.each([
  ...Object.keys(FLAGS).map((hook) => [hook, "TypeError"]),
  ...ALWAYS_FAILING.map((hook) => [hook, "Error"]),
])("gives no pass if %s throws %s", async (hook, kind) => {
  const config = `import { throwing } from "./throwing.mjs"; export default throwing("${hook}", ${kind});`;
  const project = open().write("faultline.config.mjs", config);
  const { code, out, err } = await project.run({ args: `run --seed 1 --shrink-budget 0 ${FLAGS[hook]}` });
  const output = out + err;
  expect([2, 254], output).toContain(code);
  expect(output).toContain("planted");
  expect(output).not.toMatch(/^ +at /m);
});

it.each(["violation", "leaders", "lastProgress"])(
  "still reports a violation if explain.%s throws",
  async (hook) => {
    const config = `import { throwing } from "./throwing.mjs"; export default throwing("explain.${hook}", TypeError);`;
    const project = open().write("faultline.config.mjs", config);
    const { code, out, err } = await project.run({ args: "run --seed 1 --shrink-budget 0" });
    expect(code, out + err).toBe(1);
    expect(out + err).not.toMatch(/^ +at /m);
    expect(project.read("store/latest/report.html")).toMatch(/what the explainer of \S+ adds.*planted/);
  },
);
