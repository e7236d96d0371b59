/** The stack traces of Node, Go, Java and Python in a log. */
import { stripVTControlCharacters } from "node:util";
import type { CallSite } from "./call-site.ts";

const NODE = /^\s+at (?:async )?(?:.*\()?(?:file:\/\/)?([^(]+):(\d+):\d+\)?(?: \{)?$/;
const JAVA = /^\s+at \S+\((\w+\.\w+):(\d+)\)/;
/** A class that was compiled without debug information has no lines, or no file either. */
const JAVA_WITHOUT_LINE = /^\s+at \S+\((Unknown Source|Native Method|\w+\.\w+)\)/;
const GO = /^\s+(\S+\.go):(\d+)(?: |$)/;
const PYTHON = /^\s+File "(.+)", line (\d+)/;
const FRAMES = [NODE, JAVA, GO, PYTHON];
/** In the same order, the frames of the runtime, of its packages, and of the simulator. */
const FOREIGN = [
  /[ (](?:node|faultline):|node_modules\/|dist\/bundle\/|cluster\/simulator\//,
  /at (?:javax?|jdk|sun|jakarta|kotlinx?|scala|redis|(?:org|io)(?!\.example)|com\.(?:sun|mysql|zaxxer|google|fasterxml))\./,
  /@v\d|\/vendor\/|(?:\/go[^/]*|\/x64)\/src\/|^\s+(?:runtime|net|database)\//,
  /"<|\/lib(?:64)?\/python\d/,
];
/** What lies between an error and its frames, or between those: also Go's headings and functions. */
const WITHIN = /^(?:\s|$|goroutine \d|\[signal |created by |\S+\(.*\)$)/;
const CONTINUATION = /^(?:\s+at \S|\s+\.\.\. \d+ |Caused by: |goroutine \d|created by |\S+\.\S+\([^()]*\)$)/;
const MOST_LINES = 400;
/** The function in a frame of Java or Python. Go has it on the line before, after the directory of its package. */
const FUNCTION = /(?:^\s+at (?:\S+\/)?|, in )([^\s(]+)/;
const GO_FUNCTION = /^(?:\S*\/)?(\S+)\([^()]*\)$/;
/** Go's runtime and loggers, and Java's factories of exceptions, report a failure through functions with these names. */
const REPORTING = /(?:^|\.)(?:go|sig)?(?:panic|Panic|fatal|Fatal|throw$|(?:new|get|create)\w*Exception$)\w*$/;
const STANDARD_LIBRARY =
  /^(?:runtime|sync|javax?|jdk|sun)\.|\(<frozen |\/lib(?:64)?\/python[\d.]+\/(?!(?:site|dist)-packages)/;
const [MOST_REPORTING, MOST_FRAMES] = [8, 32];

/** Where a program has crashed. Both lists begin with the innermost. */
export interface Stack {
  /** As "function (file:line)", or with as much of that as is known. */
  readonly frames: readonly string[];
  /** The functions outside the runtime of its language. The first tells one crash from another. */
  readonly functions: readonly string[];
}

export function isFrame(line: string): boolean {
  return FRAMES.some((pattern) => pattern.test(line));
}

/** Whether a line continues a stack trace: a frame, with or without a file, a function of Go, or the cause of an error. */
export function isInStack(line: string): boolean {
  return isFrame(line) || CONTINUATION.test(line);
}

/** The user's lines among these of a stack trace. */
export function ownFrames(lines: readonly string[]): CallSite[] {
  return lines.flatMap((text) => {
    const language = FRAMES.findIndex((pattern) => pattern.test(text));
    const [, file, line] = FRAMES[language]?.exec(text) ?? [];
    return file === undefined || FOREIGN[language]?.test(text) ? [] : { file, line: Number(line), text: "" };
  });
}

/** The frames of the error in line `at`, innermost first. */
export function stackAt(log: readonly string[], at: number): string[] {
  return traceAt(log, at).filter(isFrame);
}

/** The same for Go, Java and Python, from the function that has failed on. The code that reports the failure is left out. */
export function namedStackAt(log: readonly string[], at: number): Stack {
  const all = traceAt(log, at).flatMap((line, i, lines) => {
    const [, file, number] =
      [JAVA, JAVA_WITHOUT_LINE, GO, PYTHON].map((each) => each.exec(line)).find(Boolean) ?? [];
    const [, name] = (GO.test(line) ? GO_FUNCTION.exec(lines[i - 1] ?? "") : FUNCTION.exec(line)) ?? [];
    const place = number === undefined ? file : `${file}:${number}`;
    return file === undefined || name === undefined ? [] : { name, text: `${name} (${place})` };
  });
  const afterReporting = all.slice(0, MOST_REPORTING).findLastIndex(({ name }) => REPORTING.test(name)) + 1;
  const frames = all.slice(afterReporting, afterReporting + MOST_FRAMES);
  const own = frames.filter(({ text }) => !STANDARD_LIBRARY.test(text));
  return { frames: frames.map(({ text }) => text), functions: own.map(({ name }) => name) };
}

/** Python prints the trace before the error, and the others after it. */
function traceAt(log: readonly string[], at: number): string[] {
  const plain = (i: number): string => stripVTControlCharacters(log[i] ?? "end");
  const run = (step: number, within: RegExp): string[] => {
    const lines: string[] = [];
    for (let i = at + step; lines.length < MOST_LINES && within.test(plain(i)); i += step)
      lines.push(plain(i));
    return lines;
  };
  const before = run(-1, /^\s/).filter((line) => PYTHON.test(line));
  const after = run(1, WITHIN);
  // Go may go on with the other goroutines.
  const end = after.findIndex((line, i) => /^(?:$|goroutine )/.test(line) && GO.test(after[i - 1] ?? ""));
  return before.length > 0 ? before : after.slice(0, end < 0 ? undefined : end);
}
