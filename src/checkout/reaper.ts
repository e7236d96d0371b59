/**
 * Cleans up the checkouts of a command, whatever becomes of it. Each line of its input names the process group of the command that
 * is running, or 0 for none. When the input ends, it kills that group and removes the folder that its argument names.
 */
import { rmSync } from "node:fs";
import { argv, stdin } from "node:process";
import { createInterface } from "node:readline";
import { killGroup } from "./process-group.ts";

// At the end of a login session, all its processes get these at once.
for (const name of ["SIGTERM", "SIGHUP"]) process.on(name, () => {});
let group = 0;
for await (const line of createInterface({ input: stdin })) group = Number(line);
killGroup(group);
rmSync(argv[2] as string, { recursive: true, force: true, maxRetries: 5 });
