/**
 * Explores each service of tests/verdicts/testdata/mistakes, and hunts each of missed/ blind for a minute:
 *
 *   npm run bench -- verdicts [PATTERN] [SEED]
 *
 * Each service runs as it is written, and in a form with other names, orders and wrappers, which follows from SEED.
 * Prints whether the verdict is right, and the CPU time of the whole command. PATTERN selects cases by name.
 */

import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { markedLines } from "../../tests/verdicts/testing/marked-lines.ts";
import { WITH_SERVERS, WITHOUT_SERVERS } from "../../tests/verdicts/testing/planted/missed.ts";

const selected = new RegExp(process.argv[2] ?? "");
const seed = Number(process.argv[3] ?? 1);
const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));
const read = (path: string): string => readFileSync(join(home, path), "utf8");

function check(folder: string, name: string, command: string, code: number, shown = /^/): void {
  if (!selected.test(`${folder}/${name}`)) return;
  const { status, stdout, stderr } = spawnSync("bash", ["-c", `time ${command} 2>&1`], {
    cwd: join(home, folder),
    env: { ...process.env, F: "node ../node_modules/faultline/dist/src/cli/main.js", TIMEFORMAT: "%U %S" },
    encoding: "utf8",
  });
  const seconds = stderr.split(" ").reduce((sum, each) => sum + Number(each), 0);
  const isRight = status === code && shown.test(stdout);
  console.log(`${folder}/${name}: ${isRight ? "right" : "WRONG"}, ${seconds.toFixed(1)} CPU-seconds`);
  if (isRight) return;
  console.log(stdout);
  process.exitCode = 1;
}

try {
  // PostgreSQL runs as another user.
  chmodSync(home, 0o755);
  cpSync("tests/verdicts/testdata", home, { recursive: true });
  mkdirSync(join(home, "node_modules"));
  symlinkSync(resolve(), join(home, "node_modules/faultline"));
  for (const name of ["pg", "ioredis"])
    symlinkSync(resolve("node_modules", name), join(home, "node_modules", name));

  for (const [i, [name, line]] of [...markedLines(read("mistakes/services.mjs"))].entries())
    for (const form of [0, seed + i]) {
      // With a store of its own, it replays no finding of another form.
      const explore = `FORM=${form} $F explore --system ${name} --jobs 1 --budget 30m --store store-${form}`;
      const suffix = form === 0 ? "" : `-form-${form}`;
      check("mistakes", name + suffix, explore, 1, line);
      check("mistakes", `${name}-fixed${suffix}`, `${explore} --set right=true`, 0);
    }
  for (const [name, mistake] of Object.entries({ ...WITHOUT_SERVERS, ...WITH_SERVERS })) {
    const hunt = `$F hunt --system ${name} --budget 60s --jobs 1 --seed ${mistake.seed} --shrink-budget 0`;
    check("missed", name, `${hunt} --store store/${name}`, 1, new RegExp(mistake.anomaly));
    check("missed", `${name}-fixed`, `${hunt} --store store/${name}-fixed --set fixed=true --trials 10`, 0);
  }
} finally {
  rmSync(home, { recursive: true });
}
