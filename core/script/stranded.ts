/**
 * The calls of steps to nodes that a fault holds. Such a call may never get a response, and some bugs need it to be
 * pending during a failover or a heal, so the script goes on without it. A node that is only cut off may also just be
 * slow to respond, as when it first waits for its peers. A run whose later steps overtake that response has not tested
 * what the script says.
 */
import type { Nanos, NodeId, Op } from "../history/op.ts";
import type { MissedStep } from "../result.ts";
import { SECOND, seconds } from "../runtime/runtime.ts";
import type { Omission } from "../scope.ts";
import type { Damage } from "./damage.ts";
import { formOf } from "./functions.ts";
import { playOf } from "./play.ts";
import type { Scene } from "./scene.ts";
import { nameOfOvertaken } from "./step-scope.ts";
import type { Step } from "./steps.ts";

/** The next call waits for this share of the timeout. A call that hangs is then still pending. */
const SHARE_OF_TIMEOUT = 1 / 2;

interface Stranded {
  readonly position: number;
  readonly node: NodeId;
  readonly began: Nanos;
  readonly completion: Promise<Op>;
  /** The position of the first later call that had to follow this call, and began before its response. */
  rival?: number;
  /** Whether the very next step began before the response. */
  isOvertaken?: boolean;
}

export class StrandedCalls {
  /** The steps whose call succeeded on a cut-off node only after a rival had begun. */
  readonly missed: MissedStep[] = [];
  readonly #scene: Scene;
  readonly #damage: Damage;
  readonly #sleep: (time: Nanos) => Promise<void>;
  readonly #all: Stranded[] = [];
  readonly #pending = new Set<Stranded>();
  /** The positions of the steps that might have had another result if the next step had waited. */
  readonly #overtaken = new Set<number>();

  constructor(scene: Scene, damage: Damage, sleep: (time: Nanos) => Promise<void>) {
    this.#scene = scene;
    this.#damage = damage;
    this.#sleep = sleep;
  }

  get #steps(): readonly Step[] {
    const play = playOf(this.#scene.plan);
    return play.kind === "steps" ? play.steps : [];
  }

  add(step: Step, node: NodeId, completion: Promise<Op>): void {
    const call = { position: this.#steps.indexOf(step), node, began: this.#scene.now(), completion };
    this.#all.push(call);
    this.#pending.add(call);
    // The step that waits for the call reports its error.
    completion.then(
      (outcome) => this.#complete(call, outcome),
      () => {},
    );
  }

  /**
   * How long a call must wait for the step just before it, if at all. Exact timing has no such wait, since the
   * scripts that searches have found rely on their timing. Nor does a write to any node wait, since it follows a failover.
   */
  before(position: number, step: Step, nodes: readonly NodeId[] | undefined): Promise<unknown> | undefined {
    const { plan, probes, now } = this.#scene;
    const isFailover =
      nodes === undefined && probes.some(({ f, isRead, draw }) => f === step.f && !isRead && draw);
    if (plan.scriptTiming !== "varied" || step.at !== undefined || isFailover) return undefined;
    const due = this.#cutOff.filter(
      (each) => each.position === position - 1 && this.#isRival(step, nodes, each),
    );
    const left = (due.at(-1)?.began ?? -Infinity) + plan.timeout * SHARE_OF_TIMEOUT * SECOND - now();
    if (left <= 0) return undefined;
    return Promise.race([Promise.all(due.map(({ completion }) => completion)), this.#sleep(left)]);
  }

  /** Records that a call, a fault or a heal begins. `nodes` are those that the call names. */
  noteStep(position: number, step: Step, nodes?: readonly NodeId[]): void {
    for (const each of this.#cutOff) {
      if (step.f !== undefined && this.#isRival(step, nodes, each)) each.rival ??= position;
      each.isOvertaken ||= each.position === position - 1;
    }
  }

  /** Waits for the calls to nodes that are still cut off, since a heal could correct a slow response. */
  async awaitAll(): Promise<void> {
    const { processes } = this.#scene.cluster.can;
    for (const { node, completion } of this.#all)
      if (!this.#damage.rest.includes(node) && processes?.state(node) !== "paused") await completion;
  }

  /** The overtaken steps that still count, since a script may want a call to overlap the next step. A fix needs more: see awaited.ts. */
  get omissions(): Omission[] {
    return [...this.#overtaken].flatMap((position) => {
      const step = this.#steps[position];
      if (step === undefined || this.missed.some((each) => each.step === position)) return [];
      return {
        what: nameOfOvertaken(position, step),
        why: "the next step began while a cut-off node had not responded",
        remedy: `To wait for the response, add the step { wait: ${this.#scene.plan.timeout} } after the call.`,
      };
    });
  }

  get #cutOff(): Stranded[] {
    return [...this.#pending].filter(({ node }) => this.#damage.isCutOff(node));
  }

  /** Calls to one node may queue up there, unless they belong to a session. */
  #isRival({ f }: Step, nodes: readonly NodeId[] | undefined, { node }: Stranded): boolean {
    return !nodes?.includes(node) || formOf(this.#scene.functions, f)?.session !== undefined;
  }

  #complete(call: Stranded, { type, node = call.node }: Op): void {
    this.#pending.delete(call);
    const { position, rival, isOvertaken, began } = call;
    if (formOf(this.#scene.functions, this.#steps[position]?.f)?.listens) return;
    const isCutOff = this.#damage.isCutOff(node);
    // A call that has failed on the cut-off node would have failed in the same way if the script had waited.
    if (isOvertaken && (type === "ok" || !isCutOff)) this.#overtaken.add(position);
    if (rival === undefined || type !== "ok" || !isCutOff) return;
    if (this.missed.some(({ step }) => step === position)) return;
    const took = this.#scene.now() - began;
    const why = `step ${rival + 1} overtook it (the cut-off node ${node} responded after ${seconds(took, 2)}, so add the step { wait: ${Math.ceil((2 * took) / SECOND)} } between them)`;
    this.missed.push({ step: position, why });
  }
}
