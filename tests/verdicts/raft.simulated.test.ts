/** The tutorial's store with the line for Raft, as its guide has it, and with mistakes. */
import { cpSync } from "node:fs";
import { inflateRawSync } from "node:zlib";
import { transformSync } from "esbuild";
import { expect, it } from "vitest";
import { blocks, read } from "../docs/testing/pages.ts";
import { type Project, projectsOf, testdata } from "./testing/cases.ts";
import { STYLES } from "./testing/styled.ts";

type Edit = readonly [from: string | RegExp, to: string];

const open = projectsOf("raft");
const GUIDE = read("docs/guides/raft.md");
const [PROTOCOL = "", FIELDS = ""] = [/^js raft$/, /^js raft-fields$/].map(
  (info) => blocks(GUIDE, info)[0]?.body,
);
const SYSTEM = `export default defineSystem({
  name: "kv",
  defaults: { place: "simulated" },
  compose: "compose.yaml",
  ${PROTOCOL}
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put("/kv/" + key, { value }, { fail: [503] }),
      read: async (key) => (await http.get("/kv/" + key, { results: { 404: null } }))?.value ?? null,
    }),
  },
});`;
const RUN = "run --system ./system.mjs --shrink-budget 0 --set availability.minority=false";
const POWER = `${RUN} --faults power --target all --fault-interval 2s --duration 3s --rate 10 --seed 1`;

/** A copy of the example with these edits of its source. */
function store(edits: readonly Edit[] = [], system = SYSTEM): Project {
  const project = open().write("system.mjs", `import { defineSystem } from "faultline";\n${system}`);
  for (const file of ["compose.yaml", "Dockerfile"]) project.write(file, read(`examples/own-store/${file}`));
  const unused = new Set(edits);
  for (const name of ["raft", "server", "storage"]) {
    let source = read(`examples/own-store/src/${name}.ts`).replaceAll('.ts"', '.js"');
    for (const edit of edits) {
      const edited = source.replace(...edit);
      if (edited !== source) unused.delete(edit);
      source = edited;
    }
    project.write(`dist/${name}.js`, transformSync(source, { loader: "ts" }).code);
  }
  expect([...unused]).toEqual([]);
  return project;
}

it("the store keeps every rule while its events trigger faults", async () => {
  const { result } = await store().check({
    args: `${RUN} --plan aimed.yaml --verbose`,
    code: 0,
    prints: [/valid +raft-invariants/],
  });
  const effective = result.faults?.filter((each) => each.effective).map(({ fault }) => fault);
  expect(effective?.sort()).toEqual(["kill", "leader-hunt", "voter-restart"]);
  expect(result.verdicts?.find(({ checker }) => checker === "raft-invariants")?.notCompared).toBeUndefined();
});

it("a term that is not loaded, in a store with other names", async () => {
  const edits: Edit[] = [
    ["fs.closeSync(folder);", "this.currentTerm = 0;"],
    [/voteGranted\?: boolean;|success\?: boolean;/g, ""],
    [/voteGranted|success/g, "ok"],
    [/prevLogIndex/g, "previous"],
    ["leaderCommit: this.#commitIndex", "log: { commit: this.#commitIndex }"],
    ["entries, leaderCommit }", "entries, log: { commit: leaderCommit } }"],
  ];
  const { result } = await store(edits, SYSTEM.replace('protocol: "raft",', FIELDS)).check({
    args: POWER,
    code: 1,
    anomaly: "raft-invariants: term regression",
    prints: [/kv\d stood for term 1, which it had already reached, after a restart/],
  });
  expect(result.verdicts?.find(({ checker }) => checker === "raft-invariants")?.notCompared).toBeUndefined();
});

it("a lost write names the breach before it", async () => {
  await store([["fs.appendFileSync", 'if ("currentTerm" in change) fs.appendFileSync']]).check({
    args: POWER,
    code: 1,
    anomaly: "raft-invariants: vote for a stale log",
    prints: [/Lost write: .*\(first breach, in term 2: vote for a stale log/],
  });
});

it.each([
  ["zero,omit,bare,prevote", "--plan away.yaml", /raft-invariants/],
  ["busy", "--faults none", /conflict: \(\) => true/],
  ["tagged", "--faults none", /message.type === \\"AppendEntriesAccepted/],
  ["two,paths", "--faults none", /ignore: \(message, route\) => route.split/],
])("a safe Raft with the ways %s passes", async (ways, more, scope) => {
  const args = `${RUN.replace("system.mjs", "safe.mjs")} --set safe.ways=${ways} --seed 1 ${more}`;
  const { result } = await open().check({ args, code: 0 });
  expect(JSON.stringify(result.scope)).toMatch(scope);
});

it.each(STYLES)(
  "every rule passes the store whose followers $followers, with $messages messages",
  async (style) => {
    const project = open();
    cpSync(testdata("styled"), project.path(), { recursive: true });
    const { followers, messages, electionMs } = style;
    const flags = `--system operated-raft --set followers=${followers} --set messages=${messages} --set electionMs=${electionMs} --set snapshotEvery=4`;
    const { result } = await project.check({
      args: `run ${flags} --plan operated.yaml --seed 1 --shrink-budget 0`,
      code: 0,
    });
    const verdict = result.verdicts?.find(({ checker }) => checker === "raft-invariants");
    expect([verdict?.validity, verdict?.notCompared]).toEqual(["valid", undefined]);
  },
);

it("a protocol that cannot be read stops no search", async () => {
  const args = "explore --system ./safe.mjs --set safe.ways=opaque --jobs 1 --seed 1 --trials 3";
  const { result } = await open().check({ args, code: 2, reason: /did not run/, prints: [/explored [1-9]/] });
  expect(JSON.stringify(result)).toContain("neither JSON nor gRPC");
});

it("a protocol that cannot be read stops no suite", async () => {
  const base = { safe: { ways: "opaque" }, script: [{ f: "write" }, { f: "read" }] };
  const { code, out, err } = await open()
    .write("suite.json", { name: "s", base, matrices: [{ name: "m", seeds: 2 }] })
    .run({ args: "suite suite.json --system ./safe.mjs --jobs 1" });
  expect([code, out], err).toEqual([0, expect.stringContaining("neither JSON nor gRPC")]);
});

it("a stale read names the terms", async () => {
  const project = store([["await raft.propose(null);", ""]]);
  await project.check({
    args: `${RUN} --plan cut-off.yaml`,
    code: 1,
    anomaly: "linearizable: stale read",
    prints: [/kv1 still led term 1 after kv\d had won term 2/],
  });
  expect(project.read("store/latest/report.html")).toMatch(/kv\d wins term 2 while kv1 still leads term 1/);
});

it("the report of a vote by the lengths of logs has the partitions and the logs", async () => {
  const project = store([["lastLogTerm - this.#termAt(this.#lastIndex) || ", ""]]);
  await project.check({
    args: `${RUN} --plan longest-log.yaml --seed 1`,
    code: 1,
    anomaly: "raft-invariants: vote for a stale log",
    // Every response of this store leaves through one line.
    omits: [/was sent by/],
  });
  const page = project.read("store/latest/report.html");
  expect(page.split("</section>")[0]).toMatch(/(<li[^>]*>[^<]*partition.*){2}class="logs".*at fault/s);
  expect(page.match(/role="tab" id="\w+-tab"/g)?.length).toBeLessThanOrEqual(5);
});

it("without the line, the report still shows two leaders, and the null that was read", async () => {
  const project = store([["await raft.propose(null);", ""]], SYSTEM.replace('protocol: "raft",', ""));
  await project.check({
    args: `${RUN} --plan replaced.yaml --seed 2`,
    code: 1,
    anomaly: "linearizable: stale read",
  });
  const page = project.read("store/latest/report.html");
  const [, data = ""] = /id="viewer-data"[^>]*>([^<]*)/.exec(page) ?? [];
  expect(page).toMatch(/while kv\d still leads/);
  expect(inflateRawSync(Buffer.from(data, "base64")).toString()).toContain('"null"');
});
