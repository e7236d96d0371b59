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
  expect(MECHANISMS.compactions.shows({ operations, run: { trace } }, 100, options)).toBe(expected);
});
