import { describe, expect, it } from "vitest";
import { Budget, type Checker, type Verdict } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { type Json, NEMESIS, type Op } from "../../core/history/op.ts";
import { scopeOfVerdicts } from "../../core/runner/run-scope.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { EXPIRY_SLACK, Expiry, overstayIn } from "./expiry.ts";
import { leaseChecker } from "./lease.ts";
import { lockChecker, TAKEN } from "./lock.ts";
import { mutualExclusionChecker } from "./mutual-exclusion.ts";
import { AT_HEAD, BEHIND, GAVE_UP } from "./overdue-holders.ts";
import { registryChecker } from "./registry.ts";

type Event = Omit<Op, "index">;

/** An operation that begins at this second. An error "timeout" leaves its outcome unknown. */
function op(second: number, process: number, f: string, input: Json, result: Json | Error): Event[] {
  const ending =
    result instanceof Error
      ? { type: result.message === "timeout" ? "info" : "fail", value: input, error: result.message }
      : { type: "ok", value: result };
  return [
    { time: second * SECOND, process, f, type: "invoke", value: input },
    { time: second * SECOND + 1_000, process, f, ...ending } as Event,
  ];
}

function verdictOf(checker: object, events: readonly Event[]): Verdict {
  const sorted = events.toSorted((a, b) => a.time - b.time).map((each, index) => ({ ...each, index }) as Op);
  return (checker as Checker).check(new History(sorted), new Budget(0));
}

const namesIn = (checker: object, events: readonly Event[]) =>
  verdictOf(checker, events).anomalies.map(({ name }) => name);

const fault = (name: string, did: Json = {}) => op(1, NEMESIS, `start-${name}`, null, did);

describe("an entry with a TTL of 2 s that is listed after 20 s", () => {
  const register = (second: number, id: number) =>
    op(
      second,
      id,
      "register",
      { id, ttl: id === 0 ? 2 : 60 },
      { revision: id + 1, ttl: id === 0 ? 2 : 60, term: 1 },
    );
  const writes = (...seconds: number[]) => seconds.flatMap((second, i) => register(second, i + 1));
  const steady = writes(4, 8, 12, 16, 19);

  it.each<[string, boolean, Event[], object?]>([
    ["no fault", true, []],
    ["a clock that has jumped", true, fault("clock", { kind: "jump-back" })],
    ["a partition that lets writes commit", true, [...fault("partition"), ...steady, ...register(21, 6)]],
    [
      "a crash by another name",
      true,
      [...fault("crash", { declared: { effect: "down" } }), ...steady, ...register(21, 6)],
    ],
    ["a fault that declares nothing", false, [...fault("crash"), ...steady, ...register(21, 6)]],
    ["a renewal only afterwards", true, op(21, 0, "keepalive", null, { ttl: 2 })],
    ["a slow clock", false, [...fault("clock", { kind: "drift", rate: 0.05 }), ...steady]],
    ["a pause that held up the writes", false, [...fault("pause"), ...writes(16, 19, 21)]],
    ["a stalled thread", false, [...fault("stall"), ...steady, ...register(21, 6)]],
    ["no write since a fault", false, [...fault("kill"), ...op(2, NEMESIS, "heal-kill", null, null)]],
    ["a new leader", false, [], { term: 2 }],
    ["a stale read", false, steady, { revision: 1 }],
    ["a renewal of unknown outcome", false, op(1, 0, "keepalive", null, new Error("timeout"))],
  ])("with %s is overdue: %s", (_, isOverdue, events, listed = {}) => {
    const list = op(20, 9, "list", { settled: false }, { revision: 9, term: 1, ids: [0], ...listed });
    const checker = registryChecker({ clockSlack: 0, expirySlack: EXPIRY_SLACK });
    expect(namesIn(checker, [...register(0, 0), ...events, ...list]).includes("lingering entry")).toBe(
      isOverdue,
    );
  });
});

describe("a lock with a lease of 1 s that is refused after 50 s", () => {
  const refused = (process: number, second = 50) => op(second, process, "acquire", null, new Error(TAKEN));
  const closed = [...op(1, 0, "release", null, new Error("timeout")), ...refused(1, 2)];

  it.each<[string, boolean, Event[]]>([
    ["was closed", true, closed],
    ["stopped renewing it", true, op(0.5, 0, "renew", null, true)],
    ["may keep a session alive", false, []],
    ["was closed, in a partition", false, [...closed, ...fault("partition")]],
    ["was closed, and rivals ask at once", false, [...closed, ...refused(2)]],
    ["may be another client", false, [...closed, ...op(45, 2, "acquire", null, new Error("timeout"))]],
  ])("whose holder %s is overdue: %s", (_, isOverdue, events) => {
    const acquire = op(0, 0, "acquire", null, { token: null, leaseMs: 1_000 });
    const names = namesIn(lockChecker({ clockDrift: 0.1 }), [...acquire, ...events, ...refused(1)]);
    expect(names).toEqual(isOverdue ? ["gone late"] : []);
  });
});

describe("a lock that no client holds", () => {
  const refused = (second: number) => op(second, 1, "acquire", null, new Error(TAKEN));
  const turn = (second: number, leaseMs: number | null) => [
    ...op(second, 0, "acquire", null, { token: null, leaseMs }),
    ...op(second + 1, 0, "release", null, null),
  ];
  const checker = lockChecker({ clockDrift: 0.1 });

  it.each([1_000, null])("must not be refused for long, with a lease of %s ms", (leaseMs) => {
    for (const events of [
      [...refused(2), ...refused(50), ...turn(60, leaseMs)],
      [...turn(0, leaseMs), ...refused(2), ...refused(50)],
    ]) {
      expect(namesIn(checker, events)).toEqual(["free lock refused"]);
      expect(overstayIn([verdictOf(checker, events)])).toBeUndefined();
      expect(namesIn(checker, [...events, ...fault("partition")])).toEqual([]);
    }
    expect(namesIn(checker, [...refused(2), ...refused(11), ...turn(60, leaseMs)])).toEqual([]);
  });

  it("shows that leases expire only if its last holder has not released it", () => {
    const omitted = (events: Event[]) => verdictOf(checker, events).notCompared?.map(({ what }) => what);
    const left = op(0, 2, "acquire", null, { token: null, leaseMs: 1_000 });
    expect(omitted([...turn(0, 1_000), ...turn(5, 1_000)])).toContain("the expiry of a lease");
    expect(omitted([...left, ...turn(5, 1_000)])).not.toContain("the expiry of a lease");
  });
});

it.each([
  ["", []],
  [AT_HEAD, []],
  [`${BEHIND}8`, []],
  [`${BEHIND}7`, ["gone late"]],
])("a client that gives up waiting%s, long after lease 7 was granted, shows %j", (where, names) => {
  const events = [
    ...op(0, 0, "acquire", { ttl: 2 }, { lease: "7", ownership: "k", fence: 2, ttl: 2, renewed: 0 }),
    ...op(29, 2, "acquire", { ttl: 2 }, new Error(GAVE_UP)),
    ...op(30, 1, "acquire", { ttl: 2 }, new Error(GAVE_UP + where)),
  ].map((event, i) => (i === 5 ? { ...event, time: event.time + 3 * SECOND } : event));
  expect(namesIn(mutualExclusionChecker({ clockSlack: 0 }), events)).toEqual(names);
});

it.each<[ttl: number, keys: string[], term: number, names: string[]]>([
  [11, ["k"], 1, []],
  [9_999, ["k"], 1, ["wrong ttl"]],
  [5, ["k"], 1, ["wrong ttl"]],
  [11, [], 1, ["key not listed"]],
  [9_999, [], 2, []],
])("a lease with 12 s left that reports %i s and %j in term %i shows %j", (ttl, keys, term, names) => {
  const events = [
    ...op(0, 0, "read", { settled: false }, { revision: 1, term: 1, leases: {} }),
    ...op(1, 0, "grant", { ttl: 20 }, { lease: "7", ttl: 20 }),
    ...op(2, 0, "put", { lease: "7", key: "k" }, { revision: 2, term: 1 }),
    ...op(9, 0, "inspect", { lease: "7" }, { ttl, keys }),
    ...op(10, 0, "read", { settled: false }, { revision: 2, term, leases: { k: "7" } }),
  ];
  expect(namesIn(leaseChecker({ clockSlack: 0, expirySlack: EXPIRY_SLACK }), events)).toEqual(names);
});

it.each([
  ["its TTL ends under load", 8, true, { longestNs: 2 * SECOND, isLowerBound: true }],
  ["its TTL ends after the load", 5, true, { longestNs: 0, isLowerBound: false }],
  ["no lease has expired under load", 5, false, { longestNs: 0, isLowerBound: true }],
])("the time after the load is no overstay of a lease if %s", (_, end, hasExpiry, overstay) => {
  const at = (second: number) =>
    ({
      type: "ok",
      invokeIndex: second,
      completeIndex: second,
      invokeTime: second * SECOND,
      completeTime: second * SECOND,
    }) as const;
  const nemesis = [{ f: "heal-core", type: "invoke", time: end * SECOND, index: end, value: null }];
  const expiry = new Expiry({ nemesis, end: 20 * SECOND }, EXPIRY_SLACK, { writes: [] });
  if (hasExpiry) expiry.foundGone({ ttl: SECOND, renewals: [at(1)] }, at(2));
  expiry.foundAlive({ ttl: 5 * SECOND, renewals: [at(1)] }, at(12));
  expect(overstayIn([expiry.addedTo({ checker: "lease", validity: "valid", reason: "" })])).toEqual(overstay);
});

describe("a lease with a TTL of 5 s that is granted at 1 s and never renewed", () => {
  const options = { clockSlack: 0, expirySlack: EXPIRY_SLACK };
  type Sighting = [second: number, term: number, isThere: boolean];
  const asEntry = (sightings: Sighting[]) =>
    verdictOf(registryChecker(options), [
      ...op(1, 0, "register", { id: 0, ttl: 5 }, { revision: 2, ttl: 5, term: 1 }),
      ...sightings.flatMap(([second, term, isThere]) =>
        op(
          second,
          1,
          "list",
          { settled: false },
          { revision: isThere ? 2 : 3, term, ids: isThere ? [0] : [] },
        ),
      ),
    ]);
  const asLease = (sightings: Sighting[]) =>
    verdictOf(leaseChecker(options), [
      ...op(1, 0, "grant", { ttl: 5 }, { lease: "7", ttl: 5 }),
      ...op(2, 0, "put", { lease: "7", key: "k" }, { revision: 2, term: 1 }),
      ...sightings.flatMap(([second, term, isThere]) =>
        op(
          second,
          1,
          "read",
          { settled: false },
          { revision: isThere ? 2 : 3, term, leases: isThere ? { k: "7" } : {} },
        ),
      ),
    ]);

  it.each<[string, Sighting[], string, number, boolean, boolean]>([
    [
      "goes in time",
      [
        [4, 1, true],
        [7, 1, false],
      ],
      "valid",
      0,
      false,
      true,
    ],
    [
      "goes a little late",
      [
        [8, 1, true],
        [9, 1, false],
      ],
      "valid",
      2,
      false,
      true,
    ],
    ["stays under one leader", [[30, 1, true]], "invalid", 24, true, true],
    [
      "stays while leaders change",
      [
        [15, 2, true],
        [30, 3, true],
      ],
      "valid",
      24,
      true,
      false,
    ],
    [
      "stays long after the last change",
      [
        [5, 2, true],
        [30, 2, true],
      ],
      "invalid",
      24,
      true,
      true,
    ],
  ])("and %s", (_, sightings, validity, overstay, isLowerBound, isChecked) => {
    for (const verdict of [asEntry(sightings), asLease(sightings)]) {
      expect(verdict.validity).toBe(validity);
      expect(overstayIn([verdict])?.isLowerBound).toBe(isLowerBound);
      expect((overstayIn([verdict])?.longestNs ?? Number.NaN) / SECOND).toBeCloseTo(overstay);
      const omitted = scopeOfVerdicts([verdict]).notCompared.map(({ detail }) => detail);
      expect(omitted).toEqual(isChecked ? [] : [expect.stringContaining("a new leader had renewed them")]);
    }
    expect(asLease(sightings).guarantee === undefined).toBe(isChecked);
  });
});
