import { defineConfig } from "faultline";
import system from "./system.ts";

// Every command tests the first system, unless --system names another.
export default defineConfig({ systems: [system] });
