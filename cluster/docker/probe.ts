/** Surveys the daemon and prints the result as JSON, for callers that cannot await. With a base image, or "", it tries it. */
import { argv, exit, stdout } from "node:process";
import { enableCompileCache } from "../compile-cache.ts";
import { survey } from "./daemon/survey.ts";

enableCompileCache();
const [, , baseImage] = argv;
const found =
  baseImage === undefined ? survey() : (await import("./abilities.ts")).tryDocker(baseImage || undefined);
// A request to a daemon that hangs would keep the process alive.
stdout.write(JSON.stringify(await found), () => exit());
