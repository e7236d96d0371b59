/**
 * Whether findings outlive their build:
 *
 *   npm run bench -- reproducers [PATTERN]
 *
 * It finds twenty bugs of the Raft KV, the tutorial's store and small services. Each is then asked for after four
 * unrelated changes, which must never make it gone, and after its fix, which must.
 */
import { chmodSync, cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { PlanInput } from "../../core/plan.ts";
import { search } from "../../src/campaign/recheck/search.ts";
import { explore, sweep } from "../../src/campaigns.ts";
import { recheck } from "../../src/findings/recheck.ts";
import { FindingRecords } from "../../src/findings/records.ts";
import { isTimed } from "../../src/findings/reproducer.ts";
import { type Project, projectOf } from "../../src/project/config.ts";
import { loadProject } from "../../src/project/load.ts";
import { Gate } from "../../src/run/gate/gate.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import { RaftKvOptions } from "../../systems/raftkv/options.ts";
import { Roster } from "../../systems/raftkv/simulated/roster.ts";
import { type Mistake, mistakes } from "../shared/store-mistakes/mistakes.ts";
import { tutorialStore } from "../shared/tutorial-store.ts";

const CHANGES = ["halved", "doubled", "draw", "message"] as const;
type Form = (typeof CHANGES)[number] | "fixed";
type Edits = Mistake["edits"];

interface Subject {
  readonly name: string;
  /** Leaves its finding in the store. */
  find(store: string): Promise<unknown>;
  /** Makes the change, and returns the code and the settings that have it. */
  changed(form: Form): Promise<{ readonly project: Project; readonly given: PlanInput }>;
}

const FACTORS: { readonly [form in Form]?: number } = { halved: 1 / 2, doubled: 2 };
const MAX_CPU_SECONDS = 120;
const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));
const { start } = Roster.prototype;

function ofRaftKv(name: string): Subject {
  const { workload, plan } = plantedBugs.find((bug) => bug.name === name) as (typeof plantedBugs)[number];
  return {
    name: `raftkv/${name}`,
    find: (store) => sweep({ ...plan, workload, bug: name }, { store, shrinkBudget: 60 }),
    async changed(form) {
      Roster.prototype.start = function (runtime) {
        const protocol = { name: "greeting", encode: () => new Uint8Array(), decode: () => null };
        if (form === "draw") runtime.random.below(2);
        if (form === "message") runtime.network.dial("n1:greeting", protocol, { message() {}, closed() {} });
        return start.call(this, runtime);
      };
      const { tickMs } = RaftKvOptions.parse(plan?.raftkv ?? {});
      const raftkv = { ...plan?.raftkv, ...(FACTORS[form] && { tickMs: tickMs * FACTORS[form] }) };
      const given = {
        raftkv,
        ...(plan?.disk && { disk: plan.disk }),
        ...(form !== "fixed" && { bug: name }),
      };
      return { project: projectOf({}, "bench"), given: { ...plan, ...given } };
    },
  };
}

function ofTutorial(name: string): Subject {
  const { edits } = mistakes.find((each) => each.name === name) as Mistake;
  const storeWith = (all: Edits) => tutorialStore(mkdtempSync(join(home, "code-")), all);
  const timeouts = (factor: number): Edits => [
    ["src/raft.ts", "HEARTBEAT_MS = 200", `HEARTBEAT_MS = ${200 * factor}`],
    ["src/raft.ts", "ELECTION_MS = 1000", `ELECTION_MS = ${1000 * factor}`],
  ];
  const inLead = (line: string): Edits => [
    ["src/raft.ts", "  #lead(): void {", `  #lead(): void {\n${line}`],
  ];
  const forms: { readonly [form in Form]: Edits } = {
    halved: [...edits, ...timeouts(1 / 2)],
    doubled: [...edits, ...timeouts(2)],
    draw: [
      ...edits,
      ["src/raft.ts", "    this.#apply = apply;", "    this.#apply = apply;\nconsole.log(Math.random());"],
    ],
    message: [...edits, ...inLead('fetch("http://" + this.#peers[0] + "/hello").catch(() => {});')],
    fixed: [],
  };
  return {
    name: `tutorial/${name}`,
    find: (store) => explore({ system: storeWith(edits), seed: 1 }, { store }),
    changed: async (form) => ({
      project: projectOf({ systems: [storeWith(forms[form])] }, "bench"),
      given: {},
    }),
  };
}

function ofService(system: string, fault: string): Subject {
  const route = "      const route =";
  const configWith = (edit: (source: string) => string): string => {
    const folder = mkdtempSync(join(home, "code-"));
    chmodSync(folder, 0o755);
    cpSync(resolve("tests/verdicts/testdata/mistakes"), folder, { recursive: true });
    for (const file of ["serve.mjs", "services.mjs"].map((name) => join(folder, name)))
      writeFileSync(file, edit(readFileSync(file, "utf8")));
    return join(folder, "faultline.config.mjs");
  };
  const timeouts = (factor: number) => (source: string) =>
    source.replace(/(?<=Timeout: |timeout\(|sleep\(|"PX", )\d+/g, (ms) => `${Number(ms) * factor}`);
  const query =
    'await (db ? db.query("select 1") : redis ? redis.ping() : fetch(OUTSIDE_URL).catch(() => {}));';
  const forms: { readonly [form in Form]: (source: string) => string } = {
    halved: timeouts(1 / 2),
    doubled: timeouts(2),
    draw: (source) => source.replace(route, `Math.random();\n${route}`),
    message: (source) => source.replace(route, `${query}\n${route}`),
    fixed: (source) => source.replace('process.env.RIGHT === "true"', "true"),
  };
  const request = { system, faults: fault === "none" ? [] : [fault] };
  return {
    name: `service/${system}`,
    find: (store) => explore(request, { store, configFile: configWith(String), jobs: 1 }),
    changed: async (form) => ({
      project: await loadProject({ configFile: configWith(forms[form]) }),
      given: {},
    }),
  };
}

const SUBJECTS: readonly Subject[] = [
  ...[
    ...["read-without-quorum", "quorum-half", "vote-twice", "stale-log-vote", "ack-before-fsync"],
    ...[
      "commit-old-term",
      "optimistic-match",
      "old-leader-obeyed",
      "vote-not-persisted",
      "watch-drops-unfitting",
    ],
  ].map(ofRaftKv),
  ...["term-not-persisted", "conflicting-tail-kept", "entry-in-successors-term", "vote-needs-longer-log"].map(
    ofTutorial,
  ),
  ofService("lost-update", "none"),
  ofService("retried-commit", "lost-reply"),
  ofService("popped-job", "lost-reply"),
  ofService("key-per-attempt", "lost-reply"),
  ofService("endless-lock", "lost-reply"),
  ofService("key-after-work", "lost-reply"),
];

try {
  // PostgreSQL runs as another user.
  chmodSync(home, 0o755);
  symlinkSync(resolve("node_modules"), join(home, "node_modules"));
  const tally = { there: 0, gone: 0, unknown: 0 };
  const chosen = SUBJECTS.filter(({ name }) => new RegExp(process.argv[2] ?? "").test(name));
  let fixed = 0;
  for (const { name, find, changed } of chosen) {
    const store = mkdtempSync(join(home, "store-"));
    Roster.prototype.start = start;
    await find(store);
    const records = new FindingRecords(store);
    const [id] = records.ids();
    if (id === undefined) throw new Error(`${name} was not found`);
    const record = records.read(id);
    const kinds = (record.reproducers ?? []).map(({ plan, failed, runs }) => {
      const script = isTimed(plan as PlanInput) ? "timed" : "roles";
      const kind = plan.exploredCase ? "case" : plan.script ? script : "trial";
      return `${kind} ${failed}/${runs}`;
    });
    console.log(`${name}: ${kinds.join(", ")}`);
    for (const form of [...CHANGES, "fixed" as const]) {
      const { project, given } = await changed(form);
      const session = { project, gate: new Gate(project), store, search, notify() {} };
      const terms = { given: { ...given, system: record.system }, source: id, cpuSeconds: MAX_CPU_SECONDS };
      const { state, runs, why = "" } = await recheck(record, terms, session);
      console.log(`  ${form}: ${state} after ${runs} runs ${why}`.trimEnd());
      if (form !== "fixed") tally[state]++;
      else if (state === "gone") fixed++;
    }
  }
  console.log(`changed: ${tally.there} there, ${tally.unknown} unknown, ${tally.gone} gone`);
  console.log(`fixed: ${fixed} of ${chosen.length} gone`);
} finally {
  rmSync(home, { recursive: true });
}
