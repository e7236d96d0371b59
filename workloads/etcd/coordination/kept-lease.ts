/** A lease that is renewed while its owner waits for something that hangs on it. */

import type { Json, Nanos, Outcome } from "../../../core/history/op.ts";
import { type Runtime, SECOND, type Timer } from "../../../core/runtime/runtime.ts";
import { ApiError, type KvApi } from "../client/api.ts";

export interface KeptLease {
  readonly id: string;
  /** Seconds, as granted. */
  readonly ttl: number;
  /**
   * How long after the beginning the last renewal that succeeded was sent: from then on the lease lives for a ttl at
   * least. 0 before the first.
   */
  readonly renewed: Nanos;
  stop(): void;
}

/** Ends a session that its client cannot go on with, so that nobody has to wait for the lease to expire. Never rejects. */
export async function abandon(api: KvApi, lease: string): Promise<void> {
  await api.request({ kind: "lease-revoke", id: lease }).catch(() => undefined);
}

/**
 * Ends a wait in line with this error. The lease takes the place in the queue with it, so only its revocation makes the
 * failure definite. An error of the revocation is marked as such, since the store has not answered the wait with it.
 */
export async function giveUp(api: KvApi, lease: string, error: string): Promise<Outcome<never>> {
  try {
    await api.request({ kind: "lease-revoke", id: lease });
    return { type: "fail", error };
  } catch (thrown) {
    if (!(thrown instanceof ApiError)) throw thrown;
    const { code, message, definite } = thrown;
    throw new ApiError(code, `${message} (in the revocation that ended the wait)`, definite);
  }
}

/** The outcome of an operation. If it is unknown, which ends the client's process, the lease is abandoned first. */
export async function abandoningIfUnknown<Out extends Json>(
  api: KvApi,
  lease: string | undefined,
  operation: Promise<Outcome<Out>>,
): Promise<Outcome<Out>> {
  const outcome = await operation;
  if (outcome.type === "info" && lease !== undefined) await abandon(api, lease);
  return outcome;
}

/** Grants a lease of `ttl` seconds and renews it three times per ttl, until stopped. Rejects if the grant does. */
export async function grantKept(api: KvApi, runtime: Runtime, ttl: number): Promise<KeptLease> {
  const began = runtime.clock.monotonic();
  const granted = await api.request({ kind: "lease-grant", id: "0", ttl });
  const period = Math.round((granted.ttl * SECOND) / 3);
  let renewed: Nanos = 0;
  const renew = (): void => {
    const sent = runtime.clock.monotonic() - began;
    api.request({ kind: "lease-keep-alive", id: granted.id }).then(
      (answer) => {
        if (answer.ttl > 0) renewed = Math.max(renewed, sent);
      },
      () => undefined,
    );
    next = runtime.timer(period, renew);
  };
  let next: Timer = runtime.timer(period, renew);
  return {
    id: granted.id,
    ttl: granted.ttl,
    get renewed() {
      return renewed;
    },
    stop: () => next.cancel(),
  };
}
