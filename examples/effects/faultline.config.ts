import { defineConfig } from "faultline";
import { cron, mailer } from "./systems.ts";

export default defineConfig({ systems: [mailer, cron] });
