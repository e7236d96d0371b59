/** The verdicts on the end state of a service, from what the record of the probes says about it. */

import type { Anomaly, Checker } from "../../core/checker.ts";
import { cut } from "../../core/cluster/traffic/text.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { PROBE, probedIn } from "../../core/history/probed.ts";
import { Findings } from "../findings.ts";
import { printed, withoutOrigins } from "../properties/values.ts";
import { isSame, paired, without } from "../serial/values.ts";
import type { Family } from "./keys.ts";

/** A read whose result on an old replica was not that of a new one. Both are without what is masked. */
export type StaleRead = {
  readonly f: string;
  readonly input: Json;
  readonly node: NodeId;
  readonly field: string;
  readonly actual: Json;
  readonly expected: Json;
  /** When the read ended. In a history it is counted from the invocation of the probes, and may be missing. */
  readonly ended?: Nanos;
  /** Whether a part of either is masked. */
  readonly isMasked?: boolean;
  /** The members of a dependency that were broken. `expected` is then what it returned once they were back. */
  readonly without?: readonly NodeId[];
};

/** A family that has another size than without faults. */
export type WrongKeys = Family & {
  readonly store: string;
  readonly keys: readonly string[];
  /** How many keys of that pattern have no lease, although the family has. */
  readonly unleased: number;
};

export type Comparison<Wrong> = {
  /** How many reads, or families of keys, were compared. */
  readonly compared: number;
  /** When what is wrong was last seen, counted from the invocation of the probes. */
  readonly seenAfter: Nanos;
  /** How long what is wrong has stayed so. */
  readonly waited: Nanos;
  readonly wrong: readonly Wrong[];
};

/** The fields that the record of the probes gains. */
export type EndState = {
  readonly replicas?: Comparison<StaleRead>;
  readonly keys?: Comparison<WrongKeys>;
};

export const END_STATE = "end state";
export const MISSING_KEY = "missing key";
export const LEFTOVER_KEY = "leftover key";

/** Characters of a call or a result, so that an explanation can be the headline. */
const SHOWN = 36;

type Description = Pick<Anomaly, "name" | "explanation" | "facts">;

export const newReplica: Checker = checkerOf<StaleRead>(
  "new-replica",
  "replicas",
  "reads",
  (read, probed) => {
    const { f, input, node, field, actual, expected, isMasked, ended, without: away } = read;
    const call =
      input === null || printed(input) === "{}" ? f : cut(`${f} ${printed(withoutOrigins(input))}`, SHOWN);
    const isLong = [actual, expected].some((each) => printed(each).length > SHOWN);
    const [own, right] = isLong
      ? [apart(actual, expected), apart(expected, actual)]
      : [printed(actual), printed(expected)];
    const reference = away === undefined ? "a new replica" : `with ${away.join(", ")} back, it`;
    return {
      name: "stale replica",
      explanation: `${call} on ${node} returns ${cut(own, SHOWN)}; ${reference} returns ${cut(right, SHOWN)}${isMasked ? " (without what varies)" : ""}.`,
      facts: {
        f,
        replica: node,
        field,
        actual,
        expected,
        signature: f,
        ...(ended !== undefined && { readAt: probed + ended }),
        ...(away && { without: away }),
      },
    };
  },
);

export const settledKeys: Checker = checkerOf<WrongKeys>(
  "settled-keys",
  "keys",
  "families of keys",
  (wrong) => {
    const { store, pattern, isLeased, size, keys, unleased } = wrong;
    const count = keys.length > 1 ? `${keys.length} keys` : `${keys.length || "no"} key`;
    const rest = unleased > 0 ? `, and ${unleased} without` : "";
    const field = `${store}: ${pattern}`;
    return {
      name: keys.length < size ? MISSING_KEY : LEFTOVER_KEY,
      explanation: `${store} has ${count} ${pattern} ${isLeased ? "with" : "without"} a lease${rest}; a run without faults ends with ${size}.`,
      facts: {
        field,
        prefix: pattern.split("*", 1)[0],
        keys,
        actual: keys.length,
        expected: size,
        signature: field,
      },
    };
  },
);

function checkerOf<Wrong>(
  name: string,
  part: keyof EndState,
  unit: string,
  describe: (wrong: Wrong, probed: Nanos) => Description,
): Checker {
  const comparisonIn = (history: History): Comparison<Wrong> | undefined => {
    const found = fields(fields(probedIn(history)?.event.value ?? null)[part] ?? null);
    return typeof found.compared === "number" && Array.isArray(found.wrong)
      ? (found as unknown as Comparison<Wrong>)
      : undefined;
  };
  return {
    name,
    allowsForRollbacks: true,
    appliesTo: (history) => (comparisonIn(history)?.compared ?? 0) > 0,
    check(history) {
      const { compared = 0, seenAfter = 0, waited = 0, wrong = [] } = comparisonIn(history) ?? {};
      const { index = 0, time = 0 } =
        history.nemesis.findLast(({ f, type }) => f === PROBE && type === "invoke") ?? {};
      const findings = new Findings();
      for (const { name: anomaly, explanation, facts } of wrong.map((each) => describe(each, time)))
        findings.addLazily(anomaly, END_STATE, () => ({
          explanation,
          witness: [index],
          // What follows, such as the restarts, is no part of the failure.
          time: time + seenAfter,
          facts: { ...facts, culprit: undefined, limitNs: waited },
        }));
      return findings.verdict(name, compared, unit);
    },
  };
}

/** A value with "…" for the parts that the other has too. */
function apart(value: Json, other: Json | undefined): string {
  const listed = (parts: readonly string[], all: number): string =>
    [...parts, ...(parts.length < all ? ["…"] : [])].join(",");
  if (Array.isArray(value) && Array.isArray(other)) {
    const [own, its] = [without(value, other), without(other, value)];
    const parts =
      own.length === its.length ? paired(own, its).map(([a, b]) => apart(a, b)) : own.map(printed);
    return `[${listed(parts, value.length)}]`;
  }
  if (!isObject(value) || !isObject(other)) return printed(value);
  const own = Object.entries(value).filter(([key, inner]) => !isSame(inner, other[key]));
  return `{${listed(
    own.map(([key, inner]) => `${printed(key)}:${apart(inner, other[key])}`),
    Object.keys(value).length,
  )}}`;
}
