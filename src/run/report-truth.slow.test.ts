/** What a report says of random plans, against the simulator's own state. */
import * as fc from "fast-check";
import { beforeAll, expect, it } from "vitest";
import { draws } from "../../core/testing/thorough.ts";
import { keysAt } from "../../reports/browser/viewer/keys.ts";
import { sceneOf } from "../../reports/explain/scene.ts";
import { micros } from "../../reports/html/format.ts";
import { testedSummary } from "../../reports/pages/tested.ts";
import { viewerData } from "../../reports/viewer/data.ts";
import { gaugesOf } from "../../reports/viewer/gauges.ts";
import { explainer } from "../../systems/raftkv/explain/explainer.ts";
import { periodsOf, runWithTruth, type Sample } from "./testing/simulator-truth.ts";

/** A strobed clock is right for at most this long, so its state shows the end of the fault no more exactly. */
const STROBE_PERIOD = 200e6;

const target = fc.constantFrom("n1", "n2", "one", "leaders", "majority", "all");
const VALUES = {
  partition: fc.record({ shape: fc.constantFrom("halves", "leaders", "n1|n2,n3") }),
  kill: fc.record({ target }),
  pause: fc.record({ target }),
  clock: fc.record({
    target,
    kind: fc.constantFrom("jump-forward", "jump-back", "strobe", "drift", "drift"),
    byMs: fc.constantFrom(0, 40, 4_000, 90_000),
    // The simulator refuses the greatest, so that start fails.
    rate: fc.constantFrom(5_000, 0.96, 1.05),
  }),
};
const faults = Object.keys(VALUES);
const seconds = (min: number, max: number) => fc.integer({ min, max }).map((ms) => ms / 1e3);

/** Up to two injections of a fault. The last may never be healed. */
const callsOf = (fault: string) =>
  fc
    .tuple(
      fc.array(fc.tuple(seconds(0, 500), seconds(300, 1_700), VALUES[fault]), { maxLength: 2 }),
      fc.boolean(),
    )
    .map(([injections, isHealed]) =>
      injections
        .flatMap(([wait, lasts, value], round) => [
          { at: 3 + 2.5 * round + wait, f: `start-${fault}`, value: { ...value, round } },
          { at: 3 + 2.5 * round + wait + lasts, f: `heal-${fault}` },
        ])
        .slice(0, isHealed ? undefined : -1),
    );
const writes = [3, 4, 5, 6, 7].map((at) => ({
  at,
  thread: at % 3,
  f: "write",
  key: `r${at % 2}`,
  value: at,
}));
const plans = fc
  .tuple(fc.nat(1_000), fc.constantFrom("idle", "conclude"), ...faults.map(callsOf))
  .map(([seed, f, ...calls]) => ({
    ...{ seed, faults, nodes: 3, concurrency: 3, timeout: 0.3, workload: "register" },
    raftkv: { snapshotEvery: 5, catchUpEntries: 1 },
    script: [...writes, ...calls.flat(), { at: 8, f }].sort((a, b) => a.at - b.at),
  }));

async function observe(plan) {
  const { run, samples } = await runWithTruth(plan);
  const scene = sceneOf(run, explainer.leaders);
  const data = viewerData({ run, scene, faults }, (_, make) => make());
  const recovery = run.result.phases.recovery ?? Infinity;
  const onAnyNode = (holds, maxPause = 0) =>
    periodsOf(samples, ({ nodes }) => (nodes.some(holds) ? [0] : []), maxPause);
  const injected = {
    // The recovery cuts links too, and takes over those that it finds cut.
    partition: periodsOf(samples, ({ links }) => links.map((link) => link.faults.at(-1)))
      .filter(({ from }) => from < recovery)
      .filter(({ fact, until }) => fact.effects.held > 0 || until === Infinity),
    kill: onAnyNode(({ process }) => process === "dead"),
    pause: onAnyNode(({ process }) => process === "paused"),
    clock: onAnyNode(({ offset, rate }) => offset !== 0 || rate !== 1, STROBE_PERIOD),
  };
  return { run, samples, scene, data, injected, plan: JSON.stringify(plan) };
}

const runs: Awaited<ReturnType<typeof observe>>[] = [];
beforeAll(async () => {
  for (const plan of await fc.sample(plans, { numRuns: draws(120), plugins: [fc.unbiased()] }))
    runs.push(await observe(plan));
});

const shownSpan = ({ time, took, isOpen }) => [time, isOpen ? Infinity : time + took];
const trueSpan = ({ from, until }) => [micros(from), micros(until)];

it("draws plans with faults that never end, that fail to start, and that hit nothing", () => {
  for (const fault of faults)
    expect(
      runs.some(({ injected }) => injected[fault].at(-1)?.until === Infinity),
      fault,
    ).toBe(true);
  const spans = runs.flatMap(({ scene }) => scene.spans);
  expect([spans.some(({ refused }) => refused), spans.some(({ hits }) => hits === 0)]).toEqual([true, true]);
});

it.each(faults)("shows each %s for as long as it was in force", (fault) => {
  for (const { data, injected, plan } of runs) {
    const rows = data.rows.filter(
      ({ kind, colour, text }) => kind === "fault" && faults[colour] === fault && !text.endsWith("no effect"),
    );
    const wanted = injected[fault].map(trueSpan).map(([from, until], i) => {
      const late = rows[i]?.text.includes("strobe") ? rows[i].time + rows[i].took - until : -1;
      return [from, late >= 0 && late <= micros(STROBE_PERIOD) ? shownSpan(rows[i])[1] : until];
    });
    expect(rows.map(shownSpan), plan).toEqual(wanted);
  }
});

it.each([
  ["leader", ({ leads }) => leads && `leader, term ${leads}`],
  ["outage", ({ process }) => ({ dead: "goes down", paused: "is paused" })[process]],
])("shows each %s for as long as it lasted", (kind, textOf) => {
  const factsIn = ({ nodes }: Sample) => nodes.filter(textOf).map((each) => `${each.node} ${textOf(each)}`);
  for (const { data, samples, plan } of runs) {
    const shown = data.rows
      .filter((row) => row.kind === kind)
      .map((row) => `${row.from} ${row.text} ${shownSpan(row)}`);
    expect(shown.sort(), plan).toEqual(
      periodsOf(samples, factsIn)
        .map((each) => `${each.fact} ${trueSpan(each)}`)
        .sort(),
    );
  }
});

it("charts the offset that each clock had at every moment", () => {
  for (const { run, scene, samples, plan } of runs) {
    const { lines = [] } = gaugesOf(run, scene, run.history.end)[0] ?? {};
    const drawnAt = (node: string, second: number): number => {
      const { points = [] } = lines.find((each) => each.node === node) ?? {};
      const line = points.map(([time, offset]) => ({ second: time / 1e6, offset: offset / 1e9 }));
      const i = line.findLastIndex((point) => point.second <= second);
      const [a, b = a] = [line[i], line[i + 1]];
      return i < 0
        ? 0
        : a.offset + ((b.offset - a.offset) * (second - a.second)) / (b.second - a.second || 1);
    };
    const wrong = samples.find(({ time, nodes }) =>
      nodes.some(({ node, offset }) => Math.abs(drawnAt(node, time / 1e9) - offset / 1e9) > 1e-6),
    );
    expect(wrong?.time, plan).toBeUndefined();
  }
});

it("counts the injections that took effect, in the scope", () => {
  for (const { run, injected, plan } of runs)
    for (const fault of faults) {
      const { checked, notTried } = run.result.scope;
      const isOwn = ({ what }) => what === fault;
      if (notTried.find(isOwn)?.why.startsWith("never healed")) expect(injected[fault], plan).toHaveLength(1);
      else expect(checked.find(isOwn)?.count ?? 0, `${fault} in ${plan}`).toBe(injected[fault].length);
    }
});

it("counts them beside the viewer", () => {
  for (const { run, injected, plan } of runs) {
    const { text } = testedSummary(run, { repeat: "" }, String);
    const shown = faults.map((fault) => Number(new RegExp(`${fault}</dt><dd>×(\\d+)`).exec(text)?.[1] ?? 0));
    expect(shown, plan).toEqual(faults.map((fault) => injected[fault].length));
  }
});

it("has the messages that a link still holds at the end", () => {
  const links = runs.flatMap((each) => each.samples.at(-1).links.map((link) => ({ ...each, ...link })));
  expect(links.some(({ queued }) => queued > 0)).toBe(true);
  for (const { data, from, to, queued, plan } of links) {
    const held = data.rows.filter((row) => row.isHeld && row.from === from && row.to === to);
    // Connections that are being opened or closed hold some too.
    expect(held.length, plan).toBeGreaterThanOrEqual(queued);
  }
});

it("has the keys that each node held at every moment", () => {
  const pairsIn = (lines: string) =>
    lines
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line))
      .map(({ key, value }) => [key, value]);
  expect(runs.some(({ run }) => run.trace.some(({ kind }) => kind === "restored"))).toBe(true);
  for (const { data, samples, plan } of runs) {
    // The viewer's times are microseconds.
    const settled = samples.filter(({ time }, i) => micros(time) !== micros(samples[i + 1]?.time));
    const wrong = settled.find(({ time, nodes }) =>
      nodes.some(
        ({ keys }, i) =>
          keys !== undefined && String(keysAt(data.nodeKeys[i], micros(time)).keys) !== String(pairsIn(keys)),
      ),
    );
    expect(wrong, plan).toBeUndefined();
  }
});
