/** The parts of the queue that need no server. */
import { setImmediate as turn } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { defineSystem } from "../../../../systems/define.ts";
import { expectedVersion } from "../../../../systems/etcd/versions.ts";
import { builtins } from "../../../registry.ts";
import { parseAddress } from "../../../settings/queue-address.ts";
import { parseMoved } from "../moved-run.ts";
import { Admission } from "./admission.ts";
import { Lanes } from "./lanes.ts";
import { Roster } from "./roster.ts";
import { Slots } from "./slots.ts";

describe("an address", () => {
  it("is shown without user and password", () => {
    expect(parseAddress("rediss://me:p%40ss@[::1]:7000/3", "other")).toEqual({
      shown: "rediss://[::1]:7000/3",
      host: "::1",
      port: 7000,
      db: 3,
      tls: true,
      username: "me",
      password: "p@ss",
    });
    expect(parseAddress("redis://queue", "other")).toMatchObject({ port: 6379, db: 0, password: "other" });
  });

  it.each([
    "secret",
    "http://:secret@h",
    "redis://:secret#@h",
    "redis://:1/secret@h",
    "redis://h?password=secret",
    "redis://:secret%@h",
  ])("%s is refused, and not quoted", (text) =>
    expect(() => parseAddress(text)).toThrow(/^--queue: expected (?!.*secret)/),
  );
});

describe("a worker", () => {
  const own = defineSystem({
    name: "own",
    options: z.object({
      bin: z.string().default("server"),
      mode: z.enum(["fast", "safe"]).default("safe"),
      env: z.record(z.string(), z.number()).default({}),
      size: z.number().default(1),
    }),
    swarm: { draw: ({ pick }) => ({ bin: pick("bin", ["server-1", "server-2"]) }) },
    defaults: { modules: { "a.b": "./shim.js" } },
    simulation: { node: () => ({}) },
    clients: { register: () => ({}) },
  });
  const kind = { name: "one", task: (plan) => plan, run: async () => null };
  const project = { ...builtins, systems: [...builtins.systems, own] };
  const admission = new Admission(project, [kind], [["own.bin", "/opt/server"]]);
  const admit = (plan) => admission.admit("one", plan);

  it("works on a machine that lacks the server of one of its systems", () => {
    const draw = () => expectedVersion({ binary: "/no/such/etcd" });
    const systems = [own, { ...own, name: "missing", swarm: { draw } }];
    const plan = { system: "own", own: { mode: "fast" } };
    expect(new Admission({ ...builtins, systems }, [kind], []).admit("one", plan)).toEqual(plan);
  });

  it.each([{ mode: "fast", size: 9 }, { bin: "server" }, { bin: "server-2" }])(
    "accepts what its system declares: %o",
    (options) => {
      expect(admit({ system: "own", own: options })).toEqual({ system: "own", own: options });
    },
  );

  it.each([
    ["--allow own.bin=/bin/other", { system: "own", own: { bin: "/bin/other" } }],
    ["--allow own.env.NAME=1", { system: "own", own: { env: { NAME: 1 } } }],
    ["--allow etcd.binary=./other", { system: "etcd", etcd: { binary: "./other" } }],
    ["--allow etcd.image=other", { system: "etcd", etcd: { image: "other" } }],
    ["etcd.flags could name a program", { system: "etcd", etcd: { flags: ["--data-dir=/elsewhere"] } }],
    ["--allow docker.baseImage=other", { docker: { baseImage: "other" } }],
    ["--allow modules.net=./other.js", { modules: { net: "./other.js" } }],
    ["./system.ts", { system: "./system.ts" }],
    ["is not a plan", "text"],
  ])("refuses: %s", (message, plan) => {
    expect(() => admit(plan)).toThrow(message);
  });

  it("accepts the modules of its system's defaults", () => {
    expect(admit({ system: "own", modules: { "a.b": "./shim.js" } })).toBeDefined();
  });

  it("accepts the very value that its operator allows", () => {
    expect(admit({ system: "own", own: { bin: "/opt/server" } })).toBeDefined();
    expect(() => admit({ system: "own", own: { bin: "/opt/server2" } })).toThrow("--allow");
  });

  it("runs a trial that needs all slots alone, and lets nobody overtake it", async () => {
    const slots = new Slots(2);
    const log: string[] = [];
    const use = (name: string, count: number) =>
      slots.use(count, async () => {
        log.push(`+${name}`);
        await turn();
        log.push(`-${name}`);
      });
    await Promise.all([use("a", 1), use("b", 2), use("c", 1), use("d", 1)]);
    expect(log.join(" ")).toBe("+a -a +b -b +c +d -c -d");
  });
});

describe("a coordinator", () => {
  it("counts the jobs of workers that fit and live", () => {
    const roster = new Roster();
    const offers = (beat: number) => ({
      a: JSON.stringify({ name: "a", jobs: 4, beat }),
      dead: JSON.stringify({ name: "dead", jobs: 4, beat: 0 }),
      other: JSON.stringify({ name: "other", jobs: 4, beat, refusal: "no" }),
      damaged: "{",
    });
    roster.update(offers(0), 0);
    expect(roster.window).toBe(10);
    roster.update(offers(1), 60_000);
    expect([roster.window, roster.refusing.length]).toEqual([5, 1]);
  });

  it("has as many lanes as are wanted, and does all the work", async () => {
    let [left, running] = [100, 0];
    const lanes = new Lanes(async () => {
      if (left === 0) return false;
      left--;
      running++;
      await turn();
      running--;
      return true;
    });
    for (const count of [1, 5, 2, 3]) {
      lanes.resize(count);
      for (let i = 0; i < 3; i++) await turn();
      expect(running).toBe(count);
    }
    await lanes.done;
    expect([left, running]).toEqual([0, 0]);
  });

  it("corrects the names of a run that moved, and of no other", () => {
    const move = {
      from: { path: "a/seed1", repeat: "run -c a/seed1/plan.json" },
      to: { path: "b/$&", repeat: "again" },
    };
    const result = ["a/seed1", { report: "a/seed1/report.html" }, "a/seed12", "run -c a/seed1/plan.json"];
    expect(parseMoved(JSON.stringify(result), [move])).toEqual([
      "b/$&",
      { report: "b/$&/report.html" },
      "a/seed12",
      "again",
    ]);
  });
});
