/**
 * Finds the branches of a start script that may depend on whether a request to a server succeeds. The definition repeats
 * the commands of one run, so it cannot take the other branch. A trace shows no branches, so they are found in the text.
 */
import { basename } from "node:path";
import type { TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import type { Note } from "../application/server.ts";

/** What only waits, reports or gives up makes no difference to a cluster that has started. */
const IDLE = /^(?:(?:true|:|break|continue|exit|return|sleep|echo|printf|die|fail|done|fi|[{}])(?:\s.*)?)?$/;
const IF = /\b(?:el)?if\s+((?:(?!\bthen\b).)+?)[;\s]+then\b(?=(.*?)\b(?:fi|elif)\b)/gs;
const CHAIN = /^(?!\s*(?:if|elif|while|until)\b)(.+?)(?:&&|\|\|)(.*)$/gm;
const FUNCTION = /^\s*(?:function\s+([\w-]+)|([\w-]+)\s*\(\))/gm;
const MOST_NAMED = 3;

export function notesOnBranches(
  source: string,
  commands: readonly Pick<TracedCommand, "words" | "calls" | "ports">[],
): Note[] {
  const clients = commands.flatMap(({ words, calls, ports }) =>
    calls.size > 0 && ports.size === 0 ? basename(words[0] ?? "") : [],
  );
  if (clients.length === 0) return [];
  const text = source.replace(/^\s*#.*/gm, "").replaceAll("\\\n", " ");
  const functions = Array.from(text.matchAll(FUNCTION), ([, first, second]) => first ?? second);
  const mayRequest = (condition: string): boolean =>
    // A variable may hold an exit code, or the name of the client.
    /\$\?|^[!\s]*"?\$/.test(condition) ||
    condition.split(/[^\w.-]+/).some((word) => clients.includes(word) || functions.includes(word));
  const acts = (branch: string): boolean =>
    branch.split(/[;\n]|&&|\|\||\belse\b/).some((step) => !IDLE.test(step.replace(/^\s*\{/, "").trim()));
  const conditions = [...text.matchAll(IF), ...text.matchAll(CHAIN)].flatMap(
    ([, condition = "", branch = ""]) =>
      mayRequest(condition) && acts(branch) ? condition.trim().replace(/\s+/g, " ") : [],
  );
  return [...new Set(conditions)]
    .slice(0, MOST_NAMED)
    .map((condition) => [
      "unsure",
      `the script branches on the exit code of ${condition}. The definition always repeats the branch that was taken this time; if another start may take the other branch, write the condition into the node's setup`,
    ]);
}
