/** The reaper of a run whose nodes are containers. */
import { reapAtTheEnd } from "../real/reap.ts";
import { removeRun } from "./daemon/removal.ts";

reapAtTheEnd(removeRun);
