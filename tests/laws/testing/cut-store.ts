/** The toy store with a bug that begins at a chosen moment, and a witness of what its clients have been told. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { request } from "../../../cluster/simulator/models/rpc.ts";
import type { Checker } from "../../../core/checker.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { Config } from "../../../src/project/config.ts";
import { toyStore } from "./toy-store.ts";

export interface Bug {
  /** A wrong read shows at once. A lost write shows only in the final reads, since that workload makes no others. */
  readonly kind: "wrong read" | "lost write";
  /** The bug is in the plans from the nth seed that is run, and there from this request on. */
  readonly fromTrial: number;
  readonly fromRequest: number;
}

export const DURATION = 1;
const NEVER_WRITTEN = 1_000_000;

export class Witness {
  /** Whether a client has had a wrong result, or an acknowledgement for a write that was lost. */
  hasErred = false;
  /** Whether a history holds the proof of that. */
  hasProof = false;
  /** How many runs have had their whole load and their final reads. */
  wholeRuns = 0;
  readonly config: Config;

  /** `onMoment` is called before each request and in each check. */
  constructor(bug: Bug | undefined, onMoment: (kind: "request" | "check") => void = () => {}) {
    const seeds: number[] = [];
    let run = { isBuggy: false, requests: 0, hasLost: false, hasRead: false };
    const toy = toyStore(({ seed }) => {
      if (!seeds.includes(seed)) seeds.push(seed);
      run = {
        isBuggy: seeds.indexOf(seed) >= (bug?.fromTrial ?? Infinity),
        requests: 0,
        hasLost: false,
        hasRead: false,
      };
      return {};
    });
    const begin = (kind: Bug["kind"]): boolean => {
      onMoment("request");
      return run.requests++ >= (bug?.fromRequest ?? 0) && run.isBuggy && bug?.kind === kind;
    };
    const set = (node: Parameters<typeof request>[0]) => ({
      add: async (element: number): Promise<void> => {
        // A write after the final reads only probes the store, so no history could show its loss.
        if (!begin("lost write") || run.hasRead) return void (await request(node, "add", element));
        await request(node, "sum");
        [this.hasErred, run.hasLost] = [true, true];
      },
      read: async (): Promise<number[]> => {
        const isWrong = begin("wrong read");
        run.hasRead = true;
        const elements: number[] = await request(node, "elements");
        if (isWrong) [this.hasErred, this.hasProof] = [true, true];
        return isWrong ? [...elements, NEVER_WRITTEN] : elements;
      },
    });
    const witness: Checker = {
      name: "witness",
      check: ({ columns, nemesis }) => {
        const healed = nemesis.findLast(({ f }) => f === "heal-all")?.time ?? 0;
        if (!columns.unfinished && healed >= 0.8 * DURATION * SECOND) this.wholeRuns++;
        if (!columns.unfinished && run.hasLost) this.hasProof = true;
        onMoment("check");
        return { checker: "witness", validity: "valid", reason: "", checked: 1, anomalies: [] };
      },
    };
    // The usual readiness probe makes reads that are in no history.
    const ready = async (): Promise<void> => {};
    this.config = { systems: [{ ...toy, ready, clients: { set } }], checkers: [witness] };
  }
}

/** Makes every write of a file fail as on a full disk, until the returned function is called. */
export function fillDisk(): () => void {
  const { appendFileSync, writeFileSync, writeSync, mkdirSync } = fs;
  const fail = (): never => {
    throw Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC", syscall: "write" });
  };
  const use = (functions: object): void => {
    Object.assign(fs, functions);
    syncBuiltinESMExports();
  };
  use({ appendFileSync: fail, writeFileSync: fail, writeSync: fail, mkdirSync: fail });
  return () => use({ appendFileSync, writeFileSync, writeSync, mkdirSync });
}
