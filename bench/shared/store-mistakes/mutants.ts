/** Mutants of a program, made mechanically: each lacks one statement, or has one changed condition. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type AnyNode, parse } from "acorn";
import { seededRandom } from "../../../core/runtime/random.ts";
import type { Edit } from "../../../tests/verdicts/testing/styled.ts";

export interface Mutant {
  /** The place and the change. */
  readonly name: string;
  readonly edit: Edit;
}

const CHANGED: { readonly [operator: string]: string } = {
  "<": "<=",
  "<=": "<",
  ">": ">=",
  ">=": ">",
  "===": "!==",
  "!==": "===",
};

function* nodesIn(value: unknown): Generator<AnyNode> {
  if (typeof value !== "object" || value === null) return;
  if ("type" in value) yield value as AnyNode;
  for (const part of Object.values(value)) yield* nodesIn(part);
}

function replacementsOf(node: AnyNode, textOf: (node: AnyNode) => string): string[] {
  if (node.type === "ExpressionStatement" || node.type === "IfStatement") return [";"];
  if (node.type === "LogicalExpression" && node.operator !== "??")
    return [textOf(node.left), textOf(node.right)];
  if (node.type !== "BinaryExpression" || !(node.operator in CHANGED)) return [];
  return [`(${textOf(node.left)}) ${CHANGED[node.operator]} (${textOf(node.right)})`];
}

/** Draws `count` of all mutants of these files, always the same. */
export function mutantsOf(folder: string, files: readonly string[], count: number): Mutant[] {
  const all = files.flatMap((file) => {
    const source = readFileSync(join(folder, file), "utf8");
    const textOf = ({ start, end }: AnyNode): string => source.slice(start, end);
    const program = parse(source, { ecmaVersion: "latest", sourceType: "module", locations: true });
    return [...nodesIn(program)].flatMap((node) =>
      replacementsOf(node, textOf).map(
        (text): Mutant => ({
          name: `${file}:${node.loc?.start.line} ${text === ";" ? "without" : `${text} for`} ${textOf(node).split("\n")[0]}`,
          edit: [file, source, source.slice(0, node.start) + text + source.slice(node.end)],
        }),
      ),
    );
  });
  return seededRandom(1).shuffle(all).slice(0, count);
}
