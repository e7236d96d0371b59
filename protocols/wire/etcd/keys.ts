/** The keys that a request of etcd names: one, a prefix or a range. */
import { finished } from "../../../core/cluster/traffic/text.ts";

/** Without `end` or `isPrefix`, it is one key. */
export type Keys = {
  readonly key: string;
  readonly isPrefix?: true;
  /** Exclusive; "" if the range has no end. */
  readonly end?: string;
};

/** Bytes that are no printable text are escaped, so that different keys stay different. */
export function keyText(bytes: Buffer): string {
  const text = bytes.toString();
  if (!/[\p{Cc}\uFFFD]/u.test(text)) return finished(text);
  const escaped = (byte: string): string => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
  return finished(bytes.toString("latin1").replace(/[^ -~]/g, escaped));
}

export function keysOf(first: Buffer, end: Buffer): Keys {
  const key = keyText(first);
  if (end.length === 0) return { key };
  const isZero = (bytes: Buffer): boolean => bytes.length === 1 && bytes[0] === 0;
  if (isZero(end)) return isZero(first) ? { key: "", isPrefix: true } : { key, end: "" };
  const successor = Buffer.concat([first.subarray(0, -1), Buffer.of((first.at(-1) ?? 0) + 1)]);
  return successor.equals(end) ? { key, isPrefix: true } : { key, end: keyText(end) };
}

export function isOneKey({ isPrefix, end }: Keys): boolean {
  return !isPrefix && end === undefined;
}

/** Whether all of `inner` is certainly within `outer`. */
export function covers(outer: Keys, inner: Keys): boolean {
  if (outer.isPrefix) return inner.end === undefined && inner.key.startsWith(outer.key);
  if (outer.end === undefined) return isOneKey(inner) && inner.key === outer.key;
  if (inner.key < outer.key) return false;
  if (outer.end === "") return true;
  return isOneKey(inner) ? inner.key < outer.end : Boolean(inner.end) && String(inner.end) <= outer.end;
}
