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
  /** As in `Columns`. */
  readonly untimed?: true;
  readonly unfinished?: true;
  /** Of a run: the fields of its plan that decide its checkers. */
  readonly plan?: JsonObject;
};

export const ORIGIN_FIELD = "faultline/origin";

/** Takes what is well formed, and no more. */
export function parseOrigin(value: Json): Origin {
  if (!isObject(value)) return {};
  const { nil, jepsen, model, consistency, converges, unordered, untimed, unfinished, plan } = value;
  return {
    ...((nil === "empty" || nil === "unknown" || nil === "ambiguous") && { nil }),
    ...(jepsen === true && { jepsen }),
    ...(typeof model === "string" && { model }),
    ...(typeof consistency === "string" && { consistency }),
    ...(converges === true && { converges }),
    ...(unordered === true && { unordered }),
    ...(untimed === true && { untimed }),
    ...(unfinished === true && { unfinished }),
    ...(isObject(plan) && { plan }),
  };
}
