/**
 * Splits a history into questions about one object each, or about a part of an object that no operation connects with
 * the others. If the model can be seen as a register, the question is about that register.
 */
import { type Anomaly, Budget } from "../../core/checker.ts";
import type { Signature } from "../../core/history/op.ts";
import { register } from "../models/register.ts";
import { NEVER } from "./accesses.ts";
import { components } from "./components.ts";
import { claimsRevisions, crossCheck, type Decision, decideObject, until } from "./decision.ts";
import { explain } from "./explanation.ts";
import { type Action, type Model, PENDING, type RegisterView } from "./model.ts";
import { type Evidence, evidenceOf } from "./neighbourhood.ts";
import { listed, type ObjectHistory } from "./object-history.ts";
import { type Part, type PartOperations, SMALL } from "./parts.ts";
import { longestPrefix, type Order, wholeOrder } from "./prefix.ts";
import { quickOrder } from "./quick-order.ts";
import { decideByValues } from "./unique-values.ts";

/** At most this many steps go into making one witness small. */
const WITNESS_STEPS = 200_000;

/** Whether some operations are linearizable; hides what they are. */
export interface Question {
  /** How to call what they act on. */
  readonly object: string;
  /** About how many operations there are. */
  readonly size: number;
  /** The operations are read for the time of the answer. If it is to be `sampled`, throws `Disagreement`. */
  answer(budget: Budget, sampled: boolean): Answer;
  /** Builds the anomaly for a violation that an answer to this question reported. */
  anomaly(violation: Violation): Anomaly;
  /** Of operations that are linearizable. Undefined if it is not found at once. */
  order(steps?: number): Order | undefined;
}

/** Plain data, that can be sent to another thread. */
export type Answer = (
  | Omit<Decided & { readonly kind: "linearizable" }, "order">
  | Violation
  | (Decided & { readonly kind: "exhausted" })
) & {
  /** How many operations with a result were looked at. */
  readonly checked: number;
};

type Decided = Decision & {
  /** Of a question with less to it, which was asked first. */
  readonly relaxed?: boolean;
  /** That question took all the steps that it was given. */
  readonly hindered?: boolean;
};

type Violation = Decided & { readonly kind: "violation" };

/** One for each part of the object that no operation connects with the others. */
export function questionsOf<S extends Signature, State, In, Out>(
  model: Model<State, In, Out>,
  part: Part<S, State, In, Out>,
  isOneOfMany = false,
): readonly Question[] {
  const { object, size } = part;
  if (model.touches === undefined) {
    const read = () => {
      const whole = part.operations();
      return { object, key: object, whole, operations: whole };
    };
    return [questionOf(model, object, size, read, isOneOfMany)];
  }
  const whole = part.operations();
  const actions = whole.actions();
  return components(model, actions).map(({ part: name, positions }) => {
    const all = positions.length === actions.length;
    const operations = all
      ? whole
      : listed(
          model,
          positions.map((position) => actions[position] as Action<In, Out>),
        );
    const own = name === "" ? object : object === "" ? name : `${object}/${name}`;
    const subject = { object: own, key: object, whole, operations, ...(all ? {} : { positions }) };
    return questionOf(model, own, positions.length, () => subject, isOneOfMany);
  });
}

function questionOf<S extends Signature, State, In, Out>(
  model: Model<State, In, Out>,
  object: string,
  size: number,
  read: () => Subject<S, State, In, Out>,
  isOneOfMany: boolean,
): Question {
  let violated: Inquiry | undefined;
  return {
    object,
    size,
    answer(budget, sampled) {
      const subject = read();
      const { operations } = subject;
      // Like the way by unique values, it takes a time in proportion to the operations, and so no steps.
      const isQuick = isOneOfMany && size <= SMALL && !claimsRevisions(operations);
      if (isQuick && quickOrder(model, operations) !== undefined)
        return { kind: "linearizable", by: "search", checked: completedIn(operations) };
      const inquiry = inquiryOf(model, subject);
      // The samples of many objects end above, so the few objects that get here take their place.
      if (sampled || isQuick) inquiry.crossCheck();
      const decided = inquiry.decide(budget);
      if (decided.kind === "violation") violated = inquiry;
      return {
        ...decided,
        ...(decided.kind === "linearizable" ? { order: [] } : {}),
        checked: inquiry.completed,
      };
    },
    anomaly: (violation) => (violated ?? inquiryOf(model, read())).anomaly(violation),
    order: (steps) => wholeOrder(model, object, read().operations.actions(), steps),
  };
}

/** What a question is about. */
interface Subject<S extends Signature, State, In, Out> {
  readonly object: string;
  /** Of the whole, "" if it has none. The `object` may be a part, named after any of the registers that it connects. */
  readonly key: string;
  readonly whole: PartOperations<S, State, In, Out>;
  readonly operations: ObjectHistory<In, Out>;
  /** Those of the operations in the whole, if they are not all. */
  readonly positions?: readonly number[];
}

/** A way to answer a question. */
interface Inquiry {
  /** How many operations have a result. The others only may have taken effect. */
  readonly completed: number;
  /** Throws `Disagreement`. */
  crossCheck(): void;
  decide(budget: Budget): Decided;
  anomaly(violation: Violation): Anomaly;
}

/** Its anomaly is about the first operation that is not linearizable, where that is known: later ones may follow from it. */
function inquiryOf<S extends Signature, State, In, Out>(
  model: Model<State, In, Out>,
  subject: Subject<S, State, In, Out>,
): Inquiry {
  const whole = plainInquiry(model, subject);
  return {
    ...whole,
    anomaly(violation) {
      const found = whole.anomaly(violation);
      const first = found.prefix?.next[0]?.event;
      if (first === undefined || found.witness.includes(first)) return found;
      const actions = subject.operations.actions();
      const end = actions.find(({ invoked }) => invoked === first)?.completed ?? first;
      const operations = listed(model, until(actions, end, { output: undefined }));
      const cut = plainInquiry(model, { ...subject, operations });
      const decided = cut.decide(new Budget(WITNESS_STEPS));
      const earlier = decided.kind === "violation" ? cut.anomaly(decided) : found;
      const isBetter =
        earlier.witness.includes(first) && earlier.witness.length <= Math.max(READABLE, found.witness.length);
      return isBetter ? { ...earlier, ...(found.prefix && { prefix: found.prefix }) } : found;
    },
  };
}

/** Events of a witness that a reader can follow. */
const READABLE = 16;

/** As one of a register if possible. */
function plainInquiry<S extends Signature, State, In, Out>(
  model: Model<State, In, Out>,
  subject: Subject<S, State, In, Out>,
): Inquiry {
  const { operations, positions } = subject;
  const view = model.asRegister?.(operations);
  const report: Report = (witness, impossible, related) => {
    const original = (position: number) => positions?.[position] ?? position;
    const others = related?.map(original);
    return anomalyOf(model, subject, mapped(witness, original), original(impossible), others, view?.anomaly);
  };
  const asked = inquiry(model, operations, report);
  if (view === undefined) return asked;
  const viewed = (position: number) => view.positions[position] as number;
  const inOriginal: Report = (witness, impossible, related) =>
    report(mapped(witness, viewed), viewed(impossible), related?.map(viewed));
  const seen = { ...inquiry(register(view.init), view.operations, inOriginal), completed: asked.completed };
  if (!view.relaxed) return seen;
  const either = eitherOf(seen, asked);
  return {
    ...either,
    decide: (budget) =>
      view.guesses?.some(isRight) ? { kind: "linearizable", by: "values", order: [] } : either.decide(budget),
  };
}

function mapped({ positions, usedUp }: Evidence, map: (position: number) => number): Evidence {
  const all = (list: readonly number[]): number[] => [...new Set(list.map(map))];
  return { positions: all(positions), ...(usedUp && { usedUp: all(usedUp) }) };
}

function isRight({ operations }: RegisterView): boolean {
  return (
    operations.accesses !== undefined && decideByValues(operations.accesses, true).kind === "linearizable"
  );
}

/** A violation of what is relaxed is one of what is asked; if there is none, nothing is known yet. */
function eitherOf(relaxed: Inquiry, asked: Inquiry): Inquiry {
  return {
    completed: asked.completed,
    crossCheck: relaxed.crossCheck,
    decide(budget) {
      const share = new Budget(Math.floor(budget.left / RELAXED));
      const result = relaxed.decide(share);
      budget.spend(share.total - share.left);
      // Also a violation is explained less well when there are no steps left to look for where it begins.
      const hindered = share.left === 0;
      if (result.kind === "violation") return { ...result, relaxed: true, hindered };
      return { ...asked.decide(budget), hindered };
    },
    anomaly: (violation) => (violation.relaxed ? relaxed : asked).anomaly(violation),
  };
}

/** What part of a budget is given to a relaxed question first. */
const RELAXED = 4;

/** Whether an answer that took `spent` of `total` steps is the answer with `other` steps, too. */
export function holdsWith(answer: Answer, spent: number, total: number, other: number): boolean {
  if (answer.kind === "exhausted" || answer.hindered) return false;
  return spent < (other >= total ? total : Math.floor(other / RELAXED));
}

/** Nobody but those `related` has anything to do with the witness; undefined: that is not known. */
type Report = (witness: Evidence, impossible: number, related?: readonly number[]) => Anomaly;

function inquiry<State, In, Out>(
  model: Model<State, In, Out>,
  operations: ObjectHistory<In, Out>,
  report: Report,
): Inquiry {
  return {
    completed: completedIn(operations),
    crossCheck: () => crossCheck(model, operations),
    decide: (budget) => decideObject(model, operations, budget),
    anomaly({ impossible, witness, related }) {
      if (witness !== undefined) return report({ positions: witness }, impossible, related);
      return report(evidenceOf(model, operations.actions(), impossible, WITNESS_STEPS), impossible);
    },
  };
}

function completedIn({ length, intervals }: ObjectHistory<unknown, unknown>): number {
  let count = 0;
  for (let i = 0; i < length; i++) if (intervals.completed[i] !== NEVER) count++;
  return count;
}

function anomalyOf<S extends Signature, State, In, Out>(
  model: Model<State, In, Out>,
  { object, key, whole, operations }: Subject<S, State, In, Out>,
  { positions, usedUp = [] }: Evidence,
  impossible: number,
  related: readonly number[] | undefined,
  name: string | undefined,
): Anomaly {
  const witness = positions.map((position) => whole.action(position));
  const suspect = witness[positions.indexOf(impossible)] ?? whole.action(impossible);
  const prefix = longestPrefix(model, operations, suspect);
  const violator = witness.find(({ invoked }) => invoked === prefix?.next[0]?.event);
  // Names that come from the values in a witness hold for its own culprit only.
  const isNamedByValues = model.access !== undefined && model.anomaly === undefined;
  const culprit = isNamedByValues ? suspect : (violator ?? suspect);
  const others = related?.filter((position) => !positions.includes(position));
  const actions =
    others === undefined
      ? whole.actions()
      : [...witness, ...others.map((position) => whole.action(position))];
  const explained = explain(model, witness, culprit, {
    object,
    actions,
    failed: whole.failed(),
    usedUp: usedUp.map((position) => whole.action(position)),
  });
  const proof = explained.failed === undefined ? witness : [...witness, explained.failed];
  const indexes = proof.flatMap(({ invoked, completed }) =>
    completed === PENDING ? [invoked] : [invoked, completed],
  );
  const state = culprit === violator ? (prefix?.last.at(-1)?.state ?? prefix?.before) : undefined;
  return {
    name: name ?? explained.name,
    guarantee: "linearizability",
    explanation: explained.explanation,
    witness: indexes.sort((a, b) => a - b),
    ...(prefix && { prefix }),
    facts: { ...explained.facts, ...(key !== "" && { key }), ...(state !== undefined && { state }) },
  };
}
