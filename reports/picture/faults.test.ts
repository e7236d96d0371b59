/** The faults in the markup of a first screen, against those that the nemesis's operations show. */

import { describe, expect, it } from "vitest";
import type { History } from "../../core/history/history.ts";
import type { PlanInput } from "../../core/plan.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { systemTest } from "../../core/testing/thorough.ts";
import { explainer } from "../../systems/raftkv/explain/explainer.ts";
import { real } from "../../systems/raftkv/explain/testdata/stories.ts";
import { type Story, storyOf } from "../explain/story.ts";
import { Html } from "../html/html.ts";
import { wordsIn } from "../html/section.ts";
import { firstScreen } from "../pages/first-screen.ts";

/** Each fault that had an effect, from the completion of its start until the nemesis began to heal it. */
function injected({ nemesis, end }: History): { kind: string; from: number; until: number }[] {
  return nemesis
    .filter(({ f, type }) => type === "ok" && f.startsWith("start-"))
    .flatMap(({ f, index, time, value }) => {
      const kind = f.slice("start-".length);
      const [asked, healed] = nemesis.filter(
        (each) => each.index > index && [`heal-${kind}`, "heal-core", "heal-all"].includes(each.f),
      );
      const isIdle = kind !== "partition" && (healed?.value?.hits === 0 || value.nodes?.length === 0);
      return isIdle ? [] : { kind, from: time, until: asked?.time ?? end };
    });
}

function screenOf(story: Story) {
  const screen = firstScreen(story, { repeat: "" }, (kind) => kind);
  const markup = screen.text;
  const [svg = ""] = /<svg class="picture wide.*?<\/svg>/s.exec(markup) ?? [];
  const boxes = (shape: string) =>
    [...svg.matchAll(new RegExp(`<rect class="${shape}[^>]*>`, "g"))].map(([tag]) => {
      const of = (name: string) => new RegExp(` ${name}="(?:color:|event=)?([^"]*)"`).exec(tag)?.[1];
      const left = Number(of("x"));
      return { kind: of("style"), event: Number(of("data-select")), left, right: left + Number(of("width")) };
    });
  const kinds = /<p class="undrawn" title="([^"]*)"/.exec(markup)?.[1].split(", ") ?? [];
  const counted = new Map(kinds.map((each) => [each.split(" ×")[0], Number(each.split(" ×")[1] ?? 1)]));
  // The lost writes and what the nodes did earlier have a limit of their own, and do not count against the screen's words.
  const words = wordsIn(new Html(markup.replace(/<p class="(?:past|loss)">.*?<\/p>/g, "")));
  const pasts = markup.match(/<p class="past">/g) ?? [];
  return { faults: boxes("fault"), operations: boxes("operation"), counted, words, pasts };
}

/** Checks the first screen of a plan's run, and returns it; undefined if the run does not fail. */
async function checked(plan: PlanInput) {
  const story = storyOf(await real(plan), explainer);
  if (story === undefined) return undefined;
  const { run, window } = story;
  const screen = screenOf(story);
  const { faults, operations, counted } = screen;
  const all = injected(run.history);
  const since = window.isBounded ? window.from : story.from;
  const due = all.filter(({ from, until }) => from <= window.until && until >= since);
  const said = JSON.stringify(plan);
  for (const { kind } of due) {
    const shown = faults.filter((each) => each.kind === kind).length + (counted.get(kind) ?? 0);
    expect(shown, `${kind} in ${said}`).toBeGreaterThanOrEqual(
      due.filter((each) => each.kind === kind).length,
    );
  }
  // No fault looks healed over an operation that it lasted through.
  for (const { event, left, right } of operations) {
    const { invokeTime, completeTime } = run.history.client.find(({ invokeIndex }) => invokeIndex === event);
    for (const { kind } of all.filter(({ from, until }) => from < invokeTime && until > completeTime)) {
      const isOver = faults.some(
        (each) => each.kind === kind && each.left <= left + 1 && each.right >= right - 4,
      );
      expect(isOver || counted.has(kind), `${kind} over event ${event} in ${said}`).toBe(true);
    }
  }
  expect(screen.words, said).toBeLessThanOrEqual(142);
  expect(screen.pasts.length, said).toBeLessThanOrEqual(2);
  return { ...screen, due: due.length, form: story.form };
}

systemTest("has every fault since the last right result, drawn or counted", async () => {
  const random = seededRandom(1);
  const kinds = [
    { bug: "quorum-half", workload: "register", nodes: 3 },
    { bug: "quorum-half", workload: "set", nodes: 4, target: "n1,n2|n3,n4" },
    { bug: "read-without-quorum", workload: "register", nodes: 3, workloadOptions: { keys: 1 } },
    { bug: "txn-range-misses-new", workload: "append", nodes: 3, workloadOptions: { keys: 1 } },
  ];
  const screens = [];
  for (let seed = 1; seed <= 24; seed++) {
    const faults = [
      "partition",
      ...random.shuffle(["kill", "pause", "clock", "delay"]).slice(random.below(4)),
    ];
    const load = { duration: 6, rate: 10, timeout: 0.5, faultInterval: random.pick([0.5, 1, 2]) };
    screens.push(await checked({ ...kinds[seed % kinds.length], ...load, faults, seed, failFast: true }));
  }
  const failed = screens.filter((screen) => screen?.due > 0);
  expect(failed.length).toBeGreaterThan(8);
  expect(failed.some(({ form }) => form === "ring")).toBe(true);
  expect(failed.some(({ counted }) => counted.size > 0)).toBe(true);
  expect(failed.some(({ faults }) => faults.length > 3)).toBe(true);
});

describe("the partition in which the wrong result came is drawn", () => {
  const base = { workload: "register", faults: ["partition"], seed: 1, failFast: true };
  it.each([
    [
      "though an earlier one is the first suspect",
      {
        bug: "quorum-half",
        nodes: 4,
        target: "n1,n2|n3,n4",
        faultInterval: 5,
        duration: 15,
        workloadOptions: { keys: 1 },
      },
    ],
    [
      "for a deposed leader",
      {
        bug: "read-without-quorum",
        nodes: 3,
        target: "isolate-leader",
        faultInterval: 6,
        duration: 25,
        timeout: 0.5,
        concurrency: 12,
        workloadOptions: { keys: 1, staleRead: 0, cas: 0, write: 1 },
      },
    ],
  ])("%s", async (_, plan) => {
    const { faults, operations, counted } = await checked({ ...base, ...plan });
    const last = operations.toSorted((a, b) => a.event - b.event).at(-1);
    expect(faults.filter(({ left, right }) => left < last.left && right >= last.right)).toHaveLength(1);
    expect(counted.size).toBe(0);
  });
});
