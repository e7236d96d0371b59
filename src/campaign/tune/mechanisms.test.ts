import { expect, it } from "vitest";
import { MECHANISMS } from "./mechanisms.ts";

const AUTOMATIC = [{ kind: "logged", detail: { event: "auto-compaction-begun" } }];

it.each([
  ["each fits into one batch", [80, 160, 240], [], [], false],
  ["one needs a second batch", [80, 240], [], [], true],
  ["a flag makes the batches smaller", [80], ["--experimental-compaction-batch-limit", "10"], [], true],
  ["the history lacks some of them", [80, 240], [], AUTOMATIC, undefined],
])("knows whether compactions have tested their batches if %s", (_, revisions, flags, trace, expected) => {
  const operations = revisions.map((revision) => ({ f: "compact", type: "ok", input: { revision } }));
  const options = { compactionBatchLimit: 100, flags };
  expect(MECHANISMS.compactions.shows({ operations, run: { trace } }, 100, options, {})).toBe(expected);
});

it.each([
  ["few keys", 3, {}, false],
  ["much initial data", 3, { initialKeys: 5_000 }, true],
  ["transactions of many keys", 60, {}, undefined],
])("counts the keys too, if a compaction of ten revisions meets %s", (_, length, plan, expected) => {
  const changes = Array.from({ length }, (_, i) => ({ type: "put", key: `k${i}` }));
  const operations = [
    { f: "txn", type: "ok", input: { changes } },
    { f: "compact", type: "ok", input: { revision: 11 } },
  ];
  const run = { operations, run: { trace: [] } };
  expect(MECHANISMS.compactions.shows(run, 100, { compactionBatchLimit: 100 }, plan)).toBe(expected);
});
