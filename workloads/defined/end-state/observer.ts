/** Looks at a healed cluster: reads on every replica, lists the keys of stores, and replaces replicas by new ones. */
import type { Keys } from "../../../checkers/end-state/keys.ts";
import type { Pair } from "../../../checkers/end-state/reads.ts";
import { missingMaker } from "../../../checkers/properties/values.ts";
import { abilityOf } from "../../../core/cluster/abilities.ts";
import type { Call, Json, Nanos, NodeId, Outcome } from "../../../core/history/op.ts";
import { classify } from "../../../core/result/error-kinds.ts";
import type { EndingScene } from "../../../core/runner/ending.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";

export type Reading = readonly {
  readonly call: Call;
  /** On each replica. It is undefined where the read failed for no reason of its own. */
  readonly results: readonly (Json | undefined)[];
  /** When each read ended, on the runtime's clock. */
  readonly times: readonly (Nanos | undefined)[];
}[];

const PAUSE = { first: 250 * MILLISECOND, longest: 10 * SECOND };
/** A program may be ready before it has loaded its state. */
const WARM_UP: Nanos = 2 * SECOND;

export class Observer {
  readonly scene: EndingScene;
  readonly #began: Nanos;

  constructor(scene: EndingScene) {
    this.scene = scene;
    this.#began = scene.runtime.clock.monotonic();
  }

  /** Counted from the beginning of the probes' record. */
  now(): Nanos {
    return this.scene.runtime.clock.monotonic() - this.#began;
  }

  sleep(time: Nanos): Promise<void> {
    return wait(this.scene.runtime, time);
  }

  /** Looks at once, and then ever more seldom, until `look` is content or the patience has ended. */
  async until(patience: Nanos, look: () => Promise<boolean>): Promise<void> {
    const deadline = this.now() + patience;
    for (let pause = PAUSE.first; ; pause = Math.min(2 * pause, PAUSE.longest)) {
      const isLate = this.now() >= deadline;
      if ((await look()) || isLate || this.scene.isOver()) return;
      await this.sleep(Math.max(0, Math.min(pause, deadline - this.now())));
    }
  }

  /** Undefined if it takes something that no operation has made. */
  async invoke(node: NodeId, call: Call): Promise<Outcome | undefined> {
    const bound = this.scene.bind(node, call);
    return missingMaker(bound.value) === undefined ? this.scene.invoke(node, bound) : undefined;
  }

  async read(calls: readonly Call[]): Promise<Reading> {
    const byNode = await Promise.all(this.scene.nodes.map((node) => this.#readOn(node, calls)));
    return calls.map((call, i) => ({
      call,
      results: byNode.map(({ results }) => results[i]),
      times: byNode.map(({ times }) => times[i]),
    }));
  }

  /** The services that can list their keys. */
  stores(): string[] {
    const { services = [] } = this.scene.cluster;
    return services.flatMap(({ name, abilities }) => (abilities?.includes("keys") ? name : []));
  }

  /** Undefined if the store does not tell. */
  async keys(store: string): Promise<Keys | undefined> {
    return this.scene.cluster
      .canIn?.(store)
      .keys?.list()
      .catch(() => undefined);
  }

  /** Stops a replica and starts it again. Resolves to whether it became ready in time. */
  async renew(node: NodeId): Promise<boolean> {
    const { cluster, bound } = this.scene;
    const processes = abilityOf(cluster, "processes");
    // An account ends with the last reading, so the stop must not share its instant.
    await this.sleep(MILLISECOND);
    this.scene.reconnect(node);
    await processes.stop(node);
    await processes.start(node);
    const isReady = await Promise.race([cluster.ready([node]).then(() => true), this.sleep(bound)]);
    await this.sleep(WARM_UP);
    return isReady === true;
  }

  async #readOn(node: NodeId, calls: readonly Call[]): Promise<Omit<Reading[number], "call">> {
    const results: (Json | undefined)[] = [];
    const times: Nanos[] = [];
    // A replica that hangs would cost a timeout for each call.
    const hanging = new Set<string>();
    for (const call of calls) {
      const outcome = hanging.has(call.f) ? undefined : await this.invoke(node, call);
      times.push(this.scene.runtime.clock.monotonic());
      if (outcome === undefined || outcome.type === "ok") {
        results.push(outcome?.value);
        continue;
      }
      const { kind, status } = classify(outcome, true);
      if (kind === "timeout") hanging.add(call.f);
      // Too Many Requests may be the answer to these very reads.
      results.push(kind === "refusal" && status !== 429 ? `<error: ${status ?? kind}>` : undefined);
    }
    return { results, times };
  }
}

/** The results of each two replicas, in both orders. */
export function acrossReplicas(reading: Reading): Pair[] {
  return reading.flatMap(({ call, results }) =>
    results.flatMap((one, i) => results.flatMap((other, j) => (i === j ? [] : pairOf(call, one, other)))),
  );
}

/** The results of each replica in two readings of the same calls. */
export function acrossTime(before: Reading, after: Reading): Pair[] {
  return before.flatMap(({ call, results }, i) =>
    results.flatMap((one, node) => pairOf(call, one, after[i]?.results[node])),
  );
}

export function pairOf({ f }: Call, one: Json | undefined, other: Json | undefined): Pair[] {
  return one === undefined || other === undefined ? [] : [[f, one, other]];
}
