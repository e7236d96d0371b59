/** Runs the built command line, and counts its runs, boots and reports in all threads. */
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Counted } from "../../../core/runner/counts.ts";
import { MAIN } from "../../../src/cli/testing/main.ts";
import { extent } from "../../../src/run/shrunk-run.ts";

const COUNTER = fileURLToPath(new URL("counter.cjs", import.meta.url));
const KINDS = ["run", "boot", "report"] as const;

export class Counts {
  readonly #rows = [["command", "runs", "boots", "reports", "shrunk to"]];

  /** A row for each command so far, with tabs between the columns. */
  get table(): string {
    return this.#rows.map((row) => `${row.join("\t")}\n`).join("");
  }

  /** Runs the command of `words`, and adds its row as `name`. */
  faultline(words: readonly string[], cwd: string, name: string): SpawnSyncReturns<string> {
    const folder = mkdtempSync(join(tmpdir(), "faultline-counts-"));
    const file = join(folder, "steps.jsonl");
    writeFileSync(file, "");
    const ended = spawnSync(process.execPath, ["--require", COUNTER, ...MAIN, ...words], {
      cwd,
      env: { ...process.env, NO_COLOR: "1", COUNTS_FILE: file },
      encoding: "utf8",
      maxBuffer: 1 << 26,
    });
    const steps = (readFileSync(file, "utf8").match(/.+/g) ?? []).map((line): Counted => JSON.parse(line));
    rmSync(folder, { recursive: true });
    const numbers = KINDS.map((kind) => `${steps.filter((step) => step.kind === kind).length}`);
    const shrunk = steps.flatMap((step) => (step.kind === "shrunk" ? extent(step.plan) : []));
    this.#rows.push([name, ...numbers, shrunk.join("; ") || "-"]);
    return ended;
  }
}
