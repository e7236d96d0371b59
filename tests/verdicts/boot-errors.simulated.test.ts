/** A boot that fails names its cause, and does not wait for a mistake of the definition to go away. */
import { projectsOf, testCases } from "./testing/cases.ts";

const run = (system: string): string => `run --config systems.mjs --seed 1 --system ${system}`;
/** The error follows the first call of the hook. */
const atOnce = (error: string): RegExp => new RegExp(`^(?![^]*called[^]*called)[^]*called[^]*${error}`);

testCases(projectsOf("boot"), {
  "open-port-is-named": {
    args: run("wrong-port"),
    code: 254,
    reason:
      /n2 .* its port 5100.*n3 has not opened its port 5200.*n2 listens on port 7002.*n3 listens on port 7003/s,
  },
  "nodes-without-ports": { args: run("no-ports"), code: 2, reason: "no request has reached n2, n3" },
  "lasting-mistake-ends-boot": { args: run("no-close"), code: 254, reason: atOnce("has no method close") },
  "misspelt-field": { args: run("misspelt-field"), code: 254, reason: atOnce("TypeError.*systems.mjs:\\d+") },
  "missing-function": { args: run("missing-function"), code: 254, reason: atOnce("ping is not a function") },
  "late-leader": { args: run("late-leader"), code: 0 },
  "no-leader": { args: run("no-leader"), code: 254, reason: "for 30 seconds" },
  "very-late-leader": { args: run("very-late-leader"), code: 0 },
});
