/**
 * Runs its arguments as a command, for as long as its standard input is open. The tester holds that input, so a build
 * ends with the tester even after SIGKILL. The reaper could not do this on macOS, where it sees no processes.
 */
import { spawn } from "node:child_process";
import { argv, exit, kill, stdin } from "node:process";

const [, , command = "", ...words] = argv;
spawn(command, words, { stdio: ["ignore", "inherit", "inherit"], windowsHide: true })
  .on("error", ({ message }) => console.error(message))
  .on("close", (code) => exit(code ?? 1));
// The guard leads a process group, which also holds the command's plugins and credential helpers.
stdin.on("end", () => kill(0, "SIGKILL")).resume();
