import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { staleReads } from "./stale-reads.ts";

const write = (process: number, value: number, outcome = "ok"): string =>
  `${process} invoke write(x) ${value}\n${process} ${outcome} write(x)${outcome === "ok" ? "" : " ! refused"}\n`;
const read = (process: number, value: number | null): string =>
  `${process} invoke read(x)\n${process} ok read(x) ${value}\n`;
const BOTH = write(1, 1) + write(1, 2);
const RACING = write(1, 1, "info") + write(2, 2, "info");
const REFUSED_CAS = "1 invoke cas(x) [5,1]\n1 ok cas(x) false\n";

it.each([
  ["lags behind other processes", BOTH + read(0, null) + read(0, 1) + read(0, 2), [], []],
  ["sees a write of unknown outcome late", RACING + read(0, 2) + read(0, 1), [], []],
  ["goes back in time", BOTH + read(0, 2) + read(0, 1), ["stale read"], []],
  ["finds the register empty again", BOTH + read(0, 1) + read(0, null), ["stale read"], []],
  ["misses its own write", BOTH + read(1, 1), ["stale read"], []],
  ["sees a value return", RACING + read(0, 1) + read(0, 2) + read(0, 1), ["stale read"], []],
  ["sees a failed write", write(1, 1, "fail") + read(0, 1), ["aborted read"], ["aborted read"]],
  ["sees a refused compare-and-set", REFUSED_CAS + read(0, 1), ["aborted read"], ["aborted read"]],
  ["sees what nobody wrote", read(0, 7), ["value never written"], ["value never written"]],
  ["sees a later write", read(0, 1) + write(1, 1), ["read from the future"], ["read from the future"]],
])("a process that %s", (_name, text, sequential, eventual) => {
  const found = (level: "sequential" | "eventual") =>
    staleReads(level)
      .check(parseHistory(text), new Budget(0))
      .anomalies.map(({ name }) => name);
  expect([found("sequential"), found("eventual")]).toEqual([sequential, eventual]);
});
