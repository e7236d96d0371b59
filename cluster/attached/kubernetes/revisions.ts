/** A deleted pod is made anew from the StatefulSet's template. If that has changed, a fault would roll the change out. */
import { setTimeout as sleep } from "node:timers/promises";
import { kubectl } from "./kubectl.ts";
import type { Pod, Pods } from "./pods.ts";
import type { StatefulSet } from "./stateful-set.ts";

/** The parts of a StatefulSet's object that decide what a replacement runs. */
export interface Rollout {
  readonly metadata: { readonly name: string; readonly generation: number };
  readonly spec: { readonly updateStrategy: { readonly rollingUpdate?: { readonly partition?: number } } };
  readonly status: {
    readonly observedGeneration?: number;
    readonly currentRevision?: string;
    readonly updateRevision?: string;
  };
}

/** The role of a tester cannot watch a StatefulSet, and a request before each kill would delay the kill. */
const POLL_MS = 2_000;

/** Why no pod may be deleted, if an update is pending. `ofPods` are the revisions that the pods have. */
export function pendingUpdateOf(
  { metadata, spec, status }: Rollout,
  ofPods: readonly (string | undefined)[],
): string | undefined {
  // A pod below the partition returns with the current revision, which may be older than the pod's own.
  const ofPartition = spec.updateStrategy.rollingUpdate?.partition ? [status.currentRevision] : [];
  const isSettled =
    status.observedGeneration === metadata.generation &&
    [...ofPods, ...ofPartition].every((revision) => revision === status.updateRevision);
  return isSettled
    ? undefined
    : `StatefulSet ${metadata.name} has a pending update, so a deleted pod may return with another revision; finish or undo the update`;
}

/** Notices an update that begins after the StatefulSet was looked up. */
export class Revisions {
  /** Why no pod may be deleted now. */
  obstacle: string | undefined;
  /** The names of the pods that have returned with another revision. */
  readonly updated = new Set<string>();
  /** The names of the pods whose store has returned with another image, as after a tag has moved. */
  readonly withOtherImage = new Set<string>();
  readonly #set: StatefulSet;
  readonly #pods: Pods;
  readonly #ending = new AbortController();

  constructor(set: StatefulSet, pods: Pods) {
    this.#set = set;
    this.#pods = pods;
  }

  /** All pods have to run. The caller must call `close`. */
  async watch(): Promise<void> {
    const first = new Map(this.#set.pods.map((name) => [name, this.#pods.get(name) as Pod]));
    this.#pods.subscribe(({ name, revision, image }) => {
      const before = first.get(name) as Pod;
      if (revision !== before.revision) this.updated.add(name);
      else if (image && before.image && image !== before.image) this.withOtherImage.add(name);
    });
    await this.#look();
    void this.#poll().catch(() => {});
  }

  close(): void {
    this.#ending.abort();
  }

  async #poll(): Promise<never> {
    for (;;) {
      await sleep(POLL_MS, undefined, { signal: this.#ending.signal });
      await this.#look();
    }
  }

  async #look(): Promise<void> {
    const set = this.#set;
    try {
      const rollout = JSON.parse(await kubectl(set, ["get", `statefulset/${set.name}`, "--output=json"]));
      const ofPods = set.pods.map((name) => this.#pods.get(name)?.revision);
      this.obstacle = pendingUpdateOf(rollout, ofPods);
    } catch (error) {
      this.obstacle = `StatefulSet ${set.name} cannot be read (${(error as Error).message})`;
    }
  }
}
