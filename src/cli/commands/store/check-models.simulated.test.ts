/** Whatever a history holds, `check` ends with a verdict and a whole report, or with a refusal. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { type Calls, transactions } from "../../../../checkers/catalogue/calls.ts";
import { type Specification, specifications } from "../../../../checkers/catalogue/catalogue.ts";
import { damagedValue, drawerOf } from "../../../../checkers/catalogue/testing/random-values.ts";
import { workloadCalls } from "../../../../checkers/catalogue/workload-calls.ts";
import { consistencyModels } from "../../../../checkers/transactions/bounded-models.ts";
import type { Json } from "../../../../core/history/op.ts";
import { type Random, seededRandom } from "../../../../core/runtime/random.ts";
import { projectOf } from "../../../project/config.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { faultline, folderWith, jsonLines } from "../../testing/history-commands.ts";

/** Of each kind, for each model. */
const HISTORIES = 20;

interface Event {
  readonly process: number | string;
  readonly type: string;
  readonly f: string;
  readonly value: Json;
  readonly key?: string;
}

/** Shapes with literals, where those of the model would hardly ever give a violation. */
const NARROWER: { readonly [model: string]: Calls } = {
  "long-fork": { read: 'null -> [["r", 0, 1 | null], ["r", 1, 1 | null]]' },
  "multi-register": { txn: '[["r" | "w", 0, number]] -> [["r", 0, number]]' },
  sequential: { read: "null -> (1 | null)[]" },
  snapshot: {
    backup: '{id: 0} -> {revision: 2, entries: [{key: "a", value: number, modRevision: 2}]}',
    restore: '{id: 0} -> {revision: 2, entries: [{key: "a", value: number}]}',
  },
};

/** What a failure, or a value that is missing, leaves in a text. */
const FLAW = /Could not make|the checker failed|\bundefined\b|\bNaN\b|\[object /;

/** Operations of three processes that overlap, with any results of the right shapes. */
function generated({ name, calls }: Specification, random: Random): Event[] {
  const events: Event[] = [];
  const pending = new Map<number, Event>();
  const isKeyed = random.chance(0.2);
  const shapes = (random.chance(0.5) && NARROWER[name]) || calls;
  let written = 0;
  const steps = (): Json[][] =>
    Array.from({ length: random.between(1, 3) }, () =>
      random.chance(0.5)
        ? ["r", random.below(2), null]
        : [name === "list-append" ? "append" : "w", random.below(2), ++written],
    );
  const read = drawerOf(name === "list-append" ? "number[] | null" : "number | null");
  for (let left = random.between(2, 24); left > 0; left--) {
    const process = random.below(3);
    const completion = pending.get(process);
    if (pending.delete(process)) {
      events.push(completion as Event);
      continue;
    }
    const f = random.pick(Object.keys(shapes));
    const [given, answered] = (shapes[f] as string).split(" -> ") as [string, string];
    const txn = calls === transactions ? steps() : undefined;
    const value = txn ?? drawerOf(given)(random);
    const type = random.pick(["ok", "ok", "ok", "ok", "ok", "fail", "info"]);
    const result =
      txn?.map((step) => (step[0] === "r" ? step.with(2, read(random)) : step)) ?? drawerOf(answered)(random);
    const call = { process, f, ...(isKeyed && { key: random.pick(["x", "y"]) }) };
    events.push({ ...call, type: "invoke", value });
    pending.set(process, { ...call, type, value: type === "ok" ? result : value });
  }
  return events;
}

/** A clean run of the workload that records such calls; nothing if there is none. */
async function recorded(calls: Calls, model: string): Promise<readonly Event[]> {
  const names = [...workloadCalls].filter(([, own]) => own === calls).map(([name]) => name);
  const workload = calls === transactions ? (model === "list-append" ? "append" : "wr") : names[0];
  if (workload === undefined) return [];
  const plan = { workload, nodes: 3, duration: 2, rate: 20, faults: [], seed: 1 };
  const { history } = await runInMemory(plan, projectOf({}, "test"));
  return history.events.filter(({ f }) => Object.hasOwn(calls, f));
}

/** Results are changed, swapped or lost, a write is said to have failed, a nemesis joins in, or the end is cut off. */
function damaged(original: readonly Event[], random: Random): Event[] {
  const events = [...original];
  for (let left = random.between(1, 3); left > 0; left--) {
    const done = events.filter(({ type }) => type === "ok");
    if (done.length === 0) break;
    const event = random.pick(done);
    const at = events.indexOf(event);
    const kind = random.below(10);
    if (kind < 4) events[at] = { ...event, value: damagedValue(event.value, random) };
    else if (kind < 6)
      events[at] = { ...event, value: random.pick(done.filter(({ f }) => f === event.f)).value };
    else if (kind < 7) events[at] = { ...event, value: null };
    else if (kind < 8) events[at] = { ...event, type: random.pick(["fail", "info"]) };
    else if (kind < 9) {
      const f = random.pick([
        "start",
        "stop",
        "start-partition",
        "kill",
        "start-kill",
        "pause",
        "bump-clock",
      ]);
      const fault = () => ({
        process: "nemesis",
        type: "info",
        f,
        value: drawerOf("any | {[node]: string[]} | [string, any]")(random),
      });
      events.splice(at, 0, fault(), fault());
    } else events.length = at + 1;
  }
  return events;
}

it.each(specifications)("$name", async (specification) => {
  const { name, calls, heeds = [], init } = specification;
  const random = seededRandom(1).fork(name);
  const folder = folderWith();
  const run = await recorded(calls, name);
  const codes = new Set<number>();
  const flaws: string[] = [];
  for (let i = 0; i < 3 * HISTORIES; i++) {
    const base = i % 3 === 2 && run.length > 0 ? run : generated(specification, random);
    const events = i % 3 === 0 ? base : damaged(base, random);
    const file = join(folder, `${i}.jsonl`);
    // Only a history with times has plots, and two such histories are enough.
    const text = jsonLines(
      events.map((event, at) => ({ ...event, index: undefined, time: i < 2 ? at * 7e6 : undefined })),
    );
    writeFileSync(file, text);
    const flags = [
      ...(heeds.includes("nilIsUnknown") && random.chance(0.6)
        ? ["--nil", random.pick(["empty", "unknown"])]
        : []),
      ...(heeds.includes("consistency") ? ["--consistency", random.pick(consistencyModels).name] : []),
      ...(init !== undefined && random.chance(0.2) ? ["--init", JSON.stringify(drawerOf(init)(random))] : []),
    ];
    const ended = await faultline(
      "check",
      file,
      "-m",
      name,
      "--jobs",
      "1",
      "--page",
      `${file}.html`,
      ...flags,
    );
    const page = ended.code === 254 ? "" : readFileSync(`${file}.html`, "utf8");
    const shown = `${ended.text}\n${page.replace(/<(script|style)[\s\S]*?<\/\1>/g, "")}`;
    const at = shown.search(FLAW);
    if (at >= 0)
      flaws.push(`history ${i} ${flags.join(" ")}: ${shown.slice(Math.max(0, at - 120), at + 200)}`);
    codes.add(ended.code);
  }
  expect(flaws).toEqual([]);
  expect([...codes]).toContain(1);
});
