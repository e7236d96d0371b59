/** The wait for the expiry of all leases. It follows the TTLs that the server granted, which may exceed those requested. */
import { longestExtension } from "../../../checkers/coordination/expiry.ts";
import { sleep } from "../../../core/generator/timing.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";

/** `granted` is read when the wait begins. It holds TTLs in seconds, as does `maxTtl`. */
export function untilExpired(
  granted: ReadonlySet<number>,
  maxTtl: number,
  slack: Nanos,
): ReturnType<typeof sleep> {
  const waiting: ReturnType<typeof sleep> = {
    next: (context) =>
      sleep(Math.max(maxTtl, ...granted) * SECOND + longestExtension(granted) + slack).next(context),
    update: () => waiting,
  };
  return waiting;
}
