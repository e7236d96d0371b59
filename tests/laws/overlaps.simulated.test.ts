/**
 * A heal undoes its own fault, and nothing else.
 *
 * Each fault first runs alone, which shows what it changes in the simulated machines for as long as it lasts. Then a second
 * fault comes and goes on the same node. The changes of the first fault must outlast the heal of the second, the machines
 * must be in the state that the history states, and nothing may be left when both faults are healed.
 */
import { afterAll, describe, expect, it, vi } from "vitest";
import { Machines } from "../../cluster/simulator/machines.ts";
import type { Fault } from "../../core/fault.ts";
import { type FaultSpan, faultSpans, fields } from "../../core/history/fault-spans.ts";
import type { Op } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { PlanInput } from "../../core/plan.ts";
import { run } from "../../core/runner/run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { skews } from "../../nemesis/clock/skew.ts";
import { formForServices } from "../../nemesis/dependency/store.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { withOwnRequests } from "../../systems/requests.ts";
import { cases } from "./testing/cases.ts";
import { drawn, haltedBy, type Injection, stepsOf } from "./testing/overlaps.ts";
import { DEPENDENT, IDLE_STORE, launched, project, RELAYS } from "./testing/toy-systems.ts";

const needsGuests = ({ needs }: Fault): boolean => needs.includes("traffic") || needs.includes("stalls");
const OF_PROGRAMS = ["quotas", "backups", "upgrades", "maintenance", "requests"];
const needsPrograms = ({ needs }: Fault): boolean => needs.some((each) => OF_PROGRAMS.includes(each));

/** Each subject has the pairs in which at least one fault `isOwn`. */
const SUBJECTS = [
  {
    name: "a store",
    plan: {
      system: "raftkv",
      raftkv: { peerTransport: "datagram" },
      nodes: 3,
      regions: { nodes: ["us", "eu", "ap"], roundTripMs: 2 },
    },
    node: "n1",
    isOwn: (fault: Fault) => !needsGuests(fault) && !needsPrograms(fault),
    count: cases({ quick: 40, long: Infinity }),
  },
  {
    name: "a service",
    plan: RELAYS,
    node: "api-1",
    isOwn: needsGuests,
    count: cases({ quick: 4, long: Infinity }),
  },
  {
    name: "a store of programs",
    plan: IDLE_STORE,
    node: "n1",
    isOwn: needsPrograms,
    count: cases({ quick: 4, long: Infinity }),
  },
  {
    name: "a store among services",
    plan: DEPENDENT,
    node: "store-1",
    isOwn: (fault: Fault) => formForServices(fault) !== fault,
    count: cases({ quick: 2, long: Infinity }),
  },
] satisfies { plan: PlanInput; [field: string]: unknown }[];

/** These pairs share a mechanism, so the quick form of the law always has them. */
const ALWAYS = [
  ...[
    "pause disk-slow",
    "kill disk-error",
    "pause restart",
    "pause call-hunt",
    "pause lying-sync",
    "pause bit-flip",
  ],
  ...["disk-slow disk-full", "clock clock", "partition flapping", "long-pause pause", "pause at-call"],
  ...["kill restore", "pause quota", "pause upgrade", "quota quota", "quota kill", "disk-error restore"],
];

type State = { readonly [facet: string]: unknown };

function stateOf(machines: Machines): State {
  const { nodes, links } = machines;
  const ends = links.has(CLIENTS) ? [...nodes, CLIENTS] : nodes;
  const ofNodes = nodes.flatMap((node) => {
    const { state, clock, disk, throttle } = machines.host(node);
    const offsetMs = Math.round(clock.offset / 1e6);
    const facets = {
      halted: state !== "running",
      offsetMs,
      drifts: clock.rate !== 1,
      disk: disk.faulty,
      cpu: throttle.isLimited,
      quota: launched.get(node)?.isLimited,
    };
    return Object.entries(facets).map(([facet, value]) => [`${facet} ${node}`, value]);
  });
  const ofLinks = ends.flatMap((from) =>
    ends.flatMap((to) => {
      const { cut, blocked, faulty } = links.link(links.endpoint(from), links.endpoint(to));
      return Object.entries({ cut, blocked, faulty }).map(([facet, value]) => [
        `${facet} ${from}>${to}`,
        value,
      ]);
    }),
  );
  return Object.fromEntries([...ofNodes, ...ofLinks].filter(([, value]) => value));
}

const starts = vi.spyOn(Machines.prototype, "start");
afterAll(() => starts.mockRestore());

const paired = new Set<string>();

describe.each(SUBJECTS)("on $name", ({ plan, node, isOwn, count }) => {
  const writes = Array.from({ length: 24 }, (_, i) => ({
    at: 0.55 + i / 8,
    thread: i % 6,
    f: "write",
    key: "r0",
    value: i,
  }));

  /** Plays the injections, each with its start and its heal, and notes the state of the machines at every event. */
  async function play(...injections: (readonly [Injection, from: number, until: number])[]) {
    const steps = injections.flatMap(([injection, from, until], span) =>
      stepsOf(injection, span, from, until),
    );
    const script = [...writes, ...steps].sort((a, b) => a.at - b.at);
    const names = [...new Set(injections.map(([{ fault }]) => fault.name))];
    const test = assemble(
      resolve({ ...plan, seed: 1, concurrency: 6, timeout: 0.5, faults: names, script }, project),
      project,
    );
    const samples: { event: Op; state: State }[] = [];
    starts.mockClear();
    launched.clear();
    const record = (event: Op) =>
      void samples.push({ event, state: stateOf(starts.mock.contexts.at(-1) as Machines) });
    const { history, result } = await run(test, { record, messages: false });
    const indexOf = (step: number, isDone: boolean): number => {
      const { f, value } = steps[step];
      const asked = history.nemesis.findIndex(
        (each) => each.type === "invoke" && each.f === f && fields(each.value).span === fields(value).span,
      );
      return history.nemesis[asked + Number(isDone)].index;
    };
    const spans = injections.map(
      (_, i) => faultSpans(history).find(({ index }) => index === indexOf(2 * i, false)) as FaultSpan,
    );
    /** The states from the completion of one step until the invocation of another. */
    const between = (from: number, until: number) =>
      samples.slice(indexOf(from, true), indexOf(until, false) + 1).map(({ state }) => state);
    return { samples, spans, result, indexOf, between };
  }

  const canRun = ({ name }: Fault): boolean => {
    try {
      return Boolean(assemble(resolve({ ...plan, faults: [name] }, project), project));
    } catch {
      return false;
    }
  };
  const system = project.systems.find(({ name }) => name === plan.system);
  const injections = withOwnRequests(project.faults, system)
    .filter(canRun)
    .flatMap((fault) => {
      if (fault.name === "clock")
        return skews.map((kind) => drawn(fault, node, { kind, byMs: 5_000, rate: 1.05 }));
      if (fault.needs.includes("regions")) return drawn(fault, "us", {}, ["us", "eu", "ap"]);
      // These values make a fault act early and often.
      return drawn(fault, node, {
        chance: 1,
        probability: 1,
        everyMs: 200,
        holdMs: 200,
        forMs: 200,
        ...(fault.name === "long-pause" && { nth: 1 }),
      });
    });
  const all = injections
    .flatMap((a) => injections.map((b) => [a, b] as const))
    .filter(([a, b]) => isOwn(a.fault) || isOwn(b.fault));
  const isAlways = ([a, b]: readonly Injection[]): boolean =>
    ALWAYS.includes(`${a.fault.name} ${b.fault.name}`);
  const pairs = [
    ...all.filter(isAlways),
    ...seededRandom(1)
      .shuffle(all.filter((pair) => !isAlways(pair)))
      .slice(0, count),
  ];
  for (const [{ fault }] of all) if (isOwn(fault)) paired.add(fault.name);

  const alone = new Map<Injection, { changes: State; span: FaultSpan }>();
  /** The facets that a fault changes by itself, and keeps changed until its heal. */
  async function lastingChanges(injection: Injection): Promise<{ changes: State; span: FaultSpan }> {
    if (alone.has(injection)) return alone.get(injection);
    const { between, spans } = await play([injection, 1, 3]);
    const [first, ...later] = between(0, 1);
    const lasting = Object.entries(first).filter(([facet, value]) =>
      later.every((state) => state[facet] === value),
    );
    alone.set(injection, { changes: Object.fromEntries(lasting), span: spans[0] });
    return alone.get(injection);
  }

  it("the law sees the changes that faults make", async () => {
    const changesOf = async (name: string) =>
      (await lastingChanges(injections.find(({ fault }) => fault.name === name))).changes;
    expect(await changesOf("pause")).toEqual({ [`halted ${node}`]: true });
    expect(await changesOf("disk-slow")).toEqual({ [`disk ${node}`]: true });
  });

  it("a fault outlasts the heal of another fault, and no fault outlasts its own heal", async () => {
    const broken: string[] = [];
    for (const [i, [a, b]] of pairs.entries()) {
      // The second fault begins within the first, or else before it.
      for (const from of isAlways([a, b]) ? [0.5, 1.4] : [i % 2 === 0 ? 0.5 : 1.4]) {
        const { changes, span } = await lastingChanges(a);
        const { samples, spans, result, indexOf, between } = await play([a, 1, 3], [b, from, 2]);
        const complain = (what: string) =>
          broken.push(`${a.fault.name} from 1 s, ${b.fault.name} from ${from} s: ${what}`);
        const hasFailed = (step: number): boolean => samples[indexOf(step, true)].event.type !== "ok";

        for (const [own, { fault }] of [a, b].entries()) {
          const stated = [
            ...haltedBy(spans[own], fault).map((each) => `halted ${each}`),
            ...(fault.effect === "cut" ? spans[own].cut.map((pair) => `cut ${pair.join(">")}`) : []),
          ];
          for (const facet of stated)
            if (between(2 * own, 2 * own + 1).some((state) => !state[facet]))
              complain(`the history says ${facet}`);
        }

        const victimsOf = ({ nodes, cut, refused, did }: FaultSpan) =>
          JSON.stringify([nodes, cut, refused, fields(did).victim, fields(did).limited]);
        if (victimsOf(spans[0]) === victimsOf(span) && !hasFailed(3))
          for (const [facet, value] of Object.entries(changes))
            if (between(3, 1).some((state) => state[facet] !== value))
              complain(`${facet} is no longer ${value}`);

        // A node may end by itself, and a member that was replaced may be stopped.
        const mayBeDown =
          result.nodeEnds.length > 0 || [a, b].some(({ fault }) => fault.name === "membership");
        const left = Object.keys(samples[Math.max(indexOf(1, true), indexOf(3, true))].state);
        if (!hasFailed(1) && !hasFailed(3))
          for (const facet of left)
            if (!mayBeDown || !facet.startsWith("halted")) complain(`${facet} is left`);
      }
    }
    expect(broken).toEqual([]);
  });
});

it("every fault is in a pair", () => {
  const names = project.systems.flatMap((system) =>
    withOwnRequests(project.faults, system).map(({ name }) => name),
  );
  expect([...new Set(names)].filter((name) => !paired.has(name))).toEqual([]);
});
