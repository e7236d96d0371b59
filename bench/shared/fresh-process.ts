/** Has histories checked by processes that do nothing else, so that nothing but the check is measured. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { closedLoop, type Shape } from "./closed-loop.ts";
import type { Costs } from "./fresh-check.ts";
import { writeEvents } from "./write-events.ts";

/** A program that takes a journal and the kind of its history, and tells what the check cost. */
export type Program = readonly [command: string, ...args: string[]];

export const ours: Program = [process.execPath, fileURLToPath(new URL("fresh-check.js", import.meta.url))];

/** The journal of such a history, in `folder`. */
export function journalOf(shape: Shape, folder: string): string {
  const path = join(folder, "history.jsonl");
  writeEvents(path, closedLoop(shape).events);
  return path;
}

/** Throws if the program fails. */
export function checkedBy([command, ...args]: Program, journal: string, kind: Shape["kind"]): Costs {
  const { status, signal, stdout, stderr } = spawnSync(command, [...args, journal, kind], {
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(`${command} ended with ${signal ?? status}: ${stderr}`);
  return JSON.parse(stdout) as Costs;
}

/** Throws if the program fails, or gives a wrong verdict. */
export function costsOf(program: Program, journal: string, { kind, stale }: Shape): Costs {
  const costs = checkedBy(program, journal, kind);
  const wrong = stale === undefined ? "invalid" : "valid";
  if (costs.validity === wrong) throw new Error(`${program[0]} says ${wrong}`);
  return costs;
}
