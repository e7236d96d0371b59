/** The JSON lines in which the SDKs of Antithesis report assertions when they run outside of it. */
import { z } from "zod";
import { unlessThrown } from "../../attempt.ts";
import type { Json, Nanos, NodeId } from "../../history/op.ts";
import type { AssertionLog, Evaluation } from "../../runtime/assertions.ts";

/** The name of the file, for programs that are only given its directory. */
export const SDK_FILE = "sdk.jsonl";

/** What makes a program write its assertions into `directory`. */
export function sdkEnvironment(directory: string): { readonly [name: string]: string } {
  return { ANTITHESIS_OUTPUT_DIR: directory, ANTITHESIS_SDK_LOCAL_OUTPUT: `${directory}/${SDK_FILE}` };
}

const Assert = z.object({
  assert_type: z.enum(["always", "sometimes", "reachability"]),
  message: z.string(),
  hit: z.boolean().default(true),
  must_hit: z.boolean().optional(),
  condition: z.boolean(),
  details: z.custom<Json>().optional(),
  location: z.object({ file: z.string(), begin_line: z.number() }).optional().catch(undefined),
});

/** Records what `text` reports. Its last line may be cut off, if the program was killed while writing it. */
export function readAssertions(log: AssertionLog, node: NodeId, time: Nanos | undefined, text: string): void {
  // Scripts leave out the line feed after their own messages.
  const lines = text.split(/\n|(?<=\})(?=\{\s*"antithesis_)/);
  lines.forEach((line, i) => {
    if (!line.includes("antithesis_assert")) return;
    const json = parsed(line);
    if (json === undefined ? i === lines.length - 1 : json?.antithesis_assert === undefined) return;
    const { data } = Assert.safeParse(json?.antithesis_assert);
    if (data === undefined) log.unreadable.push({ node, line });
    else log.record(node, time, evaluationOf(data));
  });
}

function parsed(line: string): { readonly antithesis_assert?: unknown } | null | undefined {
  return unlessThrown(() => JSON.parse(line.replace(/^[\0\uFEFF]+/, "")));
}

function evaluationOf(line: z.output<typeof Assert>): Evaluation {
  const { assert_type: type, message, hit, condition, details, location } = line;
  const mustHit = line.must_hit ?? (type !== "reachability" || condition);
  const isReachability = type === "reachability";
  return {
    kind: isReachability ? (mustHit ? "sometimes" : "unreachable") : type,
    message,
    passed: hit ? (isReachability ? mustHit : condition) : undefined,
    mustHit,
    details,
    location: location?.file ? `${location.file}:${location.begin_line}` : undefined,
  };
}
