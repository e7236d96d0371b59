/** Hangs a journal on every node of a simulated cluster, checks each record at once, and tells the other observers. */

import type { SimulatedDisk } from "../../../cluster/simulator/files/disk.ts";
import type { Verdict } from "../../../core/checker.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { RaftCheck } from "../../../protocols/raft/journal/check.ts";
import { Violation } from "../../../protocols/raft/journal/violation.ts";
import type { StateDigests } from "../kv/store.ts";
import type { Append } from "../node/batch.ts";
import type { Hashed, NodeObserver } from "../node/observer.ts";
import type { Index, MemberId, RaftCore } from "../raft/message.ts";
import type { SiteWatch } from "./coverage.ts";
import type { GroundTruth } from "./ground-truth.ts";
import { Journal, type JournalOptions } from "./journal.ts";
import { KeyChronicle } from "./key-events.ts";
import { LogChronicle } from "./log-events.ts";
import type { Chronicle } from "./node-events.ts";
import type { RoundTrips } from "./round-trip.ts";

/** How many entries members may be apart while their difference can still be described. */
const REMEMBERED = 4_096;

/** In words. */
const PARTS: { readonly [part in keyof StateDigests]: string } = {
  keys: "keys or values",
  leases: "leases",
  alarms: "alarms",
  users: "users and permissions",
};

/** The newest process of a member. */
interface Process {
  readonly journal: Journal;
  core: RaftCore | undefined;
  /** How many bytes of its files have become durable; kept for the chronicle only. */
  readonly durable: Map<string, number>;
  readonly synced: ((append: Append) => void) | undefined;
}

export class InvariantWatch {
  readonly check: RaftCheck;
  readonly #journals: JournalOptions;
  readonly #sites: SiteWatch;
  readonly #truth: GroundTruth;
  readonly #chronicle: Chronicle | undefined;
  readonly #roundTrips: RoundTrips | undefined;
  readonly #logs: LogChronicle | undefined;
  readonly #keys: KeyChronicle | undefined;
  readonly #processes = new Map<MemberId, Process>();
  /** Of the states after the latest entries, each by the first member that had it; by index, going round. */
  readonly #digests: { readonly index: Index; readonly digests: StateDigests }[] = [];
  /** The parts of the state in which two members were seen to differ. */
  #differing: readonly string[] = [];
  /** Whom a leader counted when it committed without a quorum, as a clause. */
  #counted = "";

  constructor(
    maxInflight: number,
    now: () => Nanos,
    sites: SiteWatch,
    truth: GroundTruth,
    chronicle?: Chronicle,
    roundTrips?: RoundTrips,
  ) {
    const check = new RaftCheck(true, now, (violation) => this.#noteCounted(violation));
    this.check = check;
    this.#journals = { maxInflight, batches: 0, write: (member, record, n) => check.add(member, record, n) };
    this.#roundTrips = roundTrips;
    this.#sites = sites;
    this.#truth = truth;
    this.#chronicle = chronicle;
    this.#keys = chronicle && new KeyChronicle((node, kind, detail) => chronicle.note(node, kind, detail));
    this.#logs =
      chronicle &&
      new LogChronicle({
        report: (node, kind, detail) => chronicle.note(node, kind, detail),
        nameOf: check.nameOf,
        askerOf: (entry) => truth.askerOf(entry),
      });
  }

  /** What `member`, running at `node`, is to call. A new one for every incarnation. */
  observer(member: MemberId, node: NodeId): NodeObserver {
    const { check } = this;
    const sites = this.#sites;
    const truth = this.#truth;
    const chronicle = this.#chronicle;
    const journal = new Journal(member, this.#journals);
    const synced =
      chronicle &&
      ((append: Append): void => {
        chronicle.synced(node, append);
        this.#logs?.synced(node, append.entries);
      });
    const own: Process = { journal, core: undefined, durable: new Map(), synced };
    check.place(member, node);
    if (this.#processes.get(member)?.journal.isWriting) sites.reach("killed-before-sync");
    this.#processes.set(member, own);
    let installed: { readonly index: Index; readonly state: Hashed } | undefined;
    return {
      started: (begun) => {
        own.core = begun.core;
        sites.started(member, node, begun);
        chronicle?.recovered(node, begun);
        this.#keys?.loaded(node, begun.state);
        this.#logs?.recovered(node, begun.core, begun.storage);
        const wasSound = check.violation === undefined;
        journal.started(begun);
        if (wasSound) this.#compare(begun.applied, begun.state);
      },
      ready: (batch) => {
        const { core } = own;
        // Only after a snapshot was restored does the core go by its members.
        if (installed !== undefined && core !== undefined) {
          chronicle?.installed(
            node,
            member,
            { ...installed, configuration: core.configuration },
            check.nameOf,
          );
          installed = undefined;
        }
        if (core !== undefined) this.#logs?.ready(node, core, batch);
        chronicle?.readsAllowed(node, batch);
        journal.ready(batch);
      },
      commitAdvanced: () => journal.commitAdvanced(),
      written: (append, path, end) => {
        journal.written(append, path, end);
        chronicle?.written(node, member, append, own.durable.get(path) === end);
      },
      received: (message) => journal.received(message),
      sent: (message) => {
        sites.sent(node, message);
        chronicle?.sent(node, message, check.nameOf);
        journal.sent(message);
      },
      proposed: (command, data) => truth.proposed(command, data),
      commandApplied: (entry, command, applied) => {
        sites.commandApplied(command, applied);
        this.#keys?.applied(node, applied);
        truth.commandApplied(entry, command, applied);
      },
      applied: (entry, state) => {
        const hash = state.hash();
        truth.applied(node, entry, hash);
        if (check.violation !== undefined) return;
        journal.applied(entry, state, hash);
        this.#compare(entry.index, state);
        const failure = this.#roundTrips?.check(entry.index, state);
        if (failure === undefined) return;
        const explanation = `a snapshot of ${node}'s state at index ${entry.index} cannot be restored (${failure})`;
        check.fail(new Violation("equal-state", member, entry.term, entry.index, explanation));
      },
      restored: (index, state) => {
        if (chronicle !== undefined) installed = { index, state };
        this.#keys?.loaded(node, state);
        if (check.violation !== undefined) return;
        journal.restored(index, state);
        this.#compare(index, state);
      },
      configurationApplied: (index, configuration) => {
        sites.configurationApplied(configuration);
        journal.configurationApplied(index, configuration);
      },
      readRequested: (context, again) => journal.readRequested(context, again),
      acknowledged: (index, term) => journal.acknowledged(index, term),
    };
  }

  /** Believes the disk, not the node, as to what is durable. */
  watchDisk(disk: Pick<SimulatedDisk, "onDurable">, member: () => MemberId): void {
    disk.onDurable((path, _from, to) => {
      const own = this.#processes.get(member());
      if (this.#chronicle !== undefined) own?.durable.set(path, to);
      own?.journal.durable(path, to, own.synced);
    });
  }

  /** The member and its disk are gone on purpose. */
  wiped(member: MemberId): void {
    this.#processes.delete(member);
    this.check.wiped(member);
  }

  verdict(): Verdict {
    const parts = this.#differing;
    if (parts.length === 0) return this.check.verdict({ explanation: this.#counted });
    return this.check.verdict({
      explanation: `; the difference is in the ${parts.join(" and ")}`,
      facts: { parts },
    });
  }

  #noteCounted({ invariant, member, index }: Violation): void {
    const core = this.#processes.get(Number(member))?.core;
    if (invariant !== "commit-durable" || core?.role !== "leader") return;
    const counted = core.status().progress.filter(({ match }) => match >= index);
    const names = counted.map((each) => (each.member === member ? "itself" : this.check.nameOf(each.member)));
    this.#counted = `; it counts ${names.join(" and ") || "nobody"} as having it`;
  }

  /** After the record of a state. If that has broken a rule, this finds out where the state differs. */
  #compare(index: Index, state: Hashed): void {
    const first = this.#digests[index % REMEMBERED];
    if (first === undefined || first.index < index)
      this.#digests[index % REMEMBERED] = { index, digests: state.digests() };
    else if (first.index === index && this.check.violation !== undefined) {
      const digests = state.digests();
      this.#differing = (Object.keys(PARTS) as (keyof StateDigests)[])
        .filter((part) => digests[part] !== first.digests[part])
        .map((part) => PARTS[part]);
    }
  }
}
