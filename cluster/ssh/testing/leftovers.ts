/** What a run could leave on a host, and a run that has much to leave. */
import fs from "node:fs";
import { join } from "node:path";
import { vi } from "vitest";
import type { Background } from "../../../src/cli/testing/background-command.ts";

/** A script that prints a host's processes but sshd's, its mounts, network, rules, sockets and temporary files. */
export const STATE = `all=$(ps -e -o stat=,comm=); echo "$all" | sed -E '/^Z|sshd| ps$/d; s/^[^ ]+ +//'
  cat /proc/self/mounts; ip -o -4 addr; ip route; ip netns; nft list ruleset; ss -Hlutx; ls -A /tmp /run`;

/** Resolves once `check` passes, within the time in which a host has to be clean. */
export function withinTheLimit(check: () => void): Promise<void> {
  return vi.waitFor(check, { timeout: 30_000, interval: 500 });
}

/** Resolves when a run in the project `home` has a partition, a slow link, a slow disk and a paused node in force. */
export async function cutOff(home: string, start: (flags: string) => Background): Promise<Background> {
  const faults = ["delay", "disk-slow", "pause", "partition"];
  const starts = faults.map((fault) => ({
    at: 0,
    f: `start-${fault}`,
    value: { target: "one", shape: "halves", delayMs: 20, jitterMs: 0, latencyMs: 20 },
  }));
  const script = [...starts, { at: 600, f: "idle" }];
  fs.writeFileSync(join(home, "cut-off.json"), JSON.stringify({ faults, script }));
  fs.rmSync(join(home, "store"), { recursive: true, force: true });
  const tester = start("--plan cut-off.json");
  const isInForce = (): boolean => {
    const [history] = fs
      .readdirSync(join(home, "store"), { recursive: true })
      .filter((path) => path.includes("history.jsonl"));
    const lines = fs.readFileSync(join(home, "store", String(history)), "utf8").split("\n");
    return lines.filter((line) => line.includes('"start-') && line.includes('"ok"')).length === faults.length;
  };
  await vi.waitFor(
    () => {
      if (!isInForce()) throw new Error(`the faults are not in force: ${tester.output()}`);
    },
    { timeout: 120_000, interval: 200 },
  );
  return tester;
}
