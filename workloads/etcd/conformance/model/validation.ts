/** Requests on keys that are invalid in every state. The limits on their size are settings, which ../limits.ts infers. */

import { sumOf } from "../../../../core/statistics/sum.ts";
import type { RequestOp } from "../../client/request.ts";
import { paddingOf } from "../large-values.ts";
import type { ApiRequest } from "../signature.ts";
import {
  DUPLICATE_KEY,
  EMPTY_KEY,
  type Errors,
  LEASE_PROVIDED,
  TOO_LARGE,
  TOO_MANY_OPS,
  VALUE_PROVIDED,
} from "./errors.ts";
import { partsOf } from "./keys.ts";
import { contains } from "./state.ts";

export const MAX_TXN_OPS = 128;
export const MAX_REQUEST_BYTES = 1_572_864;

export function validate(request: RequestOp, errors: Errors): void {
  for (const op of partsOf(request)) {
    if (op.kind === "txn") {
      errors.require(
        op.compare.some(({ key }) => key === ""),
        EMPTY_KEY,
      );
      checkOverlaps(op.success, errors);
      checkOverlaps(op.failure, errors);
    } else errors.require(op.key === "", EMPTY_KEY);
    if (op.kind !== "put") continue;
    errors.require(op.ignoreValue === true && op.value !== "", VALUE_PROVIDED);
    errors.require(op.ignoreLease === true && (op.lease ?? "0") !== "0", LEASE_PROVIDED);
  }
  errors.allow(true, TOO_LARGE);
  errors.allow(request.kind === "txn", TOO_MANY_OPS);
}

export function exceedsDefaults(request: ApiRequest): boolean {
  return paddingIn(request) > MAX_REQUEST_BYTES || operationsIn(request) > MAX_TXN_OPS;
}

/** The bytes of its large values that the history leaves out. */
export function paddingIn(request: ApiRequest): number {
  if (request.kind === "txn") return sumOf([...request.success, ...request.failure].map(paddingIn));
  return request.kind === "put" ? paddingOf(request.value) : 0;
}

/** The longest of its lists, and the size of its largest nested transaction. */
export function operationsIn(request: ApiRequest): number {
  if (request.kind !== "txn") return 0;
  const { compare, success, failure } = request;
  const nested = [...success, ...failure].map(operationsIn);
  return Math.max(compare.length, success.length, failure.length) + Math.max(0, ...nested);
}

/** No two operations of a branch may put the same key, or put and delete it. */
function checkOverlaps(branch: readonly RequestOp[], errors: Errors): void {
  const writes = branch.flatMap((top, place) =>
    partsOf(top).flatMap((op) =>
      op.kind === "put" || op.kind === "delete-range" ? [{ op, place, nested: top.kind === "txn" }] : [],
    ),
  );
  for (const put of writes) {
    if (put.op.kind !== "put") continue;
    for (const other of writes) {
      if (other.place === put.place || !contains(other.op, put.op.key)) continue;
      // No release sees a put in one nested transaction and a delete in a later one.
      const unseen =
        other.op.kind === "delete-range" && put.nested && other.nested && put.place < other.place;
      errors.allow(unseen, DUPLICATE_KEY);
      errors.require(!unseen, DUPLICATE_KEY);
    }
  }
}
