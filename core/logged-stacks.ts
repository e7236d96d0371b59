/** The stack traces of Node, Go, Java and Python in a log. */
import { stripVTControlCharacters } from "node:util";
import type { CallSite } from "./call-site.ts";

const NODE = /^\s+at (?:async )?(?:.*\()?(?:file:\/\/)?([^(]+):(\d+):\d+\)?(?: \{)?$/;
const JAVA = /^\s+at \S+\((\w+\.\w+):(\d+)\)/;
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
const MOST_LINES = 400;

export function isFrame(line: string): boolean {
  return FRAMES.some((pattern) => pattern.test(line));
}

/** The user's lines among these of a stack trace. */
export function ownFrames(lines: readonly string[]): CallSite[] {
  return lines.flatMap((text) => {
    const language = FRAMES.findIndex((pattern) => pattern.test(text));
    const [, file, line] = FRAMES[language]?.exec(text) ?? [];
    return file === undefined || FOREIGN[language]?.test(text) ? [] : { file, line: Number(line), text: "" };
  });
}

/** The frames of the error in line `at`, innermost first. Python prints them before it, and the others after. */
export function stackAt(log: readonly string[], at: number): string[] {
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
  const end = after.findIndex((line, i) => line === "" && GO.test(after[i - 1] ?? ""));
  return before.length > 0 ? before : after.slice(0, end < 0 ? undefined : end).filter(isFrame);
}
