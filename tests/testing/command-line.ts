/** The built command line, as a process of its own. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import { V8_FLAGS } from "../../src/cli/testing/main.ts";

const MAIN = fileURLToPath(new URL("../../dist/src/cli/main.js", import.meta.url));

/** It is read for each command, since a test may have set variables after its imports. */
function environment(): NodeJS.ProcessEnv {
  const { GITHUB_STEP_SUMMARY: _, ...inherited } = process.env;
  return { ...inherited, NO_COLOR: "1" };
}

export interface Ended {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

export function faultline(
  words: readonly string[],
  cwd?: string,
  main = MAIN,
  added: NodeJS.ProcessEnv = {},
): Promise<Ended> {
  return new Promise((resolve) =>
    execFile(
      process.execPath,
      [...V8_FLAGS, main, ...words],
      { cwd, env: { ...environment(), ...added } },
      (error, stdout, stderr) =>
        resolve({ status: error === null ? 0 : Number(error.code ?? -1), stdout, stderr }),
    ),
  );
}

/** A server that ends with the test. */
export function started(words: readonly string[], cwd: string, main = MAIN): ChildProcess {
  const env = environment();
  const child = spawn(process.execPath, [main, ...words], { cwd, env, stdio: ["ignore", "pipe", "ignore"] });
  const ended = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await ended;
  });
  return child;
}
