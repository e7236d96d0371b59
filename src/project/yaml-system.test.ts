import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { NodeContext } from "../../cluster/services/program.ts";
import { completePlan, optionsOf } from "../../core/system.ts";
import { context } from "../cli/project.ts";
import { type PlanFlags, planInput } from "../flags/plan.ts";
import { withDefaults } from "../run/resolve.ts";
import { projectOf } from "./config.ts";
import { readSystemFile } from "./yaml-system.ts";

const here = mkdtempSync(join(tmpdir(), "faultline-yaml-"));
afterAll(() => rmSync(here, { recursive: true }));
writeFileSync(join(here, "server.py"), "");

/** A system with these fields, as a run uses it for its second node. */
function described(fields: Record<string, string>, options = {}) {
  const all = { name: "mine", program: "{ command: [serve] }", clients: "{ set: [client] }", ...fields };
  const file = join(here, "system.yaml");
  writeFileSync(
    file,
    Object.entries(all)
      .map(([name, value]) => `${name}: ${value}\n`)
      .join(""),
  );
  const system = readSystemFile(file);
  const plan = completePlan({ ...system.defaults, ...{ mine: options } }, system);
  const nodes = [1, 2, 3].map((id) => ({ id, name: `n${id}`, address: `10.0.0.${id}` }));
  const node = { ...nodes[1], nodes, plan, options: optionsOf(system, plan), backend: "processes" };
  system.check?.(plan, node.options);
  const configured = (value: unknown) => typeof value === "function" && value(node.options, plan);
  const program = system.program?.(node as unknown as NodeContext);
  return { system, plan, program, image: configured(system.image) };
}

describe("the defaults of a system in YAML", () => {
  function planWith(defaults: string, flags: PlanFlags) {
    const project = projectOf({ systems: [described({ defaults }).system] }, "config");
    return withDefaults(
      planInput({ system: "mine", ...flags }, { ...context(), project, warn() {} }),
      project,
    );
  }

  it.each([
    [{}, 6],
    [{ nodes: "5" }, 10],
    [{ nodes: "5", concurrency: "6" }, 6],
  ])("count threads per node with the flags %j", (flags, threads) =>
    expect(planWith("{ nodes: 3, concurrency: 2n, faults: [] }", flags).concurrency).toBe(threads),
  );

  it.each([
    ["{ faults: [kill] }", {}, ["kill", "upgrade"]],
    ["{ faults: [kill] }", { faults: "none" }, ["upgrade"]],
    ["{ faultSchedule: [{ at: 1, fault: pause }] }", {}, ["pause", "upgrade"]],
    ["{}", {}, ["upgrade"]],
  ])("%s get the fault upgrade added, with the flags %j", (defaults, flags, faults) =>
    expect(planWith(defaults, { ...flags, upgradeTo: "/opt/new" }).faults).toEqual(faults),
  );
});

describe("a system in YAML", () => {
  it("fills in templates, conditions, loops and paths", () => {
    const program = `
  command:
    - python3
    - server.py
    - ./data
    - "{{ options.size }}"
    - { for: peer in peers, items: [--peer, "{{ peer.address }}"] }
    - { if: id == 1, items: [--first] }
  files: { "{{ name }}.conf": "{{ nodes | map: 'name' | join: ',' }}" }`;
    expect(described({ program, options: "{ size: 1 }" }, { size: 5 }).program).toEqual({
      command: [
        "python3",
        join(here, "server.py"),
        "./data",
        "5",
        "--peer",
        "10.0.0.1",
        "--peer",
        "10.0.0.3",
      ],
      files: { "n2.conf": "n1,n2,n3" },
    });
  });

  it("passes numbers on as they are written", () => {
    const options = "{ tag: 3.10, share: 0.50, id: 1234567890123456789 }";
    const program =
      '{ command: [a, 1.0, 007, 0x1F, 1e3, True, "{{ options.tag }} {{ options.id }}"], env: { V: 1.10 } }';
    expect(described({ options, program, failoverMs: "1e3" })).toMatchObject({
      plan: { mine: { share: 0.5 } },
      program: {
        command: ["a", "1.0", "007", "0x1F", "1e3", "True", "3.10 1234567890123456789"],
        env: { V: "1.10" },
      },
    });
  });

  it("has defaults as flags spell them, and an image that follows its options", () => {
    const image = '{ name: "db:{{ options.tag }}", build: . }';
    expect(described({ defaults: "{ duration: 1m }", options: "{ tag: '7' }", image })).toMatchObject({
      plan: { duration: 60 },
      image: { name: "db:7", build: here },
    });
  });

  it.each([
    [{ tls: "{ ca: absent.pem }" }, /tls.ca cannot be read \(ENOENT\)/],
    [{ tls: "{ cacert: ca.pem }" }, /tls/],
    [{ port: "[1]" }, /system.yaml: there is no "port".*ports/],
    [{ program: "{ command: ['{{ adress }}'] }" }, /program.command.0: there is no variable adress.*address/],
    [{ program: "{ command: [{{ address }}] }" }, /program.command.0: .* needs quotes/],
    [{ program: "{ command: ['{% if %}'] }" }, /program.command.0: /],
    [{ program: "{ command: [{ for: x in id, items: [] }] }" }, /program.command.0.for: id is not a list/],
    [{ clients: "{ sett: [client] }" }, /clients.sett: there is no such client.*set/],
    [{ clients: "{ set: ['{{ options.x }}'] }" }, /clients.set.command.0: there is no variable options.x/],
    [{ clients: "{ set: { command: [c], methods: [swap] } }" }, /clients.set: methods.0/],
    [{ options: "{ mode: { default: a, choices: [b] } }" }, /options.mode: the default is not among/],
    [{ logs: "{ fatal: '(' }" }, /logs.fatal: Invalid regular expression/],
  ])("names the field that is wrong in %j", (fields, message) => {
    expect(() => described(fields)).toThrow(message);
  });
});
