/** Which errors prove that a command had no effect. After any other, and after silence, the outcome is unknown. */
import { DefiniteError } from "../../core/client.ts";

/** The first words of error replies that the server sends instead of running the command; docs/databases/redis.md has their causes. */
export const DEFINITE: readonly string[] = [
  "READONLY",
  "MASTERDOWN",
  "NOREPLICAS",
  "LOADING",
  "MISCONF",
  "OOM",
  "BUSY",
  "WRONGTYPE",
];

/** A script may get such an error after it has written, so those of the clients write what is checked last. */
export function classify(error: unknown): unknown {
  if (!(error instanceof Error) || error.name !== "ReplyError") return error;
  const [code = ""] = error.message.split(" ");
  return DEFINITE.includes(code) ? new DefiniteError(error.message) : error;
}
