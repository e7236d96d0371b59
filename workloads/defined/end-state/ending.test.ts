import { describe, expect, it } from "vitest";
import { newReplica, settledKeys } from "../../../checkers/end-state/checkers.ts";
import { Budget } from "../../../core/checker.ts";
import { History } from "../../../core/history/history.ts";
import { NEMESIS } from "../../../core/history/op.ts";
import type { Control } from "./control.ts";
import { comparing, learning } from "./ending.ts";

const SECOND = 1e9;

/** Replicas that copy a list of routes from a store, and register there. `read` is what one of them responds. */
function service({ read, replicas = 2, isLeased = true, keyOf = (life) => `instances/${life.id}` }) {
  const timers = [];
  let lives = 0;
  const world = { now: 0, routes: [], keys: new Map(), replicas: {} };
  const start = (name) => {
    const life = {
      name,
      id: `f00d${++lives}`,
      born: world.now,
      reads: 0,
      errors: 0,
      notes: [],
      stale: undefined,
    };
    world.replicas[name] = life;
    world.keys.set(keyOf(life), isLeased ? 5 : undefined);
  };
  const nodes = Array.from({ length: replicas }, (_, i) => `api-${i + 1}`);
  nodes.forEach(start);
  const scene = {
    nodes,
    bound: 60 * SECOND,
    history: new History([]),
    runtime: {
      clock: { monotonic: () => world.now },
      timer: (delay, fire) => timers.push({ at: world.now + delay, fire }),
    },
    cluster: {
      services: [{ name: "store", abilities: ["keys"] }],
      canIn: () => ({
        keys: {
          list: async () =>
            [...world.keys].map(([key, ttlSeconds]) => ({ key, ttlSeconds, isOverdue: ttlSeconds === 0 })),
        },
      }),
      can: {
        processes: {
          stop: async (node) => isLeased && world.keys.delete(keyOf(world.replicas[node])),
          start: async (node) => start(node),
        },
      },
      ready: async () => {},
    },
    bind: (_, call) => call,
    reconnect() {},
    isOver: () => false,
    async invoke(node, { f, value }) {
      const life = world.replicas[node];
      if (f === "add") {
        world.routes.push(value);
        world.keys.set(`routes/${value}`, undefined);
        life.notes.push(value);
        return { type: "ok", value: null };
      }
      life.reads++;
      return { type: "ok", value: structuredClone(read(life, life.stale ?? world.routes, world)) };
    },
  };
  const play = (ending) =>
    drive((scene) => ending.play(scene, async () => ({ bound: 0, pairs: 0, unserved: [] })));
  const drive = async (work) => {
    let isOver = false;
    const settled = work(scene).finally(() => {
      isOver = true;
    });
    for (;;) {
      await new Promise(setImmediate);
      if (isOver) return settled;
      const { at, fire } = timers.sort((a, b) => a.at - b.at).shift();
      world.now = at;
      fire();
    }
  };
  return { world: Object.assign(world, { scene }), play, drive };
}

const operations = [
  { f: "add", isRead: false, needs: [], draw: (serial) => `r${serial}` },
  { f: "routes", isRead: true, needs: [], draw: () => null },
];

/** Makes the control run, and then ends a run that has written a and b, and that `damage` has changed. */
async function compared(
  options,
  damage = (_world) => {},
  intended = {},
  before = async (_ending, _drive, _world) => {},
) {
  const workload = { operations: () => operations, exploring: () => ({ reads: [], intended }) };
  let control: Control | string = "none";
  await service(options).play(learning(workload, (learned) => (control = learned)));
  const { world, play, drive } = service(options);
  world.routes.push("a", "b");
  world.replicas["api-1"].notes.push("a", "b");
  world.keys.set("routes/a", undefined);
  damage(world);
  const ending = comparing(workload, () => control);
  await before(ending, drive, world);
  const call = { time: 0, process: NEMESIS, f: "probe" };
  const history = new History([
    { ...call, index: 0, type: "invoke", value: null },
    { ...call, index: 1, type: "ok", value: await play(ending) },
  ]);
  const verdicts = [newReplica, settledKeys]
    .filter((checker) => checker.appliesTo(history))
    .map((checker) => checker.check(history, new Budget(1)));
  return {
    checkers: verdicts.map(({ checker }) => checker),
    found: verdicts.flatMap(({ anomalies }) => anomalies.map(({ explanation }) => explanation)),
    anomalies: verdicts.flatMap(({ anomalies }) => anomalies),
    omitted: ending.omissions().notCompared.map(({ what }) => what),
  };
}

const plain = { read: (_, routes) => routes };
const lagging =
  (...nodes) =>
  ({ replicas }) => {
    for (const node of nodes) replicas[node].stale = ["a"];
  };
const busy = (life, routes, { now }) => ({
  name: life.name,
  uptime: now - life.born,
  now,
  reads: life.reads,
  errors: life.errors,
  id: life.id,
  notes: life.notes,
  routes: life.reads % 2 ? routes : routes.toReversed(),
});

describe("an old replica", () => {
  it("is compared if it is the only one, and polls its store", async () => {
    const read = (life, routes, { now }) => {
      if (!(now < life.polled + 3 * SECOND)) Object.assign(life, { polled: now, copy: [...routes] });
      return life.copy;
    };
    expect((await compared({ read, replicas: 1 }, lagging("api-1"))).found).toHaveLength(1);
    expect((await compared({ read, replicas: 1 })).found).toEqual([]);
  });

  it.each([
    [2, ["api-1"]],
    [2, ["api-2"]],
    [3, ["api-1", "api-3"]],
    [1, ["api-1"]],
  ])("of %i is found stale: %j", async (replicas, stale) => {
    const { found } = await compared({ ...plain, replicas }, lagging(...stale));
    const last = replicas === 1 ? ',"r2000000"' : "";
    expect(found).toEqual(
      stale.map((node) => `routes on ${node} returns ["a"]; a new replica returns ["a","b"${last}].`),
    );
  });

  it("says when the read ended that was last seen to be stale", async () => {
    const { anomalies } = await compared(plain, (world) => {
      world.now = 1_000 * SECOND;
      lagging("api-1")(world);
    });
    const [{ time, facts }] = anomalies;
    expect(facts.readAt).toBe(time);
    expect(time).toBeLessThan(100 * SECOND);
  });

  it("is found stale if all are stale alike", async () => {
    const { found } = await compared(plain, lagging("api-1", "api-2"));
    expect(found).toEqual(['routes on api-2 returns ["a"]; a new replica returns ["a","b","r2000000"].']);
  });

  it("is found stale if it has only stopped following", async () => {
    const frozen = ({ replicas, routes }) => Object.assign(replicas["api-1"], { stale: [...routes] });
    expect((await compared({ ...plain, replicas: 1 }, frozen)).found).toHaveLength(1);
  });

  it("is found stale after a restore, although the next write would repair all", async () => {
    const restore = { time: 0, process: NEMESIS, f: "start-restore" };
    const restoring = async (ending, drive, world) => {
      const history = new History([
        { ...restore, index: 0, type: "invoke", value: null },
        { ...restore, index: 1, type: "ok", value: { service: "store", ageMs: 0, unaffected: [] } },
      ]);
      await drive(async (scene) => Object.assign(scene, { history, faults: [] }));
      const { play } = ending;
      ending.play = (scene, probe) =>
        play(scene, () => {
          for (const life of Object.values(world.replicas)) life.stale = undefined;
          return probe();
        });
    };
    expect((await compared(plain, lagging("api-1", "api-2"), {}, restoring)).found).toHaveLength(1);
    expect((await compared(plain, undefined, {}, restoring)).found).toEqual([]);
  });

  it("says that its result is shown without what varies", async () => {
    const { found } = await compared({ read: busy }, lagging("api-2"));
    expect(found).toEqual([expect.stringContaining("(without what varies)")]);
  });

  it.each([1, 2])("of %i may have its own name, uptime, counters, ids, notes and order", async (replicas) => {
    const erring = ({ replicas: all }) => Object.assign(all["api-1"], { errors: 3 });
    const { checkers, found, omitted } = await compared({ read: busy, replicas }, erring);
    expect([checkers, found]).toEqual([["new-replica", "settled-keys"], []]);
    expect(omitted).toEqual(expect.arrayContaining(["routes.uptime", "routes.notes", "routes.id"]));
    expect(omitted).not.toContain("routes.routes");
    expect((await compared({ read: busy, replicas }, lagging("api-1"))).found).toHaveLength(1);
  });

  it("may have a cache that expires", async () => {
    const read = (_, routes, world) => (world.now > 40 * SECOND ? world.routes : routes);
    for (const replicas of [1, 2])
      expect((await compared({ read, replicas }, lagging("api-1"))).found).toEqual([]);
  });

  it("is found stale behind a cache that hides each write for seconds", async () => {
    const read = (life, routes, { now }) => {
      if (!(now < life.cache?.until)) life.cache = { until: now + 10 * SECOND, last: routes.at(-1) ?? null };
      return life.cache.last;
    };
    expect((await compared({ read })).found).toEqual([]);
    expect((await compared({ read }, lagging("api-2"))).found).toHaveLength(1);
  });

  it("may be stale for as long as is declared, or in a field that is", async () => {
    const slow = { read: (_, routes, world) => (world.now > 200 * SECOND ? world.routes : routes) };
    expect((await compared(slow, lagging("api-2"))).found).toHaveLength(1);
    expect((await compared(slow, lagging("api-2"), { staleMs: 300_000 })).found).toEqual([]);
    const { checkers, omitted } = await compared(slow, lagging("api-2"), { varying: ["routes"] });
    expect(checkers).toEqual(["settled-keys"]);
    expect(omitted).toEqual(expect.arrayContaining(["new-replica", "routes"]));
  });

  it("is wrong under a key that the control never had", async () => {
    const read = (life, routes) =>
      Object.fromEntries(routes.map((name) => [name, { seenBy: life.name, up: true }]));
    expect((await compared({ read })).found).toEqual([]);
    expect((await compared({ read }, lagging("api-2"))).found).toEqual([
      'routes on api-2 returns {"a":{"up":true}}; a new replica returns {"a":{"up":true},"b":{"up":true}} (without what varies).',
    ]);
  });

  it("must have the items of a list that no write changes", async () => {
    const read = (life) => (life.stale ? ["api-1"] : ["api-1", "api-2"]);
    expect((await compared({ read }, lagging("api-2"))).found).toHaveLength(1);
  });
});

describe("a store", () => {
  const having = (count, lease) => [
    `store has ${count} instances/* ${lease}; a run without faults ends with 2.`,
  ];

  it("may have other ids and other data than without faults", async () => {
    const { found, omitted } = await compared(plain, ({ keys }) =>
      keys.set("instances/beef7", 5).delete("instances/f00d1"),
    );
    expect(found).toEqual([]);
    expect(omitted).toEqual(["store: routes/*"]);
  });

  it("must not lose an instance, or its lease", async () => {
    const lost = await compared(plain, ({ keys }) => keys.delete("instances/f00d1"));
    expect(lost.found).toEqual(having("1 key", "with a lease"));
    const unleased = await compared(plain, ({ keys }) => keys.set("instances/f00d1", undefined));
    expect(unleased.found).toEqual(having("1 key", "with a lease, and 1 without"));
  });

  it("must not keep an instance that is gone, unless that is declared", async () => {
    const lingering = ({ keys }) => keys.set("instances/beef7", undefined);
    const options = { ...plain, isLeased: false };
    expect((await compared(options, lingering)).found).toEqual(having("3 keys", "without a lease"));
    expect((await compared(options, lingering, { varying: ["store: instances/*"] })).found).toEqual([]);
  });

  it("may be late in deleting a key whose lease has ended", async () => {
    for (const key of ["instances/beef7", "instances/f00d1"])
      expect((await compared(plain, ({ keys }) => keys.set(key, 0))).found).toEqual([]);
  });

  it("may have a directory whose name is an id", async () => {
    const options = { ...plain, replicas: 1, keyOf: () => "/quiet-otter/address" };
    const renamed = ({ keys }) => keys.set("/brave-heron/address", 5).delete("/quiet-otter/address");
    const { found, omitted } = await compared(options, renamed);
    expect(found).toEqual([]);
    expect(omitted).toContain("store: /quiet-otter/*");
  });
});

describe("before the end", () => {
  const minority = { service: "store", away: ["store-2"], fault: "partition", isReachable: true };
  /** Each further break has one write, which the replicas miss that were stale in the first. */
  const broken =
    (healing, write = (world, _round) => world.routes.push("x")) =>
    async (ending, drive, world) => {
      const stale = Object.values(world.replicas).filter((life) => life.stale);
      for (let round = 1; ; round++) {
        const catchUp = await drive((scene) => ending.lag(scene, minority, 60 * SECOND));
        healing(world);
        if (catchUp === undefined || !(await drive(catchUp))) return;
        for (const life of stale) life.stale = [...world.routes];
        write(world, round);
      }
    };
  const catchingUp = ({ replicas }) => {
    for (const life of Object.values(replicas)) life.stale = undefined;
  };

  it.each([
    [1, '["a","b"]', '["a","b","x"]'],
    [2, '["a"]', '["a","b"]'],
  ])("one of %i replicas is behind until a minority is back", async (replicas, old, right) => {
    const { found } = await compared({ ...plain, replicas }, lagging("api-1"), {}, broken(catchingUp));
    expect(found).toEqual([`routes on api-1 returns ${old}; with store-2 back, it returns ${right}.`]);
  });

  it("a write without an effect is followed by another", async () => {
    const write = ({ routes }, round) => round > 1 && routes.push("x");
    const { found } = await compared(
      { ...plain, replicas: 1 },
      lagging("api-1"),
      {},
      broken(catchingUp, write),
    );
    expect(found).toHaveLength(1);
  });

  it("a read may be wrong for some seconds when a minority comes back", async () => {
    const read = (_, routes, { now, healed }) => (now < healed + 10 * SECOND ? [] : routes);
    const healing = (world) => Object.assign(world, { healed: world.now });
    expect((await compared({ read }, undefined, {}, broken(healing))).found).toEqual([]);
  });

  it("replicas that are behind alike are found", async () => {
    expect((await compared(plain, lagging("api-1", "api-2"), {}, broken(catchingUp))).found).toHaveLength(2);
  });

  const unknownWrite = ({ scene }) => {
    const call = { time: 0, process: 0, f: "add", value: "c" };
    scene.history = new History([
      { ...call, index: 0, type: "invoke" },
      { ...call, index: 1, type: "info", error: "timeout" },
    ]);
  };

  it.each([1, 2])("a write that a service has retried may reach %i replicas late", async (replicas) => {
    const healing = ({ routes }) => routes.push(routes.at(-1));
    const { found, omitted } = await compared({ ...plain, replicas }, undefined, {}, broken(healing));
    expect(found).toEqual([]);
    expect(omitted).not.toContain("reads without store-2");
  });

  it.each([1, 2])("%i replicas are not compared while unknown writes arrive late", async (replicas) => {
    const healing = ({ routes }) => routes.push(`late${routes.length}`);
    const { found, omitted } = await compared(
      { ...plain, replicas },
      unknownWrite,
      {},
      broken(healing, () => {}),
    );
    expect(found).toEqual([]);
    expect(omitted).toContain("reads without store-2");
  });

  it("a replica that another has been ahead of is behind, despite an unknown write", async () => {
    const damage = (world) => [unknownWrite, lagging("api-1")].map((each) => each(world));
    const { found } = await compared(plain, damage, {}, broken(catchingUp));
    expect(found).toEqual(['routes on api-1 returns ["a"]; with store-2 back, it returns ["a","b"].']);
  });

  it("a late write does not make the replica that was ahead a stale one", async () => {
    const late = ["c"];
    const healing = (world) => {
      catchingUp(world);
      world.routes.push(...late.splice(0));
    };
    const { found } = await compared(plain, lagging("api-1"), {}, broken(healing));
    expect(found).toEqual([
      'routes on api-1 returns ["a","b","c"]; with store-2 back, it returns ["a","b","c","x"].',
    ]);
  });

  it.each([1, 2])("%i replicas that follow the majority are right", async (replicas) => {
    const { found } = await compared({ read: busy, replicas }, undefined, {}, broken(catchingUp));
    expect(found).toEqual([]);
  });

  it("a minority is not blamed for what stays wrong once it is back", async () => {
    const { found } = await compared(
      plain,
      lagging("api-1"),
      {},
      broken(() => {}),
    );
    expect(found).toEqual(['routes on api-1 returns ["a"]; a new replica returns ["a","b"].']);
  });

  it.each([
    [["api-2"], true],
    [[], false],
  ])("with %j stale, no further round follows: %s", async (nodes, isWrong) => {
    await compared(plain, lagging(...nodes), {}, async (ending, drive) => {
      expect(await drive(ending.isWrong)).toBe(isWrong);
    });
  });
});
