/** Parses JavaScript, and walks its syntax tree. */
import { type AnyNode, type Function as FunctionNode, type Options, type Program, parse } from "acorn";
import { unlessThrown } from "../core/attempt.ts";

/** Undefined if it has a syntax error, which is left to the loader to report. */
export function programOf(code: string, options: Partial<Options>): Program | undefined {
  return unlessThrown(() => parse(code, { ecmaVersion: "latest", ...options }));
}

/** The syntax of a function or a method. A bound or native function has none. */
export function syntaxOf(code: object): (AnyNode & FunctionNode) | undefined {
  // The function is cut off from the module and the class around it.
  const options = {
    allowImportExportEverywhere: true,
    allowSuperOutsideMethod: true,
    checkPrivateFields: false,
  };
  const program =
    programOf(`(${code})`, options) ??
    programOf(`({${code}})`, options) ??
    programOf(`(class {${code}})`, options);
  return program && nodesIn(program, false).find(isFunction);
}

/** This runs for millions of nodes, so it makes no arrays. */
export function eachChild(node: AnyNode, visit: (child: AnyNode, field: string) => void): void {
  for (const field in node) {
    const value = (node as unknown as Record<string, AnyNode | (AnyNode | null)[] | null>)[field];
    if (typeof value !== "object" || value === null) continue;
    if (Array.isArray(value)) {
      for (const child of value) if (child?.type !== undefined) visit(child, field);
    } else if (value.type !== undefined) visit(value, field);
  }
}

/** The node and all within it, parents first. */
export function nodesIn(node: AnyNode, entersFunctions = true): AnyNode[] {
  const nodes = [node];
  if (entersFunctions || !isFunction(node))
    eachChild(node, (child) => {
      for (const inner of nodesIn(child, entersFunctions)) nodes.push(inner);
    });
  return nodes;
}

export function isFunction(node: AnyNode): node is AnyNode & FunctionNode {
  return node.type.includes("Function");
}
