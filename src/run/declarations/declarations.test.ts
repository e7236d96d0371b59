import { describe, expect, it } from "vitest";
import { UsageError } from "../../../core/usage-error.ts";
import { defineSystem, type SystemDefinition } from "../../../systems/define.ts";
import { withReplacedHooks } from "../../../systems/hooks/catalogue.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { ownRequestsOf } from "../../../systems/requests.ts";
import { HOOKS } from "../../../tests/verdicts/testing/hooks.ts";
import { builtins } from "../../registry.ts";
import { HookCalls } from "./calls.ts";
import { unusedIn, unusedMethods } from "./unused.ts";

const nested = (path: string, value: unknown): object =>
  Object(path.split(".").reduceRight((inner, field) => ({ [field]: inner }), value));
const at = (object: object, path: string) =>
  path.split(".").reduce((inner, field) => Object(inner)[field], object) as () => unknown;
const defined = (fields: object): SystemDefinition =>
  defineSystem({ name: "own", ...fields } as SystemDefinition);
const fail = (): never => {
  throw new TypeError("planted");
};

describe("a function that throws", () => {
  it.each(HOOKS.filter(([, role]) => role === "setting"))("is a usage error if it is %s", (path) => {
    const hook = at(defined(nested(path, fail)), path);
    expect(hook).toThrow(UsageError);
    expect(hook).toThrow(`${path} threw TypeError: planted`);
  });

  it.each(HOOKS.filter(([, role]) => role !== "setting" && role !== "elsewhere"))(
    "makes the run unknown if it is %s",
    async (path) => {
      const calls = new HookCalls();
      const system = withReplacedHooks(nested(path, fail), (...hook) => calls.watched(...hook));
      await Promise.resolve().then(at(system, path)).catch(String);
      const reason = expect.stringContaining(`${path} threw TypeError: planted`);
      expect(calls.verdicts()).toMatchObject([{ validity: "unknown", reason }]);
    },
  );

  const [refused, notFound] = [new Error("connect ECONNREFUSED"), new Error("GET /status: 404")];
  it.each([
    ["request", [refused], 0],
    ["request", [undefined, new TypeError("planted")], 1],
    ["check", [refused], 1],
    ["check", [refused, undefined], 0],
    ["probe", [refused], 0],
    ["probe", [refused, notFound], 1],
    ["probe", [new TypeError("planted"), undefined], 0],
  ] as const)("as a %s with the errors %s gives %i verdicts", async (role, errors, count) => {
    const calls = new HookCalls();
    for (const error of errors)
      await calls.follow(error ? Promise.reject(error) : Promise.resolve(), "hook", role).catch(String);
    expect(calls.verdicts()).toHaveLength(count);
  });
});

describe("what nothing calls", () => {
  const nothing = async (): Promise<null> => null;
  const members = { list: nothing };

  it.each<[string, object, string[]]>([
    ["simulated", { redy: nothing, logs: { fatl: /panic/ }, owner: "a team" }, ["redy", "logs.fatl"]],
    [
      "simulated",
      { admin: { members: { lst: nothing }, shards: { move: nothing } } },
      ["admin.members.lst", "admin.shards"],
    ],
    [
      "simulated",
      { admin: { members, add: nothing, keptEntries: () => 1 } },
      ["admin.add", "admin.keptEntries"],
    ],
    ["simulated", { admin: { add: nothing } }, ["admin.add"]],
    ["simulated", { node: nothing, admin: { state: nothing, rebuild: nothing } }, ["admin.state"]],
    ["processes", { services: { db: { admin: { state: nothing } } } }, ["services.db.admin.state"]],
    ["attached", { admin: { state: nothing, snapshot: nothing } }, ["admin.state"]],
    ["attached", { logs: { expectedExit: /bye/ } }, ["logs"]],
    [
      "attached",
      { attached: { kubernetes: { statefulSet: "a", port: 1 } }, logs: { fatal: /x/, expectedExit: /bye/ } },
      ["logs.fatal"],
    ],
    ["processes", { admin: { state: nothing }, clients: { kv: nothing, set: nothing } }, ["clients.kv"]],
  ])("on %s in %j", (place, fields, names) => {
    expect(unusedIn(defined(fields), parsePlan({ place }), builtins).map(({ what }) => what)).toEqual(names);
  });

  it("is nothing in the built-in systems", () => {
    const plan = parsePlan({ place: "processes" });
    expect(builtins.systems.flatMap((system) => unusedIn(system, plan, builtins))).toEqual([]);
    expect(builtins.systems.flatMap(ownRequestsOf)).toEqual([]);
  });

  class Client {
    read(): void {}
    write(): void {}
    ping(): void {}
    delet(): void {}
  }
  const withHelper = {
    read(): unknown {
      return this.send();
    },
    send: nothing,
    _cache: nothing,
    scan: nothing,
  };
  const library = Object.fromEntries([..."abcdefgh"].map((name) => [name, nothing]));

  it.each<[string, object, string[]]>([
    ["an object", withHelper, ["scan"]],
    ["an object that serves two kinds", { read: nothing, add: nothing }, []],
    ["a class", new Client(), ["delet"]],
    ["a library", library, []],
  ])("among the methods of %s", (_, client, names) => {
    const found = unusedMethods(client, "register", ["register", "set"]).map(({ what }) => what);
    expect(found).toEqual(names.map((name) => `clients.register.${name}`));
  });
});

it("gives an operator's own requests the type of their context", () => {
  const system = defineSystem({
    name: "own",
    connect: () => ({ repair: async (shard: number) => shard, close() {} }),
    admin: {
      repair: ({ connection, random }) => connection.repair(random.below(4)),
      compact: ({ http, value }) => http.post("/compact", value),
      transfer: ({ http }, to) => http.post("/transfer", to.id),
      state: async ({ http }) => ({ position: 1, parts: { digest: await http.get("/digest") } }),
    },
  });
  const ofServices = defineSystem({
    name: "shop",
    services: { db: { admin: { vacuum: ({ http, services }) => http.post(services.db.url) } } },
  });
  expect([system, ofServices].map(ownRequestsOf)).toEqual([["compact", "repair"], ["vacuum"]]);
});

it("an operator's own requests are the functions of admin that are neither hooks nor helpers", () => {
  class Admin {
    async snapshot(): Promise<void> {}
    async moveShard(): Promise<void> {
      this.post();
    }
    post(): void {}
    async restart(): Promise<void> {}
    async backup(): Promise<void> {}
    async compact(_context: unknown): Promise<void> {}
  }
  const names = ["compact", "moveShard", "admin-restart", "backup"];
  expect(ownRequestsOf(defined({ admin: new Admin() }))).toEqual(names);
  expect(ownRequestsOf(defined({ admin: { compact(_context: unknown, _keep: number) {} } }))).toEqual([]);
});
