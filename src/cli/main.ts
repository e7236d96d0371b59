#!/usr/bin/env node
/** The command line. */
import { runProgram } from "./entry.ts";
import { exitNow } from "./exit.ts";
import { root } from "./program.ts";

await runProgram(root);
await exitNow();
