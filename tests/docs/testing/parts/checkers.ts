/** The anomalies of each checker in the words of reports, and the models. */
import { specifications } from "../../../../checkers/catalogue/catalogue.ts";
import { PHENOMENA } from "../../../../checkers/isolation/phenomena.ts";
import { anomalyKinds } from "../../../../checkers/transactions/anomalies.ts";
import { boundedModels } from "../../../../checkers/transactions/bounded-models.ts";
import { models } from "../../../../checkers/transactions/models.ts";
import { wordingOf } from "../../../../reports/explain/glossary.ts";
import { listCheckers } from "../../../../src/catalogue.ts";
import { builtins } from "../../../../src/registry.ts";
import { requirementOf } from "../../../../systems/raftkv/explain/glossary.ts";
import { names, read } from "../pages.ts";
import {
  capitalized,
  code,
  codes,
  type Notes,
  type Parts,
  paragraphs,
  requireNames,
  table,
} from "./markdown.ts";
import { CHECKERS, MODELS } from "./notes/checkers.ts";

/** Names the checkers that only some defined workloads have, which `listCheckers` leaves out. */
const END_STATE = "checkers/end-state/checkers.ts";
const EXPIRY = "checkers/coordination/expiry.ts";
const REPEATED = "checkers/coordination/repeated-events.ts";
const REVISION_ORDER = "checkers/coordination/revision-order.ts";

/** The files in which each checker names its anomalies. */
const SOURCES: { readonly [checker: string]: readonly string[] } = {
  refusals: ["checkers/etcd/false-refusals.ts"],
  convergence: ["checkers/convergence/checker.ts"],
  linearizable: ["checkers/linearizable/explanation.ts", "checkers/models/mutex.ts"],
  revisions: ["checkers/etcd/revisions.ts"],
  etcd: ["order", "mismatch", "execution", "leases", "replay", "compaction", "refused", "checker"].map(
    (file) => `checkers/etcd/${file}.ts`,
  ),
  watch: ["watch/comparison", "watch/log", "watch/silence", "watch/arrivals", "etcd/events/event-leases"].map(
    (file) => `checkers/${file}.ts`,
  ),
  api: ["checker", "observation"].map((file) => `workloads/etcd/conformance/${file}.ts`),
  ...inFolder("etcd", "authorization replica snapshot"),
  ...inFolder("coordination", "config"),
  lease: ["checkers/coordination/lease.ts", "checkers/coordination/lease-replies.ts", REVISION_ORDER],
  registry: ["checkers/coordination/registry.ts", REPEATED, REVISION_ORDER],
  lock: ["checkers/coordination/lock.ts", EXPIRY],
  "mutual-exclusion": ["checkers/coordination/mutual-exclusion.ts", EXPIRY],
  election: ["checkers/coordination/election.ts", REPEATED, EXPIRY],
  ...inFolder("collections", "counter unique-ids total-queue kafka offsets redelivery"),
  queue: ["queue", "empty-dequeues"].map((file) => `checkers/collections/${file}.ts`),
  "whole-log": ["whole-log", "poll-lag"].map((file) => `checkers/collections/${file}.ts`),
  set: ["set", "deletes"].map((file) => `checkers/collections/${file}.ts`),
  ...inFolder("transactions", "bank long-fork g2"),
  ...inFolder("ordering", "causal-reverse monotonic sequential causal"),
  ...inFolder("progress", "errors lapse availability catch-up wake-up success-rate"),
  ...inFolder("effects", "one-leader"),
  ...inFolder("catalogue", "echo"),
  durability: ["checker", "scanned", "transfers"].map((file) => `checkers/durability/${file}.ts`),
  "rw-register": ["checkers/transactions/weak-isolation.ts"],
  "session-guarantees": ["checkers/ordering/session.ts"],
  jobs: ["checkers/effects/delivery.ts"],
  liveness: ["checkers/progress/liveness.ts", "core/runner/checking.ts"],
  "ordered-sequential": ["systems/zookeeper/workloads/sequential-checker.ts"],
  "znode-watch": ["systems/zookeeper/workloads/watch-checker.ts", REVISION_ORDER],
  "session-expiry": ["systems/zookeeper/workloads/session-checker.ts", EXPIRY],
  "raft-invariants": ["protocols/raft/journal/violation.ts"],
  "progress-invariants": ["systems/raftkv/observers/progress/subject.ts"],
  "ground-truth": ["systems/raftkv/observers/ground-truth.ts"],
  logs: ["cluster/services/log-patterns.ts"],
};

function inFolder(folder: string, checkers: string): typeof SOURCES {
  return Object.fromEntries(checkers.split(" ").map((name) => [name, [`checkers/${folder}/${name}.ts`]]));
}

export const sourceOf = (checker: string): string => (SOURCES[checker] ?? []).map(read).join("\n");

/** Anomalies whose first clause is about a special case. */
const GENERAL_LAST = ["nonlinearizable history", "lost element", "write skew", "read from the future"];
/** Fields that read better as a word than as a variable. */
const WORDS: { readonly [field: string]: string } = {
  request: "request",
  f: "request",
  change: "change",
  fields: "fields",
  accounts: "an account",
  permissions: "the",
  replica: "a node",
  user: "a user",
  operations: "the",
};

/** What a report says of an anomaly: "" if it has only a title, and undefined if it has no words for it. */
export function meaningOf(name: string): string | undefined {
  const own = builtins.systems.map(({ explain }) => explain?.anomalies?.[name]).find(Boolean);
  const wording = wordingOf(name) ?? (own && [own.known ?? name, own.what]);
  if (wording === undefined) return undefined;
  const [title = "", ...forms] = wording;
  // An optional part stays if it is no more than a field.
  const clauses = forms.map((form) => form.replace(/\[( ?\{\w+\}(?:'s )?)\]|\[[^\]]*\]/g, "$1"));
  const general = GENERAL_LAST.includes(name) ? clauses.at(-1) : clauses.find((each) => !each.includes("{"));
  const clause = withVariables(general ?? clauses[0] ?? "");
  const isRepeated = name.replace(/\W/g, "").startsWith(title.toLowerCase().replace(/\W/g, ""));
  return isRepeated ? clause : `${capitalized(title)}: ${clause}`;
}

/** Puts a letter in place of each field of the facts, as in "a read returned *v*". */
function withVariables(clause: string): string {
  const used: string[] = [];
  const variable = (letter: string) => {
    const primes = used.filter((each) => each === letter).length;
    used.push(letter);
    return `*${letter}${"′".repeat(primes)}*`;
  };
  return clause.replace(/"?\{(\w+)\}"?( request)?/g, (_, field: string) => {
    const noun = /[A-Z]?[a-z]+$/.exec(field)?.[0].toLowerCase() ?? field;
    const letter = noun === "ns" ? "t" : noun.charAt(0);
    const isPlural = /\w[^s]s$/.test(noun);
    return WORDS[field] ?? (isPlural ? `${variable(letter)} and ${variable(letter)}` : variable(letter));
  });
}

function anomaliesOf(checker: string): string[] {
  if (checker === "isolation") return [...PHENOMENA, "garbage read"];
  const texts = [...sourceOf(checker).matchAll(/"([\w ,-]+)"/g)].map(([, text = ""]) => text);
  const wordsFor = SOURCES[checker]?.[0]?.startsWith("systems/") ? meaningOf : wordingOf;
  const isName = (text: string) => (text.includes(" ") ? wordsFor(text) : requirementOf(text)) !== undefined;
  return [...new Set(texts.filter(isName))];
}

/** Anomalies with the same words share a row. */
function anomalyTable(names: readonly string[]): string {
  const meanings = [...new Set(names.map(meaningOf))].filter(Boolean);
  return table(
    ["Anomaly", "Meaning"],
    meanings.map((meaning) => [codes(names.filter((name) => meaningOf(name) === meaning)), meaning ?? ""]),
  );
}

export function checkerParts(): Parts {
  const found = new Map(listCheckers().map(({ name }) => [name, anomaliesOf(name)]));
  const all = [...found.values()].flat();
  const common = [...new Set(all.filter((name, i) => all.indexOf(name) < i))].sort();
  // Of each class of cycles, the plainest stands for its variants.
  const kinds = anomalyKinds.filter(
    ({ name }) =>
      !/-(process|realtime)$/.test(name) && !anomalyKinds.some((each) => each.name === `${name}-item`),
  );
  const special: Notes = {
    "list-append": table(
      ["Anomaly", "Meaning"],
      kinds.map(({ name, meaning }) => [code(name.replace("-item", "")), meaning]),
    ),
    "raft-invariants": table(
      ["Invariant", "Requirement"],
      anomaliesOf("raft-invariants").map((name) => [code(name), requirementOf(name) ?? ""]),
    ),
  };
  const anomalies = (names: readonly string[]) => {
    const shared = names.filter((name) => common.includes(name));
    const own = anomalyTable(names.filter((name) => !common.includes(name)));
    const these = `It ${own === "" ? "" : "also "}reports these [common anomalies](#common-anomalies)`;
    return paragraphs(own, shared.length === 0 ? "" : `${these}: ${codes(shared)}.`);
  };
  const ofEndStates = Object.keys(CHECKERS).filter((name) => read(END_STATE).includes(`"${name}"`));
  requireNames(CHECKERS, [...found.keys(), ...ofEndStates]);
  requireNames(MODELS, names(specifications));
  return {
    checkers: paragraphs(
      ...Object.entries(CHECKERS).map(([name, note]) =>
        paragraphs(`## ${name}`, note, special[name] ?? anomalies(found.get(name) ?? [])),
      ),
    ),
    "common-anomalies": anomalyTable(common),
    models: table(
      ["Model", "Functions", "Meaning", "Values and notes"],
      specifications.map(({ name, calls, summary }) => [
        code(name),
        codes(Object.keys(calls)),
        summary,
        MODELS[name] ?? "",
      ]),
    ),
    "consistency-models": table(
      ["Model", "Forbids", "Includes", "Source"],
      models.map((model) => [modelName(model), codes(model.forbids), codes(model.includes), model.source]),
    ),
    "bounded-models": table(
      ["Model", "Necessary", "Sufficient"],
      boundedModels.map((model) => {
        const { includes, visibility, isExact, impliedBy } = model;
        const rule =
          visibility && `, ${visibility.level} visibility${visibility.sessions ? " with sessions" : ""}`;
        return [
          modelName(model),
          code(includes) + (rule ?? ""),
          isExact || includes === impliedBy ? "the same" : code(impliedBy),
        ];
      }),
    ),
  };
}

function modelName({ name, level }: { readonly name: string; readonly level?: string }): string {
  return codes(level === undefined ? [name] : [name, level]);
}
