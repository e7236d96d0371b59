/**
 * What a checker has found so far, and the verdict that follows from it.
 *
 * One violation often shows in thousands of places, so only the first few of each name are explained, and none twice in
 * the same words; all are counted.
 */
import { attempt } from "../core/attempt.ts";
import type { Anomaly, Excused, Facts, Verdict } from "../core/checker.ts";
import type { Operation } from "../core/history/history.ts";
import type { Json, NodeId, Process } from "../core/history/op.ts";
import { detailOf } from "./details.ts";

/** How many anomalies of one name are explained. Later ones are if they have a new detail, since that may be another bug. */
const EXPLAINED_PER_NAME = 5;
const MOST_DETAILS = 200;

/**
 * Collects the anomalies that a checker finds, and makes its {@link Verdict}.
 *
 * @example
 * const findings = new Findings();
 * const reads = history.byFunction("read").filter(({ type }) => type === "ok");
 * for (const read of reads)
 *   if (read.output === -1) findings.add("negative value", "bounds", [read.invokeIndex], () => `${who(read)} read -1`);
 * findings.verdict("bounds", reads.length, "reads");
 */
export class Findings {
  readonly anomalies: Anomaly[] = [];
  readonly #counts = new Map<string, number>();
  readonly #details = new Set<string>();
  /** The last event of each witness that was given to `add`, reported or not. */
  readonly #culprits = new Set<number | undefined>();

  /**
   * Records an anomaly. `explain` is called only if the anomaly is reported. With `facts`, the witness begins with the
   * operation that is contradicted and ends with the one that contradicts it, unless the facts name others.
   */
  add(
    name: string,
    guarantee: string,
    witness: readonly number[],
    explain: () => string,
    facts?: Facts,
  ): void {
    this.#culprits.add(witness.at(-1));
    const { size } = this.#details;
    const detail = size < MOST_DETAILS ? detailOf(facts) : undefined;
    if (detail !== undefined) this.#details.add(`${name} ${detail}`);
    this.#add(name, guarantee, this.#details.size > size, () => ({
      witness,
      ...explained(() => ({ explanation: explain() })),
      ...(facts && { facts }),
    }));
  }

  /** Records an anomaly as `add` does, but also computes its witness only if it is reported. */
  addLazily(name: string, guarantee: string, about: () => Omit<Anomaly, "name" | "guarantee">): void {
    this.#add(name, guarantee, false, about);
  }

  #add(
    name: string,
    guarantee: string,
    isNew: boolean,
    about: () => Omit<Anomaly, "name" | "guarantee">,
  ): void {
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    if (count > EXPLAINED_PER_NAME && !isNew) return;
    const { witness = [], ...found } = explained(about);
    // An operation that never completed has no completion to show.
    const indexes = [...new Set(witness)].filter(Number.isFinite).sort((a, b) => a - b);
    const facts = found.facts && { facts: withRoles(found.facts, witness) };
    const anomaly = { name, guarantee, ...found, witness: indexes, ...facts };
    // A watch may receive the same wrong event repeatedly.
    if (!this.anomalies.some((found) => isSame(found, anomaly))) this.anomalies.push(anomaly);
  }

  get none(): boolean {
    return this.anomalies.length === 0;
  }

  /** How often each anomaly was found, reported or not. */
  get counts(): { readonly [name: string]: number } {
    return Object.fromEntries(this.#counts);
  }

  /**
   * Returns "invalid" if anything was found, "unknown" if nothing was checked or `doubt` gives a reason, and otherwise
   * "valid". `unit` is the plural of what `checked` counts. `reads` are the operations that were checked one by one, in
   * order of invocation; an anomaly then names the last correct one.
   */
  verdict(
    checker: string,
    checked: number,
    unit: string,
    options: {
      readonly doubt?: string | undefined;
      /** Like `doubt`, if the reason is only that the history has too few operations to show a violation. */
      readonly unexercised?: string | undefined;
      readonly reads?: readonly Operation[];
      readonly excused?: readonly Excused[];
      readonly evidence?: { readonly [field: string]: Json };
    } = {},
  ): Verdict {
    const base = {
      checker,
      checked,
      anomalies: this.anomalies.map((each) => this.#withLastRight(each, options.reads)),
      ...(options.excused && { excused: options.excused }),
    };
    const evidence = { ...options.evidence, ...(this.none ? {} : { anomalies: this.counts }) };
    if (!this.none) {
      const found = Object.entries(this.counts).map(([name, count]) => `${name} (${count})`);
      return {
        ...base,
        validity: "invalid",
        reason: `found ${found.join(", ")}; ${unit} checked: ${checked}`,
        evidence,
      };
    }
    const { doubt, unexercised } = options;
    const reason = checked === 0 ? `there were no ${unit} to check` : (doubt ?? unexercised);
    if (reason !== undefined)
      return {
        ...base,
        validity: "unknown",
        reason,
        ...(doubt === undefined && { isUnexercised: true }),
        evidence,
      };
    return { ...base, validity: "valid", reason: `nothing wrong; ${unit} checked: ${checked}`, evidence };
  }

  #withLastRight(anomaly: Anomaly, reads: readonly Operation[] = []): Anomaly {
    const culprit = reads.find(({ completeIndex }) => completeIndex === anomaly.facts?.culprit);
    const right =
      culprit && lastRight(reads, culprit, ({ completeIndex }) => this.#culprits.has(completeIndex));
    return right ? { ...anomaly, facts: { ...anomaly.facts, lastRight: right.completeIndex } } : anomaly;
  }
}

/**
 * The last of `reads` that made the same request as `culprit`, completed before it began, and was right. A node that is
 * never wrong does not count: it says nothing of when another one went wrong.
 */
export function lastRight<Read extends Operation>(
  reads: readonly Read[],
  culprit: Read,
  isWrong: (read: Read) => boolean,
): Read | undefined {
  const requestOf = ({ f, key, input }: Read): string => JSON.stringify([f, key, input]);
  const request = requestOf(culprit);
  const nodes = new Set(reads.flatMap((read) => (isWrong(read) ? [read.node] : [])));
  return reads.findLast(
    (read) =>
      read.completeIndex < culprit.invokeIndex &&
      nodes.has(read.node) &&
      requestOf(read) === request &&
      !isWrong(read),
  );
}

/** An anomaly stands even if its explanation fails; that failure is then the explanation. */
export function explained<T extends { readonly explanation: string }>(
  explain: () => T,
): Partial<T> & { readonly explanation: string } {
  let failure = "";
  const found = attempt("the explanation", explain, (sentence) => {
    failure = sentence;
  });
  return found ?? ({ explanation: failure } as Partial<T> & { readonly explanation: string });
}

/** The facts with the first event of the witness as what is contradicted, and its last as the culprit. */
export function withRoles(facts: Facts, witness: readonly number[]): Facts {
  const events = witness.filter((index) => Number.isFinite(index) && index >= 0);
  const all = { against: events.length > 1 ? events[0] : undefined, culprit: events.at(-1), ...facts };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}

function isSame(a: Anomaly, b: Anomaly): boolean {
  return a.name === b.name && a.explanation === b.explanation && `${a.witness}` === `${b.witness}`;
}

/**
 * Names the process and the node of an operation. The node is omitted if it is unknown.
 *
 * @example
 * who({ process: 3, node: "n2" }); // "client 3 on n2"
 */
export function who(actor: { readonly process: Process; readonly node: NodeId | undefined }): string {
  return actor.node === undefined ? `client ${actor.process}` : `client ${actor.process} on ${actor.node}`;
}
