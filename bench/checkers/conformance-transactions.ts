/**
 * Holds the transaction checkers against recorded histories with known verdicts.
 *
 *   npm run bench -- conformance-transactions [HISTORIES]
 *
 * HISTORIES (../shared/histories if not given) has a folder `elle` with a `verdicts.json`: the histories of Elle's
 * own tests (github.com/jepsen-io/elle), with what Elle found there, and one `awdit` with the litmus tests of AWDIT
 * (github.com/lassemoldrup/AWDIT, histories/tests). Exits with 1 if a verdict differs that is not in the list of
 * differences below.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { readHistory } from "../../checkers/library.ts";
import { type Analysis, analyseLists, analyseRegisters } from "../../checkers/transactions/analysis.ts";
import { implied } from "../../checkers/transactions/anomalies.ts";
import { levels } from "../../checkers/transactions/commit-order.ts";
import type { TransactionSignature } from "../../checkers/transactions/transaction.ts";
import { weakIsolationChecker } from "../../checkers/transactions/weak-isolation.ts";
import { Budget } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";

const STEPS = 20_000_000;

interface Options {
  readonly "consistency-models"?: readonly string[] | null;
  readonly anomalies?: readonly string[];
  readonly [option: string]: unknown;
}

interface Expected {
  readonly checker: string;
  readonly valid: boolean | "unknown";
  readonly anomalyTypes?: readonly string[];
  readonly opts?: Options | string;
}

/** Where our verdict differs, and why we hold to it. */
const differences: { readonly [path: string]: string } = {
  "recorded/rw-register/checker-test-038.jsonl": "a value was read that nobody wrote",
  "recorded/rw-register/checker-test-057.jsonl": "values were read that nobody wrote",
  "recorded/rw-register/checker-test-061.jsonl":
    "a value was read that nobody wrote; and if writes do not follow reads here, then there is a G1c",
  "elle-cli/elle/rw-register.edn":
    "a value was read that nobody wrote; and one process wrote 2, read 3 and read 2",
  "elle-cli/elle/rw-register.json":
    "a value was read that nobody wrote; and one process wrote 2, read 3 and read 2",
  "recorded/rw-register/checker-test-047.jsonl": "needs an order of transactions that the test hands over",
  "recorded/rw-register/checker-test-049.jsonl": "needs an order of transactions that the test hands over",
  "recorded/list-append/sim-prefix-test-001.jsonl":
    "the G0 rests on the longest of contradicting reads, which proves a G1c only",
  "recorded/rw-register/checker-test-041.jsonl":
    "the order of versions is known by process only: it proves G-single-item-process, not G0",
  "recorded/rw-register/checker-test-063.jsonl":
    "told as the cycle of the transactions that wrote the versions: G-single-item-process",
  "recorded/rw-register/scc-sort-bug-test-001.jsonl":
    "told as the cycle of the transactions, which is there without real time: G1c-process",
};

/** What is no history for us, and why. */
const malformed: { readonly [path: string]: string } = {
  "recorded/rw-register/checker-test-060.jsonl": "one process has two operations open at once",
};

/** What Elle says when it did not get to an answer. */
const NO_ANSWER = /timeout|cycle-exists|empty-transaction-graph/;

/** What the groups of anomalies mean that Elle can be asked for. */
function asked(names: readonly string[]): RegExp {
  const patterns = names.map((name) => {
    if (name === "G1") return "G0|G1.|incompatible-order|dirty-update";
    if (name === "G2") return "G-single|G-single-item|G-nonadjacent|G-nonadjacent-item|G2|G2-item";
    return name === "G-single" ? "G-single|G-single-item" : name;
  });
  return new RegExp(`^(?:${patterns.join("|")})$`);
}

/** What is wrong with our verdict by that of Elle, if anything. */
function difference(
  analysis: Analysis,
  { valid, anomalyTypes = [], opts = {} }: Expected,
): string | undefined {
  const options: Options =
    typeof opts === "string"
      ? { "consistency-models": [/--consistency-models (\S+)/.exec(opts)?.[1] ?? "strict-serializable"] }
      : opts;
  const assumed = Object.entries(options).some(([name, value]) => name.endsWith("keys?") && value === true);
  // What Elle assumed of the versions we prove, and say by what.
  const found = [...analysis.counts.keys()].map((name) =>
    assumed ? name.replace(/-(process|realtime)$/, "") : name,
  );
  const { "consistency-models": models = ["strict-serializable"], anomalies } = options;
  const broken =
    anomalies === undefined
      ? (models ?? []).some((model) =>
          analysis.ruledOut.has(model.replace(/^strong-serializable$/, "strict-serializable")),
        )
      : found.some((name) => asked(anomalies).test(name));
  if (valid !== "unknown" && broken === valid) return `is ${broken ? "invalid" : "valid"} here`;
  const proved = new Set(found.flatMap((name) => [...implied(name)]));
  const missing = anomalyTypes.filter((name) => !NO_ANSWER.test(name) && !proved.has(name));
  return missing.length === 0 ? undefined : `${missing.join(", ")} not found here`;
}

function read(path: string): History<TransactionSignature> {
  return readHistory(readFileSync(path, "utf8")) as unknown as History<TransactionSignature>;
}

const folder = process.argv[2] ?? "../shared/histories";
const index = join(folder, "elle", "verdicts.json");
if (!existsSync(index)) throw new Error(`${index} does not exist: say where the recorded histories are`);
const { files } = JSON.parse(readFileSync(index, "utf8")) as { files: { [path: string]: Expected } };
const checked = Object.entries(files).filter(([, { checker }]) =>
  /^(list-append|rw-register)$/.test(checker),
);
let agreeing = 0;
let unexpected = 0;
let total = 0;
for (const [path, expected] of checked) {
  if (malformed[path] !== undefined) {
    console.log(`${path}: not checked, as ${malformed[path]}`);
    continue;
  }
  const history = read(join(folder, "elle", path));
  const before = process.cpuUsage();
  const analyse = expected.checker === "list-append" ? analyseLists : analyseRegisters;
  const analysis = analyse(history, new Budget(STEPS));
  const { user, system } = process.cpuUsage(before);
  total += (user + system) / 1e6;
  const names = [...analysis.counts.keys()].join(", ");
  if (expected.anomalyTypes?.some((name) => /timeout/.test(name)))
    console.log(`${path}: Elle gives up (${expected.anomalyTypes.join(", ")}); here: ${names}`);
  const differs = difference(analysis, expected);
  const reason = differences[path];
  if (differs === undefined && reason === undefined) agreeing++;
  else if (differs !== undefined && reason !== undefined)
    console.log(`${path}: ${differs} (${names}): ${reason}`);
  else {
    unexpected++;
    console.log(`${path}: ${differs ?? "agrees, though it is in the list of differences"}; found ${names}`);
  }
}
console.log(
  `elle: ${agreeing} of ${checked.length} agree, ${checked.length - agreeing - unexpected} do not for a reason, ${unexpected} without; ${total.toFixed(2)} CPU-s with witnesses`,
);
unexpected += checkWeakly(join(folder, "awdit"));
process.exitCode = unexpected === 0 ? 0 : 1;

/** How many verdicts about the weak levels differ. */
function checkWeakly(path: string): number {
  const verdicts = join(path, "verdicts.json");
  if (!existsSync(verdicts)) return 0;
  const { files } = JSON.parse(readFileSync(verdicts, "utf8")) as {
    files: { [path: string]: { [level: string]: boolean } };
  };
  const named = { "read-committed": "readCommitted", "read-atomic": "readAtomic", causal: "causal" } as const;
  let [count, differing] = [0, 0];
  const before = process.cpuUsage();
  for (const [file, expected] of Object.entries(files)) {
    const history = read(join(path, file));
    for (const level of levels) {
      const { validity, reason } = weakIsolationChecker({ level }).check(history, new Budget(STEPS));
      count++;
      if ((validity === "valid") === expected[named[level]]) continue;
      differing++;
      console.log(`awdit ${file}: ${level} is ${validity} here: ${reason}`);
    }
  }
  const { user, system } = process.cpuUsage(before);
  console.log(
    `awdit: ${count - differing} of ${count} agree; ${((user + system) / 1e6).toFixed(2)} CPU-s with witnesses`,
  );
  return differing;
}
