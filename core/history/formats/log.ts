/**
 * Operations as Jepsen prints them: alone in a history.txt, or behind the logger's prefix in a log.
 *
 *     2	:fail	:cas	[1 0]	:timeout
 *     2025-03-01 09:00:01,100{GMT}	INFO	[jepsen worker 2] jepsen.util: 2	:invoke	:cas	[1 0]
 *     INFO  jepsen.util - 2	:invoke	:cas	[1 0]
 *
 * The value is EDN. The error behind it is any text, and may go on over further lines.
 */
import type { Op } from "../op.ts";
import { parseFirstEdn } from "./edn.ts";
import type { RecordedEvent, Recorder } from "./recorder.ts";
import { excerpt, FormatError, type TextSource } from "./text-source.ts";

const OPERATION = /^\s*(\d+|:?nemesis)\s+:(invoke|ok|fail|info)\s+:?(\S+)\s*(.*)$/s;
/** What is meant as an operation, whether or not it is one. */
const ATTEMPT = /^\s*(?:\d+|:nemesis)\s+:\w/;
const LOGGER = /\bjepsen\.(?:util|print)(?::| -)? /;
const TIME = /\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d[,.]\d+/;
const NEW_TEST = /\bjepsen\.core(?::| -)? Running test\b/;
/** The codes that colour a console. */
const COLOUR = /\p{Cc}\[[\d;]*m/gu;

/** Throws FormatError and MalformedHistory. */
export function readPrinted(source: TextSource, recorder: Recorder): void {
  let inError = false;
  for (let line = source.nextLine(); line !== undefined; line = source.nextLine()) {
    if (ATTEMPT.test(line) || !(inError || line.trim() === "")) {
      const event = parseLine(line, source);
      if (event === undefined) return;
      recorder.add(event);
      inError = event.error !== undefined;
    }
  }
}

/**
 * Other lines of the log are passed over. `casCompares`: a compare-and-set that failed without an error has compared
 * and lost, which is an observation. Throws FormatError and MalformedHistory.
 */
export function readLog(source: TextSource, recorder: Recorder, casCompares = false): void {
  let unread: string | undefined;
  for (let line = source.nextLine(); line !== undefined; line = source.nextLine()) {
    const logger = LOGGER.exec(line);
    if (logger === null) {
      if (!recorder.isEmpty && NEW_TEST.test(line))
        throw new FormatError("a second test begins here; check the log of each test by itself");
      continue;
    }
    const text = line.slice(logger.index + logger[0].length).replace(COLOUR, "");
    if (!ATTEMPT.test(text)) {
      if (/:invoke\b/.test(text)) unread ??= text.trim();
      continue;
    }
    const event = parseLine(text, source);
    if (event === undefined) return;
    // The lines have the order: threads take their time stamps before they write.
    const time = recorder.clock.read(TIME.exec(line.slice(0, logger.index))?.[0]);
    const lost = casCompares && event.type === "fail" && event.f === "cas" && event.error === undefined;
    recorder.add({ ...event, index: recorder.length, time, ...(lost && { type: "ok", value: false }) });
  }
  if (recorder.isEmpty && unread !== undefined)
    throw new FormatError(
      `its operations have an unknown layout: expected PROCESS :TYPE :FUNCTION VALUE, not ${excerpt(unread)}; check the test's history.edn instead`,
    );
}

/** Undefined for a last line that was cut off. */
function parseLine(line: string, source: TextSource): RecordedEvent | undefined {
  try {
    return eventOf(line);
  } catch (error) {
    if (!(error instanceof FormatError) || source.text[source.at - 1] === "\n") throw error;
    source.torn = true;
    return undefined;
  }
}

function eventOf(line: string): RecordedEvent {
  const match = OPERATION.exec(line.trimEnd());
  const [, name, type, f, rest] = (match ?? []) as unknown as [string, string, Op["type"], string, string?];
  if (rest === undefined || rest === "")
    throw new FormatError(`expected PROCESS :TYPE :FUNCTION VALUE, not ${excerpt(line.trim())}`);
  const process = name.endsWith("nemesis") ? name : Number(name);
  const [value, behind] = parseFirstEdn(rest);
  const error = behind.trim().replace(/^:/, "");
  if (error !== "") return { process, type, f, value, error };
  // Early versions of Jepsen put the error in the place of the value.
  const isError = (type === "fail" || type === "info") && typeof process === "number" && rest.startsWith(":");
  return isError ? { process, type, f, value: null, error: String(value) } : { process, type, f, value };
}
