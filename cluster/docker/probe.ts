/** Surveys the daemon and prints the result as JSON, for callers that cannot await. */
import { exit, stdout } from "node:process";
import { survey } from "./daemon/survey.ts";

// A request to a daemon that hangs would keep the process alive.
stdout.write(JSON.stringify(await survey()), () => exit());
