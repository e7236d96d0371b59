/** Finds the errors in a program's log, whichever logger wrote it. */
import { stripVTControlCharacters } from "node:util";
import { fields } from "../history/fault-spans.ts";
import { isFrame, namedStackAt, type Stack, stackAt } from "./logged-stacks.ts";

/** How many of the last lines are searched for the reason of an exit. */
export const SEARCHED_LINES = 500;
const LONGEST = 300;

const TIMESTAMPS = /^(?: *\[?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+Z?\]? )+/;
/** The log of etcd's Go client takes over Go's own, and gives each line this level. */
const TAKEN_OVER = /^I \| /;
/** Lines that name a library as their source: etcd's client, gRPC, Gin, Go's MySQL and Redis drivers, and Node itself. */
const LIBRARY =
  /"logger":"etcd-client|"caller":"(?:[^"]*@v\d|clientv3\/)|^(?:(?:INFO|WARNING|ERROR): (?:[\d/]+ [\d:]+ )?(?:\[(?:core|transport)\]|grpc: )|\[GIN|\[mysql\]|redis: \d|\(node:\d+\)|\[ioredis\])/;
const FATAL = /\b(?:fatal|panic|uncaught|unhandled)/i;
const ERROR = /error\b|exception\b|\b(?:err|failed|refused|timed out|timeout exceeded|unexpectedly)\b/i;
const ERRNO = /\bE(?:CONN[A-Z]+|TIMEDOUT|PIPE|NOTFOUND|NOENT|NOSPC|IO)\b/;
/** Frames and fields that follow an error, and lines of a low level. */
const HARMLESS =
  /^\s+(?:at |throw |raise |return |\w+: )|^[\w./*()-]+\((?:[{0.].*)?\)$|^[^A-Za-z]*(?:info|debug|trace)\b/i;

/** The error that a line reports, as its `loggedText`; undefined if it reports none. */
export function errorIn(line: string): string | undefined {
  const text = loggedText(line);
  const isError = [FATAL, ERROR, ERRNO].some((pattern) => pattern.test(text)) && !HARMLESS.test(text);
  return isError && !isFrame(text) ? text.trim() : undefined;
}

/** What a line says, without its time, colours and the usual fields of JSON. */
export function loggedText(line: string): string {
  return messageOf(withoutTime(line).replace(TAKEN_OVER, "")).slice(0, LONGEST);
}

/** Whether a line says that a library wrote it, and not the program's own code. */
export function isOfLibrary(line: string): boolean {
  return LIBRARY.test(withoutTime(line));
}

/** A line without its colours, and without the times with which it begins. */
export function withoutTime(line: string): string {
  return stripVTControlCharacters(line).replace(TIMESTAMPS, "");
}

/** Why a program exited. Many log the cause and then their shutdown, which may have errors of its own. */
export function reasonOfExit(log: readonly string[]): string {
  const lines = log.slice(-SEARCHED_LINES);
  const errors = lines.map(errorIn);
  const at = lineOfExit(lines, errors);
  if (at === undefined) return lines.at(-1)?.slice(0, LONGEST) ?? "it logged nothing";
  // A line such as "Uncaught exception" may only announce the error.
  const announced = /^(?:<rejected> )?(\w*error: .*)/i.exec(errors[at + 1] ?? "")?.[1];
  const error = errors[at] as string;
  return /: (?!Promise \{$)\S/.test(error) ? error : (announced ?? error);
}

/** The stack trace of the `fatal` line, or else of the `reasonOfExit`. */
export function stackOfExit(log: readonly string[], fatal?: string): Stack {
  const lines = log.slice(-SEARCHED_LINES);
  const at = fatal === undefined ? lineOfExit(lines, lines.map(errorIn)) : lines.lastIndexOf(fatal);
  return at === undefined || at < 0 ? { frames: [], functions: [] } : namedStackAt(lines, at);
}

function lineOfExit(lines: readonly string[], errors: readonly (string | undefined)[]): number | undefined {
  const last = (fits: (error: string, at: number) => boolean): number =>
    errors.findLastIndex((error, i) => error !== undefined && fits(error, i));
  return [
    last((error) => FATAL.test(error)),
    last((_, i) => stackAt(lines, i).length > 0),
    last(() => true),
  ].find((i) => i >= 0);
}

/** The level, message and error of a line of JSON. Any other line is its own message. */
export function messageOf(line: string): string {
  if (!line.startsWith("{")) return line;
  try {
    const { level, msg, message = msg, err = null, error = err } = fields(JSON.parse(line));
    // These are pino's levels.
    const name =
      typeof level !== "number" ? level : ({ 40: "warn", 50: "error", 60: "fatal" }[level] ?? "info");
    const parts = [name, message, fields(error).message ?? error].filter((part) => typeof part === "string");
    return [...new Set(parts)].join(": ");
  } catch {
    return line;
  }
}
