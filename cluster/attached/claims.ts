/**
 * Claims are files in the temporary directory that say which runs of this user have a namespace in which cluster. Runs
 * use them to take turns, and to clean up after a run whose reaper was killed too. They hold no endpoint and no secret.
 */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { z } from "zod";
import { digestOf } from "../digest.ts";
import { isKept } from "../real/host/mark.ts";
import type { Attached } from "./attachment.ts";
import { authorityOf } from "./targets.ts";

const FILE = "faultline-attached-";
const POLL_MS = 100;

const Claim = z.object({
  /** The run's mark: its reaper was started with it, and its namespace ends with it. */
  mark: z.string().regex(/^[\da-f]{12}$/),
  prefix: z.string(),
  cluster: z.string(),
  /** Whether the run executes commands, so that no other run may use the cluster meanwhile. */
  isExclusive: z.boolean(),
  reaper: z.number().int().min(2),
  /** The process that waits for the reaper if it is interrupted. */
  tester: z.number().optional(),
});
export type Claim = z.infer<typeof Claim>;

export function clusterOf({ targets, kubernetes }: Attached): string {
  const places = targets.map((target) => authorityOf(target) + target.path).sort();
  return digestOf(places.join() + (kubernetes?.uid ?? ""));
}

export function writeClaim(claim: Claim): void {
  const file = fileOf(claim);
  fs.writeFileSync(`${file}.new`, JSON.stringify(claim), { mode: 0o600, flag: "wx" });
  fs.renameSync(`${file}.new`, file);
}

export function removeClaim(claim: Claim): void {
  fs.rmSync(fileOf(claim), { force: true });
}

export function claims(): Claim[] {
  return fs
    .readdirSync(tmpdir())
    .filter((name) => name.startsWith(FILE) && name.endsWith(".json"))
    .flatMap((name) => {
      try {
        const file = join(tmpdir(), name);
        const isOwn = fs.lstatSync(file).uid === (process.getuid?.() ?? 0);
        return isOwn ? [Claim.parse(JSON.parse(fs.readFileSync(file, "utf8")))] : [];
      } catch {
        // Its run has ended meanwhile.
        return [];
      }
    });
}

/**
 * For a process that exits in the middle of runs: blocks until their faults are healed. The reapers would do that
 * anyway, but a container ends with its main process.
 */
export function awaitReapers(): void {
  const own = (): Claim[] => claims().filter(({ tester, mark }) => tester === process.pid && isKept(mark));
  for (const { reaper } of own()) process.kill(reaper, "SIGTERM");
  // A second Ctrl-C ends the wait.
  process.removeAllListeners("SIGINT");
  while (own().length > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
}

function fileOf({ mark }: Claim): string {
  return join(tmpdir(), `${FILE}${mark}.json`);
}
