#!/usr/bin/env node
/** The command line. */
import { warnIfStale } from "../store/stale-build.ts";
import { runProgram } from "./entry.ts";
import { exitNow } from "./exit.ts";
import { programFor } from "./program.ts";

warnIfStale();
await runProgram(await programFor(process.argv.slice(2)));
await exitNow();
