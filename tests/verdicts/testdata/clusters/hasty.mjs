/** The small server, with five seconds for its boot. */
import { defineSystem } from "faultline";
import small from "./small.mjs";

export default defineSystem({ ...small, bootTimeoutMs: 5_000 });
