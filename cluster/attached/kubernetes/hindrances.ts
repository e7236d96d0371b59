/** Tells a pod that waits for Kubernetes from a pod that is down because of a fault or its store. */
import { kubectl } from "./kubectl.ts";
import { type Pod, type Pods, whyDown } from "./pods.ts";
import type { StatefulSet } from "./stateful-set.ts";

const LOOK_MS = 500;

export class Hindrances {
  /** Set once Kubernetes has used up half of the time that the store has for a recovery. */
  delay: string | undefined;
  readonly #set: StatefulSet;
  readonly #pods: Pods;
  readonly #isExplained: (pod: Pod) => boolean;
  /** Whether a pod is replaced only when the store is ready in all pods before it. */
  #isOrdered = false;
  #timer: NodeJS.Timeout | undefined;

  /** `isExplained` is true of a pod that a fault or its store may keep down. */
  constructor(set: StatefulSet, pods: Pods, isExplained: (pod: Pod) => boolean) {
    this.#set = set;
    this.#pods = pods;
    this.#isExplained = isExplained;
  }

  /** The caller must call `close`. */
  async watch(patienceMs: number): Promise<void> {
    const words = ["get", `statefulset/${this.#set.name}`, "--output=jsonpath={.spec.podManagementPolicy}"];
    this.#isOrdered = (await kubectl(this.#set, words)) === "OrderedReady";
    let waitedMs = 0;
    this.#timer = setInterval(() => {
      const { present } = this;
      waitedMs = present === undefined ? 0 : waitedMs + LOOK_MS;
      if (waitedMs > patienceMs / 2)
        this.delay ??= `after ${patienceMs / 2_000} s, which is half the patience, ${present}`;
    }, LOOK_MS);
  }

  /** Why Kubernetes keeps a pod from running now, if it does. */
  get present(): string | undefined {
    const all = this.#set.pods.map((name) => this.#pods.get(name) as Pod);
    const awaitsStore = ({ isDeleted }: Pod, i: number): boolean =>
      isDeleted && this.#isOrdered && all.slice(0, i).some(({ isReady }) => !isReady);
    const pod = all.find(
      (pod, i) => pod.running === undefined && !this.#isExplained(pod) && !awaitsStore(pod, i),
    );
    if (pod !== undefined) return `Kubernetes has not started pod ${pod.name}, which ${whyDown(pod)}`;
    // The clients may reach the store only through that container.
    const { name, unstarted } = all.find(({ running, unstarted }) => running && unstarted) ?? {};
    return (
      unstarted &&
      `Kubernetes has not started container ${unstarted.container} of pod ${name}, which is in the state ${unstarted.reason}`
    );
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
