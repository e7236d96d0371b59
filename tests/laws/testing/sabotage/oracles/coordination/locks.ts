/** The oracles of locks: one holder at a time, whose fencing token is greater than every earlier holder's. */
import type { HoldsSignature } from "../../../../../../checkers/coordination/lock.ts";
import type { LockSignature } from "../../../../../../checkers/coordination/mutual-exclusion.ts";
import { History, type Operation } from "../../../../../../core/history/history.ts";
import type { Op } from "../../../../../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../../../../../core/runtime/runtime.ts";
import { wait } from "../../../../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../../../../core/system.ts";
import type { Registry } from "../../../../../../src/registry.ts";
import { distantStore } from "../../distant-store.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { atOnce, canHappen, during, holds, type Step, type Task, typed } from "../tasks.ts";
import { actsAsHolder, following, guaranteedUntil, indexAt, renewalBy, SLACKS } from "./lifetimes.ts";

/** The holder is the index of its acquire, or -1. The counter is what the holders of etcd's lock increment. */
type Lock = { readonly holder: number; readonly token: number; readonly counter: number };
const FREE: Lock = { holder: -1, token: 0, counter: 0 };

function take(holder: number, token: number | null): Step<Lock> {
  return (lock) =>
    lock.holder < 0 && (token ?? Infinity) > lock.token
      ? { ...lock, holder, token: token ?? lock.token }
      : undefined;
}

/** A hold may end at any time after the event `from`. */
function hold(acquire: Operation, token: number | null, from: number): Task<Lock>[] {
  const end: Step<Lock> = (lock) =>
    lock.holder === acquire.invokeIndex ? { ...lock, holder: -1 } : undefined;
  return [during(acquire, take(acquire.invokeIndex, token)), { after: from, before: Infinity, steps: [end] }];
}

const etcdLock: Oracle = {
  isLegal: typed<LockSignature>((history) => {
    const tasks = history.client.flatMap((each): Task<Lock>[] => {
      if (each.type !== "ok") return [];
      if (each.f === "read")
        return [
          during(
            each,
            holds(({ counter }) => counter === each.output),
          ),
        ];
      if (each.f !== "acquire") return [];
      const own = following(history.client, each);
      const renewals = own.flatMap((one) => (one.f === "keepalive" ? [renewalBy(one)] : []));
      const until = guaranteedUntil([renewalBy(each, each.invokeTime + each.output.renewed), ...renewals]);
      const released = own.find(({ f }) => f === "release")?.invokeIndex ?? Infinity;
      const increments = own.flatMap((one) => {
        if (one.f !== "increment" || one.output?.written === false) return [];
        return during<Lock>(one, (lock) =>
          lock.holder === each.invokeIndex && lock.counter === (one.output?.before ?? lock.counter)
            ? { ...lock, counter: lock.counter + 1 }
            : undefined,
        );
      });
      return [...hold(each, each.output.fence, Math.min(released, indexAt(history, until))), ...increments];
    });
    return canHappen(tasks, FREE);
  }),
  isPossible: (history) => actsAsHolder(history, "acquire", ["keepalive", "increment", "release"]),
};

/** What the lock of a user's own client offers. Only a lock with a lease can be renewed. */
interface Features {
  readonly leaseMs: number | null;
  readonly hasTokens: boolean;
}

/** Whether the holds and the tokens fit one lock. The share `clockDrift` of a lease is not relied on. */
const isExclusive = typed<HoldsSignature>((history, { clockDrift }) => {
  const client = history.client.filter(({ f, type }) => type !== "fail" || f === "release" || f === "try");
  const tasks = client.flatMap((each): Task<Lock>[] => {
    if (each.f === "try" && each.output?.acquired)
      return [
        during(
          each,
          atOnce(take(0, each.output.token ?? null), (lock) => ({ ...lock, holder: -1 })),
        ),
      ];
    if (each.f !== "acquire" || each.type !== "ok") return [];
    const own = following(client, each);
    const end = own.find(({ f, output }) => f !== "renew" || output !== true)?.invokeIndex ?? Infinity;
    const renewed = own.findLast(({ invokeIndex }) => invokeIndex < end) ?? each;
    const lease = (each.output.leaseMs ?? Infinity) * (1 - Number(clockDrift)) * MILLISECOND;
    return hold(each, each.output.token, Math.min(end, indexAt(history, renewed.invokeTime + lease)));
  });
  return canHappen(tasks, FREE);
});

/** The last try, if the store has refused it. */
function lastRefusal(history: History): Operation | undefined {
  const last = history.byFunction("try").at(-1);
  return Object(last?.output).acquired === false ? last : undefined;
}

function plainLock({ leaseMs, hasTokens }: Features): Oracle {
  // A lock without a lease may stay held for good after an unclear outcome, or after a hold that was never released.
  const mayStayHeld = ({ client }: History): boolean => {
    const done = client.filter(({ type }) => type === "ok");
    return (
      leaseMs === null &&
      (client.some(({ f, type }) => type === "info" || (f === "try" && type === "fail")) ||
        done.some((each) => each.f === "acquire" && following(done, each).length === 0))
    );
  };
  return {
    isLegal: (history, plan) => isExclusive(history, plan) && (!lastRefusal(history) || mayStayHeld(history)),
    // The clients try once a second, for longer than any limit of the manual.
    continued(history) {
      const last = lastRefusal(history);
      const events: Op[] = [...history.events];
      for (let second = 1; last && second <= 60; second++)
        for (const event of [events[last.invokeIndex], events[last.completeIndex]] as Op[])
          events.push({ ...event, index: events.length, time: history.end + second * SECOND });
      return new History(events);
    },
    // The client itself says how long its lease is, and takes a token of 0 for a refusal.
    isPossible: (history) =>
      actsAsHolder(history, "acquire", ["renew", "release"]) &&
      history.client.every(({ f, output }) => {
        const { token, acquired = true, ...grant } = Object(output);
        const isGrant = output !== undefined && (f === "acquire" || f === "try");
        return !isGrant || (grant.leaseMs === leaseMs && (hasTokens && acquired) === token > 0);
      }),
  };
}

/** A correct lock, for which a client waits a little. */
function lockStore({ leaseMs, hasTokens }: Features): Registry {
  const current = { token: 0, until: 0 };
  const lock = ({ runtime }: ClientContext): object => {
    const { monotonic } = runtime.clock;
    let own = 0;
    const prolong = (isOwn: boolean, ms: number | null): boolean => {
      if (isOwn) current.until = monotonic() + (ms ?? Infinity) * MILLISECOND;
      return isOwn;
    };
    const renew = (): boolean => prolong(own === current.token && current.until > monotonic(), leaseMs);
    return {
      ...(leaseMs !== null && { leaseMs, renew }),
      async acquire() {
        if (current.until > monotonic()) await wait(runtime, 100 * MILLISECOND);
        if (!prolong(current.until <= monotonic(), leaseMs)) return false;
        own = ++current.token;
        return hasTokens ? own : true;
      },
      release: () => void prolong(own === current.token, 0),
    };
  };
  return distantStore({ lock });
}

/** Without tokens, only the overlap of two holds can convict a corruption. */
const PLAIN_LOCKS: readonly [Features, { readonly [name: string]: number }][] = [
  [
    { leaseMs: 400, hasTokens: true },
    { holdMs: 50, clockDrift: 0 },
  ],
  [
    { leaseMs: 400, hasTokens: false },
    { holdMs: 200, clockDrift: 0.2, renewals: 0.7 },
  ],
  [
    { leaseMs: null, hasTokens: true },
    { holdMs: 100, clockDrift: 0 },
  ],
  [
    { leaseMs: null, hasTokens: false },
    { holdMs: 200, clockDrift: 0 },
  ],
];

export const locks: readonly Subject[] = [
  {
    workload: "lock",
    client: "etcd",
    options: { ...SLACKS, steps: 2 },
    plan: { duration: 2 },
    oracle: etcdLock,
  },
  ...PLAIN_LOCKS.map(([features, options]) => ({
    workload: "lock",
    client: "lock",
    options,
    plan: { duration: 2 },
    registry: () => lockStore(features),
    oracle: plainLock(features),
  })),
];
