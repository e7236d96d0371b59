/** Each workload of ZooKeeper passes on a model of it, and finds the bugs that are planted there. */
import { describe, expect, it } from "vitest";
import { Budget } from "../../../core/checker.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import { builtins } from "../../../src/registry.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { defineSystem } from "../../define.ts";
import type { Server } from "../client/server.ts";
import { lock } from "../lock.ts";
import { ZooKeeperOptions } from "../options.ts";
import { register } from "../register.ts";
import { model } from "../testing/model.ts";
import { CLIENT } from "./outcome.ts";
import { orderedSequential } from "./sequential-checker.ts";
import { sessionExpiry } from "./session-checker.ts";
import { watch } from "./watch.ts";
import { znodeWatch } from "./watch-checker.ts";

async function run(workload, bug, workloadOptions = {}, script = undefined) {
  let server: Server | undefined;
  const serverOf = ({ runtime }) => {
    server ??= model(runtime, bug);
    return server;
  };
  const system = defineSystem({
    name: "model",
    options: ZooKeeperOptions,
    node() {},
    ready: async () => {},
    clients: {
      register: (context) => register(serverOf(context), context.options),
      lock: (context) => lock(serverOf(context), context),
      [CLIENT]: serverOf,
    },
  });
  const plan = {
    workload,
    workloadOptions,
    nodes: 1,
    faults: [],
    duration: 8,
    seed: 1,
    ...(script && { script }),
  };
  const { result } = await runInMemory(plan, { ...builtins, systems: [system] });
  const names = new Set(result.verdicts.flatMap(({ anomalies }) => anomalies.map(({ name }) => name)));
  return { ...result, names: [...names].sort() };
}

it.each(["register", "lock", "sequential", "watch", "session"])(
  "%s is valid without a bug",
  async (workload) => {
    const { validity, summary } = await run(workload);
    expect(validity, summary).toBe("valid");
  },
);

it.each([
  ["register", "stale-reads", ["stale read"]],
  ["lock", "early-expiry", ["two holders at once"]],
  ["sequential", "stale-reads", ["session went back"]],
  ["sequential", "reused-zxid", ["one zxid, two values", "write out of order"]],
  ["watch", "lost-notification", ["missed notification"]],
  ["watch", "lasting-watch", ["watch fired twice"]],
  ["watch", "stale-reads", ["notification without a change"]],
  ["session", "early-expiry", ["session expired early"]],
  ["session", "no-expiry", ["session never expired"]],
  ["session", "expired-session-resumes", ["session came back"]],
])("%s finds %s", async (workload, bug, expected) => {
  expect((await run(workload, bug)).names).toEqual(expect.arrayContaining(expected));
});

it("session finds a session that expires late, but before the final lists", () => {
  const history = parseHistory(`
    0ms     0 invoke open 1
    10ms    0 ok     open {"timeoutMs":1000}
    40000ms 0 invoke list
    40010ms 0 ok     list [1]
    41000ms 0 invoke final-list
    41010ms 0 ok     final-list []`);
  expect(sessionExpiry.check(history).anomalies).toMatchObject([{ name: "gone late" }]);
});

it.each([
  ["sequential", { key: "k0" }],
  ["watch", {}],
])("%s finds a write that is lost after its last operation", async (workload, key) => {
  const script = [
    { at: 1, thread: 0, f: "write", value: 1, ...key },
    { at: 4, f: "conclude" },
  ];
  expect((await run(workload, undefined, {}, script)).names).toEqual([]);
  expect((await run(workload, "forgets", {}, script)).names).toContain("lost write");
});

describe("watch finds a lost write", () => {
  const read = (time, current, data) => `
    ${time} 2@n1 invoke compare
    ${time} 2@n1 ok compare ${JSON.stringify({ cached: current, current, notifications: 0, data })}`;
  const healed = `
    2s nemesis invoke heal-all
    2s nemesis ok heal-all {"recovered":0}`;
  const anomaliesIn = (text) =>
    watch
      .create({ options: {}, nodes: ["n1"] })
      .checkers.flatMap((checker) =>
        checker.check(parseHistory(text), new Budget(0)).anomalies.map(({ name }) => name),
      );

  it.each([
    ["overlapped an earlier write", 'ok write {"version":1}'],
    ["followed a write of unknown outcome", "info write 1 ! timed out"],
  ])("that %s", (_, outcome) => {
    const writes = `
      1s 0@n1 invoke write 1
      1s 1@n1 invoke write 2
      1s 0@n1 ${outcome}
      1s 1@n1 ok write {"version":2}${healed}`;
    expect(anomaliesIn(writes + read("40s", 2, "2"))).toEqual([]);
    expect(anomaliesIn(writes + read("40s", 1, "1"))).toEqual(["lost write"]);
  });

  it("whose version went to a write of unknown outcome", () => {
    const writes = `
      1s 0@n1 invoke write 1
      1s 0@n1 ok write {"version":1}
      1s 1@n1 invoke write 2
      1s 1@n1 info write 2 ! timed out${healed}`;
    expect(anomaliesIn(writes + read("3s", 1, "1"))).toEqual([]);
    expect(anomaliesIn(writes + read("3s", 1, "2"))).toEqual(["one revision, two values"]);
  });
});

it("watch finds a client that sets its watch after the read", async () => {
  expect((await run("watch", undefined, { rearm: "after-read" })).names).toEqual(["missed notification"]);
});

const verdictOf = (checker, ...lines) => {
  const { validity, anomalies } = checker.check(parseHistory(lines.join("\n")), new Budget(0));
  return anomalies[0]?.name ?? validity;
};

describe("ordered sequential consistency", () => {
  const write = (process, key, value, zxid) =>
    `${process} invoke write(${key}) ${value}\n${process} ok write(${key}) {"zxid":${zxid}}`;
  const read = (process, key, value, zxid) =>
    `${process} invoke read(${key})\n${process} ok read(${key}) {"value":${value},"zxid":${zxid}}`;
  const writes = [write(0, "x", 1, 10), write(0, "x", 2, 11), write(0, "y", 3, 12)];

  it.each([
    ["valid", [read(1, "x", 1, 10), read(1, "y", 3, 12), read(1, "x", 2, 11)]],
    ["session went back", [read(1, "y", 3, 12), read(1, "x", 1, 10)]],
    ["session went back", [read(0, "y", null, 2)]],
    ["value never written", [read(1, "x", 4, 13), write(0, "x", 4, 13)]],
    ["aborted read", ["0 invoke write(x) 4\n0 fail write(x) 4 ! refused", read(1, "x", 4, 13)]],
    ["valid", ["0 invoke write(x) 4\n0 info write(x) 4 ! timed out", read(1, "x", 4, 13)]],
    ["unknown", []],
  ])("%s: %j", (expected, rest) => {
    expect(verdictOf(orderedSequential, ...writes, ...rest)).toBe(expected);
  });
});

it("knows nothing of watches that never fired, or of sessions without a final list", () => {
  const compare = '0 invoke compare\n0 ok compare {"cached":0,"current":0,"notifications":0}';
  expect(verdictOf(znodeWatch, compare)).toBe("unknown");
  expect(verdictOf(sessionExpiry, '0 invoke open 1\n0 ok open {"timeoutMs":1000}')).toBe("unknown");
});
