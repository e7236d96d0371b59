/**
 * Traces when an endpoint is lost and when it is back, for `core/runner/attached/lost-endpoints.ts`. An endpoint is examined only
 * after a request to its node has failed, since servers log the connections that send nothing.
 */
import type { Nanos, NodeId, Op, Process } from "../../core/history/op.ts";
import { ENDPOINT_BACK, ENDPOINT_LOST } from "../../core/runner/attached/lost-endpoints.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { isPlain, symptomOf as symptomOfError } from "../../core/timeline/symptoms.ts";
import { patternOf } from "../../core/timeline/tracks.ts";
import type { RealRuntime } from "../real/runtime.ts";
import type { Attached } from "./attachment.ts";
import { FOR_KUBERNETES, type Obstacle, obstacleAt, symptomOf } from "./obstacles.ts";
import { shown, type Target } from "./targets.ts";

/** A node is not examined again so soon, nor for a familiar unclear error so soon after a success. */
const RECENT: Nanos = SECOND;
/** The pause between two examinations of a lost endpoint. */
const PAUSE: Nanos = SECOND / 4;
export const CONNECT_MS = 2_000;
/** Errors that quote their data may all differ, so only this many get an examination of their own. */
const MOST_FAMILIAR = 10;
const OTHER_CAUSES =
  "If the endpoint is a tunnel, the tunnel may have ended; run it in a loop. If the node has come back at a new address, give an endpoint that follows the node.";

interface Watch {
  readonly target: Target;
  servedAt: Nanos;
  reachedAt: Nanos;
  examination?: Promise<void> | undefined;
  loss?: { readonly since: Nanos; readonly kind: Obstacle } | undefined;
  /** The patterns of the unclear errors for which it was examined since its last loss. */
  readonly familiar: Set<string>;
}

export class Reachability {
  readonly #watches: ReadonlyMap<NodeId, Watch>;
  readonly #runtime: RealRuntime;
  /** The run ends processes, and leaves it to a supervisor to start them. */
  readonly #isSupervised: boolean;
  /** The node of each client's latest request. */
  readonly #asked = new Map<Process, NodeId | undefined>();

  constructor(targets: ReadonlyMap<NodeId, Target>, { commands }: Attached, runtime: RealRuntime) {
    this.#watches = new Map(
      [...targets].map(([node, target]) => [
        node,
        { target, servedAt: -Infinity, reachedAt: -Infinity, familiar: new Set<string>() },
      ]),
    );
    this.#runtime = runtime;
    this.#isSupervised = (commands.kill ?? commands.stop) !== undefined && commands.start === undefined;
  }

  noteEvent(event: Op): void {
    if (event.type === "invoke") this.#asked.set(event.process, event.node);
    const node = this.#asked.get(event.process) ?? "";
    const watch = this.#watches.get(node);
    if (event.type === "invoke" || watch === undefined) return;
    if (event.type === "ok") {
      watch.servedAt = this.#now;
      // A server may close idle connections at once. Any other loss outlasts a success, which another node may have served.
      if (watch.loss?.kind === "dropped") this.#reached(node, this.#now);
      return;
    }
    const symptom = symptomOfError(event.type, event.error);
    if (isPlain(symptom ?? "unclear") || this.#now - watch.servedAt >= RECENT) this.noteFailure(node);
    else if (symptom === "unclear") this.#noteUnclear(node, patternOf(event.error));
  }

  /** Whether the endpoint is lost, and no request to its node has succeeded since. Clients may ask other nodes too. */
  isLost(node: NodeId): boolean {
    const watch = this.#watches.get(node);
    return watch?.loss !== undefined && watch.servedAt < watch.loss.since;
  }

  /** A client may have words of its own for a refused connection. A node that has just served may close idle connections. */
  #noteUnclear(node: NodeId, pattern: string): void {
    const { target, familiar, loss } = this.#watches.get(node) as Watch;
    if (loss !== undefined || familiar.has(pattern) || familiar.size >= MOST_FAMILIAR) return;
    familiar.add(pattern);
    void obstacleAt(target, CONNECT_MS).then((obstacle) => {
      if (obstacle !== undefined && obstacle !== "dropped") this.noteFailure(node);
    });
  }

  noteFailure(node: NodeId): void {
    const watch = this.#watches.get(node);
    if (watch !== undefined && watch.loss === undefined && this.#now - watch.reachedAt >= RECENT)
      void this.#examine(node);
  }

  /** Resolves when the trace says which endpoints are lost at the end of the run. */
  async settle(): Promise<undefined> {
    await Promise.all(
      [...this.#watches].map(async ([node, watch]) => {
        await watch.examination;
        if (watch.loss !== undefined) await this.#examine(node);
      }),
    );
  }

  get #now(): Nanos {
    return this.#runtime.clock.monotonic();
  }

  async #examine(node: NodeId): Promise<void> {
    const [watch, began] = [this.#watches.get(node) as Watch, this.#now];
    watch.examination ??= obstacleAt(watch.target, CONNECT_MS).then((obstacle) => {
      watch.examination = undefined;
      if (obstacle === undefined) return this.#reached(node, began);
      if (watch.reachedAt > began) return;
      this.#lost(node, obstacle, obstacle === "unanswered" ? began : this.#now);
      void wait(this.#runtime, PAUSE).then(() => watch.loss && this.#examine(node));
    });
    await watch.examination;
  }

  #reached(node: NodeId, at: Nanos): void {
    const watch = this.#watches.get(node) as Watch;
    watch.reachedAt = Math.max(watch.reachedAt, at);
    if (watch.loss === undefined) return;
    watch.loss = undefined;
    watch.familiar.clear();
    this.#runtime.traceAt(node, ENDPOINT_BACK, { since: at });
  }

  #lost(node: NodeId, obstacle: Obstacle, at: Nanos): void {
    const watch = this.#watches.get(node) as Watch;
    const { target, loss } = watch;
    if (loss?.kind === obstacle) return;
    watch.loss = { since: loss?.since ?? at, kind: obstacle };
    const restart = this.#isSupervised
      ? `There is no command start, so ${node} depends on its supervisor, which may back off longer after each kill, also across runs; give a command start, or raise patience.`
      : `The process may also have ended, or may start slowly; read the log of ${node}.`;
    const advice = [OTHER_CAUSES, restart, FOR_KUBERNETES].join(" ");
    const symptom = `${shown(target)} ${symptomOf(obstacle)}`;
    this.#runtime.traceAt(node, ENDPOINT_LOST, { since: watch.loss.since, symptom, advice });
  }
}
