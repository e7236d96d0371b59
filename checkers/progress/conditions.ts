/** A condition of a script that never held. It is a violation if the system had to serve, and otherwise the run is unknown. */
import type { Checker } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import { unmetIn } from "../../core/history/unmet.ts";
import { namesDefect } from "../../core/result/error-kinds.ts";
import { NO_LEADER } from "../../core/script/cast.ts";
import { Findings } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { lastRefusals } from "./unserved.ts";

const NAME = "conditions";

export const conditions: Checker = {
  name: NAME,
  appliesTo: (history) => unmetIn(history) !== undefined,
  check(history) {
    const findings = new Findings();
    const unmet = unmetIn(history);
    if (unmet === undefined) return findings.verdict(NAME, 0, "conditions");
    const { event, step, lack, waited, f, nodes, away, isOwed, rejoining } = unmet;
    const failures = history.client.filter(
      (each) => each.f === f && each.invokeTime >= event.time - waited && each.completeIndex < event.index,
    );
    const last = lastRefusals(failures, nodes, away);
    const [telling] = last;
    const outage =
      away.length === 0
        ? "no fault was active"
        : `${away.join(", ")} ${away.length > 1 ? "were" : "was"} away`;
    const what = `${lack} for ${seconds(waited)}${away.length > 0 || isOwed ? ` while ${outage}` : ""}`;
    // A function that never works may be a mistake of the client.
    const hasWorked = history.client.some((each) => each.f === f && each.type === "ok");
    const isProved =
      isOwed &&
      hasWorked &&
      last.length === nodes.length &&
      !last.some(({ operation: { error = "" } }) => namesDefect(error));
    if (telling === undefined || !isProved) {
      const advice =
        lack === NO_LEADER ? "; a system's `leads` has to return true, or a term, on its leader" : "";
      const reason = `the script ended at step ${step + 1} (script.${step}): ${what}${telling ? ` (${telling.error})` : ""}${advice}`;
      return { checker: NAME, validity: "unknown", reason, checked: 0, anomalies: [] };
    }
    const { error } = telling;
    const { askedNode: node, invokeIndex, completeIndex } = telling.operation;
    const note =
      rejoining === undefined
        ? ""
        : `; ${rejoining.join(" and ")} had only just returned, so if your store leaves such a node without a vote on purpose, add a wait after its return`;
    findings.add(
      away.length > 0 ? "no failover" : "no recovery",
      "liveness",
      [(failures[0] as Operation).invokeIndex, invokeIndex, completeIndex],
      () => `${what}; on ${node}: ${error}${note}`,
      { against: undefined, f, replica: node, error, outage, limitNs: waited },
    );
    return findings.verdict(NAME, failures.length, "operations");
  },
};
