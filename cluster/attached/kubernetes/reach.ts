/** Reaches the pods of a StatefulSet from this machine, for a task that injects no fault. */
import type { Address } from "../targets.ts";
import { Fronts } from "./fronts.ts";
import { Pods } from "./pods.ts";
import { PortForwards } from "./port-forwards.ts";
import type { StatefulSet } from "./stateful-set.ts";

/** `work` gets an address for each pod, in their order. Rejects with UsageError if the pods cannot be listed. */
export async function reaching<Result>(
  set: StatefulSet,
  work: (
    addresses: readonly Address[],
    pods: Pods,
    failureOf: (pod: string) => string | undefined,
  ) => Promise<Result>,
): Promise<Result> {
  const [pods, forwards] = [new Pods(), new PortForwards(set)];
  const fronts = new Fronts(pods, (pod) => forwards.dial(pod));
  try {
    await pods.watch(set);
    await fronts.open(set);
    return await work(
      fronts.addresses,
      pods,
      (pod) => fronts.failures.get(pod) ?? forwards.failures.get(pod),
    );
  } finally {
    fronts.close();
    await Promise.all([forwards.close(), pods.close()]);
  }
}
