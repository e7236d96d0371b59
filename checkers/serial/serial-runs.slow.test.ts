import { describe, expect, it } from "vitest";
import type { Json } from "../../core/history/op.ts";
import type { Intended } from "../../core/plan/case.ts";
import { CONFLICT, type Options, type Service, UNKNOWN, verdictOf, type World } from "./testing/model.ts";

type Boot = (world: World) => Service;
const anomalyOf = async (boot: Boot, faults: string, options?: Options) =>
  (await verdictOf(boot, faults.split(" "), options)).anomalies[0];
const omitted = async (boot: Boot, faults: string, options?: Options) => {
  const { validity, notCompared = [] } = await verdictOf(boot, faults.split(" "), options);
  expect(validity).toBe("valid");
  return notCompared.map(({ what, why }) => `${what}: ${why}`).sort();
};
/** Does its steps, and responds with the last. */
const inTurn =
  (...steps: readonly unknown[]) =>
  () =>
    steps.map((step) => (typeof step === "function" ? step() : step)).at(-1);

/** Each write raises two counts. */
const counts =
  (name = "n"): Boot =>
  (world) => {
    const state = { [name]: 0, m: 0, audit: [] as string[] };
    const [one, other, log] = [() => state[name]++, () => state.m++, () => state.audit.push("tried")];
    const write = inTurn(log, one, other, () => ({ ticket: world.token() }));
    return {
      write,
      read: () => ({ ...state, at: world.iso(), tags: world.token() < "b" ? ["a", "b"] : ["b", "a"] }),
      applied: inTurn(write, UNKNOWN),
      dropped: () => UNKNOWN,
      conflict: () => CONFLICT,
      busy: () => ({ status: "busy" }),
      half: inTurn(log, one, UNKNOWN),
      logged: inTurn(log, UNKNOWN),
      denied: inTurn(write, CONFLICT),
      lost: () => ({ ticket: world.token() }),
      twice: inTurn(write, write),
      overwritten: inTurn(log, other, () => ({ ticket: world.token() })),
      doubled: inTurn(one, write),
      overdone: inTurn(one, one, UNKNOWN),
    };
  };

/** Each write adds an item with a value. `again` gives it that of the item before. */
const items =
  (next: (world: World, count: number) => Json): Boot =>
  (world) => {
    const all: Json[] = [];
    let drawn = 0;
    const draw = () => next(world, ++drawn);
    const add = (value: Json) => all.push({ value }) && { value };
    return {
      write: () => add(draw()),
      read: () => all,
      again: () => add(all.at(-1).value),
      late: inTurn(
        () => (world.ms += 35_000),
        () => add(draw()),
      ),
      rolledBack: inTurn(draw, UNKNOWN),
      retried: inTurn(draw, () => add(draw())),
      misreported: inTurn(
        () => add(draw()),
        () => ({ value: draw() }),
      ),
    };
  };

it.each([
  ["write", undefined],
  ["applied", undefined],
  ["dropped", undefined],
  ["write conflict", undefined],
  ["write busy", undefined],
  ["half", "wrong state"],
  ["denied", "wrong response"],
  ["lost", "lost operation"],
  ["twice", "repeated operation"],
  ["write overwritten", "race condition"],
])("names what is wrong with the writes: %s", async (faults, name) => {
  expect((await anomalyOf(counts(), faults))?.name).toBe(name);
});

describe("evidence decides", () => {
  it.each(["id", "failed_attempts", "created_at", "token"])("compares a counter called %s", async (name) => {
    expect((await anomalyOf(counts(name), "write overwritten")).facts.field).toBe(`read.${name}`);
    expect((await anomalyOf(counts(name), "doubled")).facts.field).toBe(`read.${name}`);
  });

  const halfHours = (_: World, n: number) => new Date(1_700_000_000_000 + n * 1_800_000).toISOString();
  const unique = {
    "a booked time": halfHours,
    "a time that is booked from now": (world: World, n: number) => world.iso(n * 1_800_000),
    "a token": (world: World) => world.token(),
    "a token in a text": (world: World) => `see /orders/${world.token()} at ${world.iso().slice(0, 10)}`,
    "a number from SQL": (world: World) => world.nextval(),
    "an invoice number": (_: World, n: number) => `INV-000${n}`,
  };
  it.each(Object.entries(unique))("keeps %s distinct", async (_, next) => {
    expect(await anomalyOf(items(next), "write late")).toBeUndefined();
    expect((await anomalyOf(items(next), "write again")).name).toBe("race condition");
  });

  const stamps = {
    "a stamp": (world: World) => world.iso(),
    "a stamp in seconds": (world: World) => Math.floor(world.now() / 1_000),
    "a stamp of HTTP": (world: World) => new Date(world.now()).toUTCString(),
    "an expiry": (world: World) => world.iso(600_000),
    "an uptime": (world: World) => Math.floor(world.ms / 1_000),
  };
  it.each(Object.entries(stamps))("masks %s, which may coincide", async (_, next) => {
    expect(await omitted(items(next), "write late")).toContain(
      "read.value: the value varies even without faults",
    );
    expect(
      await anomalyOf(items(next), "write again", { gapMs: 1_600, isAsynchronous: true }),
    ).toBeUndefined();
  });

  it("masks the duration of a request", async () => {
    const timed: Boot = (world) => ({
      write: () => -world.ms + (world.call() ?? world.ms),
      late: () => 35_002,
      read: () => 0,
    });
    expect(await omitted(timed, "late")).toEqual(["write: the value varies even without faults"]);
  });

  it("keeps equal what was equal", async () => {
    for (const next of [unique["a token"], unique["a number from SQL"], unique["an invoice number"]])
      expect(await anomalyOf(items(next), "misreported")).toBeDefined();
  });

  it("masks keys, and compares what is under them", async () => {
    const keyed: Boot = (world) => {
      const all: Record<string, Json> = {};
      const add = (n: number) => () => void Object.assign(all, { [world.token()]: { n } });
      return { write: add(1), read: () => all, retried: inTurn(world.token, add(1)), wrong: add(2) };
    };
    expect(await anomalyOf(keyed, "retried")).toBeUndefined();
    expect((await anomalyOf(keyed, "wrong")).facts.field).toMatch(/^read\..*\*.*\.n$/);
  });

  it("compares the data in a field that also holds tokens", async () => {
    const settings: Boot = (world) => {
      const states = ["open"];
      const read = () => [{ value: world.token() }, { value: states.at(-1) }];
      return { write: () => void states.push("paid"), read, lost: () => null };
    };
    expect((await anomalyOf(settings, "lost")).name).toBe("lost operation");
  });

  it("compares what a cache shows only for a while", async () => {
    const cached: Boot = (world) => {
      const written: number[] = [];
      const write = () => void written.push(world.ms);
      const read = () => written.filter((ms) => ms < world.ms - 1_000).length;
      return { write, read, twice: inTurn(write, write) };
    };
    expect(await anomalyOf(cached, "twice", { rereadMs: 100 })).toBeDefined();
  });

  it("names a response that its words excuse", async () => {
    expect((await omitted(counts(), "write busy")).join()).toMatch(
      /"busy".* of write: its words suggest a refusal/,
    );
  });

  it.each([
    [35_000, "valid"],
    [400, "invalid"],
  ])("lets a limit of 10 s expire while a request is %i ms late: %s", async (forMs, validity) => {
    const limited: Boot = (world) => ({ write: () => (world.ms > 10_000 ? 1 : CONFLICT), late: () => 1 });
    const faults = [{ action: "late-request", from: "api", to: "db", operation: "", nth: 1, forMs }] as const;
    expect((await verdictOf(limited, ["late"], { faults, after: [] })).validity).toBe(validity);
  });
});

it("repeats a run until a rare variation shows", async () => {
  // As a page that is ordered by random ids. The first seeds agree by chance.
  const paged: Boot = (world) => {
    let title = world.seed === 7 ? "b" : "a";
    const write = () => ({ id: world.token() });
    return { write, read: () => [{ title }], retried: inTurn(() => (title = "c"), write) };
  };
  expect(await omitted(paged, "retried")).toContain("read.title: the value varies even without faults");
});

describe("the seeds that a difference must outlast", () => {
  /** The seed of each serial run of one write. */
  const seedsOf = async (response: (world: World) => Json) => {
    const seeds: number[] = [];
    const boot: Boot = (world) => {
      let n = 0;
      const write = inTurn(
        () => world.nextval(),
        () => n++,
        () => response(world),
      );
      seeds.push(world.seed);
      return { write, read: () => n, doubled: inTurn(() => (n += 5), write) };
    };
    expect((await anomalyOf(boot, "doubled")).name).toBe("wrong state");
    // The case itself is repeated with the seeds from 10 on.
    return seeds.filter((seed) => seed > 0 && seed < 10).sort();
  };

  it("are four, with one run each, if only times vary", async () => {
    expect(await seedsOf((world) => world.iso())).toEqual([1, 2, 3, 4]);
  });

  it("are eight if the service draws random values, and one for a sample of reads", async () => {
    expect(await seedsOf((world) => world.token())).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  it.each([1, 2, 3, 4])("explain a value that only seed %i shows", async (seed) => {
    const boot: Boot = (world) => {
      let shard = world.seed === seed ? 2 : 1;
      const write = () => void world.nextval();
      return { write, read: () => ({ shard, id: 1 }), retried: inTurn(() => (shard = 3), write) };
    };
    expect(await omitted(boot, "retried")).toContain("read.shard: the value varies even without faults");
  });
});

it.each([
  ["a value that a write rarely draws", (world: World) => world.seed === 0, true],
  ["the effect of a fault", () => true, false],
])("suggests `varying` only for what changes with the seed: %s", async (_, isSet, isSuggested) => {
  const boot: Boot = (world) => {
    let coupon: Json = null;
    return {
      write: () => null,
      read: () => ({ coupon }),
      hit: inTurn(() => (coupon = isSet(world) ? "gift" : null), null),
    };
  };
  const { explanation } = await anomalyOf(boot, "hit");
  expect(/read\.coupon.*intended\.varying/.test(explanation)).toBe(isSuggested);
});

describe("a sample of reads", () => {
  /** The fault sets a flag, which the `nth` read of a run without faults may have too. */
  const flagged =
    (isSet: (nth: number) => boolean): Boot =>
    () => {
      let [isHit, reads] = [false, 0];
      return {
        write: () => null,
        read: () => ({ n: 1, flag: isSet(reads++) || isHit }),
        hit: inTurn(() => (isHit = true), null),
      };
    };

  it("explains a value that is rare without faults", async () => {
    expect(
      await omitted(
        flagged((nth) => nth === 40),
        "hit",
      ),
    ).toEqual(["read.flag: the value varies even without faults"]);
  });

  it.each([
    ["that only a fault brings about", () => false],
    ["that many reads bring about for good", (nth: number) => nth >= 40],
  ])("explains no value %s", async (_, isSet) => {
    expect((await anomalyOf(flagged(isSet), "hit")).name).toBe("wrong state");
  });
});

describe("the order of a list", () => {
  const rota =
    (also: (world: World, names: string[]) => unknown = () => {}): Boot =>
    (world) => {
      const names = ["ann", "bob", "cy"];
      const write = () => void inTurn(names.push(names.shift()), also(world, names));
      return { write, read: () => ({ names }), overwritten: () => null };
    };
  const unordered = "the order of read.names: it may differ in a correct service";

  it("is compared where a write changes nothing else", async () => {
    expect(await omitted(rota(), "write write")).toEqual([]);
    expect((await anomalyOf(rota(), "write overwritten")).facts.symptoms).toEqual([
      "read.names in another order",
    ]);
  });

  it.each([
    ["comes from SQL", (world: World) => world.nextval()],
    ["varies", (world: World, names: string[]) => world.seed === 3 && names.reverse()],
  ])("is listed as not compared if it %s", async (_, also) => {
    expect(await omitted(rota(also), "write overwritten")).toEqual([unordered]);
  });

  it("is listed as not compared if inserts interleave", async () => {
    const log: Boot = () => {
      const names: string[] = [];
      const add =
        (...more: string[]) =>
        () =>
          void names.push(...more);
      return { write: add("a", "b"), read: () => ({ names }), first: add("a", "a"), second: add("b", "b") };
    };
    expect(await omitted(log, "first second")).toEqual([unordered]);
  });
});

describe("a gap in a sequence", () => {
  it.each([
    ["SQL", (world: World) => world.nextval()],
    ["SQL, in a text", (world: World) => `ORD-${String(world.nextval()).padStart(5, "0")}`],
    ["a counter", (_: World, n: number) => n],
    ["a counter, in a text", (_: World, n: number) => `INV-000${n}`],
  ])("of %s is no violation, and is listed", async (_, next) => {
    for (const faults of ["rolledBack", "retried", "write retried"])
      expect((await omitted(items(next), faults)).join()).toMatch(/read\.value: numbered by a sequence/);
  });

  const counter =
    (isRead: boolean, isUsed = false): Boot =>
    (world) => {
      let n = 0;
      const write = () =>
        inTurn(world.call("INCR", `${++n}`), isUsed && world.call(`SET order:${n}`), { n })();
      return { write, read: () => ({ id: 1, ...(isRead && { n }) }), twice: inTurn(write, write) };
    };
  it("is no excuse for a counter that is raised twice", async () => {
    expect(await anomalyOf(counter(true), "twice")).toBeDefined();
    expect(await anomalyOf(counter(true, true), "twice")).toBeDefined();
    expect(await anomalyOf(counter(false), "twice")).toBeDefined();
  });

  it("is seen in a number that the service uses as a name", async () => {
    expect(await anomalyOf(counter(false, true), "twice")).toBeUndefined();
  });

  /** Each write takes a number from Redis, and stores an item. */
  const stored =
    (request: (n: number) => string, item: (n: number) => Json): Boot =>
    (world) => {
      const all: Json[] = [];
      let n = 0;
      const draw = () => world.call("INCR next", `${++n}`);
      const write = inTurn(
        draw,
        () => world.call(request(n)),
        () => all.push(item(n)) && item(n),
      );
      return { write, read: () => all, resent: inTurn(draw, write) };
    };
  it.each([
    (n: number) => `HSET statement visit ${n}`,
    (n: number) => `HSET statement id-${n} ${n}`,
    (n: number) => `RPUSH statement {"balance":${n}}`,
    (n: number) => `ZADD statement ${n} visit`,
  ])("is no excuse for a number that is stored as a value (%#)", async (request) => {
    const statement = stored(request, (balance) => ({ balance }));
    const before = [{ f: "write", value: "id-3", thread: 0 }];
    const { facts } = await anomalyOf(statement, "resent", { before });
    expect(facts.symptoms).toContain("write.balance too high");
  });

  it("is seen in a code and in a cursor", async () => {
    const code = (n: number) => (1_000_000 + n).toString(36);
    const links = stored(
      (n) => `HSET links ${code(n)} url`,
      (n) => ({ code: code(n) }),
    );
    expect(await omitted(links, "resent")).toContain("gaps in read.code: numbered by a sequence");
    const tickets = stored(
      (n) => `ZADD tickets ${n} ${n}`,
      (id) => ({ id, cursor: btoa(`id:${id}`) }),
    );
    expect(await omitted(tickets, "resent")).toContain("gaps in read.cursor: numbered by a sequence");
  });
});

describe("a declaration", () => {
  it("waives what it names, and lists it", async () => {
    const varying = { intended: { varying: ["*.m"] } };
    expect(await omitted(counts(), "half", varying)).toContain("read.m: declared as varying");
    expect(await anomalyOf(counts(), "doubled", varying)).toBeDefined();
    const partial = { intended: { partial: ["write"] } };
    expect(await omitted(counts(), "half", partial)).toContain(
      "read.m after a failed write: declared as partial",
    );
    for (const faults of ["overdone", "doubled", "lost dropped"])
      expect(await anomalyOf(counts(), faults, partial), faults).toBeDefined();
  });

  it("as partial excuses no lasting failure", async () => {
    const locking: Boot = () => {
      let isLocked = false;
      return { write: () => (isLocked ? CONFLICT : 1), cut: inTurn(() => (isLocked = true), UNKNOWN) };
    };
    expect((await anomalyOf(locking, "cut", { intended: { partial: ["write"] } })).name).toBe(
      "lasting failure",
    );
  });

  it("as partial names the field that has the trace", async () => {
    const shop: Boot = () => {
      const state = { audit: [] as string[], orders: [] as string[] };
      const [log, order] = [() => state.audit.push("tried"), () => state.orders.push("book")];
      return {
        write: inTurn(log, order, null),
        read: () => state,
        logged: inTurn(log, UNKNOWN),
        unlogged: inTurn(order, UNKNOWN),
        regretted: inTurn(log, order, () => state.audit.push("failed"), UNKNOWN),
      };
    };
    const { facts } = await anomalyOf(shop, "logged");
    expect(facts.declaration).toBe('intended: { partial: ["write: read.audit"] },');
    const intended = { partial: ["write: read.audit"] };
    expect(await anomalyOf(shop, "logged", { intended })).toBeUndefined();
    expect(await anomalyOf(shop, "regretted", { intended })).toBeUndefined();
    expect(await anomalyOf(shop, "unlogged", { intended })).toBeDefined();
  });

  it("as varying excuses only a refusal that also comes without faults", async () => {
    const locking =
      (refusal: Json | Error, busySeed?: number): Boot =>
      (world) => {
        let [isLocked, n] = [world.seed === busySeed, 0];
        const cut = inTurn(() => (isLocked = true), UNKNOWN);
        return { write: () => (isLocked ? refusal : ++n && "done"), read: () => ({ n, id: 1 }), cut };
      };
    const intended = { varying: ["write", "read.n"] };
    expect((await anomalyOf(locking(CONFLICT), "cut", { intended })).name).toBe("lasting failure");
    expect(await anomalyOf(locking(CONFLICT, 2), "cut", { intended })).toBeUndefined();
    for (const refusal of [CONFLICT, "busy"])
      expect((await anomalyOf(locking(refusal), "cut")).facts.declaration ?? "").not.toContain("varying");
  });

  it("as varying keeps the numbers of items distinct", async () => {
    const intended = { varying: ["*.value"] };
    const numbered = items((_, n) => 10 * n);
    expect(await anomalyOf(numbered, "write retried", { intended })).toBeUndefined();
    expect((await anomalyOf(numbered, "write again", { intended })).facts.symptoms).toEqual([
      "read.value duplicated",
    ]);
  });

  const mailing: Boot = (world) => {
    const mail: Json[] = [];
    const order = () => ({ id: world.nextval() });
    const send = (body: Json) => mail.push({ body }) && body;
    return {
      write: () => send(order()),
      effects: () => ({ mail }),
      resent: () => send(send(order())),
      unsent: order,
      phantom: inTurn(
        () => send(order()),
        () => send(order()),
      ),
      rolledBack: inTurn(order, () => send(order())),
    };
  };
  it("as repeated allows the same call again, and no other", async () => {
    const options = { intended: { repeated: ["mail"] } };
    expect(await omitted(mailing, "resent", options)).toContain(
      "repeated calls of mail: declared as intended",
    );
    for (const faults of ["unsent", "phantom"])
      expect(await anomalyOf(mailing, faults, options), faults).toBeDefined();
  });

  it("for another operation allows nothing", async () => {
    expect(await anomalyOf(mailing, "resent", { intended: { repeated: ["greet: mail"] } })).toBeDefined();
  });

  it.each(["doubled", "twice"])("is not offered if it would waive all of a field (%s)", async (faults) => {
    expect((await anomalyOf(counts(), faults)).facts.declaration).toBeUndefined();
  });

  it("that leaves nothing to compare is no pass", async () => {
    const verdict = await verdictOf(counts(), ["twice"], { intended: { varying: ["read", "write"] } });
    expect(verdict).toMatchObject({ validity: "unknown", checked: 0 });
  });

  it.each([
    [counts(), "logged", 'intended: { staleMs: 5, partial: ["write: read.audit"] },', "half"],
    [mailing, "resent", 'intended: { staleMs: 5, repeated: ["write: mail"] },', "unsent"],
    [mailing, "unsent", 'intended: { staleMs: 5, lost: ["write: mail"] },', "resent"],
  ])("is printed, and silences only its finding (%#)", async (boot, faults, line, other) => {
    const { facts } = await anomalyOf(boot, faults, { intended: { staleMs: 5 } });
    expect(facts.declaration).toBe(line);
    const { intended }: { intended: Intended } = new Function(`return { ${line} }`)();
    expect(await anomalyOf(boot, faults, { intended })).toBeUndefined();
    expect(await anomalyOf(boot, other, { intended })).toBeDefined();
  });
});

describe("the identity of a finding", () => {
  const identityOf = async (faults: string) => {
    const { name, facts } = await anomalyOf(counts(), faults);
    return `${name}: ${facts.signature}`;
  };

  it("says what differs", async () => {
    expect(await identityOf("logged")).toBe("wrong state: write: read.audit with extra items");
    expect(await identityOf("half")).toBe("wrong state: write: read.m too low");
  });

  it("leaves out an operation that plays no part", async () => {
    expect(await identityOf("doubled write")).toBe(await identityOf("doubled"));
  });
});

it("tries further seeds only for a difference that is not known yet", async () => {
  const boots = async (isKnown?: Options["isKnown"]) => {
    let count = 0;
    const boot: Boot = (world) => {
      count++;
      return counts()(world);
    };
    return [(await anomalyOf(boot, "half", { isKnown }))?.name, count] as const;
  };
  const [[name, all], other, known] = [await boots(), await boots(() => false), await boots(() => true)];
  expect([other[0], known[0]]).toEqual([name, name]);
  expect(other[1]).toBeGreaterThanOrEqual(all);
  expect(known[1]).toBeLessThanOrEqual(all - 5);
});

it("learns what varies in a response that only the second order gives", async () => {
  const boot: Boot = (world) => {
    let isGone = false;
    const remove = inTurn(() => (isGone = true), {});
    const like = () => (isGone ? CONFLICT : { at: world.iso() });
    const overtaking = () => [like(), remove()][0];
    return { remove, like, held: () => ({}), overtaking, write: () => ({}), read: () => ({ isGone }) };
  };
  const during = ["remove", "like"].map((f, thread) => ({ f, value: null, thread }));
  const late = (world) => ({ ...boot(world), held: inTurn(() => (world.ms += 7), {}) });
  expect((await verdictOf(late, ["held", "overtaking"], { during })).validity).toBe("valid");
});
