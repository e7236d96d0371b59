/** Reads the table of docs/evidence/etcd-bugs.md, so that tests can compare it with real servers. */
import { readFileSync } from "node:fs";
import { isAtLeast } from "../flags.ts";

interface ListedBug {
  /** Its file in examples/etcd-bugs. */
  readonly script: string | undefined;
  readonly anomalies: readonly string[];
  readonly isPresent: boolean;
}

/** A version without a column gets the last one before it. */
export function listedBugs(version: string): ListedBug[] {
  const page = readFileSync(new URL("../../../docs/evidence/etcd-bugs.md", import.meta.url), "utf8");
  const table = page.split("\n\n").find((block) => block.startsWith("| Bug |")) ?? "";
  const [head = [], , ...rows] = table.split("\n").map((row) => row.split("|").map((cell) => cell.trim()));
  const column = head.findLastIndex((cell) => /^\d/.test(cell) && isAtLeast(version, cell));
  return rows.map((cells) => ({
    script: cells[1]?.match(/[\w-]+\.sh/)?.[0],
    anomalies: cells[2]?.replaceAll("`", "").split(", ") ?? [],
    isPresent: cells[column] === "yes",
  }));
}
