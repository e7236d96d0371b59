/**
 * What it costs to check long histories for linearizability, in CPU-seconds (of all threads, without reading the
 * history) and in peak memory (of the whole process), each case in a process of its own.
 *
 *   npm run bench -- linearizable [OPERATIONS]
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nameOf, type Shape } from "../shared/closed-loop.ts";
import { costsOf, journalOf, ours } from "../shared/fresh-process.ts";

function casesOf(operations: number): readonly Shape[] {
  const shape = (
    kind: Shape["kind"],
    clients: number,
    keys: number,
    unknown: number,
    stale: boolean,
    share = 1,
  ): Shape => ({
    kind,
    operations: operations * share,
    clients,
    keys,
    unknown,
    ...(stale ? { stale: 0.9 } : {}),
    seed: 1,
  });
  return [
    shape("reg", 5, 1, 0, false, 0.1),
    shape("reg", 10, 1, 0.01, false, 0.01),
    shape("reg", 5, 1, 0.01, true, 0.01),
    shape("reg", 100, 1, 0, false),
    shape("reg", 100, 1, 0.1, false),
    shape("reg", 100, 1, 0.1, true),
    shape("reg", 100, 1000, 0.1, false),
    shape("reg", 100, 1000, 0.1, true),
    shape("kv", 10, 1, 0, false, 0.01),
    shape("kv", 30, 10, 0, false, 0.1),
    shape("kv", 5, 10, 0.01, true, 0.1),
    shape("kv", 100, 1000, 0, false),
    shape("kv", 100, 1000, 0.1, true),
  ];
}

const [argument = "1000000"] = process.argv.slice(2);
const operations = Number(argument);
if (!Number.isSafeInteger(operations) || operations < 100_000) {
  console.error(`OPERATIONS is a whole number of at least 100000, not ${argument}`);
  process.exit(254);
}
const folder = mkdtempSync(join(tmpdir(), "faultline-linearizable-"));
try {
  for (const shape of casesOf(operations)) {
    const { first, later, megabytes, validity, witness } = costsOf(ours, journalOf(shape, folder), shape);
    const shown = witness === undefined ? "" : `, witness of ${witness} events`;
    console.log(nameOf(shape));
    console.log(
      `    ${first.toFixed(2)} s (${later.toFixed(3)} s once compiled), ${megabytes.toFixed(0)} MB, ${validity}${shown}`,
    );
  }
} finally {
  rmSync(folder, { recursive: true });
}
