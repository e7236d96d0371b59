/** What a history's operations do not say, but its verdict depends on. An export carries it in its first event. */

import { isObject, type JsonObject } from "../json.ts";
import type { Json } from "../op.ts";

/** What an ok read of nil means. Knossos takes it for a read of unknown result, most others for an empty object. */
export type Nil = "empty" | "unknown" | "ambiguous";

export type Origin = {
  readonly nil?: Nil;
  /** The history was first written in a notation of Jepsen's tools, whose tests begin registers as nil or 0. */
  readonly jepsen?: true;
  /** The model and the consistency model that the test was run for. */
  readonly model?: string;
  readonly consistency?: string;
  /** Reads are marked as final: the system is only expected to converge. */
  readonly converges?: true;
  /** Only completions were recorded, so all operations count as concurrent. */
  readonly unordered?: true;
  /** Only the times give the order, and they are too coarse for that. */
  readonly coarse?: true;
  /** As in `Columns`. */
  readonly untimed?: true;
  readonly unfinished?: true;
  /** By process, the name of its client, if the recording has fewer clients than processes. */
  readonly clients?: { readonly [process: string]: string };
  /** Of a run: the fields of its plan that decide its checkers. */
  readonly plan?: JsonObject;
  readonly allowances?: Allowances;
  /** Of a run: by checker, the verdicts that were not valid. */
  readonly verdicts?: { readonly [checker: string]: "invalid" | "unknown" };
};

/** What the checkers of a workload allow for, because of how the history came about. A missing field is false or 0. */
export type Allowances = {
  /** As in `WorkloadOptions`. */
  readonly isShared?: boolean;
  readonly initialRevisions?: number;
  readonly roundTrip?: number;
  /** No generated load has chosen the values, so several writes may have the same value. */
  readonly mayRepeat?: boolean;
  readonly lacksFinalReads?: boolean;
  /** A service may have been restored from an older backup. */
  readonly mayRestore?: boolean;
};

export const ORIGIN_FIELD = "faultline/origin";

/** A text in which each process is called by the name of its client, if the recording has such names. */
export function withClientNames(text: string, { clients = {} }: Origin): string {
  return text.replace(/\b[Cc]lient (\d+)\b/g, (whole, process: string) =>
    clients[process] === undefined ? whole : `${clients[process]} (process ${process})`,
  );
}

/** Takes what is well formed, and no more. */
export function parseOrigin(value: Json): Origin {
  if (!isObject(value)) return {};
  const { nil, jepsen, model, consistency, converges, unordered, untimed, unfinished, plan, clients } = value;
  const names = Object.entries(isObject(clients) ? clients : {}).filter(
    ([, name]) => typeof name === "string",
  );
  const { allowances, verdicts, coarse } = value;
  const failed = Object.entries(isObject(verdicts) ? verdicts : {}).filter(
    ([, validity]) => validity === "invalid" || validity === "unknown",
  );
  return {
    ...((nil === "empty" || nil === "unknown" || nil === "ambiguous") && { nil }),
    ...(names.length > 0 && { clients: Object.fromEntries(names) as { [process: string]: string } }),
    ...(jepsen === true && { jepsen }),
    ...(typeof model === "string" && { model }),
    ...(typeof consistency === "string" && { consistency }),
    ...(converges === true && { converges }),
    ...(unordered === true && { unordered }),
    ...(coarse === true && { coarse }),
    ...(untimed === true && { untimed }),
    ...(unfinished === true && { unfinished }),
    ...(isObject(plan) && { plan }),
    ...(isObject(allowances) && { allowances: parseAllowances(allowances) }),
    ...(failed.length > 0 && { verdicts: Object.fromEntries(failed) as NonNullable<Origin["verdicts"]> }),
  };
}

function parseAllowances(value: JsonObject): Allowances {
  const { isShared, initialRevisions, roundTrip, mayRepeat, lacksFinalReads, mayRestore } = value;
  return {
    ...(isShared === true && { isShared }),
    ...(typeof initialRevisions === "number" && initialRevisions > 0 && { initialRevisions }),
    ...(typeof roundTrip === "number" && roundTrip > 0 && { roundTrip }),
    ...(mayRepeat === true && { mayRepeat }),
    ...(lacksFinalReads === true && { lacksFinalReads }),
    ...(mayRestore === true && { mayRestore }),
  };
}
