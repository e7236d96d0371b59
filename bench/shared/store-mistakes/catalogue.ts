/** The bugs that bench/search/hunts.ts hunts. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { buildGo } from "../../../src/project/testing/languages.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { plantedBugs } from "../../../systems/raftkv/bugs/catalogue.ts";
import { edit, FIX, MISTAKES as GATEWAY, REPLICAS } from "../../../tests/verdicts/testing/gateway.ts";
import { type Edit, plant, MISTAKES as SIMPLE } from "../../../tests/verdicts/testing/styled.ts";
import { tutorialStore } from "../tutorial-store.ts";
import { beyondRaft } from "./beyond-raft.ts";
import { beyondRaftHeldOut } from "./beyond-raft-held-out.ts";
import { heldOut } from "./held-out.ts";
import { mistakes } from "./mistakes.ts";
import { mutantsOf } from "./mutants.ts";
import { races } from "./races.ts";
import { reported } from "./reported.ts";
import { unseen } from "./unseen.ts";

export interface Bug {
  readonly name: string;
  readonly input: object;
  /** The project, and what makes a copy of it ready. */
  readonly folder?: string;
  readonly prepare?: () => void;
  /** Makes the system in the working directory, for a bug without a project. */
  readonly define?: () => SystemDefinition;
  /** Whether the checks of the Raft KV's internals are switched off, since a user's store has none. */
  readonly isBlackBox?: boolean;
}

interface Planted {
  readonly name: string;
  /** The project: a folder of `TEST_PROJECTS`, or an absolute path. */
  readonly folder?: string;
  readonly system: string;
  readonly options?: object;
  readonly nodes?: number;
  readonly edits: readonly Edit[];
}

const TEST_PROJECTS = "tests/verdicts/testdata";
const CLI = resolve("dist/src/cli/main.js");
const RAFT_BUGS = [
  ...["quorum-half", "optimistic-match", "read-without-quorum", "read-before-own-commit"],
  ...["old-leader-obeyed", "stale-log-vote", "heartbeat-commit-unchecked", "vote-twice"],
  ...["commit-old-term", "no-previous-term-check", "vote-not-persisted", "ack-before-fsync"],
];

function planted(group: string, bugs: readonly Planted[], usualFolder = "styled"): Bug[] {
  return bugs.map(({ name, folder = usualFolder, system, options, nodes, edits }) => ({
    name: `${group}/${name}`,
    folder: resolve(TEST_PROJECTS, folder),
    input: { system, ...(options && { [system]: options }), ...(nodes && { nodes }) },
    prepare() {
      plant(".", edits);
      if (existsSync("go.mod")) buildGo(".", "server");
    },
  }));
}

function inFolder(folder: string, name: string, system: string, options: object = {}): Bug {
  return { name, folder, input: { system, [system]: options } };
}

export const BUGS: readonly Bug[] = [
  ...plantedBugs.map(({ name: bug }) => ({ name: `planted/${bug}`, input: { bug } })),
  // Like most users' systems, these have one workload.
  ...plantedBugs.map(({ name: bug, workload }) => ({ name: `workload/${bug}`, input: { bug, workload } })),
  ...RAFT_BUGS.map((bug) => ({
    name: `raftkv/${bug}`,
    input: { bug, workload: "register" },
    isBlackBox: true,
  })),
  ...mistakes.map(({ name, edits }) => ({
    name: `tutorial/${name}`,
    input: {},
    define: () => tutorialStore(resolve(), edits),
  })),
  ...["simulated", "guest"].map((kind) =>
    inFolder(`examples/starter-${kind}`, `starter/${kind}`, "quorum", { bug: true }),
  ),
  ...["liferaft", "skiff"].map((system) => ({
    ...inFolder("examples/npm-raft", `npm-raft/${system}`, system),
    prepare: () => execFileSync("npm", ["install", "--ignore-scripts", "--prefix", "."]),
  })),
  ...planted(
    "styled",
    (["leader-reads", "no-election", "never-rejoins"] as const).map((name) => ({
      name,
      system: "programs",
      edits: SIMPLE[name],
    })),
  ),
  ...planted("reported", reported),
  ...planted("held-out", heldOut),
  ...planted("beyond", beyondRaft, "beyond-raft"),
  ...planted("beyond-held-out", beyondRaftHeldOut, "beyond-raft"),
  ...planted("unseen", unseen),
  ...planted(
    "races",
    races.map(({ name, folder, system, groundwork, mistake }) => ({
      name,
      folder,
      system,
      edits: [...groundwork, ...mistake],
    })),
  ),
  // These two stores have no mistake, so any finding is a false alarm.
  ...planted("correct", [{ name: "go-store", folder: "go-store", system: "go-store", edits: [] }]),
  { name: "correct/tutorial", input: {}, define: () => tutorialStore(resolve()) },
  ...planted(
    "mutant",
    mutantsOf(`${TEST_PROJECTS}/styled`, ["src/raft.mjs", "src/storage.mjs"], 60).map(
      ({ name, edit }, i) => ({ name: `${i + 1} ${name}`, system: "operated-raft", edits: [edit] }),
    ),
  ),
  ...["watch", "lock", "registration"].map((bug) =>
    inFolder("examples/etcd-service", `billing/${bug}`, "billing", { bug }),
  ),
  ...["quiet-errors", "new-address", "http-error", "calendar", "two-readings", "split", "half-reply"].map(
    (system) => inFolder(`${TEST_PROJECTS}/missed`, `service/${system}`, system),
  ),
  ...Object.entries(GATEWAY).map(([name, { edits }]) => ({
    name: `gateway/${name}`,
    input: {},
    folder: "examples/gateway",
    prepare() {
      execFileSync(process.execPath, [CLI, "init"]);
      edit(".", [...REPLICAS, ...FIX, ...edits]);
      buildGo(".", "faultline-app");
    },
  })),
];
