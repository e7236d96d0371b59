/** The terminal of a cluster that stays up, for `up` and for `--keep`. */
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { pid, stderr, stdin, stdout } from "node:process";
import { createInterface } from "node:readline";
import { stripVTControlCharacters, styleText } from "node:util";
import type { Command } from "commander";
import type { HeldCluster } from "../../../../core/runner/held.ts";
import { withoutSecrets } from "../../../../core/secrets/declared.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { systemOf } from "../../../registry.ts";
import { requireHoldable, startCluster } from "../../../up/cluster.ts";
import { type Caller, Commands } from "../../../up/commands.ts";
import { bannerOf } from "../../../up/lines.ts";
import { findCluster, listen } from "../../../up/socket.ts";
import { deferredSignal, deferSignals, interruption } from "../../interrupt.ts";
import { hideProgress } from "../../output/status.ts";
import { printable, warn } from "../../output/terminal.ts";
import { wrapped } from "../../output/wrap.ts";
import { context, openProject, project } from "../../project.ts";

const WIDTH = 100;

type Perform = (words: readonly string[], caller: Caller) => Promise<void>;

/** Rejects with UsageError if a cluster is up in this folder, since commands could reach only one of the two. */
export async function requireNoCluster(): Promise<void> {
  if ((await findCluster())?.destroy())
    throw new UsageError("a cluster is up in this folder already; remove it with npx faultline up down");
}

export async function startAndHold(command: Command, flags: PlanFlags): Promise<void> {
  const { place = "docker", faults = "none" } = flags;
  requireHoldable("up", place);
  await requireNoCluster();
  await openProject(command);
  const input = planInput({ ...command.opts(), place, faults }, context());
  // `--set` may name a backend too.
  requireHoldable("up", input.place);
  await hold(await startCluster(input, project(), deferSignals()));
}

/** Resolves when the cluster is gone. Ctrl-C is the usual end, so it leaves the exit code as it is. */
export async function hold(held: HeldCluster): Promise<void> {
  deferSignals();
  const down = new AbortController();
  const over = AbortSignal.any([down.signal, interruption()]);
  const ended = over.aborted || once(over, "abort");
  const commands = new Commands(held, project(), () => down.abort());
  const perform: Perform = (words, { print, signal }) => {
    const width = words[0] === "logs" ? Infinity : WIDTH;
    return commands
      .perform(words, { signal, print: (line) => rowsOf(line, width).forEach(print) })
      .catch((error: Error) => {
        throw new UsageError(withoutSecrets(error.message));
      });
  };
  const attend = async (): Promise<void> => {
    const { title, lines, paste } = await bannerOf(held, systemOf(held.plan, project()));
    await listen(held.exposed.scratch, perform, over).catch((error: Error) =>
      warn(`commands work only in this terminal, since no socket could be opened: ${error.message}`),
    );
    hideProgress();
    stdout.write(`${styleText("bold", "UP")}  ${printable(title)}\n`);
    for (const line of lines) rowsOf(line, WIDTH).forEach(write);
    if (paste.length > 0) ["", "To paste into another terminal:", ...paste.map(printable)].forEach(write);
    if (!isInBackground()) await readCommands(perform, over);
    await ended;
  };
  // Nothing else keeps this process alive while the cluster is idle.
  const awake = setInterval(() => {}, 60_000);
  try {
    await Promise.race([ended, attend()]);
  } finally {
    clearInterval(awake);
    down.abort();
    if (stdin.isTTY && stdout.isTTY) write("");
    await held.close();
  }
  stdout.write(`${styleText("bold", "DOWN")}  the cluster is removed\n`);
  await deferredSignal();
}

function rowsOf(line: string, width: number): string[] {
  return wrapped(printable(withoutSecrets(stripVTControlCharacters(line).replaceAll("\t", " "))), width);
}

/** As bytes, a line is not broken at the terminal's width. */
function write(line: string): void {
  stdout.write(Buffer.from(`${line}\n`));
}

/** A job in the background is stopped when it reads its terminal, and would no longer relay to the nodes. */
function isInBackground(): boolean {
  if (!stdin.isTTY) return false;
  const { status, stdout: state } = spawnSync("ps", ["-o", "stat=", "-p", String(pid)], { encoding: "utf8" });
  return status === 0 && !state.includes("+");
}

/** Resolves at the end of the input. The next line ends the following of a log. */
async function readCommands(perform: Perform, signal: AbortSignal): Promise<void> {
  const prompt = ({ aborted }: AbortSignal): void => void (stdin.isTTY && !aborted && stdout.write("> "));
  let last: Promise<void> = Promise.resolve();
  let typed = new AbortController();
  prompt(signal);
  for await (const line of createInterface({ input: stdin, terminal: false, signal })) {
    typed.abort();
    typed = new AbortController();
    await last;
    // A line from the guide may be pasted whole.
    const words = line.replace(/^\s*(npx )?faultline up\b/, "").match(/[^\s"']+/g);
    const caller = { print: write, signal: AbortSignal.any([typed.signal, signal]) };
    last = (words === null ? Promise.resolve() : perform(words, caller))
      .catch(
        ({ message }: Error) =>
          void stderr.write(`${styleText("red", "faultline:")} ${printable(message)}\n`),
      )
      .then(() => prompt(caller.signal));
  }
}
