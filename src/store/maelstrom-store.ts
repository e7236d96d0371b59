/** What the log of a test of Maelstrom's says about how its history is to be checked. */
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Origin } from "../../core/history/formats/origin.ts";
import { peek, piecesOf } from "./file-pieces.ts";

/** Workloads whose functions alone suggest another model. */
const MODELS = new Map([
  ["g-set", "g-set"],
  ["g-counter", "pn-counter"],
  ["pn-counter", "pn-counter"],
  ["txn-list-append", "list-append"],
  ["txn-rw-register", "rw-register"],
]);

/** The test's options are printed within so many bytes. */
const HEAD = 1 << 18;

/** Reads the jepsen.log beside a history. The result is empty if there is none, or if it is not Maelstrom's. */
export function maelstromOrigin(history: string): Origin {
  const log = join(dirname(history), "jepsen.log");
  if (!/^(?:history\.|jepsen\.log$)/.test(basename(history)) || !existsSync(log)) return {};
  const pieces = piecesOf(log);
  const text = peek(pieces, HEAD).head.toString();
  pieces.return(undefined);
  if (!/\bmaelstrom\./.test(text)) return {};
  const model = MODELS.get(/^.?:workload :([\w-]+)/m.exec(text)?.[1] ?? "");
  const named = /^.?:consistency-models\s+#?[[({]([^\])}]*)/m.exec(text)?.[1];
  const consistency = named?.match(/[\w.+-]+/g)?.join(",");
  return { ...(model && { model }), ...(consistency && { consistency }) };
}
