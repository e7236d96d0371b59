/** Collects anomalies. There may be thousands of one name: all are counted, and the first few are explained. */
import type { Facts } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import { explained } from "../findings.ts";

/** How many anomalies of one name are explained. */
const EXPLAINED_PER_NAME = 5;

export interface Discovery {
  readonly name: string;
  /** Indexes of the events that prove it. */
  readonly witness: readonly number[];
  readonly explanation: string;
  /** With them, the witness begins with what is contradicted and ends with the culprit. */
  readonly facts?: Facts;
  /** Of a cycle: its transactions and what connects them. */
  readonly cycle?: Json;
}

export class Discoveries {
  readonly explained: Discovery[] = [];
  readonly counts = new Map<string, number>();

  /** `explain` is called only if the anomaly is reported. */
  add(name: string, explain: () => Omit<Discovery, "name">): void {
    const count = (this.counts.get(name) ?? 0) + 1;
    this.counts.set(name, count);
    if (count <= EXPLAINED_PER_NAME) this.explained.push({ name, witness: [], ...explained(explain) });
  }
}
