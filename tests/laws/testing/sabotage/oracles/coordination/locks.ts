/** The oracles of locks: one holder at a time, whose fencing token is greater than every earlier holder's. */
import type { HoldsSignature } from "../../../../../../checkers/coordination/lock.ts";
import type { LockSignature } from "../../../../../../checkers/coordination/mutual-exclusion.ts";
import type { Operation } from "../../../../../../core/history/history.ts";
import { MILLISECOND } from "../../../../../../core/runtime/runtime.ts";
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

const LEASE_MS = 400;

const plainLock: Oracle = {
  isLegal: typed<HoldsSignature>((history) => {
    const tasks = history.client.flatMap((each): Task<Lock>[] => {
      if (each.f === "try" && each.output?.acquired)
        return [
          during(
            each,
            atOnce(take(0, each.output.token ?? null), (lock) => ({ ...lock, holder: -1 })),
          ),
        ];
      if (each.f !== "acquire" || each.type !== "ok") return [];
      const own = following(history.client, each).filter(({ f, type }) => f !== "renew" || type !== "fail");
      const end = own.find(({ f, output }) => f !== "renew" || output !== true)?.invokeIndex ?? Infinity;
      const renewed = own.findLast(({ invokeIndex }) => invokeIndex < end) ?? each;
      const until = renewed.invokeTime + (each.output.leaseMs ?? Infinity) * MILLISECOND;
      return hold(each, each.output.token, Math.min(end, indexAt(history, until)));
    });
    return canHappen(tasks, FREE);
  }),
  // The client itself says how long its lease is, and takes a token of 0 for a refusal.
  isPossible: (history) =>
    actsAsHolder(history, "acquire", ["renew", "release"]) &&
    history.client.every(({ f, output }) => {
      const { leaseMs, token, acquired = true } = Object(output);
      const isGrant = output !== undefined && (f === "acquire" || f === "try");
      return !isGrant || (leaseMs === LEASE_MS && acquired === token > 0);
    }),
};

/** A lock with a lease and fencing tokens, for which a client waits a little. */
function leasedLock(): Registry {
  const current = { token: 0, until: 0 };
  const lock = ({ runtime }: ClientContext): object => {
    const { monotonic } = runtime.clock;
    let own = 0;
    const prolong = (isOwn: boolean, ms: number): boolean => {
      if (isOwn) current.until = monotonic() + ms * MILLISECOND;
      return isOwn;
    };
    return {
      leaseMs: LEASE_MS,
      async acquire() {
        if (current.until > monotonic()) await wait(runtime, 100 * MILLISECOND);
        if (!prolong(current.until <= monotonic(), LEASE_MS)) return false;
        own = ++current.token;
        return own;
      },
      renew: () => prolong(own === current.token && current.until > monotonic(), LEASE_MS),
      release: () => void prolong(own === current.token, 0),
    };
  };
  return distantStore({ lock });
}

export const locks: readonly Subject[] = [
  {
    workload: "lock",
    client: "etcd",
    options: { ...SLACKS, steps: 2 },
    plan: { duration: 2 },
    oracle: etcdLock,
  },
  {
    workload: "lock",
    client: "lock",
    options: { holdMs: 50, clockDrift: 0 },
    plan: { duration: 2 },
    registry: leasedLock,
    oracle: plainLock,
  },
];
