/** The small server, with all the time that it wants for its boot. */
import { defineSystem } from "faultline";
import small from "./small.mjs";

export default defineSystem({ ...small, bootTimeoutMs: Infinity });
