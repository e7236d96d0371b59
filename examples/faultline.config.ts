/** A project with a part of each kind. */
import { type Checker, defineConfig } from "faultline";
import quorum from "./starter-simulated/system.ts";
import { suspend } from "./suspend.ts";
import { tally } from "./tally.ts";

/** At least half of all operations succeed. */
const mostlyUp: Checker = {
  name: "mostly-up",
  check({ client }) {
    const ok = client.filter(({ type }) => type === "ok").length;
    const reason = `${ok} of ${client.length} operations succeeded`;
    const validity = client.length === 0 ? "unknown" : 2 * ok >= client.length ? "valid" : "invalid";
    const anomaly = { name: "mostly down", guarantee: "availability", explanation: reason, witness: [] };
    const anomalies = validity === "invalid" ? [anomaly] : [];
    return { checker: "mostly-up", validity, reason, checked: client.length, anomalies };
  },
};

export default defineConfig({
  systems: [quorum],
  workloads: [tally],
  faults: [suspend],
  checkers: [{ ...mostlyUp, workloads: ["register"] }],
});
