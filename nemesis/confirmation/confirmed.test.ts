/** The law of evidence: probes confirm a command that stops its victim, and no command that does nothing. */
import { expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import { NEMESIS, type Op } from "../../core/history/op.ts";
import type { ProbeRecord } from "../../core/history/probe-records.ts";
import { countedFaults } from "../../core/runner/faults/counted.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { confirmed } from "./confirmed.ts";

const NODES = ["n1", "n2", "n3"];
/** Times are in seconds. Each injection has a period to itself. */
const PERIOD = 10;
type Span = { node: string; from: number; until: number };
const INTERVAL = 0.5;

/** What happens to the probes. A node holds them during its `stalls`, and fails them while it is `dead`. */
interface World {
  stalls?: Span[];
  dead?: Span[];
  /** The only kind of probe that is affected. */
  kind?: string;
  latency?: number;
  /** Another fault, which really kills its node. */
  other?: Span;
}

const isolation = (node: string) => ({
  cut: NODES.flatMap((peer) => (peer === node ? [] : [`${node}>${peer}`, `${peer}>${node}`])),
});
const FAULTS = [
  { name: "pause", effect: "paused", evidence: (node: string) => ({ nodes: [node] }) },
  { name: "fill-disk", effect: undefined, evidence: (node: string) => ({ nodes: [node] }) },
  { name: "partition", effect: "cut", evidence: isolation },
  { name: "kill", effect: "down", evidence: (node: string) => ({ nodes: [node] }) },
];
const [, , PARTITION] = FAULTS;

function probesIn(
  { stalls = [], dead = [], kind: only, latency = 0.01 }: World,
  until: number,
): ProbeRecord[] {
  return Array.from({ length: (until / INTERVAL) * NODES.length }, (_, turn) => turn).flatMap((turn) =>
    ["write", "read"].map((kind) => {
      const [sent, node] = [(turn * INTERVAL) / NODES.length, NODES[turn % NODES.length]];
      const hits = (span: Span) =>
        span.node === node && span.from < sent && sent < span.until && (only ?? kind) === kind;
      const end = Math.max(sent, ...stalls.filter(hits).map((span) => span.until)) + latency;
      return { kind, node, due: sent, sent, end, ok: !dead.some(hits) };
    }),
  );
}

/** How many of the injections count. */
async function counted({ name, effect, evidence }: typeof PARTITION, injections: Span[], world: World) {
  const all = probesIn(world, PERIOD * injections.length + 10);
  const calls = { history: [] as Op[], probes: all };
  const { history } = calls;
  const record = (at: number, f: string, type: string, value: object) =>
    history.push({
      time: Math.round(at * SECOND),
      process: NEMESIS,
      f,
      type,
      value,
      index: history.length,
    } as Op);
  let starts = 0;
  const inner = {
    invoke: async (f: string, value: object) => (f.startsWith("start") ? ++starts && value : { hits: 1 }),
    hits: () => starts,
  };
  const subject = { commands: [name], effect, hasConfirmation: false };
  const cluster = { nodes: NODES, can: {} };
  const injector = confirmed({ open: () => inner } as never, subject).open(
    cluster as never,
    undefined as never,
    calls as never,
  );
  const steps = injections.flatMap(({ node, from, until }) => [
    { at: from, f: `start-${name}`, value: evidence(node) },
    { at: until, f: `heal-${name}`, value: {} },
  ]);
  const { other } = world;
  if (other) {
    const value = { nodes: [other.node], declared: { effect: "down" } };
    steps.push({ at: other.from, f: "start-other", value }, { at: other.until, f: "heal-other", value: {} });
  }
  for (const { at, f, value } of steps.sort((a, b) => a.at - b.at)) {
    calls.probes = all
      .filter(({ sent }) => sent <= at)
      .map((probe) => (probe.end <= at ? probe : { ...probe, end: probe.sent, ok: false }));
    record(at, f, "invoke", value);
    record(at, f, "ok", f.endsWith("other") ? value : await injector.invoke(f, value));
  }
  const hits = injector.hits();
  const summary = { fault: name, colour: "red", starts: injections.length, hits };
  return countedFaults([summary], new History(history), new Set())[0].effective;
}

/** The effect of an injection outlasts its heal a little. */
const effectOf = (span: Span) => ({ ...span, until: span.until + 0.3 });

function drawn(seed: number) {
  const random = seededRandom(seed);
  const between = (least: number, most: number) => least + random.next() * (most - least);
  const spanAt = (from: number, length: number) => ({ node: random.pick(NODES), from, until: from + length });
  const injections = Array.from({ length: Math.floor(between(2, 7)) }, (_, i) =>
    spanAt(PERIOD * i + between(2, 5), between(2, 4)),
  );
  const hiccups = (least: number, most: number) =>
    Array.from({ length: Math.floor(between(1, 4)) }, () =>
      spanAt(between(1, PERIOD * injections.length), between(least, most)),
    );
  return { fault: random.pick(FAULTS), injections, hiccups, random };
}

it("counts no command that does nothing, although nodes are slow and stall at random", async () => {
  for (let seed = 0; seed < 200; seed++) {
    const { fault, injections, hiccups, random } = drawn(seed);
    const world = { stalls: hiccups(0.05, 0.6), latency: random.pick([0.01, 0.3, 1.2]) };
    expect(await counted(fault, injections, world), `seed ${seed}`).toBe(0);
  }
});

it("counts every injection that holds or fails one kind of probe at its victim", async () => {
  for (let seed = 0; seed < 100; seed++) {
    const { fault, injections, hiccups, random } = drawn(seed);
    const [effects, stalls] = [injections.map((span) => effectOf(span)), hiccups(0.05, 0.24)];
    const world = seed % 2 ? { stalls: [...effects, ...stalls] } : { dead: effects, stalls };
    const kind = random.pick(["write", "read"]);
    expect(await counted(fault, injections, { ...world, kind }), `seed ${seed}`).toBe(injections.length);
  }
});

const n1 = (from: number, until: number) => ({ node: "n1", from, until });
const n2 = (from: number, until: number) => ({ node: "n2", from, until });

/** The command is injected into n1 from 4 s to 9 s. */
it.each<[string, World, number]>([
  ["a stall that begins in the first half", { stalls: [n1(6, 10)] }, 1],
  ["a stall beside a fault under which the victim has served", { stalls: [n1(4, 10)], other: n2(1, 12) }, 1],
  ["a stall that has shown before another fault begins", { stalls: [n1(4, 10)], other: n2(7, 12) }, 1],
  ["a stall that begins in the second half", { dead: [n1(7.2, 10)] }, 0],
  ["a stall that ends before the heal", { stalls: [n1(4, 8)] }, 0],
  ["a stall that is older than the fault", { dead: [n1(2, 10)] }, 0],
  ["a stall of another node", { stalls: [n2(4, 10)] }, 0],
  ["a stall that follows the start of another fault", { stalls: [n1(4.5, 10)], other: n2(4.5, 12) }, 0],
  ["a stall that began with an earlier fault", { dead: [n1(3.8, 10)], other: n1(3.8, 12) }, 0],
  ["a stall that follows the heal of another fault", { stalls: [n1(4.5, 10)], other: n2(1, 4.5) }, 0],
])("with %s", async (_, world, expected) => {
  for (const fault of FAULTS) expect(await counted(fault, [n1(4, 9)], world), fault.name).toBe(expected);
});
