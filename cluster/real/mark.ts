/** How a run's processes are told from all others: by a variable that each of them has in its environment. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pid } from "node:process";
import { allPids, readProc } from "./proc.ts";

export const MARK = "FAULTLINE_RUN";
const DIRECTORY = "faultline-run-";
const FOREIGN = /^(?:ETCD|ETCDCTL|FAULTLINE)_/;

/** Processes of this machine that bear the mark, the caller left out. */
export function marked(mark: string): number[] {
  const wanted = `${MARK}=${mark}`;
  return allPids().filter((each) => each !== pid && readProc(each, "environ").split("\0").includes(wanted));
}

/** The private directory of the run with this mark, by the path that the kernel knows mounts in it by. */
export function directoryOf(mark: string): string {
  return join(fs.realpathSync(tmpdir()), DIRECTORY + mark);
}

/**
 * The tester's own environment for a program of the run with this mark. Variables that would change what members and
 * their tools do behind the plan's back are left out.
 */
export function environmentOf(mark: string): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !FOREIGN.test(name));
  return { ...Object.fromEntries(own), [MARK]: mark };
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
  const reaper = `/reaper.js ${mark} `;
  const pids = allPids();
  if (pids.length > 0)
    return pids.some((each) => readProc(each, "cmdline").replaceAll("\0", " ").includes(reaper));
  const { status, stdout } = spawnSync("ps", ["-A", "-ww", "-o", "args="], { encoding: "utf8" });
  // In doubt, a run is left alone.
  return status !== 0 || stdout.includes(reaper);
}
