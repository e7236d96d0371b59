/** The final reads of a workload that has a model: each of the model's reads, of every object that was used. */
import { lastHeal } from "../../checkers/durability/losses.ts";
import type { SequentialModel } from "../../checkers/properties/sequential-model.ts";
import { concat } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { eachThread, onThreads } from "../../core/generator/threads.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Call } from "../../core/history/op.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import type { Omission } from "../../core/scope.ts";
import type { ListedOperation } from "../../core/workload.ts";
import { finalRead } from "../final-reads.ts";

/** Without a key, nothing says which arguments matter, so those of this many earlier reads are repeated. */
const REPEATED = 100;

export class ModelReads {
  readonly #model: SequentialModel;
  readonly #nodes: number;
  /** The functions of which some final read has never succeeded. */
  #failing: readonly string[] = [];

  constructor(model: SequentialModel, nodes: number) {
    this.#model = model;
    this.#nodes = nodes;
  }

  /** The first pass reads, and the second only notes what has failed. */
  of(history: History, pass: number, operations: readonly ListedOperation[]): OpGenerator | undefined {
    if (pass > 0) {
      this.#failing = failingIn(history);
      return undefined;
    }
    const reads = operations.filter(({ f, isRead }) => isRead && Object.hasOwn(this.#model.step, f));
    const calls = distinct(reads.flatMap((read) => this.#callsOf(read, history)));
    const reader = concat(...calls.map((call) => finalRead(call)));
    return onThreads((thread) => thread >= 0 && thread < this.#nodes, eachThread(reader));
  }

  /** A read may be refused rightly, as after a delete, and the model compares only results. */
  unread(): Omission[] {
    const why = "the final reads got no result, so a lost write may go unnoticed";
    return this.#failing.map((what) => ({
      what,
      why,
      remedy: "Let the read return null for what is missing.",
    }));
  }

  #callsOf({ f, draw }: ListedOperation, history: History): Call[] {
    const { key } = this.#model;
    const earlier = history.byFunction(f).filter(({ type }) => type === "ok");
    const typical = earlier.at(-1)?.input ?? draw(history.client.length + 1, seededRandom(0));
    if (key === undefined)
      return distinct([...earlier.map(({ input }) => input), typical].map((value) => ({ f, value }))).slice(
        -REPEATED,
      );
    return history.client.flatMap(({ f: other, type, input }) => {
      const { [key]: object, user } = fields(input);
      if (type === "fail" || object === undefined || !Object.hasOwn(this.#model.step, other)) return [];
      // An object may belong to its user.
      const owner = user !== undefined && "user" in fields(typical) && { user };
      return [{ f, value: { ...fields(typical), ...owner, [key]: object } }];
    });
  }
}

function distinct(calls: readonly Call[]): Call[] {
  return [...new Map(calls.map((call) => [JSON.stringify(call), call])).values()];
}

function failingIn(history: History): string[] {
  const healed = lastHeal(history)?.index ?? 0;
  const finals = history.client.filter(({ invokeIndex }) => invokeIndex > healed);
  const nameOf = ({ f, input }: (typeof finals)[number]): string => JSON.stringify([f, input]);
  const served = new Set(finals.filter(({ type }) => type === "ok").map(nameOf));
  return [...new Set(finals.filter((read) => !served.has(nameOf(read))).map(({ f }) => f))];
}
