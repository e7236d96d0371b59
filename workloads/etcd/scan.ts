/** Ends a workload with a linearizable read of all its keys, for those whose own reads cannot show every loss. */
import type { Durability } from "../../checkers/durability/checker.ts";
import { type ScanSignature, scanLedger } from "../../checkers/durability/ledger.ts";
import { scanDurability } from "../../checkers/durability/scanned.ts";
import type { Signature } from "../../core/history/op.ts";
import { untyped, type Workload } from "../../core/workload.ts";
import { inTurn } from "../final-reads.ts";
import { PLAIN_READ } from "../functions.ts";
import { inStages, readingBack } from "../read-back.ts";
import type { KvApi } from "./client/api.ts";
import { attemptRead, ok } from "./client/outcome.ts";
import { keysUnder } from "./requests.ts";

const PAGE = 5_000;

/** `prefix` ends with a slash, and `writesOf` gives whole keys. The workload's checkers must ignore the function `scan`. */
export function withScan<S extends Signature>(
  workload: Workload<S, KvApi>,
  prefix: string,
  writesOf: Parameters<typeof scanLedger<S>>[0],
): Workload<Signature, KvApi> {
  const inner = untyped(workload);
  const durable = scanDurability(scanLedger(writesOf)) as unknown as Durability<Signature>;
  return {
    ...inner,
    functions: () => ({ ...inner.functions?.(), scan: PLAIN_READ }),
    readBack: inStages(
      inner.readBack,
      readingBack(durable, () => inTurn([{ f: "scan", value: null }])),
    ),
    checkers: [...inner.checkers, durable],
    open(api, process, runtime) {
      const client = inner.open(api, process, runtime);
      const scan = () => attemptRead(async () => ok(await scanned(api, prefix)));
      return { invoke: { ...client.invoke, scan }, close: () => client.close() };
    },
  };
}

async function scanned(api: KvApi, prefix: string): Promise<ScanSignature["scan"]["out"]> {
  const found: { [key: string]: string } = {};
  const { rangeEnd } = keysUnder(prefix);
  for (let key = prefix; ;) {
    const { kvs, more } = await api.request({ kind: "range", key, rangeEnd, limit: PAGE });
    for (const kv of kvs) found[kv.key] = kv.value;
    const last = kvs.at(-1);
    if (!more || last === undefined) return found;
    key = `${last.key}\0`;
  }
}
