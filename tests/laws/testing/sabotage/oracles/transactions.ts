/** The oracles of the workloads whose operations are transactions. */
import { inRealTime, someOrder } from "../../../../../checkers/testdata/brute-force.ts";
import { LEVELS, satisfies, type Txn } from "../../../../../checkers/transactions/testdata/commit-orders.ts";
import type { History, Operation } from "../../../../../core/history/history.ts";
import type { Json } from "../../../../../core/history/op.ts";
import { distantStore, serializableStore, storeWithIds } from "../distant-store.ts";
import { same } from "../parts.ts";
import type { Oracle, Subject } from "../subject.ts";
import { isOk, lastReads, mayPrecede, requestsOf } from "./operations.ts";

/** The manual's table of the models that have a necessary and a sufficient condition. */
const BOUNDS: { readonly [model: string]: readonly [necessary: string, sufficient: string] } = {
  "read-uncommitted": ["no-garbage", "read-committed"],
  "strong-session-read-uncommitted": ["no-garbage", "strong-session-read-committed"],
  "strong-read-uncommitted": ["no-garbage", "strong-read-committed"],
  "update-atomic": ["read-atomic", "consistent-view"],
  prefix: ["causal-cerone", "snapshot-isolation"],
  "monotonic-view": ["read-committed", "consistent-view"],
  "monotonic-snapshot-read": ["read-committed", "snapshot-isolation"],
  "forward-consistent-view": ["consistent-view", "snapshot-isolation"],
  "update-serializable": ["consistent-view", "serializable"],
  "view-serializable": ["read-atomic", "serializable"],
  "1SR": ["read-atomic", "serializable"],
  "session-serializable": ["read-atomic", "strong-session-serializable"],
  linearizable: ["strict-serializable", "strict-serializable"],
  sequential: ["strong-session-serializable", "strong-session-serializable"],
  ...Object.fromEntries(
    ["PRAM", "monotonic-reads", "monotonic-writes", "read-your-writes", "writes-follow-reads"].map(
      (model) => [model, ["no-garbage", "strong-session-consistent-view"]],
    ),
  ),
};
const MODELS: readonly string[] = [...Object.keys(LEVELS), ...Object.keys(BOUNDS)];

type Steps = Txn["ops"];
const stepsOf = ({ input, output }: Operation): Steps => (output ?? input) as unknown as Steps;

/** Every value that is read was written to that key, and no list has an element twice. */
function hasNoGarbage({ client }: History): boolean {
  const all = client.flatMap(stepsOf);
  return all.every(([f, key, value]) => {
    const read = f === "r" && value !== null ? [value].flat() : [];
    return (
      new Set(read).size === read.length &&
      read.every((each) => all.some((step) => step[0] !== "r" && same(step.slice(1), [key, each])))
    );
  });
}

/** `counts` selects the steps of each transaction that count. */
function holds(
  history: History,
  model: string,
  counts: (step: Steps[number], i: number, steps: Steps) => boolean = () => true,
): boolean {
  if (model === "no-garbage") return hasNoGarbage(history);
  return satisfies(
    history.client.map((each) => ({ ...each, ops: stepsOf(each).filter(counts) })),
    model,
  );
}

function transactions(model: string): Oracle {
  const [necessary, sufficient] = BOUNDS[model] ?? [model, model];
  const level = LEVELS[necessary];
  // A model that allows the anomaly `internal` says nothing of a read that follows a write of its own transaction.
  const isCovered = ([f, key]: Steps[number], i: number, steps: Steps): boolean =>
    level?.internal === true ||
    f !== "r" ||
    !steps.slice(0, i).some(([g, other]) => g !== "r" && other === key);
  return {
    isLegal: (history) => holds(history, necessary, isCovered),
    mustPass: (history) => holds(history, sufficient),
  };
}

/** Each write of etcd has the revision of its transaction, and each read has the revision of the write that it shows. */
function hasRightRevisions({ client }: History): boolean {
  const steps = client
    .filter(isOk)
    .flatMap((by) =>
      stepsOf(by).flatMap((step) =>
        (step[0] === "range"
          ? (step[2] as Json[][]).map((row) => ["r", ...row])
          : [step as unknown as Json[]]
        ).map(([f, key, value, revision]) => ({ f, key, value, revision, by })),
      ),
    );
  const writes = steps.filter(({ f }) => f !== "r");
  return (
    writes.every((a) =>
      writes.every(
        (b) =>
          (a.by === b.by) === (a.revision === b.revision) &&
          Number(a.revision) > 0 &&
          (!inRealTime(a.by, b.by) || Number(a.revision) < Number(b.revision)),
      ),
    ) &&
    steps.every(
      ({ f, key, value, revision }) =>
        f !== "r" ||
        revision === undefined ||
        revision ===
          (writes.find((each) => each.key === key && each.value === [value].flat().at(-1))?.revision ??
            ([value].flat().at(-1) == null ? 0 : NaN)),
    )
  );
}

/** Revisions help the checker to order versions. Wrong revisions may be convicted, but need not be. */
const withRevisions: Oracle = {
  isLegal: (history) => holds(history, "strict-serializable"),
  mustPass: (history) =>
    hasRightRevisions(history) &&
    !history.client.some(({ type }) => type === "info") &&
    holds(history, "strict-serializable") &&
    isInRevisionOrder(history),
};

function isInRevisionOrder({ client }: History): boolean {
  const revisionOf = ({ ops }: Txn): number =>
    Number((ops.find(([f]) => f === "w" || f === "append") as Json[] | undefined)?.[3]);
  const all = client.map((each) => ({ ...each, ops: stepsOf(each) }));
  return satisfies(all, "strict-serializable", (a, b) => revisionOf(a) < revisionOf(b));
}

/** The interactive transactions of each schedule are serializable, and the last scan shows the rows that they left. */
const isolation: Oracle = {
  isLegal: (history) =>
    scansAgree(history) &&
    scansShowCommits(history) &&
    history.keys().every((key) => satisfies(interactiveIn(history.forKey(key).client), "serializable")),
  mustPass: (history) =>
    !readsFromFuture(history) &&
    history.keys().every((key) => {
      const own = interactiveIn(history.forKey(key).client);
      const rows = own.flatMap(({ ops }) => ops.flatMap(([f, row]) => (f === "w" ? [row] : [])));
      const scans = interactiveIn(history.client.filter((each) => each.key === undefined));
      const last = scans.map((scan) => ({ ...scan, ops: scan.ops.filter(([, row]) => rows.includes(row)) }));
      return satisfies([...own, ...last], "strict-serializable");
    }),
  // A client sends no statement of a transaction that has ended.
  isPossible: ({ client }) =>
    client.every((each, i) => {
      const before = client.slice(0, i).findLast(({ process }) => process === each.process);
      return (
        each.f === "begin" ||
        !isOk(each) ||
        (before !== undefined && isOk(before) && !["commit", "rollback"].includes(before.f))
      );
    }),
};

/** Whether a statement returned a value before any client had begun to write that value. */
function readsFromFuture(history: History): boolean {
  const rowsOf = ({ f, input, output }: Operation): Json[] =>
    f === "scan" ? ((output ?? []) as Json[]) : f === "read" && output != null ? [[input, output]] : [];
  const writes = history.byFunction("write");
  return history.client.some((read) =>
    rowsOf(read).some(
      (row) => !writes.some((write) => same(write.input, row) && write.invokeIndex < read.completeIndex),
    ),
  );
}

/** Whether the nodes end with the same value of each row that a transaction has tried to commit. */
function scansAgree(history: History): boolean {
  const rows = interactiveIn(history.client).flatMap(({ ops }) =>
    ops.flatMap(([f, row]) => (f === "w" ? [row] : [])),
  );
  const scans = lastReads(history, "scan").map(({ output }) => new Map(output as [Json, Json][]));
  return rows.every((row) => new Set(scans.map((scan) => scan.get(row))).size < 2);
}

/** Whether each row that the last transactions found is the write of a transaction that may have committed. */
function scansShowCommits({ client }: History): boolean {
  const written = interactiveIn(client).flatMap(({ ops }) => ops.filter(([f]) => f === "w"));
  return interactiveIn(client.filter(({ key }) => key === undefined))
    .flatMap(({ ops }) => ops)
    .every(([, row, value]) => value === null || written.some((write) => same(write, ["w", row, value])));
}

/** A scan reads every row of its range, also those that do not exist. */
function interactiveIn(statements: readonly Operation[]): Txn[] {
  return statements
    .filter(({ f, type }) => f === "commit" && type !== "fail")
    .map((commit) => {
      const own = statements.filter(
        ({ process, invokeIndex }) => process === commit.process && invokeIndex < commit.invokeIndex,
      );
      const body = own.slice(own.findLastIndex(({ f }) => f === "begin"));
      const ops = body.flatMap(({ f, input, output }): Json[][] => {
        if (f === "write") return [["w", ...(input as Json[])]];
        if (!isOk(commit) || f === "begin") return [];
        if (f === "read") return [["r", input, output ?? null]];
        const [[from, to], rows] = [input as [number, number], output as number[][]];
        const absent = Array.from({ length: to - from }, (_, i) => from + i).filter(
          (key) => !rows.some(([row]) => row === key),
        );
        return [...rows.map((row) => ["r", ...row]), ...absent.map((key) => ["r", key, null])];
      });
      return { ...commit, invokeIndex: body[0]?.invokeIndex ?? 0, ops: ops as unknown as Steps };
    });
}

type Balances = { readonly [account: string]: number };
const OPENING: Balances = { a0: 100, a1: 100, a2: 100 };

function moved(balances: Balances, { input }: Operation): Balances {
  const { from, to, amount } = input as { from: string; to: string; amount: number };
  return { ...balances, [from]: Number(balances[from]) - amount, [to]: Number(balances[to]) + amount };
}

function bankStep(balances: Balances, operation: Operation): Balances | undefined {
  return operation.f === "transfer"
    ? moved(balances, operation)
    : same(operation.output, balances)
      ? balances
      : undefined;
}

const NO_MONEY = "not enough money";

/** The balances of an account after every subset of the transfers that may have preceded the operation. */
function balancesBefore(operation: Operation, account: string, transfers: readonly Operation[]): number[] {
  let all = [Number(OPENING[account])];
  for (const transfer of transfers.filter((each) => mayPrecede(each, operation))) {
    const change = Number(moved(OPENING, transfer)[account]) - Number(OPENING[account]);
    if (isOk(transfer) || Math.abs(change) <= 300)
      all = [...new Set([...all, ...all.map((x) => x + change)])];
  }
  return all;
}

/** Whether some of the earlier transfers explain each balance that was read, and each refusal for lack of money. */
function hasPossibleBalances(history: History): boolean {
  const requests = requestsOf(history);
  const transfers = requests.filter(({ f }) => f === "transfer");
  return requests.every((each) => {
    const { from, amount } = Object(each.input);
    if (each.type === "fail" && each.f === "transfer" && each.error === NO_MONEY)
      return balancesBefore(each, from, transfers).some((balance) => balance < amount);
    return Object.entries(each.f === "read" ? (each.output ?? {}) : {}).every(([account, balance]) =>
      balancesBefore(each, account, transfers).includes(Number(balance)),
    );
  });
}

/** Reads may lag, but each has the total and possible balances. The last read of each node follows from the transfers. */
const bank: Oracle = {
  isLegal(history) {
    const transfers = requestsOf(history).filter(({ f }) => f === "transfer");
    const totals = history
      .byFunction("read")
      .filter(isOk)
      .map(({ output }) => Object.values(output as Balances));
    return (
      totals.every((all) => all.every((each) => each >= 0) && all.reduce((a, b) => a + b) === 300) &&
      hasPossibleBalances(history) &&
      lastReads(history).every((read) => someOrder({ client: [...transfers, read] }, OPENING, bankStep))
    );
  },
  mustPass: (history) => someOrder({ client: requestsOf(history) }, OPENING, bankStep),
};

/** Each response shows the balances at its revision. With `isWhole`, each account also has the right version and revision. */
function isOneBank(history: History, isWhole: boolean): boolean {
  const opened = { revision: 2, version: 1 };
  const start = {
    revision: isWhole ? 2 : 0,
    balances: OPENING,
    changes: { a0: opened, a1: opened, a2: opened } as Record<string, typeof opened>,
  };
  return someOrder(history, start, (state, operation) => {
    const { revision = state.revision + 1, balances, accounts } = Object(operation.output);
    const isRead = operation.f === "read";
    const least = state.revision + (isRead ? 0 : 1);
    if (revision < least || (isWhole && revision > least)) return undefined;
    const now = isRead ? state.balances : moved(state.balances, operation);
    if (isRead) {
      const fits = (name: string): boolean =>
        isWhole
          ? same(accounts[name], { balance: now[name], ...state.changes[name] })
          : accounts[name]?.balance === now[name];
      return Object.keys(now).every(fits) ? { ...state, revision } : undefined;
    }
    const names = [Object(operation.input).from, Object(operation.input).to] as string[];
    if (balances !== undefined && names.some((name) => balances[name] !== now[name])) return undefined;
    const changes = names.map((name) => [
      name,
      { revision, version: Number(state.changes[name]?.version) + 1 },
    ]);
    return { revision, balances: now, changes: { ...state.changes, ...Object.fromEntries(changes) } };
  });
}

/** The final scan has every acknowledged write, and only writes that did not fail. */
function isScanned(
  history: History,
  rowOf: (write: Operation) => readonly [key: string, value: string],
): boolean {
  const writes = history.client.filter(({ f, type }) => f !== "read" && f !== "scan" && type !== "fail");
  return lastReads(history, "scan").every(({ output }) => {
    const shown = writes.filter((write) => Object(output)[rowOf(write)[0]] === rowOf(write)[1]);
    return (
      shown.length === Object.keys(Object(output)).length &&
      writes.filter(isOk).every((write) => shown.includes(write))
    );
  });
}

const g2: Oracle = {
  isLegal(history) {
    const rowOf = ({ key, input }: Operation): [string, string] => {
      const [a, b] = input as [Json, Json];
      return [`g2/${key}/${a === null ? "b" : "a"}`, String(a ?? b)];
    };
    const rows = lastReads(history, "scan").flatMap(({ output }) => Object.keys(Object(output)));
    const isInserted = (insert: Operation): boolean => isOk(insert) || rows.includes(rowOf(insert)[0]);
    return (
      isScanned(history, rowOf) &&
      history.keys().every((key) => history.forKey(key).client.filter(isInserted).length <= 1)
    );
  },
};

const longFork: Oracle = {
  isLegal(history) {
    const reads = history.byFunction("read").filter(isOk).map(stepsOf);
    const seesMore = (a: Steps, b: Steps): boolean =>
      a.some(([, key, value]) => value !== null && b.some((step) => same(step, ["r", key, null])));
    return (
      isScanned(history, (write) => [`long-fork/${stepsOf(write)[0]?.[1]}`, "1"]) &&
      reads.every((a) => reads.every((b) => !(seesMore(a, b) && seesMore(b, a))))
    );
  },
  mustPass: ({ client }) =>
    satisfies(
      client.filter(({ f }) => f !== "scan").map((each) => ({ ...each, ops: stepsOf(each) })),
      "strict-serializable",
    ),
};

/** The search tries every order of the transactions that write, so there must be few of them. */
const FEW = {
  plan: { duration: 0.25, rate: 25 },
  isSmall: ({ client }: History) =>
    client.filter((each) => stepsOf(each).some(([f]) => f === "w" || f === "append")).length <= 5,
};
const COMMON = ["strict-serializable", "snapshot-isolation", "read-committed"];

export const transactional: readonly Subject[] = [
  ...MODELS.flatMap((consistency) => {
    const common = {
      options: { consistency, keys: 2, maxOps: 3 },
      ...FEW,
      registry: distantStore,
      isRare: !COMMON.includes(consistency),
      oracle: transactions(consistency),
    };
    return [
      { ...common, workload: "append", client: "list-append" },
      { ...common, workload: "wr", client: "rw-register" },
    ];
  }),
  ...["txn-list-append", "txn-rw-register"].flatMap((workload) =>
    COMMON.map((model) => ({
      workload,
      client: "maelstrom",
      options: { consistency: [model], keys: 2, maxOps: 3 },
      ...FEW,
      registry: distantStore,
      isRare: model !== COMMON[0],
      oracle: {
        ...transactions(model),
        ...(model !== COMMON[0] && { mustPass: (history: History) => holds(history, "strict-serializable") }),
      },
    })),
  ),
  ...["append", "wr"].map((workload) => ({
    workload,
    client: "etcd",
    options: { keys: 1, group: 2, maxOps: 3 },
    ...FEW,
    oracle: withRevisions,
  })),
  {
    workload: "isolation",
    client: "transaction",
    options: { rounds: 1 },
    plan: { duration: 15, rate: 100, timeout: 2, faultInterval: 10 },
    registry: serializableStore,
    oracle: isolation,
  },
  {
    workload: "bank",
    client: "bank",
    options: { accounts: 3 },
    registry: distantStore,
    refusal: NO_MONEY,
    oracle: bank,
  },
  {
    workload: "bank",
    client: "bank",
    options: { accounts: 3, repeats: 0.5 },
    registry: storeWithIds,
    refusal: NO_MONEY,
    oracle: bank,
  },
  {
    workload: "bank",
    client: "etcd",
    options: { accounts: 3 },
    oracle: {
      isLegal: (history) => isOneBank(history, false),
      mustPass: (history) => isOneBank(history, true),
    },
  },
  { workload: "g2", client: "etcd", oracle: g2 },
  { workload: "long-fork", client: "etcd", oracle: longFork },
];
