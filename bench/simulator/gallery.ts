/**
 * Runs the findings of examples/gallery/findings.yaml:
 *
 *   npm run bench -- gallery [PATTERN] [--steps find,shrink,replay,hunt,right] [--seeds 20]
 *
 * `find` runs an entry's command, `shrink` shrinks that run, and `replay` repeats the last of them ten times in new
 * processes. `hunt` searches with the broken settings and no further flag, and `right` sweeps the right settings.
 * Times include the servers', which have to be on the PATH. PATTERN selects among the names of the findings.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { type GalleryEntry, galleryIn, showing } from "../../tests/verdicts/testing/gallery.ts";

const FOLDER = "examples/gallery";
const HUNT_SECONDS = 120;
const SHRINK_SECONDS = 90;
const REPLAYS = 10;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    steps: { type: "string", default: "find,shrink,replay,hunt,right" },
    seeds: { type: "string", default: "20" },
  },
});
const steps = values.steps.split(",");
const selected = new RegExp(positionals[0] ?? "");

interface Ended {
  readonly status: number | null;
  readonly output: string;
  readonly seconds: number;
}

function faultline(words: string): Ended {
  const command = `time node ${resolve("dist/src/cli/main.js")} ${words} 2>&1`;
  const env = { ...process.env, NO_COLOR: "1", TIMEFORMAT: "%U %S" };
  const { status, stdout, stderr } = spawnSync("bash", ["-c", command], {
    cwd: FOLDER,
    env,
    encoding: "utf8",
  });
  return { status, output: stdout, seconds: stderr.split(" ").reduce((sum, each) => sum + Number(each), 0) };
}

/** The object that `--json` has printed, among any warnings. */
function jsonOf({ output }: Ended): { readonly [field: string]: unknown } {
  return JSON.parse(/^\{.*\}$/ms.exec(output)?.[0] ?? "{}");
}

function bench(name: string, entry: GalleryEntry, store: string): void {
  const { system, broken, right, title } = entry;
  const print = (step: string, isRight: boolean, result: string, { output, seconds }: Ended): void => {
    console.log(`${name}, ${step}: ${isRight ? "" : "FAILED, "}${result}, ${seconds.toFixed(1)} CPU-seconds`);
    if (isRight) return;
    console.log(output.slice(0, 4_000));
    process.exitCode = 1;
  };
  let run: unknown;
  if (["find", "shrink", "replay"].some((step) => steps.includes(step))) {
    const found = faultline(`${showing(entry)} --shrink-budget 0 --json --store ${store}`);
    const { headline, directory } = jsonOf(found);
    const isFound = found.status === 1 && String(headline).includes(title);
    print("find", isFound, String(headline), found);
    run = isFound ? directory : undefined;
  }
  if (run !== undefined && steps.includes("shrink")) {
    const ended = faultline(
      `shrink ${run} --system ${system} --shrink-budget ${SHRINK_SECONDS} --json --store ${store}`,
    );
    const { directory, headline } = jsonOf(ended);
    const [, extent = "not shrunk"] = /Shrunk +(to .*) in \d+ runs?/m.exec(ended.output) ?? [];
    print("shrink", ended.status === 1 && String(headline).includes(title), extent, ended);
    run = directory ?? run;
  }
  if (run !== undefined && steps.includes("replay")) {
    const all = Array.from({ length: REPLAYS }, () => faultline(`replay ${run} --system ${system} --json`));
    const others = all.filter((each) => jsonOf(each).identical !== true);
    print(
      "replay",
      others.length === 0,
      `${REPLAYS - others.length} of ${REPLAYS} identical`,
      others[0] ?? (all[0] as Ended),
    );
  }
  if (steps.includes("hunt")) {
    const flags = `--seed 1 --jobs 1 --no-corpus --shrink-budget 0 --budget ${2 * HUNT_SECONDS}s`;
    const ended = faultline(`hunt --system ${system} ${broken} ${flags} --store ${store}`);
    const isFound = ended.status === 1 && ended.output.includes(title);
    print("hunt", isFound && ended.seconds <= HUNT_SECONDS, isFound ? "found" : "not found", ended);
  }
  if (right !== undefined && steps.includes("right")) {
    const flags = `--seed 1 --trials ${values.seeds} --budget 2h --shrink-budget 0`;
    const ended = faultline(`sweep --system ${system} ${right} ${flags} --store ${store}`);
    print("right", ended.status === 0, `exit ${ended.status} on ${values.seeds} seeds`, ended);
  }
}

for (const [name, entry] of Object.entries(galleryIn(FOLDER))) {
  if (!selected.test(name)) continue;
  const store = mkdtempSync(join(tmpdir(), "faultline-bench-"));
  try {
    bench(name, entry, store);
  } finally {
    rmSync(store, { recursive: true });
  }
}
