/** A condition of a script that never held. It is a violation if the system had to serve, and otherwise the run is unknown. */
import type { Checker } from "../../core/checker.ts";
import { namesDefect } from "../../core/error-kinds.ts";
import type { Operation } from "../../core/history/history.ts";
import { unmetIn } from "../../core/history/unmet.ts";
import { Findings } from "../findings.ts";
import { seconds } from "../properties/settling.ts";

const NAME = "conditions";

export const conditions: Checker = {
  name: NAME,
  appliesTo: (history) => unmetIn(history) !== undefined,
  check(history) {
    const findings = new Findings();
    const unmet = unmetIn(history);
    if (unmet === undefined) return findings.verdict(NAME, 0, "conditions");
    const { event, step, lack, waited, f, nodes, away, isOwed } = unmet;
    const failures = history.client.filter(
      (each) => each.f === f && each.invokeTime >= event.time - waited && each.completeIndex < event.index,
    );
    const last = nodes.flatMap((node) => failures.findLast((each) => each.node === node) ?? []);
    // Followers only say that they do not lead, so the rarest error tells the most.
    const timesOf = ({ error }: Operation): number => failures.filter((each) => each.error === error).length;
    const [telling] = last.filter(({ type }) => type !== "ok").sort((a, b) => timesOf(a) - timesOf(b));
    const outage =
      away.length === 0
        ? "no fault was active"
        : `${away.join(", ")} ${away.length > 1 ? "were" : "was"} away`;
    const what = `${lack} for ${seconds(waited)}${away.length > 0 || isOwed ? ` while ${outage}` : ""}`;
    const isProved =
      isOwed && last.length === nodes.length && !last.some(({ error = "" }) => namesDefect(error));
    if (telling === undefined || !isProved) {
      const reason = `the script ended at step ${step + 1}: ${what}${telling ? ` (${telling.error})` : ""}`;
      return { checker: NAME, validity: "unknown", reason, checked: 0, anomalies: [] };
    }
    const { node, error, invokeIndex, completeIndex } = telling;
    findings.add(
      away.length > 0 ? "no failover" : "no recovery",
      "liveness",
      [(failures[0] as Operation).invokeIndex, invokeIndex, completeIndex],
      () => `${what}; on ${node}: ${error}`,
      { against: undefined, f, replica: node, error, outage, limitNs: waited },
    );
    return findings.verdict(NAME, failures.length, "operations");
  },
};
