/**
 * A registry of services: instances that keep an entry alive by a lease, and clients that discover them.
 *
 * Every entry is made once and is gone once, so each list, and each change that a follower received, is a claim that
 * an entry is there, or is gone, at a revision of the store. The checks:
 *  - that the claims agree: all clients see the same at one revision, and an entry that is gone stays gone;
 *  - that no entry vanishes while its lease is sure to live and no client requested its end (checkers/coordination/lease-lifetime.ts);
 *  - that none lingers: not at the revision at which its end was acknowledged, and not long after its ttl (expiry.ts);
 *  - that a follower receives every change up to its last one. What a follower has not received is no claim about the store.
 * O(n log n) in the size of the responses.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { Expiry, type LeaseLife, longestExtension, withExpirySeen } from "./expiry.ts";
import { type Act, begin, firstHeardOf, lifeLeft, renew, seconds, type Tenure } from "./lease-lifetime.ts";
import { reportRepeated } from "./repeated-events.ts";
import { checkRevisionOrder, firstToReach, type Stamp } from "./revision-order.ts";

const SECOND = 1_000_000_000;

/** An entry came or went. */
export type EntryChange = { readonly revision: number; readonly id: number; readonly present: boolean };

/** An instance that outlives an unknown outcome goes on as another process, so it names its entry. */
type Named = { readonly id: number } | null;

export type RegistrySignature = {
  /** Every id is used once; `ttl` in seconds, asked for and granted. `term` is that of the leader. */
  register: {
    in: { readonly id: number; readonly ttl: number };
    out: { readonly revision: number; readonly ttl: number; readonly term: number };
  };
  /** Of the named entry, or else of the entry that the process made last. `ttl` 0: its lease is gone. */
  keepalive: { in: Named; out: { readonly ttl: number } };
  /** The entry is gone at `revision`. */
  deregister: { in: Named; out: { readonly revision: number } };
  /**
   * All entries, linearizable. `settled`: the cluster had no faults for the longest ttl and the slack, so that every
   * entry that was not renewed must be gone.
   */
  list: {
    in: { readonly settled: boolean };
    out: { readonly revision: number; readonly term: number; readonly ids: readonly number[] };
  };
  /** Lists the entries at `revision`, then follows the changes with a watch; `reached` is the last one's revision. */
  follow: {
    in: { readonly lifetime: Nanos };
    out: {
      readonly revision: number;
      readonly ids: readonly number[];
      readonly changes: readonly EntryChange[];
      readonly reached: number;
    };
  };
};

export interface RegistryOptions {
  /** The revision of the empty store. It is not known for the history of another tool. */
  readonly firstRevision?: number;
  /** How much earlier than guaranteed a lease may expire: for servers whose clocks run fast. */
  readonly clockSlack: Nanos;
  /** How much later than its ttl an entry must have gone. Elections start leases afresh. */
  readonly expirySlack: Nanos;
}

type Register = OperationOf<RegistrySignature, "register">;
type Look = OperationOf<RegistrySignature, "list" | "follow"> & { readonly type: "ok" };
type Follow = Look & { readonly f: "follow" };

interface Claim {
  readonly revision: number;
  readonly by: Act;
}

interface Entry {
  readonly id: number;
  readonly register: Register;
  /** Undefined if it is not known whether it was made. */
  readonly tenure: Tenure | undefined;
  readonly ttl: number;
  readonly renewals: LeaseLife["renewals"][number][];
  deregistered: (OperationOf<RegistrySignature, "deregister"> & { readonly type: "ok" }) | undefined;
  /** The greatest revision at which it is claimed to be there, the least at which it is claimed to be gone. */
  there: Claim | undefined;
  gone: Claim | undefined;
  /** The first operation that found the entry gone. */
  missed: Look | undefined;
}

/** The entries that a read has listed at one revision. */
interface Holding {
  readonly revision: number;
  readonly ids: ReadonlySet<number>;
  readonly by: Look;
}

export function registryChecker(options: RegistryOptions): Checker<RegistrySignature> {
  return {
    name: "registry",
    check: (history: History<RegistrySignature>) => new RegistryCheck(history, options).verdict(),
  };
}

function stampsOf({ client }: History<RegistrySignature>): Stamp[] {
  return client.flatMap((by): Stamp | [] => {
    if (by.type !== "ok") return [];
    if (by.f === "follow")
      return { by, revision: by.output.revision, reached: by.output.reached, isWrite: false };
    const hasRevision = by.f === "register" || by.f === "deregister" || by.f === "list";
    return hasRevision ? { by, revision: by.output.revision, isWrite: by.f === "register" } : [];
  });
}

class RegistryCheck {
  readonly #options: RegistryOptions;
  readonly #findings = new Findings();
  readonly #entries = new Map<number, Entry>();
  readonly #holdings: Holding[] = [];
  readonly #expiry: Expiry;
  #vanished = 0;

  constructor(history: History<RegistrySignature>, options: RegistryOptions) {
    this.#options = options;
    this.#collectEntries(history);
    for (const f of ["list", "follow"] as const)
      for (const look of history.byFunction(f)) if (look.type === "ok") this.#collectClaims(look);
    this.#claimAbsences();
    for (const entry of this.#entries.values()) this.#checkEntry(entry);
    this.#expiry = this.#checkExpiry(history);
    const stamps = stampsOf(history);
    if (this.#findings.none) checkRevisionOrder(stamps, this.#findings, options.firstRevision);
    if (!this.#findings.none) return;
    // An entry that is gone at a revision was gone when the first response named that revision.
    const firstAt = firstToReach(stamps);
    for (const entry of this.#entries.values())
      if (entry.gone !== undefined)
        this.#checkLife(
          entry,
          firstAt(entry.gone.revision),
          `saw the store reach revision ${entry.gone.revision}, at which it was gone`,
        );
    if (this.#findings.none)
      this.#checkFollowers(history.byFunction("follow").filter((each) => each.type === "ok"));
  }

  verdict() {
    const blind = this.#holdings.length === 0 ? "no client read the registry" : undefined;
    const verdict = this.#findings.verdict("registry", this.#entries.size, "entries", {
      doubt: blind,
      evidence: { entries: this.#entries.size, looks: this.#holdings.length, seenToEnd: this.#vanished },
    });
    return withExpirySeen(this.#expiry.addedTo(verdict), this.#expiry.hasFoundGone, {
      why: "no client saw an entry go that was not deregistered",
      remedy: "Raise --duration, or let a script wait until an entry has expired.",
    });
  }

  #collectEntries(history: History<RegistrySignature>): void {
    const { clockSlack } = this.#options;
    const current = new Map<Process, Entry>();
    for (const operation of history.client) {
      const { process, f } = operation;
      if (f === "register") {
        const { id, ttl: asked } = operation.input;
        const { revision: token, ttl } = operation.output ?? { revision: 0, ttl: asked };
        const made = operation.type === "ok";
        const tenure = made ? begin(operation, { token, ttl, renewed: 0 }, clockSlack) : undefined;
        const entry: Entry = {
          id,
          register: operation,
          tenure,
          ttl,
          renewals: [operation],
          deregistered: undefined,
          there: made ? { revision: token, by: operation } : undefined,
          gone: undefined,
          missed: undefined,
        };
        this.#entries.set(id, entry);
        current.set(process, entry);
        continue;
      }
      const named = f === "keepalive" || f === "deregister" ? operation.input?.id : undefined;
      const entry = named === undefined ? current.get(process) : this.#entries.get(named);
      if (entry?.tenure === undefined || operation.type === "fail") continue;
      if (f === "keepalive") {
        entry.renewals.push(operation);
        if (operation.type === "ok") renew(entry.tenure, operation, operation.output.ttl, clockSlack);
      } else if (f === "deregister") {
        entry.tenure.endAsked = Math.min(entry.tenure.endAsked, operation.invokeIndex);
        if (operation.type === "ok") entry.deregistered = operation;
      }
    }
  }

  #collectClaims(by: Look): void {
    const { revision } = by.output;
    const ids = new Set(by.output.ids);
    if (ids.size < by.output.ids.length) this.#reportDuplicate(by);
    this.#holdings.push({ revision, ids, by });
    for (const id of ids) this.#claimThere(id, revision, by);
    if (by.f === "list") return;
    let last = revision;
    const heard = new Set<string>();
    for (const { id, present, revision: at } of by.output.changes) {
      if (heard.has(`${at} ${id}`)) reportRepeated(by, at, this.#findings);
      else if (at < last || at === revision) this.#reportDisorder(by, at, last);
      heard.add(`${at} ${id}`);
      const isRepeated = at === last;
      last = at;
      if (present) {
        if (at > (this.#entries.get(id)?.tenure?.token ?? at)) this.#reportPhantom(by, id, at);
        this.#claimThere(id, at, by);
      } else {
        if (!isRepeated) this.#claimThere(id, at - 1, by);
        this.#claimGone(id, at, by);
      }
    }
  }

  /** Once all claims agree, they are the truth about the store. A follower that lacks one of its changes has lost an event. */
  #checkFollowers(follows: readonly Follow[]): void {
    const made = [...this.#entries.values()]
      .flatMap(({ id, tenure, register }) => (tenure ? { id, revision: tenure.token, by: register } : []))
      .sort((a, b) => a.revision - b.revision);
    for (const follow of follows) {
      const { revision, ids, changes, reached } = follow.output;
      const held = new Set([...ids, ...changes.flatMap(({ id, present }) => (present ? id : []))]);
      const upTo = (last: number): number => lowerBound(made, (each) => each.revision <= last);
      for (const each of made.slice(upTo(revision), upTo(reached)))
        if (!held.has(each.id)) this.#reportMissed(follow, each.id, "put", each);
      for (const { id, present, revision: at } of changes) {
        const isUnannounced = !present && !held.delete(id) && this.#entries.get(id)?.tenure === undefined;
        if (isUnannounced) this.#reportMissed(follow, id, "put", { revision: at - 1, by: follow });
      }
      for (const id of held) {
        const { gone, deregistered: by } = this.#entries.get(id) as Entry;
        const ends = [gone, by && { revision: by.output.revision, by }];
        const end = ends.find((each) => each !== undefined && each.revision <= reached);
        if (end !== undefined) this.#reportMissed(follow, id, "delete", end);
      }
    }
  }

  /** `proof` shows that the change had happened by its revision. */
  #reportMissed(follow: Follow, id: number, change: "put" | "delete", proof: Claim): void {
    const { revision, reached } = follow.output;
    this.#findings.add(
      "missed event",
      "watch: reliable",
      [proof.by.completeIndex, follow.completeIndex],
      () =>
        `${who(follow)} followed the registry from revision ${revision} to revision ${reached}, and never received the ${change} of instance ${id}. For ${who(proof.by)}, that instance was ${change === "put" ? "there" : "gone"} at revision ${proof.revision}.`,
      { instance: id, change, upTo: reached },
    );
  }

  #reportPhantom(by: Look, id: number, revision: number): void {
    const { register, tenure } = this.#entries.get(id) as Entry;
    this.#findings.add(
      "phantom event",
      "registry: all see the same",
      [register.completeIndex, by.completeIndex],
      () =>
        `${who(by)} received a put of instance ${id} at revision ${revision}, but that instance was registered only at revision ${tenure?.token}.`,
      { key: `instance ${id}`, revision },
    );
  }

  #reportDuplicate(by: Look): void {
    const id = by.output.ids.toSorted((a, b) => a - b).find((each, i, ids) => each === ids[i + 1]);
    this.#findings.add(
      "wrong answer",
      "registry: all see the same",
      [by.completeIndex],
      () => `The list that ${who(by)} received names instance ${id} twice.`,
      { instance: id, revision: by.output.revision },
    );
  }

  #reportDisorder(by: Look, revision: number, earlierRevision: number): void {
    this.#findings.add(
      "event out of order",
      "registry: all see the same",
      [by.completeIndex],
      () =>
        `${who(by)} had followed the registry to revision ${earlierRevision}, and then received a change of revision ${revision}.`,
      { revision, earlierRevision },
    );
  }

  #claimThere(id: number, revision: number, by: Look): void {
    const entry = this.#entries.get(id);
    const asked = entry !== undefined && entry.register.invokeIndex < by.completeIndex;
    if (!asked || entry.register.type === "fail") {
      this.#findings.add(
        "entry from nowhere",
        "registry: entries are registered",
        [by.completeIndex],
        () => {
          const why = asked
            ? `whose registration had failed (${entry.register.error})`
            : "which no client had registered";
          return `${who(by)} found instance ${id} at revision ${revision}, ${why}.`;
        },
        { instance: id },
      );
      return;
    }
    const made = entry.tenure?.token ?? 0;
    if (revision < made)
      this.#findings.add(
        "entry from nowhere",
        "registry: entries are registered",
        [entry.register.completeIndex, by.completeIndex],
        () =>
          `${who(by)} found instance ${id} at revision ${revision}, but it was registered at revision ${made}.`,
        { instance: id },
      );
    if (entry.there === undefined || revision > entry.there.revision) entry.there = { revision, by };
  }

  #claimGone(id: number, revision: number, by: Look): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    if (entry.gone === undefined || revision < entry.gone.revision) entry.gone = { revision, by };
    if (entry.missed === undefined || by.completeTime < entry.missed.completeTime) entry.missed = by;
  }

  /**
   * Entries that a holding lacks although they had been registered. Holdings are taken by revision: the first that
   * lacks an entry tells all that later ones could; but who learnt first is not always who looked at the least
   * revision, so each holding asks for the entries of which it is the first to tell.
   */
  #claimAbsences(): void {
    const registered = [...this.#entries.values()].filter(({ tenure }) => tenure !== undefined);
    const token = ({ tenure }: Entry) => (tenure as Tenure).token;
    registered.sort((a, b) => token(a) - token(b));
    for (const order of [
      (a: Holding, b: Holding) => a.revision - b.revision,
      (a: Holding, b: Holding) => a.by.completeTime - b.by.completeTime,
    ]) {
      let open: Entry[] = [];
      let admitted = 0;
      for (const { revision, ids, by } of [...this.#holdings].sort(order)) {
        while (admitted < registered.length && token(registered[admitted] as Entry) <= revision)
          open.push(registered[admitted++] as Entry);
        const next: Entry[] = [];
        for (const entry of open)
          if (token(entry) > revision || ids.has(entry.id)) next.push(entry);
          else this.#claimGone(entry.id, revision, by);
        open = next;
      }
    }
  }

  #checkEntry(entry: Entry): void {
    const { id, there, gone, missed, deregistered } = entry;
    if (gone !== undefined) this.#vanished++;
    if (there !== undefined && gone !== undefined && there.revision >= gone.revision)
      this.#findings.add(
        "diverging views",
        "registry: all see the same",
        [gone.by.completeIndex, there.by.completeIndex],
        () =>
          `For ${who(gone.by)} instance ${id} was gone at revision ${gone.revision}, but ${who(there.by)} saw it at revision ${there.revision}.`,
        { instance: id, revision: there.revision },
      );
    if (there !== undefined && deregistered !== undefined && there.revision >= deregistered.output.revision)
      this.#findings.add(
        "lingering entry",
        "registry: what ended is gone",
        [deregistered.completeIndex, there.by.completeIndex],
        () => {
          const { revision } = deregistered.output;
          if (there.by === entry.register)
            return `${who(deregistered)} deregistered instance ${id} and returned revision ${revision}, but it had been registered at revision ${there.revision}: its key was not deleted, or the revision would have grown.`;
          return `${who(deregistered)} had deregistered instance ${id} at revision ${revision}, but ${who(there.by)} still saw it at revision ${there.revision}.`;
        },
        { instance: id, revision: there.revision },
      );
    this.#checkLife(entry, missed, "found it gone");
  }

  /** The entry was gone by the completion of `missed`. */
  #checkLife({ id, tenure }: Entry, missed: Act | undefined, how: string): void {
    if (missed === undefined || tenure === undefined || tenure.endAsked < missed.completeIndex) return;
    if (tenure.guaranteedUntil <= missed.completeTime) return;
    const { renewal, phrase, facts } = lifeLeft(tenure, missed);
    this.#findings.add(
      "vanished entry",
      "registry: entries stay while their lease lives",
      [tenure.begun.completeIndex, ...renewal, missed.completeIndex],
      () =>
        `Instance ${id} of ${who(tenure.begun)} had ${phrase}, and no client had requested its end, but ${who(missed)} ${how}.`,
      { instance: id, ...facts },
    );
  }

  /** Entries that are not renewed must disappear soon. A new leader restarts all leases. */
  #checkExpiry(history: History<RegistrySignature>): Expiry {
    const { expirySlack } = this.#options;
    const done = history.client.filter((each) => each.type === "ok");
    const writes = done.filter(({ f }) => f === "register" || f === "deregister");
    const stamped = done.filter((each) => each.f === "register" || each.f === "list");
    const lists = stamped.filter(({ f }) => f === "list");
    const [began, expiry] = [
      firstHeardOf(stamped),
      new Expiry(history, expirySlack, { writes, stamped, lists }),
    ];
    const extension = longestExtension(
      history.byFunction("register").flatMap(({ output }) => output?.ttl ?? []),
    );
    for (const list of stamped) {
      if (list.f !== "list" || (!list.input.settled && expiry.isStale(list))) continue;
      for (const id of list.output.ids) {
        const entry = this.#entries.get(id);
        if (entry === undefined) continue;
        const [{ renewals }, ttl] = [entry, entry.ttl * SECOND];
        expiry.foundAlive({ ttl, renewals }, list);
        const since = Math.max(
          renewals.at(-1)?.completeTime ?? 0,
          (began.get(list.output.term) as Nanos) + extension,
        );
        const over = list.input.settled
          ? list.invokeTime - (since + ttl + expirySlack)
          : expiry.overdue({ ttl, renewals }, list);
        if (over <= 0) continue;
        this.#findings.add(
          "lingering entry",
          "registry: what ended is gone",
          [entry.register.completeIndex, list.completeIndex],
          () =>
            `Instance ${id} of ${who(entry.register)} (ttl ${entry.ttl} s) should have been gone for ${seconds(over)}, with all slack, when ${who(list)} still found it.`,
          { instance: id, elapsedNs: over },
        );
      }
    }
    for (const { ttl, renewals, missed, tenure } of this.#entries.values())
      if (missed && tenure && tenure.endAsked > missed.completeIndex)
        expiry.foundGone({ ttl: ttl * SECOND, renewals }, missed);
    return expiry;
  }
}
