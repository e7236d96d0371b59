/**
 * Races within one node: four between the goroutines of tests/verdicts/testdata/go-store, and four between the callbacks of
 * the stores in Node. Each is model-written, without sight of the search, after a race of the same kind in the cited
 * report. They measure blind hunts, so their names say nothing, and whoever changes the search should not read on.
 */
import type { Edit } from "../../../tests/verdicts/testing/styled.ts";

export interface Race {
  readonly name: string;
  /** The URL of the report, if one was found. */
  readonly source?: string;
  readonly summary: string;
  /** The project in tests/verdicts/testdata, and its system. */
  readonly folder: string;
  readonly system: string;
  /** The stores in Node use their disks synchronously. These edits add asynchronous work, and keep the store correct. */
  readonly groundwork: readonly Edit[];
  /** The edits after those, which plant the race. */
  readonly mistake: readonly Edit[];
  /** A sleep at the racy place, with which the plan in races-proofs.yaml shows the race. A hunt does not get it. */
  readonly delay: Edit;
}

const GO = { folder: "go-store", system: "go-store", groundwork: [] } as const;
const SHARDS = { folder: "beyond-raft", system: "sharded" } as const;
const RAFT = "raft.go";
const STORAGE = "src/storage.mjs";
const SHARDED = "src/sharded.mjs";
const CONTROLLER = "src/controller.mjs";

const before = (file: string, text: string, added: string): Edit => [file, text, `${added}\n${text}`];
const after = (file: string, text: string, added: string): Edit => [file, text, `${text}\n${added}`];
const importingFs = (file: string): Edit => before(file, "import { Journal }", 'import fs from "node:fs";');
/** A statement that sleeps the first time that its condition holds. */
const sleepOnce = (ms: number, condition = "true"): string =>
  `if (${condition} && !globalThis.hasSlept) await new Promise((wake) => (globalThis.hasSlept = setTimeout(wake, ${ms})));`;

const AUDIT = "  if (isWrite) await audit(name, body);\n";

export const races: readonly Race[] = [
  {
    ...GO,
    name: "go-1",
    source: "https://github.com/libp2p/go-libp2p-raft/issues/69",
    summary:
      "A snapshot gets its index before its file is created, and its data afterwards. Whoever loads it applies the entries in between twice.",
    mistake: [
      before(RAFT, '\tfile := create("snapshot.own")', "\tbegun := n.table.copy()"),
      after(
        RAFT,
        "\tsnapshot := n.table.copy()",
        "\tsnapshot.Index, snapshot.Term = begun.Index, begun.Term",
      ),
    ],
    delay: after(RAFT, '\tfile := create("snapshot.own")', "\ttime.Sleep(time.Second)"),
  },
  {
    ...GO,
    name: "go-2",
    source: "https://github.com/camunda/camunda/issues/1068",
    summary:
      "A candidate checks its term, writes a file without the mutex, and then leads in whichever term it has by then.",
    mistake: [
      before(
        RAFT,
        "\t// For the operator,",
        "\tn.locked(func() { stands = n.disk.term == term })\n\tif !stands {\n\t\treturn\n\t}",
      ),
      [RAFT, "\t\tif n.disk.term == term {\n\t\t\tn.lead()\n\t\t}", "\t\tn.lead()"],
    ],
    delay: after(RAFT, "0o644)", "\tif term == 1 {\n\t\ttime.Sleep(3 * time.Second)\n\t}"),
  },
  {
    ...GO,
    name: "go-3",
    summary:
      "Entries count as applied once the applier has taken them, so a read may come before they are in the table.",
    mistake: [after(RAFT, "n.disk.entries(n.applied, n.commit), n.commit", "\t\tn.applied = last")],
    delay: after(RAFT, "\t\tbegan := time.Now()", "\t\ttime.Sleep(50 * time.Millisecond)"),
  },
  {
    ...GO,
    name: "go-4",
    source: "https://github.com/hashicorp/raft/issues/248",
    summary:
      "A follower checks that its own snapshot is the newest before it writes the file, and then replaces a newer one from the leader.",
    mistake: [
      [RAFT, "\t\tif snapshot.Index > n.disk.snapshot.Index {", "\t\tif isNewest {"],
      after(
        RAFT,
        "\tsnapshot := n.table.copy()",
        "\tvar isNewest bool\n\tn.locked(func() { isNewest = snapshot.Index > n.disk.snapshot.Index })",
      ),
    ],
    delay: [
      RAFT,
      "\twriteSynced(file, snapshot)\n\tn.locked(",
      "\twriteSynced(file, snapshot)\n\tif !n.leads {\n\t\ttime.Sleep(4 * time.Second)\n\t}\n\tn.locked(",
    ],
  },
  {
    name: "node-1",
    source: "https://github.com/TopGunBuild/topgun/pull/50",
    summary:
      "A record that is saved while the compacted journal is being closed goes to the old journal, which is then replaced.",
    folder: "styled",
    system: "operated",
    groundwork: [
      ["src/raft.mjs", "data: { ...this.data } });", "data: { ...this.data } }, true);"],
      [STORAGE, "  saveSnapshot(snapshot) {", "  saveSnapshot(snapshot, isOwn) {"],
      [
        STORAGE,
        "JSON.stringify(snapshot));\n    this.#compact();",
        "JSON.stringify(snapshot));\n    if (isOwn) this.#compactInBackground();\n    else this.#compact();",
      ],
      after(STORAGE, "  save(record) {", "    this.#changes++;"),
      after(STORAGE, "  #compact() {", "    this.#changes++;"),
      before(
        STORAGE,
        "  #take({ entries = [], ...state }) {",
        `  #changes = 0;
  #isCompacting = false;

  /** If the journal changes meanwhile, it stays as it is until the next snapshot. */
  async #compactInBackground() {
    this.log = this.log.filter((each) => each.index > this.snapshot.index);
    if (this.#isCompacting) return;
    this.#isCompacting = true;
    const changes = this.#changes;
    const text = JSON.stringify({ term: this.term, vote: this.vote, entries: this.log });
    const file = await fs.promises.open("journal.next", "w");
    await file.writeFile(text + "\\n");
    await file.sync();
    await file.close();
    const isCurrent = changes === this.#changes;
    this.#isCompacting = false;
    if (!isCurrent) return;
    fs.renameSync("journal.next", "journal");
    sync(".");
    fs.closeSync(this.#journal);
    this.#journal = fs.openSync("journal", "a");
  }
`,
      ),
    ],
    mistake: [
      [STORAGE, "    const isCurrent = changes === this.#changes;\n", ""],
      after(STORAGE, "    await file.sync();", "    const isCurrent = changes === this.#changes;"),
    ],
    delay: after(STORAGE, "    await file.close();", sleepOnce(1000)),
  },
  {
    ...SHARDS,
    name: "node-2",
    source: "https://github.com/near/nearcore/pull/14987",
    summary:
      "Two requests load a shard into the cache at once, and the slower one replaces a copy that has had a write since.",
    groundwork: [
      before(
        "src/journal.mjs",
        "  /** Replaces the file by a snapshot. */",
        `  /** Resolves to a copy of the state, as the file has it. */
  async load() {
    const lines = (await fs.promises.readFile("journal", "utf8")).split("\\n").slice(0, -1);
    const [state, ...changes] = lines.map((line) => JSON.parse(line));
    for (const change of changes) this.#apply(state, change);
    return state;
  }
`,
      ),
      [
        SHARDED,
        "serve((name, body) => {",
        "/** The first request after a start or a move loads its shard. */\nconst cache = [];\n\nserve(async (name, body) => {",
      ],
      [
        SHARDED,
        "  const { value, change } = shardCommands[name](shards[shard].table, body);",
        `  const { epoch } = shards[shard];
  if (cache[shard]?.epoch !== epoch) {
    const stored = await journal.load();
    if (shards[shard].epoch !== epoch) return REFUSED;
    if (cache[shard]?.epoch !== epoch) cache[shard] = stored[shard];
  }
  const { value, change } = shardCommands[name](cache[shard].table, body);
  if (change) applyChange(cache[shard].table, change);`,
      ],
    ],
    mistake: [[SHARDED, "if (cache[shard]?.epoch !== epoch) cache[shard] =", "cache[shard] ="]],
    delay: after(SHARDED, "await journal.load();", sleepOnce(300, "epoch === 1")),
  },
  {
    name: "node-3",
    source: "https://github.com/patroni/patroni/issues/536",
    summary:
      "The controller decides on a promotion, logs it, and then saves it although another backup has been promoted meanwhile.",
    folder: "beyond-raft",
    system: "controlled",
    groundwork: [
      importingFs(CONTROLLER),
      [CONTROLLER, "  heartbeat({ from }) {", "  async heartbeat({ from }) {"],
      [
        CONTROLLER,
        "view.backups.includes(from))\n      journal.save({ epoch: view.epoch + 1, primary: from, backups: view.backups.filter((node) => node !== from) });",
        `view.backups.includes(from)) {
      const next = { epoch: view.epoch + 1, primary: from, backups: view.backups.filter((node) => node !== from) };
      await fs.promises.appendFile("failovers.log", JSON.stringify(next) + "\\n");
      if (next.epoch === view.epoch + 1) journal.save(next);
    }`,
      ],
    ],
    mistake: [[CONTROLLER, "if (next.epoch === view.epoch + 1) journal.save(next);", "journal.save(next);"]],
    delay: after(CONTROLLER, 'JSON.stringify(next) + "\\n");', sleepOnce(800)),
  },
  {
    ...SHARDS,
    name: "node-4",
    source: "https://github.com/arangodb/arangodb/pull/12476",
    summary:
      "A write finds that its node owns the shard, waits for the audit log, and goes on after the shard has moved.",
    groundwork: [
      importingFs(SHARDED),
      [
        SHARDED,
        "serve((name, body) => {",
        `async function audit(name, body) {
  await fs.promises.appendFile("audit.log", JSON.stringify([name, body]) + "\\n");
}

serve(async (name, body) => {`,
      ],
      [
        SHARDED,
        "  if (isLeaving(shard)) return REFUSED;",
        `  const isWrite = name !== "read" && name !== "move";\n${AUDIT}  if (isLeaving(shard)) return REFUSED;`,
      ],
    ],
    mistake: [[SHARDED, AUDIT, ""], before(SHARDED, "  const { value, change } = shardCommands", AUDIT)],
    delay: after(SHARDED, 'JSON.stringify([name, body]) + "\\n");', "  await sleep(200);"),
  },
];
