/** Findings of real failures. Each plan is as `faultline hunt` had shrunk it. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { eventsIn, idOf } from "../../../reports/explain/row.ts";
import { storyOf } from "../../../reports/explain/story.ts";
import { explainer } from "./explainer.ts";
import { real } from "./testdata/stories.ts";

it.each([
  ["deaf-leader", "Stale read", ["missed"], { node: "n2", kind: "violation" }],
  ["three-leaders", "Stale read", ["missed", "conflict"], { node: "n2", kind: "elected" }],
  ["counted-without-answers", "Stale read", ["missed"], { node: "n2", kind: "violation" }],
  ["two-ranges-in-a-cycle", "Phantom (G2)", ["rw"], undefined],
  ["checkpoint-applied-in-office", "Early lease expiry", ["conflict"], { node: "n2", kind: "elected" }],
  [
    "two-snapshots-under-way",
    "Premature progress notification",
    ["conflict"],
    { node: "n1", label: "snapshot" },
  ],
  ["vote-stuck-in-a-stream", "Leader completeness violated", [], { node: "n3", kind: "violation" }],
  ["torn-write-replaces-vote", "Term or vote not persisted", [], { node: "n3", kind: "violation" }],
  ["snapshots-of-an-older-term", "Overdue election", [], { node: "n1", kind: "violation" }],
  ["torn-end-amid-the-log", "Liveness violation", [], { node: "n1", kind: "down" }],
])("%s is a %s", async (name, title, edges, event) => {
  const run = await real(
    JSON.parse(readFileSync(new URL(`testdata/plans/${name}.json`, import.meta.url), "utf8")),
  );
  const finding = storyOf(run, explainer);
  if (finding === undefined) throw new Error("no finding");
  expect(finding.title).toBe(title);
  expect(finding.edges.map(({ kind }) => kind)).toEqual(expect.arrayContaining(edges));
  const events = [...eventsIn(finding.steps), ...finding.own.steps.flatMap(({ events = [] }) => events)];
  if (event) expect(events).toContainEqual(expect.objectContaining(event));
  expect(finding.steps.length).toBeLessThanOrEqual(5);
  expect(
    [finding.headline, ...finding.steps.map(({ text }) => text)].join(" ").split(" ").length,
  ).toBeLessThanOrEqual(80);

  const drawn = [...finding.operations, ...finding.faults, ...eventsIn(finding.steps)];
  const marks = [
    ...finding.steps.flatMap(({ marks = [] }) => marks),
    ...finding.edges.flatMap(({ from, to }) => [from, to]),
  ];
  expect(drawn.map(idOf)).toEqual(expect.arrayContaining(marks.map(idOf)));
});

it("has the logs of a commit that came too early", async () => {
  const run = await real({ nodes: 3, seed: 1, duration: 1, faults: [], bug: "optimistic-match" });
  const { nodes, marked } = storyOf(run, explainer).logs;
  const committed = nodes.filter(({ commit }) => commit >= marked.index);
  expect([nodes.length, committed.length, marked.label]).toEqual([3, 1, "at fault"]);
  expect(nodes.some(({ last }) => last < marked.index)).toBe(true);
});

it("still explains a run whose anomalies and messages have no fields", async () => {
  const run = await real({ nodes: 3, seed: 1, duration: 1, faults: [], bug: "optimistic-match" });
  const stored = JSON.parse(
    JSON.stringify({ messages: run.messages, result: run.result }, (name, value) =>
      name === "facts" || name === "fields" ? undefined : value,
    ),
  );
  const [full, old] = [run, { ...run, ...stored }].map((each) => storyOf(each, explainer));
  expect(eventsIn(full.steps).map(({ kind }) => kind)).toContain("violation");
  expect([old.title, eventsIn(old.steps)]).toEqual([full.title, eventsIn(full.steps)]);
});
