import { expect, it } from "vitest";
import { fields } from "../../../core/history/fault-spans.ts";
import { whose } from "../../../reports/html/format.ts";
import { logExcerpt } from "./log-table.ts";
import { logEntries } from "./logs.ts";
import { real, story } from "./testdata/stories.ts";

const storyOf = async (bug: string) =>
  story(await real({ nodes: 3, seed: 1, duration: 5, rate: 200, faults: [], disk: { syncMs: 20 }, bug }))!;

it("shows the entry at which a rule broke, and whom its leader had counted", async () => {
  const { tables, verdict } = await storyOf("optimistic-match");
  const rows = tables![0]!.rows.filter(([index]) => index === fields(verdict.evidence!).index);
  expect(rows).toHaveLength(1);
  const row = rows.flat(2).join(" ");
  expect(row).toMatch(/taking n.* and n\d to have it/);
  expect([...row.matchAll(/ s durable/g)].length).toBeLessThan(2);
});

it("shows of a long log ten entries at most, and among them the writes of the proof", async () => {
  const { tables, witness } = await storyOf("follower-reads-locally");
  const { rows } = tables![0]!;
  expect(rows.length).toBeLessThanOrEqual(10);
  const writes = witness.filter(({ f }) => f === "write" || f === "cas");
  expect(writes).not.toEqual([]);
  expect(rows.map((row) => String(row[2]).split(":")[0])).toEqual(expect.arrayContaining(writes.map(whose)));
});

it("shows nothing of a rule about votes", async () => {
  expect((await storyOf("vote-forgotten")).tables![0]!.rows).toEqual([]);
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
