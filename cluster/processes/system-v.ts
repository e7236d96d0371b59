/**
 * The semaphores and message queues that nodes may leave on the machine, where they can have no IPC namespace. Linux
 * does not record which process has created such an object, so they are named and not removed.
 */
import fs from "node:fs";
import { unlessThrown } from "../../core/attempt.ts";
import { altered, type Omission } from "../../core/scope.ts";

/** The tables in /proc/sysvipc, each with its option of `ipcrm`. */
const OPTIONS = { sem: "-s", msg: "-q" };

/** Returns a function that names the objects which this user has created since the call, and which still exist. */
export function watchSystemV(): () => Omission[] {
  const before = new Set(ownObjects());
  return () => {
    const left = ownObjects().filter((each) => !before.has(each));
    const sentence = `Nodes share this machine's System V semaphores and message queues, and new ones may stay after the run. If no other program uses them, remove them with \`ipcrm ${left.join(" ")}\`.`;
    return left.length === 0 ? [] : [altered("separate System V objects for each node", sentence)];
  };
}

/** As arguments of `ipcrm`. */
function ownObjects(): string[] {
  return Object.entries(OPTIONS).flatMap(([table, option]) => {
    const text = unlessThrown(() => fs.readFileSync(`/proc/sysvipc/${table}`, "latin1")) ?? "";
    const [head = [], ...rows] = text.split("\n").map((line) => line.trim().split(/ +/));
    const own = rows.filter((row) => row[head.indexOf("cuid")] === String(process.getuid?.()));
    return own.map(([, id]) => `${option} ${id}`);
  });
}
