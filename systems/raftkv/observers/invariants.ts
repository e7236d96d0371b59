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
import { LogChronicle, type Surroundings } from "./log-events.ts";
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
  readonly synced: ((append: Append) => void) | undefined;
}

export class InvariantWatch {
  readonly check: RaftCheck;
  readonly #journals: JournalOptions;
  readonly #sites: SiteWatch;
  readonly #truth: GroundTruth;
  readonly #report: Surroundings["report"] | undefined;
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

  /** `report` gets the events from which a report tells what went on inside the nodes. */
  constructor(
    maxInflight: number,
    now: () => Nanos,
    sites: SiteWatch,
    truth: GroundTruth,
    report?: Surroundings["report"],
    roundTrips?: RoundTrips,
  ) {
    const check = new RaftCheck(true, now, (violation) => this.#noteCounted(violation));
    this.check = check;
    this.#journals = { maxInflight, batches: 0, write: (member, record, n) => check.add(member, record, n) };
    this.#roundTrips = roundTrips;
    this.#sites = sites;
    this.#truth = truth;
    this.#report = report;
    this.#keys = report && new KeyChronicle(report);
    this.#logs =
      report && new LogChronicle({ report, nameOf: check.nameOf, askerOf: (entry) => truth.askerOf(entry) });
  }

  /** What `member`, running at `node`, is to call. A new one for every incarnation. */
  observer(member: MemberId, node: NodeId): NodeObserver {
    const { check } = this;
    const sites = this.#sites;
    const truth = this.#truth;
    const logs = this.#logs;
    const journal = new Journal(member, this.#journals);
    const synced = logs && ((append: Append): void => logs.synced(node, append.entries));
    const own: Process = { journal, core: undefined, synced };
    check.place(member, node);
    if (this.#processes.get(member)?.journal.isWriting) sites.reach("killed-before-sync");
    this.#processes.set(member, own);
    return {
      started: (begun) => {
        own.core = begun.core;
        sites.started(member, node, begun);
        this.#report?.(node, "recovered", { term: begun.hard.term, snapshot: begun.applied });
        this.#keys?.loaded(node, begun.state);
        logs?.recovered(node, begun.core, begun.storage);
        const wasSound = check.violation === undefined;
        journal.started(begun);
        if (wasSound) this.#compare(begun.applied, begun.state);
      },
      ready: (batch) => {
        if (own.core !== undefined) logs?.ready(node, own.core, batch);
        journal.ready(batch);
      },
      commitAdvanced: () => journal.commitAdvanced(),
      written: (append, path, end) => journal.written(append, path, end),
      received: (message) => journal.received(message),
      sent: (message) => {
        sites.sent(node, message);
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
        this.#report?.(node, "installed", { index });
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
