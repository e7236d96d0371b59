#!/usr/bin/env node
/** The entry point of the command line. Only what is imported after the compile cache is enabled comes from that cache. */
import { enableCompileCache } from "../../cluster/compile-cache.ts";
import { refuseOldNode } from "./old-node.ts";

refuseOldNode();
enableCompileCache();
const { main } = await import("./command-line.ts");
await main();
