/** The acknowledged operations of a history that name a revision: so many that none is kept as an object. */
import type { Columns } from "../../core/history/columns.ts";
import { operationAt } from "../../core/history/operation.ts";
import type { EtcdRecord } from "./signature.ts";

/** What a reply does: surely make its revision, show the state at it, or neither; a revocation may have made it. */
export type Role = "writes" | "observes" | "neither";

const ROLES: readonly Role[] = ["writes", "observes", "neither"];

export class Reply {
  /** The revision that it names. */
  readonly revision: number;
  readonly role: Role;
  readonly #columns: Columns;
  /** In the columns of the history. */
  readonly row: number;

  constructor(revision: number, role: Role, columns: Columns, row: number) {
    this.revision = revision;
    this.role = role;
    this.#columns = columns;
    this.row = row;
  }

  get invokeIndex(): number {
    return this.#columns.invokeIndex[this.row] as number;
  }

  get completeIndex(): number {
    return this.#columns.completeIndex[this.row] as number;
  }

  /** Made again each time. */
  get record(): Exclude<EtcdRecord & { readonly type: "ok" }, { readonly f: "compact" | "watch" }> {
    return operationAt(this.#columns, this.row) as never;
  }
}

export class Replies implements Iterable<Reply> {
  readonly #columns: Columns;
  readonly #rows: Int32Array;
  readonly #revisions: Float64Array;
  readonly #roles: Uint8Array;
  #length = 0;

  /** Has room for so many replies. */
  constructor(columns: Columns, capacity: number) {
    this.#columns = columns;
    this.#rows = new Int32Array(capacity);
    this.#revisions = new Float64Array(capacity);
    this.#roles = new Uint8Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  push(row: number, revision: number, role: Role): void {
    this.#rows[this.#length] = row;
    this.#revisions[this.#length] = revision;
    this.#roles[this.#length++] = ROLES.indexOf(role);
  }

  at(i: number): Reply {
    const role = ROLES[this.#roles[i] as number] as Role;
    return new Reply(this.#revisions[i] as number, role, this.#columns, this.#rows[i] as number);
  }

  *[Symbol.iterator](): Generator<Reply, void> {
    for (let i = 0; i < this.#length; i++) yield this.at(i);
  }
}
