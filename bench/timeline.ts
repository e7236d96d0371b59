/**
 * What the timeline of service costs, beside reading the journal that it is made from. The store has three nodes and an
 * outage every ten seconds. In a second journal its followers refuse, so that two thirds of all requests fail.
 *
 *   npm run bench -- timeline [OPERATIONS]
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NEMESIS, type Op } from "../core/history/op.ts";
import { MILLISECOND } from "../core/runtime/runtime.ts";
import { timelineOf } from "../core/timeline/timeline.ts";
import { readHistory } from "../src/store/history-file.ts";
import { writeEvents } from "./write-events.ts";

/** In operations, of which there is one each millisecond. A cycle's leader is killed, replaced and restarted. */
const CYCLE = { length: 10_000, kill: 5_000, election: 6_000, heal: 8_000 };

function* events(operations: number, followersRefuse: boolean): Generator<Op> {
  let index = 0;
  for (let i = 0; i < operations; i++) {
    const [time, cycle, step] = [i * MILLISECOND, Math.floor(i / CYCLE.length), i % CYCLE.length];
    const [node, victim, successor] = [i, cycle, cycle + 1].map((n) => `n${1 + (n % 3)}`);
    if (step === CYCLE.kill || step === CYCLE.heal) {
      const f = step === CYCLE.kill ? "start-kill" : "heal-kill";
      for (const type of ["invoke", "ok"])
        yield {
          index: index++,
          time,
          process: NEMESIS,
          type,
          f,
          value: { nodes: [victim], effects: {} },
        } as Op;
    }
    const leader = step < CYCLE.kill ? victim : step < CYCLE.election ? undefined : successor;
    const isDead = node === victim && step >= CYCLE.kill && step < CYCLE.heal;
    const refuses = leader === undefined || (followersRefuse && node !== leader);
    const error = isDead ? "ECONNREFUSED" : refuses ? "status 503" : undefined;
    const call = { f: i % 2 ? "read" : "write", value: i, key: `r${i % 100}`, node };
    yield { index: index++, time, process: i % 30, type: "invoke", ...call } as Op;
    const type = error === undefined ? "ok" : "fail";
    yield { index: index++, time: time + MILLISECOND / 2, process: i % 30, type, ...call, error } as Op;
  }
}

function timed<Result>(work: () => Result): readonly [Result, cpuSeconds: string] {
  const before = process.cpuUsage();
  const result = work();
  const { user, system } = process.cpuUsage(before);
  return [result, ((user + system) / 1e6).toFixed(2)];
}

const operations = Number(process.argv[2] ?? 1_000_000);
const folder = mkdtempSync(join(tmpdir(), "faultline-timeline-"));
try {
  for (const followersRefuse of [false, true]) {
    const journal = join(folder, `${followersRefuse}.jsonl`);
    writeEvents(journal, events(operations, followersRefuse));
    const [{ history }, reading] = timed(() => readHistory(journal));
    const [{ outages }, building] = timed(() => timelineOf(history));
    console.log(
      `${operations} operations, ${operations - history.succeeded} failed, ${outages.length} outages: reading ${reading} CPU-s, timeline ${building} CPU-s`,
    );
  }
} finally {
  rmSync(folder, { recursive: true });
}
