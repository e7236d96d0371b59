import { execFileSync } from "node:child_process";
import { expect, it, vi } from "vitest";
import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { defineSystem } from "../../systems/define.ts";
import { runCommand } from "../cli/commands/run/run.ts";
import { printable } from "../cli/output/terminal.ts";
import { planInput } from "../flags/plan.ts";
import { projectOf } from "../project/config.ts";
import { workloadsFor } from "../registry.ts";
import { portableCommand } from "../store/local-paths.ts";
import { Gate } from "./gate/gate.ts";
import { repeatLine } from "./repeat-line.ts";
import { resolve } from "./resolve.ts";

const clients = { counter: () => ({ add: async () => {}, read: async () => 0 }) };
const node = { ports: [80], program: () => ({ command: ["node", "-e", "0"] }) };
// The last two are named like groups of the plan.
const options = z.object({
  text: z.string().default("a"),
  apiKey: z.string().default("declared-1234"),
  retry: z.boolean().default(false),
  network: z.string().default("lan"),
});
const defaults = {
  ...{ place: "simulated", duration: 20, nodes: 3, faults: ["kill"], failFast: true, seed: 4, bug: "b" },
  ...{ workload: "counter", workloadOptions: { keys: 2 }, network: { latencyMs: 5 } },
};
const systems = [
  defineSystem({ name: "plain", ...node, options, clients }),
  defineSystem({ name: "opinionated", ...node, options, clients, defaults }),
  defineSystem({
    name: "swarming",
    ...node,
    options,
    clients,
    defaults: { place: "simulated", swarm: true },
  }),
  defineSystem({ name: "remote", options, clients, attached: { endpoints: ["http://127.0.0.1:1"] } }),
  defineSystem({
    name: "shop",
    services: { shop: { ...node, replicas: 2 }, db: { ...node, options } },
    options,
    clients,
  }),
];
const project = { ...projectOf({ systems }, "config"), configFile: "faultline.config.ts" };

const TEXTS = [
  "a",
  "",
  "7",
  "null",
  'it\'s $HOME `x` "y" \\ #*',
  "a\n\t\x7f\u2028\u202e\uffff😀",
  `${process.cwd()}/x y`,
];
/** Each list has the values that some system has by default, since a line leaves those out. */
const CHOICES = {
  duration: [60, 20, 1 / 3],
  faultInterval: [10, 2, 1e-7],
  timeout: [5, 0.1 + 0.2],
  rate: [50, 0, 2e-7],
  concurrency: [10, 1],
  seed: [0, 4, Number.MAX_SAFE_INTEGER],
  bug: ["", "b"],
  target: ["one"],
  budget: [20_000_000, 7],
  failFast: [true, false],
  workloadOptions: [{}, { keys: 2 }, { "a.b": 1, "c=d": [null] }],
  network: [{ latencyMs: 1 }, { latencyMs: 5, loss: 1e-9 }],
  retry: [{ after: 2 }],
  modules: [{}, { "socket.io": "./fake.js" }, { "@a/b": "c" }],
  addons: [[], ["a,b"]],
  linuxPrograms: [[], ["a", "b"]],
  future: [{ at: 1, seed: 2 }],
  branches: [[{ at: 0.5, seed: 1 }]],
  upgrade: [{ to: "3.5" }, { to: { binary: "x" }, rollback: true }],
  ssh: [{ hosts: ["a", "b"] }],
};

function drawPlan(random: Random, system: (typeof project.systems)[number]): PlanInput {
  const backends = project.backends.filter((each) => each.runs(system) && each.name !== "attached");
  const place = system.name === "remote" ? "attached" : random.pick(backends).name;
  const choices = {
    ...CHOICES,
    workload: workloadsFor(system, project).map(({ name }) => name),
    ...(system.options === options && { [system.name]: TEXTS.map((text) => ({ text, retry: true })) }),
    ...(system.services
      ? { services: [{ shop: { replicas: 1 } }, { db: { replicas: 2, text: random.pick(TEXTS) } }] }
      : { nodes: place === "attached" ? [1] : [3, 5] }),
  };
  const chosen = Object.entries<readonly unknown[]>(choices).filter(() => random.chance(0.5));
  return {
    ...Object.fromEntries(chosen.map(([field, values]) => [field, random.pick(values)])),
    // A swarm asks for the version of etcd, which a tag gives without a binary.
    ...(system.name === "etcd" && { etcd: { image: "etcd:v3.5.0" } }),
    system: system.name,
    place,
    faults: random.pick([[], ["kill"], ["partition", "kill", "pause", "clock"]]),
    swarm: place === "simulated" && random.chance(0.4),
  };
}

/** The plans that a shell and the command line make of these lines. */
function plansOf(lines: readonly string[]): PlanInput[] {
  const input = ["npx() { shift 2; printf '%s\\0' \"$@\"; echo; }", ...lines].join("\n");
  const calls = execFileSync("sh", { input, encoding: "utf8", stdio: "pipe" }).split("\0\n").slice(0, -1);
  return calls.map((words) => {
    const command = runCommand()
      .exitOverride()
      .action(() => {});
    const flags = command.parse(words.split("\0"), { from: "user" }).opts();
    expect(flags).toHaveProperty("seed");
    return resolve(planInput(flags, { project, gate: new Gate(project), warn() {} }), project);
  });
}

const lineOf = (plan: PlanInput): string => repeatLine(plan, { path: "" }, project);

it.each(project.systems)("makes the same plan of $name again", (system) => {
  const random = seededRandom(1).fork(system.name);
  const drawn = Array.from({ length: system.options === options ? 12 : 3 }, () => drawPlan(random, system));
  // A hunt, and a report that is made again, begin with a complete plan.
  const inputs = drawn.flatMap((input) => [input, resolve(input, project)]);
  const lines = inputs.map((input) => printable(portableCommand(lineOf(input))));
  const plans = plansOf(lines);
  for (const [i, input] of inputs.entries()) expect(plans[i], lines[i]).toEqual(resolve(input, project));
});

it("writes a variable for a secret, unless the system declares it", () => {
  const planWith = (plain: object) => resolve({ faults: [], ...{ plain } }, project);
  vi.stubEnv("SHOP_TOKEN", "it's-a-t0ken");
  const plans = [planWith({ text: "x it's-a-t0ken" }), planWith({ apiKey: "typed-5678" })];
  const lines = plans.map(lineOf);
  expect(lines.join()).not.toMatch(/t0ken|typed|declared/);
  expect(() => plansOf(lines)).toThrow("API_KEY");
  vi.stubEnv("API_KEY", "typed-5678");
  expect(plansOf(lines)).toEqual(plans);
  vi.unstubAllEnvs();
});
