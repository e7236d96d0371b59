/**
 * Whoever waits is served once he could be. A client proves that it could: while it waits, it keeps reading through
 * the same node, and gives up only after many such reads have succeeded. So the check needs no knowledge of faults, and
 * a node or a tester that stands still proves nothing.
 */
import type { Checker } from "../../core/checker.ts";
import { seconds } from "../../core/runtime/runtime.ts";
import { Findings, who } from "../findings.ts";
import type { QuietSignature } from "./signature.ts";

const ADVICE = "if the store needs longer, raise workloadOptions.patienceMs";

export const wakeUp: Checker<QuietSignature> = {
  name: "wake-up",
  check(history) {
    const findings = new Findings();
    let waits = 0;
    /**
     * By node and release, the handover that was not served, unless a later one was. One proves nothing: a node that gets
     * the waiter's entry in a snapshot never learns that it was applied. A long run meets that more than once.
     */
    const unserved = new Map<string, number>();
    for (const operation of history.client) {
      if (operation.type !== "ok" || operation.f === "put") continue;
      if (operation.f === "handover" && operation.input.release === "quit") continue;
      const { served, reads } = operation.f === "poll" ? operation.output.watch : operation.output;
      waits++;
      const kind = operation.f === "handover" ? `${operation.node} ${operation.input.release}` : "";
      if (served) {
        unserved.delete(kind);
        continue;
      }
      const witness = [operation.invokeIndex, operation.completeIndex];
      const client = who(operation);
      const elapsedNs = operation.completeTime - operation.invokeTime;
      const proof = `although it waited ${seconds(elapsedNs, 1)}, in which the node served it ${reads} reads`;
      if (operation.f === "handover") {
        const { name, release } = operation.input;
        const first = unserved.get(kind) ?? operation.completeIndex;
        unserved.set(kind, first);
        if (first > operation.invokeIndex) continue;
        findings.add(
          "waiter not woken",
          "liveness: progress",
          [first, ...witness],
          () => {
            return `${client} waited for the lock ${name}, and did not get it after its holder had gone (${release}), ${proof}. The same had happened to the waiter before it.`;
          },
          { key: name },
        );
      } else if (operation.f === "notify")
        findings.add(
          "missing progress notification",
          "liveness: progress",
          witness,
          () => {
            return `${client} requested a progress notification repeatedly, and got none, ${proof}.`;
          },
          { advice: ADVICE },
        );
      else
        findings.add(
          "stalled watch",
          "liveness: progress",
          witness,
          () => {
            const watch = operation.f === "poll" ? "its open watch" : "a watch from an older revision";
            return `${client} read a change that ${watch} did not deliver, ${proof}.`;
          },
          { elapsedNs, advice: ADVICE },
        );
    }
    return findings.verdict("wake-up", waits, "waits");
  },
};
