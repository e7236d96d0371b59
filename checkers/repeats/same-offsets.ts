/** A send that is repeated with its id returns the offset that the message already has. */
import type { Checker } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { ConsumerSignature } from "../collections/offsets.ts";
import { Findings, who } from "../findings.ts";
import { hasRepeats, type Repetition, repeatedIn } from "./requests.ts";

/** Adds that rule to a checker of logs, which sees only one result of each request. An id is known for `remembered`. */
export function withSameOffsets(checker: Checker, remembered: Nanos): Checker {
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      if (verdict.validity === "invalid" || !hasRepeats(history)) return verdict;
      const findings = new Findings();
      for (const { first, repeats } of repeatedIn(history)) {
        // A store whose ids were only guessed may know no ids at all.
        const [one, ...others] = [
          first,
          ...repeats.filter(({ input }) => !(input as Repetition).guessed),
        ].filter(({ type, completeTime }) => type === "ok" && completeTime - first.invokeTime <= remembered);
        if (one === undefined) continue;
        const [, key, [offset, message]] = sentBy(one);
        for (const other of others) {
          const [, , [again]] = sentBy(other);
          if (again === offset) continue;
          findings.add(
            "duplicated message",
            "log: each message once",
            [one.completeIndex, other.completeIndex],
            () =>
              `${who(one)} sent ${message} to ${key} and got offset ${offset}. ${who(other)} sent the request again with the same id, and got offset ${again}.`,
            { key, element: String(message), offsets: [offset, again] },
          );
        }
      }
      return findings.none ? verdict : findings.verdict(verdict.checker, verdict.checked, "polled messages");
    },
  };
}

function sentBy({ output }: Operation): ConsumerSignature["send"]["out"][0] {
  return (output as ConsumerSignature["send"]["out"])[0];
}
