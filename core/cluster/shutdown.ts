/**
 * Tells a crash from the end of a program that was asked to stop. Correct servers exit with many codes then, so only a
 * fatal signal or a logged panic proves a crash.
 */
import type { Omission } from "../scope.ts";
import { errorIn, withoutTime } from "./logged-errors.ts";

/** An exit code, or the name of a signal. Shells and containers report a signal as 128 plus its number on Linux. */
export type Ending = number | string;

const FATAL: readonly Ending[] = [
  ...["SIGILL", "SIGTRAP", "SIGABRT", "SIGBUS", "SIGFPE", "SIGSEGV", "SIGSYS"],
  ...[132, 133, 134, 135, 136, 139, 159],
];
/** The signals with which programs are stopped. */
const OBEYED: readonly Ending[] = [
  ...["SIGHUP", "SIGINT", "SIGQUIT", "SIGKILL", "SIGUSR1", "SIGUSR2", "SIGTERM"],
  ...[129, 130, 131, 137, 138, 140, 143],
];
/** Go exits with 2 if it cannot raise the signal again. The code 1 is missing, since an uncaught exception gives it too. */
const USUAL: readonly Ending[] = [0, 2, ...OBEYED];

/** A panic of Go or Rust, a failed assertion, or the last line that Node prints after an uncaught exception. */
const PANIC =
  /^(?:panic|fatal error|SIG(?:ILL|TRAP|ABRT|BUS|FPE|SEGV|SYS)): |^thread .* panicked at |\b[Aa]ssertion(?: [`'].*)? fail(?:ed|ure)\b|\bAssertionError\b|^Node\.js v\d+\.\d+\.\d+$/;

export function isPanic(line: string): boolean {
  return PANIC.test(withoutTime(line));
}

/** Whether a program has failed, whoever has asked it to end. A program that ends as it was asked has survived its panic. */
export function isCrash(how: Ending, hasPanicked: boolean): boolean {
  return FATAL.includes(how) || (hasPanicked && how !== 0 && !OBEYED.includes(how));
}

/** `hasPanicked` is true if the program has logged a panic since it was asked to stop. */
export function kindOfShutdown(how: Ending, hasPanicked: boolean): "crash" | "unusual" | "usual" {
  if (isCrash(how, hasPanicked)) return "crash";
  return hasPanicked || !USUAL.includes(how) ? "unusual" : "usual";
}

/** The beginning of the reason of such a crash. */
export function failedShutdown(how: Ending): string {
  return `failed while it was being stopped (${how})`;
}

/** `words` are the last words of the node's log. */
export function unusualShutdown(node: string, how: Ending, words: string): Omission {
  const end = `${node} ended with ${typeof how === "number" ? `exit code ${how}` : how} when it was stopped`;
  return {
    what: `a clean shutdown of ${node}`,
    why: `${end}, and may have failed`,
    detail: words,
    remark: `Warning: ${end}, and may have failed: ${words}`,
  };
}

/** Whether a stop has ended as it does when the grace period is over. */
export function isForced(how: Ending): boolean {
  return how === "SIGKILL" || how === 137;
}

export function forcedShutdown(node: string): Omission {
  const why = `${node} did not shut down when it was stopped, and was ended by SIGKILL`;
  return { what: `a clean shutdown of ${node}`, why, remark: `Warning: ${why}.` };
}

/** The signals that usually come from outside a program. Linux does not tell its parent who has sent them. */
const SENT: readonly Ending[] = ["SIGKILL", "SIGTERM", 137, 143];

/** The last words of a crash. Before such a signal, a line that reports no error is just the latest line of the log. */
export function wordsBefore(how: Ending, words: string): string {
  return SENT.includes(how) && errorIn(words) === undefined ? "its log gives no reason" : words;
}

/** What a crash leaves open if it has ended with such a signal. */
export function unknownSenders(node: string, how: Ending): Omission[] {
  if (!SENT.includes(how)) return [];
  const end = `${node} was ended by a signal that no fault had sent (${how})`;
  const doubt =
    "that counts as a crash, but somebody else may have sent the signal, or memory may have run out";
  return [
    {
      what: `the cause of the crash of ${node}`,
      why: `${end}; ${doubt}`,
      remark: `Warning: ${end}; ${doubt}.`,
    },
  ];
}
