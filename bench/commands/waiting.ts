/**
 * The CPU time that a user waits for, against that of another built checkout:
 *
 *   npm run bench -- waiting OTHER [version] [verdict] [demo]
 *
 * Both builds run a command at once, but only one of them at a time is let run, so that a busy machine slows both alike.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";

/** CPU-seconds of all threads, up to the first text on standard output and up to the exit. */
interface Times {
  readonly output: number;
  readonly exit: number;
}

interface Wait {
  readonly words: readonly string[];
  readonly until: keyof Times;
  readonly rounds: number;
}

const WAITS: { readonly [name: string]: Wait } = {
  version: { words: ["--version"], until: "exit", rounds: 5 },
  verdict: { words: ["run", "--seed", "1"], until: "output", rounds: 3 },
  demo: { words: ["demo"], until: "exit", rounds: 1 },
};
const TURN_MS = 300;

/** Preloaded into a command. It writes the Times to descriptor 3. */
const STOPWATCH = `
  import { writeSync } from "node:fs";
  const { cpuUsage, stdout } = process;
  const now = () => (cpuUsage().user + cpuUsage().system) / 1e6;
  const write = stdout.write.bind(stdout);
  let output;
  stdout.write = (...written) => ((output ??= now()), write(...written));
  process.on("exit", () => writeSync(3, JSON.stringify({ output, exit: now() })));`;

/** Runs the command with each of the entry points, by turns. Rejects if one fails. */
async function byTurns(mains: readonly string[], words: readonly string[]): Promise<Times[]> {
  const cwd = mkdtempSync(join(tmpdir(), "faultline-waiting-"));
  const preload = ["--import", `data:text/javascript,${encodeURIComponent(STOPWATCH)}`];
  const commands = mains.map((main) => {
    const child = spawn(process.execPath, [...preload, main, ...words], {
      cwd: mkdtempSync(join(cwd, "build-")),
      stdio: ["ignore", "ignore", "ignore", "pipe"],
    });
    child.kill("SIGSTOP");
    return { main, child, ended: once(child, "exit"), times: text(child.stdio[3] as Readable) };
  });
  const isAlive = ({ exitCode, signalCode }: ChildProcess): boolean => (exitCode ?? signalCode) === null;
  while (commands.some(({ child }) => isAlive(child)))
    for (const { child, ended } of commands) {
      child.kill("SIGCONT");
      await Promise.race([ended, setTimeout(TURN_MS)]);
      child.kill("SIGSTOP");
    }
  rmSync(cwd, { recursive: true });
  return Promise.all(
    commands.map(async ({ main, child, times }) => {
      if (child.exitCode !== 0) throw new Error(`${main} ended with ${child.exitCode ?? child.signalCode}`);
      return JSON.parse(await times);
    }),
  );
}

const [other, ...names] = process.argv.slice(2);
if (other === undefined || names.some((name) => !Object.hasOwn(WAITS, name))) {
  console.error(`usage: npm run bench -- waiting OTHER [${Object.keys(WAITS).join("] [")}]`);
  process.exit(254);
}
const mains = [
  fileURLToPath(new URL("../../src/cli/main.js", import.meta.url)),
  resolve(other, "dist/src/cli/main.js"),
];
for (const [name, { words, until, rounds }] of Object.entries(WAITS)) {
  if (names.length > 0 && !names.includes(name)) continue;
  const pairs: Times[][] = [];
  for (let round = 0; round < rounds; round++) pairs.push(await byTurns(mains, words));
  const mean = (build: number, of: keyof Times): number =>
    pairs.reduce((sum, pair) => sum + (pair[build] as Times)[of], 0) / rounds;
  const figures = (of: keyof Times): string =>
    `${mean(0, of).toFixed(2)} CPU-s against ${mean(1, of).toFixed(2)}, ${(mean(0, of) / mean(1, of)).toFixed(2)} of it`;
  console.log(`${name}: ${figures(until)}${until === "exit" ? "" : `; up to the exit, ${figures("exit")}`}`);
}
