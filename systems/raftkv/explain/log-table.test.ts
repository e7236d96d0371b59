import { expect, it } from "vitest";
import { fields } from "../../../core/history/fault-spans.ts";
import { real, story } from "../../../reports/testdata/stories.ts";
import { logExcerpt, logTable } from "./log-table.ts";
import { logEntries } from "./logs.ts";

const storyOf = async (bug: string) =>
  story(await real({ nodes: 3, seed: 1, duration: 5, rate: 200, faults: [], disk: { syncMs: 20 }, bug }))!;

it("shows the entry at which a rule broke, and whom its leader had counted", async () => {
  const { logs, verdict } = await storyOf("optimistic-match");
  const rows = logs.rows.filter(({ entry }) => entry.index === fields(verdict.evidence!).index);
  expect(rows).toHaveLength(1);
  const table = logTable({ ...logs, rows })!.text;
  expect(table).toMatch(/taking n.* and n\d to have it/);
  expect([...table.matchAll(/ s durable/g)].length).toBeLessThan(2);
});

it("shows of a long log ten entries at most, and among them the writes of the proof", async () => {
  const { logs, witness } = await storyOf("follower-reads-locally");
  expect(logs.rows.length).toBeLessThanOrEqual(10);
  const writes = witness.filter(({ f }) => f === "write" || f === "cas");
  expect(writes).not.toEqual([]);
  expect(logs.rows.map(({ operation }) => operation)).toEqual(expect.arrayContaining(writes));
});

it("shows nothing of a rule about votes", async () => {
  expect(logTable((await storyOf("vote-forgotten")).logs)).toBeUndefined();
});

it("shows the entries that a story names, but not where a log begins", async () => {
  const run = await real({ nodes: 3, seed: 1, duration: 1, faults: [] });
  const until = run.history.end;
  const told = {
    run,
    until,
    log: logEntries(run, until),
    scene: { nodes: [] },
    witness: [],
    placeOf: () => undefined,
    answeredAt: () => 0,
  };
  const { rows } = logExcerpt(told, [], ["Entry 7 came after entry 4.", "The log begins at entry 2."]);
  expect(rows.map(({ entry }) => entry.index)).toEqual([4, 7]);
});
