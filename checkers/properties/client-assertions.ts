/** An assertion that fails inside an operation is a violation, whatever the workload. */

import type { Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { probedIn } from "../../core/history/probed.ts";
import { FAILED_ASSERTION, namesAssertion, withoutName } from "../../core/result/assertions/thrown.ts";
import { Findings, who } from "../findings.ts";
import { called } from "./property.ts";

export const clientAssertions: Checker = {
  name: "client-assertions",
  // An assertion that holds leaves no trace, so a valid verdict would claim what nobody has seen.
  appliesTo: (history) => failedIn(history).length > 0,
  check(history) {
    const findings = new Findings();
    for (const { f, error, witness, subject } of failedIn(history)) {
      const [property, message] = [`an assertion in ${f}`, withoutName(error)];
      findings.add(FAILED_ASSERTION, property, witness, () => `${subject}: ${message}.`, {
        against: undefined,
        property,
        f,
        error: message,
      });
    }
    return findings.verdict(clientAssertions.name, history.client.length, "operations");
  },
};

interface Failed {
  readonly f: string;
  readonly error: string;
  readonly witness: readonly number[];
  readonly subject: string;
}

function failedIn(history: History): readonly Failed[] {
  // The columns hold each text of an error once, so a history without a failed assertion needs no objects.
  const failed = (history.columns.errors.some(namesAssertion) ? history.client : [])
    .filter(({ error }) => namesAssertion(error))
    .map((operation): Failed => {
      const { f, input, error = "", invokeIndex, completeIndex } = operation;
      return {
        f,
        error,
        witness: [invokeIndex, completeIndex],
        subject: `${called(f, input)} of ${who(operation)}`,
      };
    });
  const probed = probedIn(history);
  if (probed === undefined) return failed;
  for (const { f, node, error } of probed.unserved)
    if (namesAssertion(error))
      failed.push({
        f,
        error,
        witness: [probed.event.index],
        subject: `${f} on ${node}, at the end of the run`,
      });
  return failed;
}
