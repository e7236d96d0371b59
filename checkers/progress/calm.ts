/** When no fault was active, by what the nemesis recorded. */
import { endsSpan, faultCall, spanKey } from "../../core/history/fault-call.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";

/**
 * For each event of the history, the index of the one since which the nemesis has been idle with every fault healed;
 * -1 if it is not. A fault whose start or heal has an unknown outcome is active until a heal succeeds.
 */
export function calmSince(history: Pick<History, "nemesis">): (index: number) => number {
  const inForce = new Set<string>();
  const changes: { readonly index: number; readonly isCalm: boolean }[] = [];
  let asked: Json = null;
  for (const { f, type, index, value } of history.nemesis) {
    if (type === "invoke") asked = value;
    const { verb, fault } = faultCall(f);
    if (fault === "" || (verb !== "start" && verb !== "heal")) continue;
    if (verb === "start" || fault === "core") inForce.add(spanKey(fault, asked));
    else if (type === "ok" && fault === "all") inForce.clear();
    else if (type === "ok") for (const key of inForce) if (endsSpan(fault, asked, key)) inForce.delete(key);
    changes.push({ index, isCalm: inForce.size === 0 && type !== "invoke" });
  }
  return (index) => {
    const last = changes[lowerBound(changes, (change) => change.index <= index) - 1];
    return last === undefined ? 0 : last.isCalm ? last.index : -1;
  };
}
