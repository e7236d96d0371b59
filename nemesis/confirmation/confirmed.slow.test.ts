/** The law of evidence: stalls confirm a command that works, and almost never a command that does nothing. */
import { expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import { NEMESIS, type Op } from "../../core/history/op.ts";
import { countedFaults } from "../../core/runner/faults/counted.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { historyOf, steady } from "../../core/timeline/testing/model-server.ts";
import { confirmed } from "./confirmed.ts";

const NODES = ["n1", "n2", "n3"];
/** Times are in seconds. Each injection has a period to itself. */
const PERIOD = 10;
type Span = { node: string; from: number; until: number };
const REFUSED = { error: "connect ECONNREFUSED 127.0.0.1:2379" };

const isolation = (node: string) => ({
  cut: NODES.flatMap((peer) => (peer === node ? [] : [`${node}>${peer}`, `${peer}>${node}`])),
});
const FAULTS = [
  { name: "pause", effect: "paused", evidence: (node: string) => ({ nodes: [node] }) },
  { name: "fill-disk", effect: undefined, evidence: (node: string) => ({ nodes: [node] }) },
  { name: "partition", effect: "cut", evidence: isolation },
  { name: "kill", effect: "down", evidence: (node: string) => ({ nodes: [node] }) },
];
const [PAUSE, , PARTITION, KILL] = FAULTS;

/** How many of the injections count, if a node holds its requests during each of its `stalls`, and refuses them while it is `dead`. */
async function counted(
  { name, effect, evidence }: typeof PARTITION,
  injections: Span[],
  stalls: Span[],
  dead: Span[] = [],
) {
  const requests = historyOf(
    steady(PERIOD * injections.length + 10, 0.1, NODES, ["write"]),
    ({ at, node }) =>
      dead.some((s) => s.node === node && s.from < at && at < s.until)
        ? REFUSED
        : {
            took: stalls.flatMap((s) =>
              s.node === node && s.from < at && at < s.until ? s.until - at : [],
            )[0],
          },
  ).events.toReversed();
  const history: Op[] = [];
  const record = (event: object) => history.push({ ...event, index: history.length } as Op);
  const advance = (time: number) => {
    while (requests.length > 0 && requests.at(-1)!.time <= time) record(requests.pop()!);
  };
  let starts = 0;
  const inner = {
    invoke: async (f: string, value: object) => (f.startsWith("start") ? ++starts && value : { hits: 1 }),
    hits: () => starts,
  };
  const injector = confirmed({ open: () => inner } as never, { commands: [name], effect }).open(
    { nodes: NODES, can: {} } as never,
    undefined as never,
    { history } as never,
  );
  const call = async (at: number, f: string, value = {}) => {
    const common = { time: Math.round(at * SECOND), process: NEMESIS, f };
    advance(common.time);
    record({ ...common, type: "invoke", value });
    record({ ...common, type: "ok", value: await injector.invoke(f, value) });
  };
  for (const { node, from, until } of injections) {
    await call(from, `start-${name}`, evidence(node));
    await call(until, `heal-${name}`);
  }
  advance(Infinity);
  const hits = injector.hits();
  const summary = { fault: name, colour: "red", starts: injections.length, hits };
  return countedFaults([summary], new History(history), new Set())[0].effective;
}

/** The effect of an injection outlasts its heal a little. */
const effectOf = (span: Span, node = span.node) => ({ node, from: span.from, until: span.until + 0.3 });
const injectionsInto = (...nodes: string[]) =>
  nodes.map((node, i) => ({ node, from: PERIOD * i + 4, until: PERIOD * i + 7 }));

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

it("almost never counts a command that does nothing, although nodes stall at random", async () => {
  const wrong = [];
  for (let seed = 0; seed < 300; seed++) {
    const { fault, injections, hiccups } = drawn(seed);
    if (await counted(fault, injections, hiccups(1, 8))) wrong.push(seed);
  }
  expect(wrong.length, `seeds ${wrong}`).toBeLessThanOrEqual(2);
});

it("does not count a command by one stall that fits one of its injections exactly", async () => {
  for (let seed = 0; seed < 30; seed++) {
    const { fault, injections, random } = drawn(seed);
    expect(await counted(fault, injections, [effectOf(random.pick(injections))]), `seed ${seed}`).toBe(0);
  }
});

it("counts every injection of a command that works, although nodes stall briefly at random", async () => {
  for (let seed = 0; seed < 60; seed++) {
    const { fault, injections, hiccups } = drawn(seed);
    const stalls = [...injections.map((span) => effectOf(span)), ...hiccups(0.05, 0.24)];
    expect(await counted(fault, injections, stalls), `seed ${seed}`).toBe(injections.length);
  }
});

it("does not count a command by crashes that it would not cause, even if they fit each injection and stall all nodes", async () => {
  for (let seed = 0; seed < 40; seed++) {
    const { fault, injections, random } = drawn(seed);
    const crashes = injections.map((span) =>
      effectOf(span, random.pick(NODES.filter((node) => fault === PAUSE || node !== span.node))),
    );
    const stalls = seed % 2 ? crashes.flatMap((span) => NODES.map((node) => ({ ...span, node }))) : [];
    expect(await counted(fault, injections, stalls, crashes), `seed ${seed}`).toBe(0);
  }
});

it.each(FAULTS)("does not count a $name whose victim crashes or hangs for good", async (fault) => {
  const injections = injectionsInto("n1");
  const [crash, hang] = [Infinity, 1_000].map((until) => [{ ...injections[0], until }]);
  expect([await counted(fault, injections, [], crash), await counted(fault, injections, hang)]).toEqual([
    0, 0,
  ]);
});

it("counts a command that works, although another node crashes once the effect has shown", async () => {
  for (let seed = 0; seed < 20; seed++) {
    const { fault, injections } = drawn(seed);
    const crashes = injections.map(({ node, from, until }) => ({
      node: NODES.find((other) => other !== node),
      from: from + 1.5,
      until,
    }));
    const stalls = injections.map((span) => effectOf(span));
    expect(await counted(fault, injections, stalls, crashes), `seed ${seed}`).toBe(injections.length);
  }
});

it.each([KILL, PARTITION])(
  "counts a $name whose victim refuses connections until the heal",
  async (fault) => {
    const injections = injectionsInto("n1", "n2");
    expect(
      await counted(
        fault,
        injections,
        [],
        injections.map((span) => effectOf(span)),
      ),
    ).toBe(2);
  },
);

it.each([
  ["a single partition by a stall of the isolated node", ["n1"], { n1: ["n1"] }, 1],
  ["a single partition by a stall of all nodes", ["n3"], { n3: NODES }, 1],
  ["no single partition by a stall of another node", ["n1"], { n1: ["n2"] }, 0],
  ["partitions of a replica that stall its primary every time", ["n2", "n2"], { n2: ["n1"] }, 2],
  ["partitions that clients notice only at the leader", ["n1", "n2", "n3", "n1", "n2"], { n1: ["n1"] }, 2],
])("counts %s", async (_, targets, stalled: Record<string, string[]>, expected) => {
  const injections = injectionsInto(...targets);
  const stalls = injections.flatMap((span) => (stalled[span.node] ?? []).map((node) => effectOf(span, node)));
  expect(await counted(PARTITION, injections, stalls)).toBe(expected);
});

it("does not hold an injection against its command if an older stall hides the effect", async () => {
  const [first, second] = injectionsInto("n1", "n2");
  const stalls = [effectOf(first), { ...effectOf(second), from: first.until + 4 }];
  expect(await counted(PARTITION, [first, second], stalls)).toBe(1);
});
