/**
 * The limits on the size of requests are settings of each node, which an image or a file may change unseen. So any limit
 * is right, as long as a node serves no request that is as large as one that it refuses for its size.
 */
import { type Findings, who } from "../../../checkers/findings.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { History } from "../../../core/history/history.ts";
import type { Omission } from "../../../core/scope.ts";
import { TOO_LARGE, TOO_MANY_OPS } from "./model/errors.ts";
import { MAX_REQUEST_BYTES, MAX_TXN_OPS, operationsIn, paddingIn } from "./model/validation.ts";
import type { ApiRequest, ApiSignature } from "./signature.ts";

/** More than what a server adds to a request before it measures the request. */
const OVERHEAD_BYTES = 1_024;

/** A request has a size between `least` and `most`. */
const LIMITS = [
  {
    flag: "--max-txn-ops",
    unit: "operations",
    error: TOO_MANY_OPS,
    usual: MAX_TXN_OPS,
    least: operationsIn,
    most: operationsIn,
  },
  {
    flag: "--max-request-bytes",
    unit: "bytes",
    error: TOO_LARGE,
    usual: MAX_REQUEST_BYTES,
    least: paddingIn,
    most: (request: ApiRequest): number =>
      paddingIn(request) + JSON.stringify(request).length + OVERHEAD_BYTES,
  },
];

/** Reports a limit that is applied inconsistently, and returns an omission for each limit that is not etcd's default. */
export function checkLimits(
  history: History<ApiSignature>,
  guarantee: string,
  findings: Findings,
): Omission[] {
  const exchanges = history.client.flatMap((by) => {
    if (by.type !== "ok" || by.input === null || !("request" in by.input)) return [];
    return { by, request: by.input.request, error: "error" in by.output ? by.output.error : undefined };
  });
  return LIMITS.flatMap(({ flag, unit, error, usual, least, most }) => {
    let detail: string | undefined;
    for (const own of groupBy(exchanges, ({ by }) => by.node).values()) {
      const [served] = own
        .flatMap(({ by, request, error }) => (error === undefined ? { by, size: least(request) } : []))
        .sort((a, b) => b.size - a.size);
      const [refused] = own
        .flatMap((each) => (each.error === error ? { ...each, size: most(each.request) } : []))
        .sort((a, b) => a.size - b.size);
      if (served && refused && refused.size <= served.size)
        findings.add(
          "valid request refused",
          guarantee,
          [served.by.completeIndex, refused.by.invokeIndex, refused.by.completeIndex],
          () =>
            `A request of ${who(refused.by)} with at most ${refused.size} ${unit} was refused with "${error}", although the same node served a request of ${who(served.by)} with at least ${served.size}.`,
          { request: refused.request.kind, error },
        );
      if (served && served.size > usual) detail ??= `a request with ${served.size} ${unit} was served`;
      if (refused && refused.size <= usual)
        detail ??= `a request with at most ${refused.size} ${unit} was refused`;
    }
    return detail === undefined
      ? []
      : { what: `the limit ${flag}`, why: `it is not etcd's default of ${usual}`, detail };
  });
}
