/** Requests on keys, drawn from small pools of edge values so that they meet each other. */
import type { Random } from "../../../core/runtime/random.ts";
import type {
  Bytes,
  Compare,
  DeleteRangeRequest,
  KeyValue,
  LeaseId,
  Permission,
  PutRequest,
  RangeRequest,
  RequestOp,
  Revision,
  TxnRequest,
  WatchCreateRequest,
} from "../client/request.ts";
import { largeValue } from "./large-values.ts";
import { DUPLICATE_KEY, Errors } from "./model/errors.ts";
import { partsOf } from "./model/keys.ts";
import { LEASE_IDS } from "./model/leases.ts";
import { contains, type Interval, isEmpty, type State } from "./model/state.ts";
import { exceedsDefaults, MAX_REQUEST_BYTES, MAX_TXN_OPS, validate } from "./model/validation.ts";
import type { Options } from "./options.ts";

/** Neighbours, prefixes of each other, the smallest key, the greatest bytes, and one that is not UTF-8. */
const KEYS: readonly Bytes[] = ["a", "a", "a\0", "ab", "b", "b", "c", "\0", "\x80\n", "\xff", "\xff\xff"];
const ENDS: readonly Bytes[] = ["\0", "\0", "a", "a\0", "b", "c", "d", "\xff", "\xff\xff\xff"];
const VALUES: readonly Bytes[] = ["", "\0", "\xff\xfe", "v", "10", "9"];

export class KeyDraw {
  readonly #random: Random;
  readonly #options: Options;
  /** What the store is believed to hold. */
  readonly #state: State;
  /** Of the user who sends the request: it stays near their edges. */
  readonly #permissions: readonly Permission[];
  #serial: number;

  /** Values are numbered from `serial` on. */
  constructor(random: Random, options: Options, state: State, user: string, serial: number) {
    this.#random = random;
    this.#options = options;
    this.#state = state;
    this.#permissions = (state.users.get(user)?.roles ?? []).flatMap((role) => state.roles.get(role) ?? []);
    this.#serial = serial;
  }

  get serial(): number {
    return this.#serial;
  }

  /** True with the probability if invalid requests are drawn at all. */
  invalid(probability: number): boolean {
    return this.#options.invalid && this.#random.chance(probability);
  }

  key(): Bytes {
    if (this.invalid(0.01)) return "";
    const permitted = KEYS.filter((key) => this.#permissions.some((permission) => contains(permission, key)));
    return this.#random.pick(permitted.length > 0 && this.#random.chance(0.75) ? permitted : KEYS);
  }

  interval(single = 0.5): Interval {
    const key = this.key();
    if (this.#random.chance(single)) return { key };
    if (this.#permissions.length > 0 && this.#random.chance(0.5)) {
      const [one, other] = [this.#random.pick(this.#permissions), this.#random.pick(this.#permissions)];
      const spanning = { key: one.key, rangeEnd: other.rangeEnd };
      if (!isEmpty(spanning)) return spanning;
    }
    const interval = { key, rangeEnd: this.#random.pick(ENDS) };
    return !isEmpty(interval) || this.invalid(0.15)
      ? interval
      : { key: this.#random.pick(["\0", key]), rangeEnd: "\0" };
  }

  value(): Bytes {
    const { largeBytes } = this.#options;
    if (largeBytes > 0 && this.#random.chance(0.02)) return largeValue(this.#serial++, largeBytes);
    return this.#random.chance(0.2) ? this.#random.pick(VALUES) : `v${this.#serial++}`;
  }

  /** Mostly one that exists. */
  lease(): LeaseId {
    const granted = [...this.#state.leases.keys()];
    return this.#random.pick(granted.length > 0 && this.#random.chance(0.8) ? granted : LEASE_IDS);
  }

  /** At and next to the revisions where something changes. */
  revision(): Revision {
    const { head, compacted } = this.#state;
    const known = this.#known();
    const near = this.#random.pick([
      head.revision,
      compacted,
      known.modRevision,
      known.createRevision,
      this.#lastDelete(),
    ]);
    if (this.#random.chance(0.7)) return Math.max(0, near + this.#random.pick([-1, 0, 0, 1]));
    if (this.invalid(0.1)) return this.#random.pick([-1, -2, Number.MAX_SAFE_INTEGER]);
    return this.#random.between(
      Math.max(1, compacted, head.revision - 50),
      Math.max(compacted, head.revision),
    );
  }

  range(): RangeRequest {
    const random = this.#random;
    const sortOrder = random.pick(["none", "none", "ascend", "descend"] as const);
    const sortTarget = random.pick(["key", "key", "version", "create", "mod", "value"] as const);
    // Options that are each rare would hardly ever meet, so some requests have many.
    const dense = random.chance(0.3);
    const filtered = (): boolean => random.chance(dense ? 0.3 : 0.05);
    // Without an order, etcd applies the limit before it sorts; its documentation does not say what is right.
    const limited = random.chance(dense ? 0.8 : 0.25) && (sortOrder !== "none" || sortTarget === "key");
    return {
      kind: "range",
      ...this.interval(dense ? 0.05 : 0.4),
      ...(sortOrder !== "none" && { sortOrder }),
      ...(sortTarget !== "key" && { sortTarget }),
      ...(limited && {
        limit: random.pick([1, 1, 2, 3, this.#state.head.kvs.length, -1, Number.MAX_SAFE_INTEGER]),
      }),
      ...(random.chance(0.3) && { revision: this.revision() }),
      ...(random.chance(0.15) && { serializable: true }),
      ...(random.chance(0.15) && { keysOnly: true }),
      ...(random.chance(0.1) && { countOnly: true }),
      ...(filtered() && { minModRevision: this.revision() }),
      ...(filtered() && { maxModRevision: this.revision() }),
      ...(filtered() && { minCreateRevision: this.revision() }),
      ...(filtered() && { maxCreateRevision: this.revision() }),
    };
  }

  put(): PutRequest {
    const random = this.#random;
    const ignoreValue = random.chance(0.1);
    const ignoreLease = random.chance(0.1);
    const leased = this.#options.leases && (ignoreLease ? this.invalid(0.1) : random.chance(0.35));
    return {
      kind: "put",
      key: this.key(),
      value: ignoreValue && !this.invalid(0.1) ? "" : this.value(),
      ...(leased && { lease: this.lease() }),
      ...(random.chance(0.3) && { prevKv: true }),
      ...(ignoreValue && { ignoreValue }),
      ...(ignoreLease && { ignoreLease }),
    };
  }

  delete(): DeleteRangeRequest {
    return {
      kind: "delete-range",
      ...this.interval(0.75),
      ...(this.#random.chance(0.4) && { prevKv: true }),
    };
  }

  txn(): TxnRequest {
    const straddling = this.#options.txnRevisions
      ? this.#straddling(this.#random.fork("straddling"))
      : undefined;
    if (straddling !== undefined) return straddling;
    const readOnly = this.#random.chance(0.2);
    for (;;) {
      const txn = this.#txn(this.#options.nested ? 2 : 0, readOnly);
      const errors = new Errors();
      validate(txn, errors);
      const valid = errors.required.length === 0 && !errors.has(DUPLICATE_KEY) && !exceedsDefaults(txn);
      if (!valid && !this.invalid(0.25)) continue;
      // Few of them: in most releases of etcd, one that is refused forks the replicas.
      const readsOld = partsOf(txn).some((op) => op.kind === "range" && (op.revision ?? 0) !== 0);
      if (readOnly || !readsOld || (this.#options.txnRevisions && this.#random.chance(0.15))) return txn;
    }
  }

  /** At a limit of the server, or just beyond. */
  oversized(): RequestOp {
    const random = this.#random;
    if (this.#options.largeBytes > 0 && random.chance(0.1))
      return { kind: "put", key: "a", value: largeValue(this.#serial++, MAX_REQUEST_BYTES + 1) };
    const count = MAX_TXN_OPS + random.between(0, 1);
    const reads = (length: number): RequestOp[] =>
      Array.from({ length }, () => ({ kind: "range", key: "z" }));
    const empty: TxnRequest = { kind: "txn", compare: [], success: reads(1), failure: [] };
    const comparison: Compare = { key: "z", target: "version", result: "equal", operand: 0 };
    return random.pick<RequestOp>([
      { ...empty, success: reads(count) },
      { ...empty, failure: reads(count) },
      { ...empty, compare: Array.from({ length: count }, () => comparison) },
      ...(this.#options.nested ? [{ ...empty, success: [{ ...empty, success: reads(count - 1) }] }] : []),
    ]);
  }

  /** For one stream. At times two have the same id. */
  watches(): WatchCreateRequest[] {
    const watches = [
      ...Array.from({ length: this.#random.between(1, 3) }, () => this.#watch()),
      // Watches have a check of permissions of their own, so some begin at a permission and reach beyond it.
      ...this.#permissions
        .slice(-2)
        .map(({ key }) => ({ ...this.#watch(), key, rangeEnd: this.#random.pick(["\0", `${key}\xff`]) })),
    ];
    if (!this.invalid(0.15)) return watches;
    const { watchId = 0 } = this.#random.pick(watches);
    return [...watches, { ...this.#watch(), watchId }];
  }

  /** Now and then, a read that the user may not make with a write that it may: all nodes have to deny the two. */
  #straddling(random: Random): TxnRequest | undefined {
    const permits = (key: Bytes, access: Permission["type"]): boolean =>
      this.#permissions.some(
        (permission) => [access, "readwrite"].includes(permission.type) && contains(permission, key),
      );
    const forbidden = KEYS.filter((key) => !permits(key, "read"));
    const writable = KEYS.filter((key) => permits(key, "write"));
    if (forbidden.length === 0 || writable.length === 0 || !random.chance(0.2)) return undefined;
    const read = { kind: "range", key: random.pick(forbidden) } as const;
    const write = { kind: "put", key: random.pick(writable), value: `v${this.#serial++}` } as const;
    return { kind: "txn", compare: [], success: [read, write], failure: [] };
  }

  #watch(): WatchCreateRequest {
    const random = this.#random;
    const filters = random.pick([[], [], [], ["no-put"], ["no-delete"], ["no-put", "no-delete"]] as const);
    const start = this.invalid(0.05) ? -1 : random.chance(0.25) ? this.#state.compacted : this.revision();
    return {
      ...this.interval(0.3),
      ...(random.chance(0.3) && {
        key: random.pick(["", "\0"]),
        rangeEnd: random.pick(["", "\0", "\0", "\0"]),
      }),
      watchId: this.#serial++,
      ...(random.chance(0.6) && { startRevision: start }),
      ...(filters.length > 0 && { filters }),
      ...(random.chance(0.5) && { prevKv: true }),
      ...(random.chance(0.3) && { progressNotify: true }),
      ...(random.chance(0.3) && { fragment: true }),
    };
  }

  #txn(depth: number, readOnly: boolean): TxnRequest {
    const random = this.#random;
    const some = <T>(most: number, draw: () => T): T[] =>
      Array.from({ length: random.between(0, most) }, draw);
    const op = (): RequestOp => {
      if (depth > 0 && random.chance(0.2)) return this.#txn(depth - 1, readOnly);
      if (readOnly || random.chance(0.35)) return this.range();
      return random.chance(0.7) ? this.put() : this.delete();
    };
    // With one part only, a transaction is refused for that part or not at all.
    if (random.chance(0.4)) {
      const empty: TxnRequest = { kind: "txn", compare: [], success: [], failure: [] };
      const only = depth > 0 && random.chance(0.4) ? this.#txn(depth - 1, readOnly) : op();
      const draw = random.below(10);
      if (draw < 2) return { ...empty, compare: [this.#compare()] };
      return draw < 4 ? { ...empty, failure: [only] } : { ...empty, success: [only] };
    }
    return {
      kind: "txn",
      compare: some(2, () => this.#compare()),
      success: some(3, op),
      failure: some(2, op),
    };
  }

  /** Against what some key holds, or nearly. */
  #compare(): Compare {
    const random = this.#random;
    const known = this.#known();
    const interval = random.chance(0.5) ? { key: known.key } : this.interval();
    const result = random.pick(["equal", "not-equal", "greater", "less"] as const);
    const off = random.pick([0, 0, 1, -1]);
    // A large operand would count towards the size of the request.
    const value = off === 0 && !known.value.includes("#") ? known.value : random.pick(VALUES);
    return random.pick<Compare>([
      { ...interval, result, target: "version", operand: known.version + off },
      { ...interval, result, target: "create", operand: known.createRevision + off },
      { ...interval, result, target: "mod", operand: known.modRevision + off },
      { ...interval, result, target: "value", operand: value },
      { ...interval, result, target: "lease", operand: off === 0 ? known.lease : this.lease() },
    ]);
  }

  /** The newest revision that deleted a key, as far as the guess of the state goes back. */
  #lastDelete(): Revision {
    let commit = this.#state.head;
    while (commit.previous !== undefined && commit.events.every(({ type }) => type === "put"))
      commit = commit.previous;
    return commit.revision;
  }

  /** A key of the store, or one that is missing. */
  #known(): KeyValue {
    const missing = {
      key: this.#random.pick(KEYS),
      value: "",
      lease: "0",
      version: 0,
      createRevision: 0,
      modRevision: 0,
    };
    return this.#random.pick([missing, ...this.#state.head.kvs]);
  }
}
