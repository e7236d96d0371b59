/** When a lease may end, and when it must have ended. */
import type { History, Operation } from "../../../../../../core/history/history.ts";
import type { Nanos } from "../../../../../../core/history/op.ts";
import { SECOND } from "../../../../../../core/runtime/runtime.ts";
import type { Step, Task } from "../tasks.ts";

/** The subjects set these options, so that a short run has leases that must live and leases that must be gone. */
export const SLACKS = { clockSlackMs: 100, expirySlackMs: 3_000 };
const CLOCK_SLACK: Nanos = SECOND / 10;
const EXPIRY_SLACK: Nanos = 3 * SECOND;

/** A request that starts a lease's time again. `ttl` is in seconds, and 0 unless the store has confirmed the request. */
export interface Renewal {
  readonly sent: Nanos;
  readonly ttl: number;
  readonly by: Pick<Operation, "completeTime">;
}

export function renewalBy(by: Operation, sent: Nanos = by.invokeTime): Renewal {
  return { sent, ttl: Object(by.output).ttl ?? 0, by };
}

/** The time before which a lease ends only if a client asks for that. */
export function guaranteedUntil(renewals: readonly Renewal[]): Nanos {
  return Math.max(...renewals.map(({ sent, ttl }) => (ttl > 0 ? sent + ttl * SECOND - CLOCK_SLACK : 0)));
}

/** The index of the last event before a time. */
export function indexAt({ events }: Pick<History, "events">, time: Nanos): number {
  return events.findLast((event) => event.time < time)?.index ?? -1;
}

/** The expiry of a lease. Only a run without faults has a deadline for it. `ttl` is the lease's own, in seconds. */
export function expiry<State>(
  history: Pick<History, "events" | "nemesis">,
  renewals: readonly Renewal[],
  ttl: number,
  end: Step<State>,
): Task<State> {
  const latest = Math.max(...renewals.map(({ by }) => by.completeTime));
  const isCalm = !history.nemesis.some(({ f }) => f.startsWith("start-"));
  const due = isCalm
    ? history.events.find(({ time }) => time > latest + ttl * SECOND + EXPIRY_SLACK)
    : undefined;
  return { after: indexAt(history, guaranteedUntil(renewals)), before: due?.index ?? Infinity, steps: [end] };
}

/** The operations of the same process after `first`, up to the next one with the function of `first`. */
export function following<Each extends Pick<Operation, "f" | "process" | "invokeIndex">>(
  client: readonly Each[],
  first: Each,
): Each[] {
  const later = client.filter(
    ({ process, invokeIndex }) => process === first.process && invokeIndex > first.invokeIndex,
  );
  const end = later.findIndex(({ f }) => f === first.f);
  return end < 0 ? later : later.slice(0, end);
}

/** A client renews, uses or ends only what it was granted. `f` is the function that grants, and `uses` are the others. */
export function actsAsHolder({ client }: History, f: string, uses: readonly string[]): boolean {
  const held = client.flatMap((each) => (each.f === f && each.type === "ok" ? following(client, each) : []));
  return client.every((each) => each.type === "fail" || !uses.includes(each.f) || held.includes(each));
}
