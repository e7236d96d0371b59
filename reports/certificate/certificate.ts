/**
 * A violation as a few operations that contradict each other, in a form that a machine can check again without the
 * checkers: see verifier.ts. They are taken from the history alone.
 *
 * A witness is a part of the history, and other operations may have come in between. What these may have written
 * can turn up at any time, so a read of it counts as a write of it; from lists it is left out.
 */
import type { Anomaly, Verdict } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import { type Evidence, inTime, type Named } from "./evidence.ts";
import { evidenceOfWatch } from "./revisions.ts";
import { contradictory, type Step } from "./verifier.ts";

export interface Certificate extends Evidence {
  readonly guarantee: string;
}

/** Orders of more operations are too many to try. */
const MOST = 9;

/**
 * By checker: what the operations of a witness did, in a form that can be tried. Each part of the evidence stands for
 * itself. `client` are all operations.
 */
const evidenceFor: {
  readonly [checker: string]: (client: never, witness: never) => readonly Evidence[];
} = {
  linearizable: evidenceBy(registerSteps),
  "list-append": evidenceBy(appendSteps),
  set: evidenceBy(setSteps),
  watch: evidenceOfWatch,
};

/** Undefined if this kind of violation cannot be certified, or the witness alone does not prove it. */
export function certify(
  { client }: Pick<History, "client">,
  { checker }: Pick<Verdict, "checker">,
  { witness, guarantee }: Anomaly,
): Certificate | undefined {
  const find = Object.hasOwn(evidenceFor, checker) ? evidenceFor[checker] : undefined;
  const events = new Set(witness);
  const chosen = client.filter(
    ({ invokeIndex, completeIndex }) => events.has(invokeIndex) || events.has(completeIndex),
  );
  for (const { order, operations } of find?.(client as never, chosen as never) ?? []) {
    const relevant = operations.filter(({ steps }) => steps.length > 0);
    if (relevant.length <= MOST && contradictory(relevant)) return { guarantee, order, operations: relevant };
  }
  return undefined;
}

/** Evidence from what each operation did in one instant; none if that is not known of all. */
function evidenceBy(translate: (operation: Operation) => readonly Step[] | undefined) {
  return (client: readonly Operation[], witness: readonly Operation[]): readonly Evidence[] => {
    const own = new Map<string, number>();
    const foreign = new Set<string>();
    const chosen: Named[] = [];
    for (const operation of client) {
      if (operation.type === "fail") continue;
      const steps = translate(operation);
      const isChosen = witness.includes(operation);
      // What the model does not know may have written anything.
      if (steps === undefined) return [];
      for (const written of steps.filter(isWrite).map(nameOf))
        if (isChosen) own.set(written, (own.get(written) ?? 0) + 1);
        else foreign.add(written);
      if (isChosen) chosen.push(inTime(operation, steps));
    }
    const known = (object: string, value: unknown) => {
      const name = nameOf(["write", object, value]);
      // Nothing is there in the beginning.
      return !foreign.has(name) && (value === null || own.get(name) === 1);
    };
    const operations = chosen.map(({ steps, ...operation }) => ({
      ...operation,
      steps: steps.flatMap((step) => settled(step, known)),
    }));
    return [{ order: "time", operations }];
  };
}

/** The step as far as the witness alone shows it. */
function settled(
  [act, object, value]: Step,
  known: (object: string, value: unknown) => boolean,
): readonly Step[] {
  switch (act) {
    case "write":
      return [[act, object, value]];
    case "read":
      return [known(object, value) ? [act, object, value] : ["write", object, value]];
    case "append":
      return known(object, value) ? [[act, object, value]] : [];
    case "list":
    case "members":
      return [[act, object, (value as readonly unknown[]).filter((element) => known(object, element))]];
  }
}

function isWrite([act]: Step): boolean {
  return act === "write" || act === "append";
}

function nameOf([, object, value]: Step): string {
  return JSON.stringify([object, value]);
}

/** The steps of an operation of the register workload; undefined for any other. */
function registerSteps({ f, key = "", input, output, type }: Operation): readonly Step[] | undefined {
  const answer = isObject(output) ? output : {};
  switch (f) {
    // A repetition has no effect beyond that of its request.
    case "repeat":
    case "stale-read":
      return [];
    case "delete":
      return [["write", key, null]];
    case "read":
      return type === "ok" ? [["read", key, answer["value"]]] : [];
    case "write":
      return [["write", key, input]];
    case "cas": {
      if (!Array.isArray(input)) return undefined;
      const swap: Step[] = [
        ["read", key, input[0]],
        ["write", key, input[1]],
      ];
      return output === false || answer["swapped"] === false ? [] : swap;
    }
    default:
      return undefined;
  }
}

function appendSteps({ input, output, type }: Operation): readonly Step[] | undefined {
  const operations = output ?? input;
  if (!Array.isArray(operations) || !operations.every(Array.isArray)) return undefined;
  return operations.flatMap(([f, key, value]): readonly Step[] => {
    if (f === "append") return [["append", String(key), value]];
    return type === "ok" && f === "r" && Array.isArray(value ?? [])
      ? [["list", String(key), value ?? []]]
      : [];
  });
}

/** A read of nil proves nothing here, since only the checker knows what it means. */
function setSteps({ f, key = "", input, output }: Operation): readonly Step[] | undefined {
  if (f === "delete") return undefined;
  if (f === "repeat") return [];
  if (f !== "read") return [["append", key, input]];
  return Array.isArray(output) ? [["members", key, output]] : [];
}
