/** A run's mark: a variable that each of its processes has in its environment, and no other process. */

import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pid } from "node:process";
import { unlessThrown } from "../../../core/attempt.ts";
import { allPids, readProc } from "../../proc.ts";
import { inheritedVariables } from "../../services/inherited.ts";

export const MARK = "FAULTLINE_RUN";
export const DIRECTORY = "faultline-run-";
/** Before the mark among the arguments of the agent on a host, which makes its directory before it has a reaper. */
export const AGENT = "faultline-agent";
/** In the directory of a run: its namespace of processes. Containers may share a /tmp and not see each other. */
const SPACE = "pid-namespace";

export function newMark(): string {
  return randomBytes(6).toString("hex");
}

/** Processes of this machine that bear the mark, the caller left out. */
export function marked(mark: string): number[] {
  const wanted = `${MARK}=${mark}`;
  return allPids().filter((each) => each !== pid && readProc(each, "environ").split("\0").includes(wanted));
}

/** The private directory of the run with this mark, by the path that the kernel knows mounts in it by. */
export function directoryOf(mark: string): string {
  return join(fs.realpathSync(tmpdir()), DIRECTORY + mark);
}

/** What a program of the run with this mark gets, besides the variables that its definition declares. */
export function environmentOf(mark: string): NodeJS.ProcessEnv {
  return { ...inheritedVariables(), [MARK]: mark };
}

/** Notes in the directory of a run where its reaper can be seen. */
export function noteSpace(mark: string): void {
  fs.writeFileSync(join(directoryOf(mark), SPACE), ownSpace());
}

function ownSpace(): string {
  return String(fs.statSync("/proc/self/ns/pid", { throwIfNoEntry: false })?.ino);
}

function isElsewhere(mark: string): boolean {
  return unlessThrown(() => fs.readFileSync(join(directoryOf(mark), SPACE), "utf8") !== ownSpace(), false);
}

/** Marks of all runs of this user that have a directory. */
export function marksOfDirectories(): string[] {
  return fs
    .readdirSync(tmpdir())
    .filter((name) => name.startsWith(DIRECTORY))
    .map((name) => name.slice(DIRECTORY.length))
    .filter((mark) => fs.statSync(directoryOf(mark), { throwIfNoEntry: false })?.uid === process.getuid?.());
}

/**
 * Whether the run with this mark has a reaper, which it has from its beginning until all is cleaned up. A reaper is
 * started with the mark, and does not bear it.
 */
export function isKept(mark: string): boolean {
  if (isElsewhere(mark)) return true;
  const keeps = (line: string): boolean =>
    line.includes(`/reaper.js ${mark} `) || line.includes(`${AGENT} ${mark}`);
  const pids = allPids();
  if (pids.length > 0) return pids.some((each) => keeps(readProc(each, "cmdline").replaceAll("\0", " ")));
  const { status, stdout } = spawnSync("ps", ["-A", "-ww", "-o", "args="], { encoding: "utf8" });
  // In doubt, a run is left alone.
  return status !== 0 || keeps(stdout);
}
