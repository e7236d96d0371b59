/** Maelstrom nodes as processes, in real time. */
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, expect, it } from "vitest";
import { liveThreads } from "../../../cluster/proc.ts";
import { failuresOf } from "../../../core/result/failure.ts";
import { exitCode } from "../../../core/result.ts";
import { example, runLine } from "../../../src/cli/testing/maelstrom.ts";
import { started } from "../../../tests/testing/command-line.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-maelstrom-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** A shell script that echoes, after `first` at its start and `each` for every line. */
function script(name: string, { first = "", each = "" }): string {
  const swap = String.raw`s/"src":"([^"]*)","dest":"([^"]*)"/"src":"\2","dest":"\1"/; s/"type":"([a-z]*)"/"type":"\1_ok"/; s/"msg_id"/"in_reply_to"/`;
  const text = `#!/bin/sh\n${first}\nwhile read -r line; do\necho "got $line" > /dev/stderr\n${each}\necho "$line" | sed -E '${swap}'\ndone < /dev/stdin\n`;
  writeFileSync(join(home, name), text, { mode: 0o755 });
  return join(home, name);
}

const G_SET =
  "-w g-set --node-count 3 --time-limit 3 --rate 50 --nemesis partition,pause --nemesis-interval 0.2 --seed 1";

it("a Python node passes under faults", async () => {
  const { result } = await runLine(example("g_set.py"), `${G_SET} --set workloadOptions.settleMs=4000`);
  expect(exitCode(result), result.summary).toBe(0);
});

it("and fails with its mistake", async () => {
  const { result } = await runLine(
    example("g_set.py"),
    `${G_SET} --set workloadOptions.settleMs=500 -- --bug`,
  );
  expect(failuresOf(result)).toContainEqual({ checker: "set", anomaly: "lost element" });
});

it("a node that is killed starts again in its directory", async () => {
  const bin = script("counts.sh", { first: `echo x >> starts; cp starts ${home}/starts` });
  const { result } = await runLine(
    bin,
    "-w echo --node-count 1 --time-limit 3 --rate 20 --nemesis kill --nemesis-interval 0.3 --seed 1",
  );
  expect(exitCode(result), result.summary).toBe(0);
  expect(readFileSync(join(home, "starts"), "utf8").split("x").length - 1).toBeGreaterThan(1);
});

it.each([
  [
    "printf 'ready \\033[2J\\n'",
    "n0 printed a line that is not JSON (logs belong on stderr): ready \\u001b[2J",
  ],
  [
    "echo 'panic: oh' >&2; echo at main >&2; exit 3",
    "n0 exited with code 3. It logged: panic: oh. The last message to it was {",
  ],
  ["kill -SEGV $$", "n0 was ended by SIGSEGV."],
])("a node that runs %s is quoted", async (each, expected) => {
  const { result } = await runLine(script("wrong.sh", { each }), "-w echo --node-count 1");
  expect(result.summary).toContain(expected);
  expect(JSON.stringify(result.verdicts.at(-1)?.evidence)).toContain("got {");
});

it.each([
  ["missing", undefined, 0, "does not exist"],
  ["plain", "#!/bin/sh\n", 0o644, "run chmod +x"],
  ["foreign", "#!/usr/bin/env no-such-language\n", 0o755, "needs no-such-language"],
])("the program %s is refused", async (name, text, mode, message) => {
  if (text !== undefined) writeFileSync(join(home, name), text, { mode });
  await expect(runLine(join(home, name), "-w echo")).rejects.toThrow(message);
});

const eventually = (get: () => unknown) => expect.poll(get, { timeout: 120_000 }).toBe(true);

it("a tester that is suspended for longer than a timeout convicts nobody", async () => {
  const busy = join(home, "busy");
  const bin = script("slow.sh", { each: `case "$line" in *Please*) touch ${busy}; sleep 0.2;; esac` });
  const line = "-w echo --node-count 2 --time-limit 2 --rate 50 --set timeout=4";
  const tester = started(["maelstrom", "test", "--bin", bin, ...line.split(" ")], home);
  await eventually(() => existsSync(busy));
  tester.kill("SIGSTOP");
  await delay(6_000);
  tester.kill("SIGCONT");
  await once(tester, "exit");
  const { validity, verdicts } = JSON.parse(readFileSync(join(home, "store/latest/result.json"), "utf8"));
  expect(validity).toBe("valid");
  expect(verdicts).toContainEqual(
    expect.objectContaining({ checker: "success-rate", reason: expect.stringMatching(/all must$/) }),
  );
});

it("nothing is left after SIGKILL of the tester, not even a node's daemon", async () => {
  const told = join(home, "told");
  const bin = script("forks.sh", {
    first: `setsid env -i sleep 1000 & echo "$$ $! $PWD" > ${told}.new; mv ${told}.new ${told}; trap 'sleep 1000' EXIT`,
  });
  const tester = started(["maelstrom", "test", "--bin", bin, "-w", "echo", "--node-count", "1"], home);
  await eventually(() => existsSync(told));
  const [node, daemon, directory = ""] = readFileSync(told, "utf8").trim().split(" ");
  const isGone = () => [node, daemon].every((pid) => liveThreads(Number(pid)).length === 0);
  expect(isGone()).toBe(false);
  tester.kill("SIGKILL");
  await eventually(() => isGone() && !existsSync(dirname(dirname(directory))));
});
