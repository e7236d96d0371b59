import { describe, expect, it } from "vitest";
import { z } from "zod";
import { attach } from "../../cluster/attached/attachment.ts";
import type { Attachment } from "../../cluster/attached/definition.ts";
import { Redactor, secretsOf } from "../../cluster/attached/secrets.ts";
import { endpointOf, shown, type Target } from "../../cluster/attached/targets.ts";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { defineSystem } from "../../systems/define.ts";
import { postgres } from "../../systems/postgres/service.ts";
import type { KvApi, KvRequest } from "../../workloads/etcd/client/api.ts";
import { withinNamespace } from "../../workloads/etcd/client/namespace.ts";
import { inNamespace } from "../../workloads/namespace.ts";
import { spaceOf } from "../campaign/space/space.ts";
import { intentions } from "../flags/intentions.ts";
import { projectOf } from "../project/config.ts";
import { builtins, systemOf, workloadsFor } from "../registry.ts";
import { assemble, resolveNames } from "../run/assemble.ts";
import { resolve } from "../run/resolve.ts";
import { runInMemory } from "../run/stored-run.ts";
import { LINK_FAULTS } from "./allowed.ts";

const endpoints = ["a.invalid:1", "b.invalid:1", "c.invalid:1"];
const counter = () => ({ add() {}, read: () => 0 });
const api = defineSystem({ name: "api", clients: { counter } });
const targetsOf = (system: string, attachment: Attachment): readonly Target[] =>
  attach(system === "api" ? api : systemOf({ system }), [attachment]).targets;

function onEtcd(input: PlanInput, commands: Attachment["commands"] = {}) {
  const project = projectOf({ attached: { etcd: { endpoints, commands } } }, "config");
  return { project, plan: resolve({ system: "etcd", place: "attached", ...input }, project) };
}

describe("endpoints", () => {
  it.each([
    ["etcd", "e1=h", "http://h:2379", undefined],
    ["etcd", " https://[::1]:443/ ", "https://[::1]:443", true],
    ["postgres", "postgresql://u:p%40@h/shop?sslmode=require", "postgresql://h:5432/shop", false],
    ["postgres", "postgres://h:1/shop?sslmode=verify-full", "postgres://h:1/shop", true],
    ["redis", "rediss://:p@h/2", "rediss://h:6379/2", true],
    ["api", "https://h/v1/?key=k", "https://h:443/v1", true],
  ])("of %s: %s", (system, text, expected, verifies) => {
    const [target] = targetsOf(system, { endpoints: [text] }) as [Target];
    expect([shown(target), endpointOf(target, "n").tls?.rejectUnauthorized]).toEqual([expected, verifies]);
  });

  it.each([
    ["postgres", "postgres://u:12/hunter2@h", /percent-encode/],
    ["postgres", "postgres://u:hunter2#@h", /percent-encode/],
    ["postgres", "postgres://u:hunter2%@h", /stray %/],
    ["postgres", "postgres://h?password=hunter2", /parameter/],
    ["postgres", "u:hunter2@h", /neither/],
    ["etcd", "redis://:hunter2@h", /check --system/],
    ["etcd", "$(hunter2)=h", /neither/],
    ["etcd", "http://h;hunter2", /neither/],
    ["etcd", "-hunter2:1", /neither/],
    ["api", "hunter2", /no port/],
  ])("refuses for %s %s, and does not quote the login", (system, text, message) => {
    const attempt = () => targetsOf(system, { endpoints: [text] });
    expect(attempt).toThrow(message);
    expect(attempt).not.toThrow(/u:|:hunter2|=hunter2/);
  });

  it("drops the login and commands of another cluster", () => {
    const staging = { endpoints, password: "p", commands: { kill: "k" } };
    const { targets, commands } = attach(api, [staging, { user: "u" }, { endpoints: ["d:1"] }]);
    expect([targets.map(({ host, user, password }) => [host, user, password]), commands]).toEqual([
      [["d", "u", undefined]],
      {},
    ]);
  });

  it("has none by default", () => {
    expect(() => resolve({ system: "etcd", place: "attached" })).toThrow(/no endpoints/);
    expect(() => resolve({}, projectOf({ systems: [api] }, "config"))).toThrow(
      /does not say how a node runs/,
    );
  });

  it("gives each service its own, and leaves the others alone", () => {
    const program = () => ({ command: ["none"] });
    const services = { db: postgres(), web: { ports: [80], program }, worker: { program } };
    const attached = {
      endpoints: [...endpoints.slice(1), "db=postgres://d"],
      commands: { kill: "k {{node}} {{host}}" },
    };
    const project = projectOf(
      { systems: [defineSystem({ name: "shop", services, attached, clients: { counter } })] },
      "",
    );
    expect(
      intentions([{ place: "attached" }], project).flatMap((line) => line.match(/k \S+ \S+$/) ?? []),
    ).toEqual(["k db-1 d", "k web-1 b.invalid", "k web-2 c.invalid"]);
  });
});

describe("what may run", () => {
  it.each([
    [{}, []],
    [{ kill: "k {{ host }}" }, ["kill", "ack-hunt"]],
    [{ kill: "k" }, ["kill"]],
    [{ partition: "p {{ host }}", heal: "h" }, ["partition"]],
    [{ partition: "p {{ host }} {{ peer.host }}", heal: "h" }, ["partition", "one-way", "flapping"]],
    [{ mine: "m", "heal-mine": "h" }, ["mine"]],
    [{ mine: "m", "heal-mine": "h", "confirm-mine": "c" }, ["mine"]],
  ])("with the commands %j, the link faults and %j", (commands, expected) => {
    const { plan, project } = onEtcd({}, commands);
    expect(resolveNames(plan, project).faultTable().can.toSorted()).toEqual(
      [...LINK_FAULTS, ...expected].sort(),
    );
    expect(plan).toMatchObject({ nodes: 3, faults: expected.slice(0, 1) });
  });

  it.each([
    [{ pause: "p" }, /needs the command resume/],
    [{ start: "s" }, /add kill/],
    [{ "confirm-mine": "c" }, /add mine/],
    [{ kil: "k" }, /did you mean kill/],
    [{ kill: "k {{ hots }}" }, /did you mean host/],
    [{ kill: "k {host}" }, /write \{\{ host \}\}/],
    [{ kill: " " }, /is empty/],
    [{ compact: "c", "heal-compact": "h" }, /name is taken/],
  ])("refuses the commands %j", (commands, message) => expect(() => onEtcd({}, commands)).toThrow(message));

  it.each([{ faults: ["membership"] }, { faults: ["kill"] }, { nodes: 5 }, { workload: "rights" }])(
    "refuses %j",
    (input) => expect(() => assemble(onEtcd(input).plan, onEtcd({}).project)).toThrow(UsageError),
  );

  it("never lets the workload watch compact", () => {
    const assembling = (input: PlanInput) => () =>
      assemble(onEtcd({ workload: "watch", ...input }).plan, onEtcd({}).project);
    expect(assembling({})).not.toThrow();
    expect(assembling({ workloadOptions: { compactions: 0.1 } })).toThrow(/history of all keys/);
    expect(assembling({ script: [{ at: 0, thread: 0, f: "compact", value: { revision: 2 } }] })).toThrow(
      /compact/,
    );
  });

  it("includes probes only for a command that has no confirmation", () => {
    const proberOf = (input: PlanInput, commands: Attachment["commands"]) => {
      const { plan, project } = onEtcd(input, commands);
      return assemble(plan, project).prober;
    };
    const kill = { kill: "k {{ host }}" };
    expect(proberOf({}, kill)?.onlyConfirms).toBe(true);
    expect(proberOf({}, { ...kill, "confirm-kill": "c" })).toBeUndefined();
    expect(proberOf({ faults: ["reset"] }, kill)).toBeUndefined();
    expect(proberOf({ probeInterval: 0.1 }, kill)?.onlyConfirms).toBeUndefined();
  });

  it("includes no probe that changes the data of a script", () => {
    const attached = { endpoints, commands: { kill: "k {{ host }}" } };
    const project = projectOf(
      { systems: [defineSystem({ name: "kv", attached, clients: { counter } })] },
      "",
    );
    const kindsOf = (input: PlanInput) =>
      assemble(resolve(input, project), project)
        .prober?.probes()
        .map(({ f }) => f);
    expect(kindsOf({})).toEqual(["add", "read"]);
    expect(kindsOf({ script: [{ f: "add" }, { fault: "kill" }] })).toEqual(["read"]);
  });

  it("injects nothing without consent", async () => {
    const { plan, project } = onEtcd({}, { kill: "k" });
    await expect(runInMemory(plan, project)).rejects.toThrow(/--yes/);
  });

  it("is what a hunt draws", () => {
    const commands = { kill: "k", partition: "p", heal: "h", "slow-disk": "s", "heal-slow-disk": "h" };
    const space = spaceOf({ system: "etcd", place: "attached" }, onEtcd({}, commands).project);
    expect([space.nodes, space.faults.map(({ name }) => name)]).toEqual([
      [3],
      ["partition", "kill", "slow-disk"],
    ]);
  });

  it("leaves out the workloads that change the whole cluster", () => {
    const system = systemOf({ system: "etcd" });
    const refused = workloadsFor(system).filter((each) => builtins.backends.at(-1)?.refuses?.(each, system));
    expect(refused.map(({ name }) => name).sort()).toEqual(
      "api kv lapse mirror quiet replica rights snapshot".split(" "),
    );
  });
});

describe("an operator's requests", () => {
  const send = async () => {};
  const all = { snapshot: send, transfer: send, remove: send, add: send };
  const withAdmin = (admin: object) =>
    projectOf(
      { systems: [defineSystem({ name: "kv", admin, attached: { endpoints }, clients: { counter } })] },
      "",
    );

  it("are in no run and no hunt unless they are named", () => {
    expect([resolve({}, withAdmin(all)).faults, spaceOf({}, withAdmin(all)).faults]).toEqual([[], []]);
  });

  it("are announced, and need consent", async () => {
    const [plan, project] = [{ faults: ["membership"] }, withAdmin(all)];
    expect(intentions([plan], project).join()).toContain("It removes members");
    await expect(runInMemory(plan, project)).rejects.toThrow(/--yes/);
  });

  it.each([
    ["membership", { remove: send }, /declare admin\.add/],
    ["snapshot", {}, /declare admin\.snapshot/],
    ["transfer-cut", all, /--command partition/],
  ])("refuse %s if something is missing", (fault, admin, message) => {
    const project = withAdmin(admin);
    expect(() => assemble(resolve({ faults: [fault] }, project), project)).toThrow(message);
  });
});

describe("a namespace", () => {
  it("confines etcd's API", async () => {
    const sent: KvRequest[] = [];
    const request = async (one: KvRequest) =>
      sent.push(one) && { kind: "range", kvs: [{ key: "ns/a", value: "ns/" }] };
    const confined = withinNamespace({ request } as unknown as KvApi, "ns", new Set());
    const all = { kind: "delete-range", key: "\0", rangeEnd: "\0" } as const;
    expect(await confined.request({ kind: "txn", compare: [], success: [all], failure: [] })).toMatchObject({
      kvs: [{ key: "a", value: "ns/" }],
    });
    for (const each of [
      { kind: "compact", revision: 1 },
      { kind: "lease-revoke", id: "7" },
      { kind: "auth-enable" },
    ] as const)
      await expect(confined.request(each)).rejects.toThrow(UsageError);
    expect(sent).toMatchObject([{ success: [{ key: "ns/\0", rangeEnd: "ns0" }] }]);
  });

  it("refuses a counter that an earlier run has used", async () => {
    const setUp = (total: number) => Object(inNamespace("counter", { read: () => total }, "ns")).setup();
    await expect(setUp(0)).resolves.toBeUndefined();
    await expect(setUp(3)).rejects.toThrow(/holds data already/);
  });
});

describe("secrets", () => {
  it.each([
    "kubectl --token=hunter22 delete pod",
    "kubectl --token hunter22 delete pod",
    "PGPASSWORD='hunter22' psql",
    "curl -H 'Authorization: Bearer hunter22' -X POST",
    "curl -u admin:hunter22 h",
    "redis-cli -h h -a hunter22 shutdown",
    "mysqladmin -u root -phunter22 shutdown",
    "psql postgres://u:hunter22@h",
  ])("are found in %s", (line) => {
    expect(new Redactor(secretsOf([], [line], {})).text(line)).toBe(line.replace("hunter22", "***"));
  });

  it("are refused in options, which are stored", () => {
    const options = z.object({ url: z.string().default("postgres://u:hunter2@h") });
    const system = defineSystem({ name: "api", options, attached: { endpoints }, clients: { counter } });
    const project = projectOf({ systems: [system] }, "config");
    expect(() => assemble(resolve({}, project), project)).toThrow(/^option url holds a secret/);
  });

  it("leave values that differ different, and words that contain a short one whole", () => {
    const redactor = new Redactor(
      secretsOf([], ["x --password=etcd"], { A_TOKEN: "hunter22", B_KEY: "hunter23" }),
    );
    const event = { index: 0, time: 0, process: 0, f: "read", type: "fail" } as const;
    const value = ["hunter22", { k: "hunter23" }, "etcd"];
    expect(redactor.event({ ...event, value, error: "etcdserver: etcd hunter22" })).toMatchObject({
      value: ["***0***", { k: "***1***" }, "etcd"],
      error: "etcdserver: *** ***",
    });
  });
});
