/** Which scripts with stalls a store gets, and in which order. No script is run. */
import { expect, it } from "vitest";
import { fields } from "../../../../core/history/fault-spans.ts";
import type { SeenPoint } from "../../../../core/runtime/stalls.ts";
import { Step } from "../../../../core/script/steps.ts";
import type { Pending } from "./cases.ts";
import { inOrder, keyOfPoint } from "./stall-order.ts";
import { StallSearch, type Store } from "./stall-search.ts";
import type { ScriptObservation } from "./trial.ts";

const STORE: Store = {
  ...{ nodes: 3, hasLeader: true, failsOver: true, readsFollowers: true, hasEnding: true },
  faults: ["stall", "partition", "pause", "kill", "snapshot", "membership", "transfer", "rebuild"],
  requests: ["rebuild"],
  further: ["delete"],
};

const point = (call: string, name: string, more = {}): SeenPoint => ({
  call,
  in: name,
  nth: 1,
  count: 1,
  ...more,
});
const POINTS = Array.from({ length: 5 }, (_, i) => point("write", `main.f${i}`, { count: 3 }));

function searched(store: Store, isHunt: boolean, validity = "valid") {
  const search = new StallSearch(() => store, 1, isHunt);
  const all: Pending[] = [];
  for (let count = -1; count < all.length;) {
    count = all.length;
    search.offer((pending) => all.push(pending) > 0);
    all[count]?.learn?.({ validity, stallPoints: POINTS } as unknown as ScriptObservation);
  }
  return { all, notTried: StallSearch.notTried([search], isHunt).map(({ what }) => what) };
}

it("tries the calls on the disk of the program's own functions first, and one for each function", () => {
  const points = [
    point("accept4", "main.main"),
    point("write", "log.Print", { isLibrary: true }),
    point("clock_gettime", "main.tick", { count: 500 }),
    point("clock_gettime", "main.save", { source: "a:1" }),
    point("fsync", "main.save", { source: "a:2" }),
    point("futex", "main.apply"),
  ];
  const order = (ordinary: SeenPoint[]) =>
    inOrder(points, new Set(ordinary.map(keyOfPoint))).map((each) => points.indexOf(each.point));
  expect(order([])).toEqual([4, 5, 2, 3, 1, 0]);
  expect(order(points.slice(4, 5))[0]).toBe(5);
});

it("tries a function that syncs a file once for each of its callers", () => {
  const sync = (callers: string) => point("fsync", "main.sync", { callers });
  const points = [sync("log.go:1"), point("futex", "main.apply"), sync("snapshot.go:1")];
  const order = inOrder(points, new Set([keyOfPoint(sync("log.go:1"))]));
  expect(order.map((each) => points.indexOf(each.point))).toEqual([2, 1, 0]);
});

it("leaves the held node as the only one with the latest writes when it restarts that node", () => {
  const { all } = searched(STORE, true);
  const endings = all.map(({ steps }) => steps.slice(-5)).filter((steps) => steps[2]?.heal === "absent");
  expect(endings).toContainEqual([
    { fault: "partition", target: "writer" },
    { fault: "kill", target: "held", duration: 0 },
    { heal: "absent" },
    { until: "readable" },
    { f: "read" },
  ]);
});

it.each([true, false])(
  "repeats the run that has listed a point until its release (leader: %s)",
  (hasLeader) => {
    const { all, notTried } = searched({ ...STORE, hasLeader }, true);
    const [surveys, cases] = [all.filter(({ event }) => !event), all.filter(({ event }) => event)];
    expect([cases.length, notTried]).toEqual([3 * POINTS.length * surveys.length, []]);
    for (const { steps, settings } of cases) {
      const listing = surveys.find((survey) => survey.settings?.seed === settings?.seed)?.steps ?? [];
      const unaimed = steps.map((step) => (step.fault === "stall" ? { ...step, value: {} } : step));
      expect(unaimed.slice(0, listing.length)).toEqual(listing);
      expect(listing).toContainEqual({ heal: "held" });
      expect(fields(steps.find(({ fault }) => fault === "stall")?.value ?? null).in).toMatch(/^main/);
    }
    for (const step of all.flatMap(({ steps }) => steps)) Step.parse(step);
    if (!hasLeader) expect(JSON.stringify(all)).not.toMatch(/leader|follower/);
  },
);

it("holds the threads of a controller during a failover", () => {
  const { all } = searched({ ...STORE, essentialNodes: ["n1"] }, true);
  expect(all.flatMap(({ steps }) => steps.map(({ target }) => target))).toContain("follower,n1");
});

it("injects only the faults that are allowed", () => {
  const { all } = searched({ ...STORE, faults: ["stall", "pause"], requests: [] }, true);
  const faults = all.flatMap(({ steps }) => steps.flatMap(({ fault }) => fault ?? []));
  expect(new Set(faults)).toEqual(new Set(["stall", "pause"]));
});

it("keeps an exploration short, and says what it has left out", () => {
  const { all, notTried } = searched(STORE, false);
  expect(all).toHaveLength(24);
  expect(notTried).toEqual([
    expect.stringMatching(/^pausing a thread at \d+ places in the code$/),
    expect.stringMatching(/more fault scenarios$/),
  ]);
});

it("tries no point of a script that does not pass by itself", () => {
  const { all, notTried } = searched(STORE, true, "unknown");
  expect([all.some(({ event }) => event), notTried]).toEqual([
    false,
    [`pausing a thread in ${all.length} fault scenarios`],
  ]);
});

it("marks the scripts that repeat a point, for which a hunt is charged more", () => {
  const cases = searched(STORE, true).all.filter(({ event }) => event);
  expect([cases[0], cases.at(-1)].map(({ repeatsPoint }) => repeatsPoint)).toEqual([undefined, true]);
});
