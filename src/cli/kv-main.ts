#!/usr/bin/env node
/** The command line of a server alone: what is bundled into one file that runs without anything beside it. */
import { version } from "../../core/version.ts";
import { kvCommand } from "./commands/etcd/kv.ts";
import { runProgram } from "./entry.ts";
import { refuseOldNode } from "./old-node.ts";

refuseOldNode();
void runProgram(kvCommand().name("faultline-kv").version(version));
