/** What replaces the exports of `node:worker_threads`. */
import type { Guest } from "../guest.ts";
import { Agenda } from "./agenda.ts";
import { locksOf } from "./locks.ts";
import { portsOf } from "./ports.ts";
import type { Thread } from "./thread.ts";
import { workerClassOf } from "./worker.ts";

export function workerThreadsOf(guest: Guest): object {
  // Only programs that may start threads pay for the list of their timers.
  guest.agenda ??= new Agenda(guest.runtime);
  const { portFor, open, ...ports } = guest.local(portsOf);
  const data = guest.mainThread === guest ? undefined : (guest as Thread).data;
  const environmentData = (data ? open(data.environmentData) : new Map()) as Map<unknown, unknown>;
  return {
    get locks() {
      return guest.local(locksOf);
    },
    threadName: data?.name ?? "",
    ...ports,
    Worker: workerClassOf(guest, environmentData),
    isMainThread: data === undefined,
    threadId: data?.id ?? 0,
    parentPort: data ? portFor(data.endpoint) : null,
    workerData: data ? open(data.workerData) : null,
    resourceLimits: guest.adopt({ ...data?.resourceLimits }),
    getEnvironmentData: (key: unknown) => environmentData.get(key),
    setEnvironmentData(key: unknown, value: unknown) {
      if (value === undefined) environmentData.delete(key);
      else environmentData.set(key, value);
    },
  };
}
