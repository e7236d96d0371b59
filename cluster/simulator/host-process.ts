/** Lets the simulator itself run a program of the host during a run, in which `child_process` refuses that. */
import childProcess from "node:child_process";

/** Node's own function, as it was before any patch. */
export const spawnOnHost: typeof childProcess.spawnSync = childProcess.spawnSync;
