/**
 * The order of a store's scripts. An exploration runs them all, by rank. A hunt may end at any time, so it divides its work
 * among the strategies, and each strategy's part among the workloads. A listed script runs under the workload whose turn
 * it is, and its copies for the other workloads come later. So a further client takes no time from any strategy.
 */
import { Shares } from "../../shares.ts";
import { RANKS, type Subject, strategyOf } from "./cases.ts";
import type { Job } from "./explorer.ts";
import type { Tolerance } from "./tolerance.ts";

/** The opening consists of the listed scripts that find the most bugs. */
const SHARES = { opening: 3, "drawn-scripts": 5, stalls: 4, "listed-scripts": 1 };
type Queue = keyof typeof SHARES;

/**
 * Once the store's style is known, so many scripts of the opening come before all other runs. They take seconds, and what
 * they find needs little shrinking.
 */
const HEAD_START = { ofConsensusGroup: 20, ofOtherStore: 8 };
/** The share of the first workload, however many others there are. */
const FIRST_WORKLOAD = 0.6;
/** The ranks that a listed script loses once it has begun under another workload. */
const COPY = { ofFirstWorkload: 0.5, ofOthers: 1.5 };
/** A second stall at one point seldom shows anything new, so its work counts so many times. */
const REPEATED_STALL = 3;

export class ScriptOrder {
  readonly #subjects: readonly Subject[];
  readonly #isHunt: boolean;
  readonly #tolerance: Tolerance;
  readonly #queues = new Shares<Queue>((queue) => SHARES[queue]);
  readonly #workloads = new Map<Queue, Shares<Subject>>();
  readonly #running = new Map<Job, Queue>();
  /** The keys of the listed scripts that have begun. */
  readonly #begun = new Set<string>();
  #ended = 0;

  constructor(subjects: readonly Subject[], tolerance: Tolerance, isHunt: boolean) {
    this.#tolerance = tolerance;
    this.#subjects = subjects;
    this.#isHunt = isHunt;
  }

  /** Whether the store has shown a leader, and either must serve with any majority or has served without each node. */
  get isConsensusGroup(): boolean {
    const { hasLeader = false, failsOver = false } = this.#subjects[0]?.style ?? {};
    const { isOwed, essentialNodes } = this.#tolerance;
    return hasLeader && (isOwed || (failsOver && essentialNodes.length === 0));
  }

  get hasHeadStart(): boolean {
    return this.#ended < (this.isConsensusGroup ? HEAD_START.ofConsensusGroup : HEAD_START.ofOtherStore);
  }

  /** Whether this listed script has begun under some workload. */
  isCopy({ key }: Job): boolean {
    return key !== undefined && this.#begun.has(key);
  }

  next(waiting: readonly Job[]): Job | undefined {
    const ranked = waiting
      .map((job) => ({ job, rank: this.#rankOf(job) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ job }) => job);
    const [best] = ranked;
    if (best === undefined) return undefined;
    const queues = [...new Set(ranked.map((job) => this.#queueOf(job)))];
    const goesByRank = !this.#isHunt || (this.hasHeadStart && queues[0] === "opening");
    const queue = (goesByRank ? queues[0] : this.#queues.next(queues, [...this.#running.values()])) as Queue;
    const due = ranked.filter((job) =>
      this.#isHunt ? this.#queueOf(job) === queue : job.rank === best.rank,
    );
    const subjects = this.#subjects.filter((subject) => due.some((job) => job.subject === subject));
    const running = [...this.#running].flatMap(([job, its]) => (its === queue ? job.subject : []));
    // The next script is charged in advance, or else each of many workloads would begin with a turn.
    const subject = this.#workloadsOf(queue).next(subjects, [...running, ...subjects]);
    return due.find((job) => job.subject === subject);
  }

  begin(job: Job): void {
    if (!this.#running.has(job)) this.#running.set(job, this.#queueOf(job));
    if (job.key !== undefined && this.#isExact(job.subject)) this.#begun.add(job.key);
  }

  /** `work` is undefined if the script could not be run. */
  end(job: Job, work: number | undefined): void {
    const queue = this.#running.get(job) as Queue;
    this.#running.delete(job);
    if (!this.hasHeadStart || queue !== "opening")
      this.#queues.charge(queue, work && work * (job.repeatsPoint ? REPEATED_STALL : 1));
    // All workloads build on the style that the first one has shown.
    if (job.rank > RANKS.first || job.subject !== this.#subjects[0])
      this.#workloadsOf(queue).charge(job.subject, work);
    if (job.rank > RANKS.first) this.#ended++;
  }

  #rankOf(job: Job): number {
    const { rank, subject } = job;
    if (!this.#isHunt || (!this.isCopy(job) && this.#isExact(subject))) return rank;
    return rank + (subject === this.#subjects[0] ? COPY.ofFirstWorkload : COPY.ofOthers);
  }

  #queueOf(job: Job): Queue {
    const isOpening = job.rank === RANKS.first || this.#rankOf(job) <= RANKS.telling;
    return isOpening ? "opening" : strategyOf(job);
  }

  /** A random load may miss the moment of a script, so it cannot stand in for a workload with single calls. */
  #isExact({ operations }: Subject): boolean {
    return operations.single !== undefined || this.#subjects[0]?.operations.single === undefined;
  }

  #workloadsOf(queue: Queue): Shares<Subject> {
    const [first, ...others] = this.#subjects;
    const shares =
      this.#workloads.get(queue) ??
      new Shares((subject: Subject) =>
        subject === first ? FIRST_WORKLOAD : (1 - FIRST_WORKLOAD) / others.length,
      );
    this.#workloads.set(queue, shares);
    return shares;
  }
}
