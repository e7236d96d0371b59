/** Availability: how long outages last, and how long after a fault some requests are still not served. */

import type { Checker } from "../../core/checker.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { classify } from "../../core/result/error-kinds.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { Findings, who } from "../findings.ts";
import { excusing } from "./excused.ts";
import { endOfLoad, isPrecise, Outages } from "./outages.ts";
import { isServed, Service } from "./service.ts";

/** What is too long; without a bound, anything is allowed. */
export interface Bounds {
  /** From the first request that is not served. */
  readonly outage: Nanos | undefined;
  /** From the end of a fault until everything is served. */
  readonly recovery: Nanos | undefined;
}

/** Checks the operations of the load phase, up to the final heal. */
export function availability({ outage, recovery }: Bounds): Checker {
  return {
    name: "availability",
    check(history) {
      const findings = new Findings();
      const end = endOfLoad(history);
      const asked = history.client.filter(({ invokeTime }) => invokeTime < end);
      const [outages, service] = [new Outages(history), new Service(history)];
      const last = Math.min(end, history.end);
      let [longest, covered] = [0, 0];
      let doubt: string | undefined;
      for (const operation of asked) {
        const { type, invokeTime, completeTime, invokeIndex } = operation;
        const isPrompt = type === "ok" && completeTime - invokeTime <= Math.min(longest, outage ?? longest);
        if (isPrompt || invokeTime < covered) continue;
        const { least, most, f } = outages.from(invokeTime);
        // One lost request of a rare kind is no outage.
        const isSeen = least > 0 && f !== undefined;
        if (isObscure(operation) && Math.min(most, last - invokeTime) > (outage ?? Number.POSITIVE_INFINITY))
          doubt ??= unclear(operation, history.client, outage as Nanos);
        const length = Math.min(last - invokeTime, isSeen ? most : service.after(invokeTime) - invokeTime);
        const proven = Math.min(length, least);
        longest = Math.max(longest, length);
        covered = invokeTime + length;
        if (outage === undefined || length <= outage) continue;
        const start = `${seconds(invokeTime)} on, no ${f ?? "request"} was served for`;
        if (proven <= outage) {
          doubt ??= `from ${start} between ${seconds(proven)} and ${seconds(length)}, and too few were sent to tell; raise --concurrency or --rate, or lower --timeout`;
          continue;
        }
        const elapsedNs = isPrecise({ least: proven, most: length }) ? length : proven;
        findings.add(
          "long outage",
          "availability",
          [invokeIndex],
          () => `From ${start} ${seconds(elapsedNs)}; ${seconds(outage)} are allowed.`,
          { elapsedNs, limitNs: outage, ...(isSeen && { unserved: f }) },
        );
      }
      const spans = faultSpans(history).filter(({ from, refused }) => from < end && refused === undefined);
      let slowest: Nanos = 0;
      for (const [i, { fault, until }] of spans.entries()) {
        // While another fault is active, or has just begun, recovery from the previous one is not required.
        const others = spans.filter((other, j) => j !== i && other.until > until);
        const calm = Math.min(end, ...others.map(({ from }) => from));
        const latest = asked.findLast(
          (each) => each.invokeTime >= until && each.completeTime <= calm && !isServed(each),
        );
        if (latest === undefined) continue;
        const since = latest.invokeTime - until;
        slowest = Math.max(slowest, since);
        if (recovery === undefined || since <= recovery) continue;
        findings.add(
          "slow recovery",
          "availability",
          [latest.invokeIndex, latest.completeIndex],
          () => {
            return `${seconds(since)} after the end of ${fault}, ${latest.f} by ${who(latest)} was still not served (${latest.error}); everything has to be after ${seconds(recovery)}.`;
          },
          { elapsedNs: since, limitNs: recovery },
        );
      }
      const verdict = findings.verdict("availability", asked.length, "operations", {
        doubt,
        evidence: {
          served: asked.filter(isServed).length,
          longestOutageMs: Math.round(longest / 1e6),
          slowestRecoveryMs: Math.round(slowest / 1e6),
        },
      });
      const refused = asked.filter((each) => each.type === "fail" && isServed(each));
      return excusing(verdict, "they look like deliberate refusals, so they count as responses", refused);
    },
  };
}

/** Whether it failed with an error that is known neither as a refusal nor as a lack of service. */
function isObscure(operation: Operation): boolean {
  return operation.type === "fail" && isServed(operation) && classify(operation, true).kind === "other";
}

/** The doubt about a kind of operation that ended with such errors for longer than `bound`, if it did. */
function unclear(first: Operation, all: readonly Operation[], bound: Nanos): string | undefined {
  const later = all.filter(({ f, invokeTime }) => f === first.f && invokeTime >= first.invokeTime);
  const served = later.findIndex(({ type }) => type === "ok");
  const length = ((served < 0 ? later.at(-1) : later[served - 1])?.invokeTime ?? 0) - first.invokeTime;
  if (length <= bound) return undefined;
  return `from ${seconds(first.invokeTime)} on, every ${first.f} failed for ${seconds(length)} with an error that may be an answer or an outage (${first.error}); if it is an outage, begin its text with UNAVAILABLE, and if it is an answer, return it`;
}

function seconds(nanos: Nanos): string {
  return `${(nanos / SECOND).toFixed(1)} s`;
}
