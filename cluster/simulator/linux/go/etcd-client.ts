/**
 * The call of etcd's Go client that opens a watch. Its watches share one gRPC stream, so no stub of gRPC is on the
 * caller's stack, and several callers may wait at once: their keys distinguish them.
 */
import type { MessageFields } from "../../../../core/result.ts";
import { keyText } from "../../../../protocols/wire/etcd/keys.ts";
import type { EtcdMessage } from "../../../../protocols/wire/etcd/messages.ts";
import { long } from "../../../elf.ts";

const WATCH = "v3.(*watcher).Watch";
/** The offset of the key among its arguments, after the receiver and the context. */
const KEY = 24;
const LONGEST_KEY = 4_096;

/** The key that the function `name` is to watch, if it is that call. Its arguments are at the offset `at` of the stack. */
export function watchedKey(
  name: string,
  stack: Buffer,
  at: number,
  memory: (address: number, length: number) => Buffer,
): string | undefined {
  if (!name.endsWith(WATCH) || at + KEY + 16 > stack.length) return undefined;
  const length = long(stack, at + KEY + 8);
  if (length < 0 || length > LONGEST_KEY) return undefined;
  return length === 0 ? "" : keyText(memory(long(stack, at + KEY), length));
}

/** Whether a request opens a watch of `key`; undefined if it opens none. */
export function isWatchOf(key: string | undefined, request: MessageFields | undefined): boolean | undefined {
  const message = request as EtcdMessage | undefined;
  return message?.type === "watch" ? message.keys.key === key : undefined;
}
