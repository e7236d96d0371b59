/** A loss of power may undo a rename whose folder was not synced. */
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("kernel");
const args = "run -s 1 --shrink-budget 0 --system ./kernel.mjs --plan power.yaml";
const UNSAVED = { code: 1, anomaly: "what is marked is saved: invariant violation" };

testCases(open, {
  "rename-then-fdatasync": { args, env: { CASE: "rename" }, ...UNSAVED },
  "rename-posix": { args, env: { CASE: "rename-posix" }, ...UNSAVED },
  "rename-fixed": { args, env: { CASE: "rename-fixed" }, code: 0 },
});
