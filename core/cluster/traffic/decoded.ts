/** What is known of a message in a protocol that is understood. */
import { z } from "zod";

export const Decoded = z
  .object({
    protocol: z.enum(["http", "grpc", "resp", "postgres", "mysql"]),
    /** What a server sends unasked, such as a notification, is a response without a request. */
    role: z.enum(["request", "response"]),
    /** The request without its values, also for its responses: "POST /deposits", "RPUSH", a statement, "KV/Put". */
    operation: z.string(),
    /** The same for a request and its responses, and for no other message of the run. */
    exchange: z.number(),
    isError: z.literal(true).exactOptional(),
    /** It sets the connection up or keeps it alive. */
    isRoutine: z.literal(true).exactOptional(),
  })
  .readonly();
export type Decoded = z.infer<typeof Decoded>;

const WORD = /[\p{L}\p{N}_]/u;

/** Whether the text of a message has `value`, such as a key or an ID, and not only as a part of a word or number. */
export function mentions(text: string, value: string): boolean {
  if (value === "") return false;
  for (let at = text.indexOf(value); at >= 0; at = text.indexOf(value, at + 1)) {
    const before = text[at - 1] ?? "";
    if (before !== "$" && !WORD.test(before) && !WORD.test(text[at + value.length] ?? "")) return true;
  }
  return false;
}
