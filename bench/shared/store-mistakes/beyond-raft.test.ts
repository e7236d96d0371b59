import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type Edit, plant } from "../../../tests/verdicts/testing/styled.ts";
import { beyondRaft } from "./beyond-raft.ts";
import { beyondRaftHeldOut } from "./beyond-raft-held-out.ts";
import { blindFixes } from "./blind-fixes.ts";
import { unseen } from "./unseen.ts";
import { unseenFixes } from "./unseen-fixes.ts";

const variants: readonly (readonly Edit[])[] = [
  ...[...beyondRaft, ...beyondRaftHeldOut, ...unseen.filter(({ folder }) => folder === "beyond-raft")].map(
    ({ edits }) => edits,
  ),
  ...[...blindFixes, ...unseenFixes].flatMap(({ edits, fixes }) =>
    fixes.map((fix) => [...edits, ...fix.edits]),
  ),
];

// The cases have numbers, so that the output does not name a held-out mistake.
test.each(variants.map((edits, i) => [i + 1, edits] as const))(
  "each edit of variant %i applies exactly once",
  (_, edits) => {
    const folder = mkdtempSync(join(tmpdir(), "faultline-mistake-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    cpSync(new URL("../../../tests/verdicts/testdata/beyond-raft", import.meta.url), folder, {
      recursive: true,
    });
    expect(() => plant(folder, edits)).not.toThrow();
  },
);
