/** One mistake of each kind in testdata/mistakes, changed in ways that must not matter. bench/search/verdicts.ts tries all, under every fault. */
import { readFileSync } from "node:fs";
import { markedLines } from "../marked-lines.ts";
import type { Mistake, Mistakes } from "./mistake.ts";

const lines = markedLines(
  readFileSync(new URL("../../testdata/mistakes/services.mjs", import.meta.url), "utf8"),
);

/** It is found with no property, and its line is shown. */
function explored(
  system: string,
  form: number,
  fault: string,
  anomaly: string,
  fixedCall?: string,
): [string, Mistake] {
  return [
    system,
    {
      system,
      env: { FORM: `${form}` },
      fixed: { set: "right=true" },
      ...(fixedCall && { fixedCall }),
      search: `explore --faults ${fault}`,
      anomaly: `serial runs: ${anomaly}`,
      prints: [lines.get(system) as RegExp],
    },
  ];
}

// These forms call a counter `attempts`, `created_at`, `id` and `token`.
export const EVERYDAY: Mistakes = Object.fromEntries([
  explored("lost-update", 2, "none", "race condition", "select n from counters where name = ? for update"),
  explored("retried-commit", 3, "lost-reply", "repeated operation"),
  explored("outside-transaction", 1, "lost-request", "wrong state"),
  explored("cached-rejection", 7, "lost-reply", "lasting failure"),
  explored("popped-job", 5, "lost-reply", "lost operation", "LINDEX"),
  explored("local-mutex", 6, "none", "race condition"),
  // No serial run pays twice for one key, so this is no repeated operation.
  explored("key-after-work", 10, "lost-reply", "wrong state", "EVAL"),
]);
