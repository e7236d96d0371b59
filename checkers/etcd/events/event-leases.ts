/** An event, and the previous value in it, name the lease with which that value was put. */
import { listIn } from "../../../core/history/group.ts";
import type { History } from "../../../core/history/history.ts";
import { type Findings, who } from "../../findings.ts";
import { identity } from "../mismatch.ts";
import { type EtcdRecord, type EtcdSignature, partsOf } from "../signature.ts";

/** Of several puts of one value, any may be the origin. An event whose lease was not recorded is not compared. */
export function checkEventLeases(history: History<EtcdSignature>, findings: Findings): void {
  const puts = new Map<string, { readonly lease: string; readonly by: EtcdRecord }[]>();
  for (const by of history.operations()) {
    const parts = by.f === "txn" ? partsOf(by.input) : by.f === "put" ? [{ kind: by.f, ...by.input }] : [];
    for (const part of parts)
      if (part.kind === "put")
        listIn(puts, identity(part.key, part.value)).push({ lease: part.lease ?? "", by });
  }
  for (const watch of history.byFunction("watch"))
    for (const { events } of watch.output?.watches.flatMap(({ responses }) => responses) ?? [])
      for (const event of events)
        for (const version of [event.type === "put" ? event : undefined, event.previous]) {
          if (version?.lease === undefined) continue;
          const { key, revision } = event;
          const { lease, value } = version;
          const origins = puts.get(identity(key, value)) ?? [];
          const [put] = origins;
          if (put === undefined || origins.some((each) => each.lease === lease)) continue;
          findings.add(
            "wrong lease in event",
            "watch: same events everywhere",
            [put.by.invokeIndex, watch.completeIndex],
            () =>
              `In the event of ${key} at revision ${revision}, a watch of ${who(watch)} got the ${version === event ? "" : "previous "}value ${value} with ${named(lease)}, but ${who(put.by)} had put that value with ${named(put.lease)}.`,
            { key, revision },
          );
        }
}

function named(lease: string): string {
  return lease === "" ? "no lease" : `lease ${lease}`;
}
