/**
 * bcrypt, for one password at a time: it lets go of the event loop every tenth of a second, but several at once would
 * each take theirs in the same turn, and cost the member its leadership.
 */
import { compare, hash } from "bcryptjs";

let last: Promise<unknown> = Promise.resolve();

export function hashPassword(password: string, cost: number): Promise<string> {
  return inTurn(() => hash(password, cost));
}

export function isPassword(password: string, hashed: string): Promise<boolean> {
  return inTurn(() => compare(password, hashed));
}

function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const done = last.then(work);
  last = done.catch(() => {});
  return done;
}
