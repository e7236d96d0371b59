/**
 * Puts a counter into each block of a module. They are in every run, so that no run differs from one that is measured.
 * V8's own coverage would count for all code of the thread, and keep each realm alive that ever ran.
 *
 * Where it can, a counter stands at the end of the line before its block, so that most stacks keep their columns.
 */

import { existsSync } from "node:fs";
import { isAbsolute } from "node:path/posix";
import { fileURLToPath } from "node:url";
import type { AnyNode, Function as FunctionNode, Program, SourceLocation } from "acorn";
import { eachChild, programOf } from "../../../../checkers/syntax.ts";
import type { Block } from "../../../../core/cluster/coverage.ts";
import { built } from "../../../installation.ts";
import { guestPath, hostPath } from "../../files/host-paths.ts";
import { debugging } from "../debugger.ts";
import { cached, WORTH_CACHING } from "./cache.ts";
import { type Edit, Edited } from "./edited.ts";
import { sourceMapText, writtenAt } from "./source-maps.ts";

/** The variable that holds a module's counters. */
export const COUNTS = "$$ran";
/** The function that a module calls when it enters a block for the first time. */
export const FIRST = "$$new";
/** What is inserted stands between two characters that are white space to JavaScript, and that nobody writes. */
export const INSERTED = /\v[^\v\f]{1,40}(\f|$)/g;

/** Characters. A longer file is a bundle, which would take a second to parse. */
const LONGEST = 1_000_000;
const FAULTLINE = guestPath(fileURLToPath(built));

export interface Instrumented {
  readonly edited: Edited;
  /** The first is the module itself, which has no counter in the text. */
  readonly blocks: readonly Block[];
}

/** `source` is the JavaScript of `file`. Undefined unless it is the user's own code, and can be parsed. */
export function instrument(
  file: string,
  source: string,
  sourceType: "module" | "commonjs",
): Instrumented | undefined {
  if (!isUsers(file) || source.length > LONGEST || !existsSync(hostPath(file))) return undefined;
  const count = (): Pick<Instrumenter, "edits" | "blocks"> => {
    const program = programOf(source, { locations: true, sourceType });
    return program ? new Instrumenter(file, source, program) : { edits: [], blocks: [] };
  };
  const { edits, blocks } =
    source.length < WORTH_CACHING
      ? count()
      : cached(["counters", file, sourceType, source, sourceMapText(file)], count);
  return blocks.length === 0 ? undefined : { edited: new Edited(source, edits), blocks };
}

export function isUsers(file: string): boolean {
  return isAbsolute(file) && !file.includes("/node_modules/") && !file.startsWith(FAULTLINE);
}

/** The source of a function as it was written. */
export function withoutCounters(text: string): string {
  return text.replace(INSERTED, "");
}

/** After these nodes, the next statement may not be reached. */
const JUMPS = /^(Return|Throw|Break|Continue|While|DoWhile|For|ForOf)Statement$|^(Await|Yield)Expression$/;
/** By the type of a node, its fields that run only sometimes. */
const BRANCHES: { readonly [type: string]: readonly string[] } = {
  IfStatement: ["consequent", "alternate"],
  ConditionalExpression: ["consequent", "alternate"],
  LogicalExpression: ["right"],
  CatchClause: ["body"],
  TryStatement: ["finalizer"],
  ...Object.fromEntries(
    ["While", "DoWhile", "For", "ForIn", "ForOf"].map((x) => [`${x}Statement`, ["body"]]),
  ),
};

class Instrumenter {
  readonly edits: Edit[] = [];
  readonly blocks: Block[] = [];
  readonly #file: string;
  readonly #source: string;
  /** How many jumps the present function has had so far. */
  #jumps = 0;

  constructor(file: string, source: string, program: Program) {
    this.#file = file;
    this.#source = source;
    const last = program.body.at(-1);
    if (program.body.some((first) => this.#block(first, last ?? first) !== undefined)) this.#visit(program);
  }

  #visit(node: AnyNode, parent?: AnyNode): void {
    if (node.type === "SwitchCase") {
      const colon = this.#source.indexOf(":", node.test?.end ?? node.start);
      const count = this.#block(node, node);
      if (count !== undefined) this.#insert(colon + 1, `;${count};`);
      this.#statements(node.consequent);
    } else if (node.type === "Program" || node.type === "BlockStatement") this.#statements(node.body);
    else {
      const before = this.#jumps;
      const isFunction = node.type.includes("Function");
      eachChild(node, (child, field) => {
        if (isFunction && field === "body")
          this.#counted(child, this.#block(node, node, nameOf(node as FunctionNode, parent)));
        else if (BRANCHES[node.type]?.includes(field)) this.#counted(child, this.#block(child, child));
        else this.#visit(child, node);
      });
      this.#jumps = isFunction ? before : this.#jumps + Number(JUMPS.test(node.type));
    }
  }

  #statements(statements: readonly AnyNode[]): void {
    for (const [i, statement] of statements.entries()) {
      const before = this.#jumps;
      this.#visit(statement);
      const next = statements[i + 1];
      if (next === undefined || this.#jumps === before) continue;
      const count = this.#block(next, statements.at(-1) as AnyNode);
      if (count !== undefined) this.#insert(statement.end, `;${count};`);
    }
  }

  /** Visits a statement or an expression, with `count` before it. */
  #counted(node: AnyNode, count: string | undefined): void {
    const isStatement = /(Statement|Declaration)$/.test(node.type);
    const isEnclosed = count !== undefined && node.type !== "BlockStatement";
    if (isEnclosed) this.#insert(node.start, isStatement ? `{${count};` : `(${count},`);
    else if (count !== undefined && node.type === "BlockStatement")
      this.#insert(node.body.findLast((each) => "directive" in each)?.end ?? node.start + 1, `;${count};`);
    this.#visit(node);
    if (isEnclosed) this.#insert(node.end, isStatement ? "}" : ")");
  }

  /** Adds a block, and gives the expression that counts it. */
  #block(first: AnyNode, last: AnyNode, name?: string): string | undefined {
    const file = this.#file;
    const [from, to] = [(first.loc as SourceLocation).start, (last.loc as SourceLocation).end];
    const start = writtenAt({ file, ...from });
    if (start === undefined || !isUsers(start.file)) return undefined;
    // A source map has only the starts of tokens.
    const isAtEnd = /^[\r\n]?$/.test(this.#source.charAt(last.end));
    const mapped = writtenAt({ file, line: to.line, column: to.column - Number(isAtEnd) });
    const end = mapped?.file === start.file && mapped.line >= start.line ? mapped : start;
    // A function that maps to one token is the compiler's, such as the getter of an export.
    if (name !== undefined && end.line === start.line && end.column === start.column) return undefined;
    const endColumn = isAtEnd ? Number.MAX_SAFE_INTEGER : end.column;
    const block = { ...start, endLine: end.line, endColumn };
    const index = this.blocks.push(name === undefined ? block : { ...block, name }) - 1;
    return `${COUNTS}[${index}]++||${FIRST}(${index})`;
  }

  #insert(at: number, text: string): void {
    // A debugger would step through counters. Blanks keep the columns, which a program can see in its stacks.
    this.edits.push([at, at, `\v${debugging.active ? " ".repeat(text.length) : text}\f`]);
  }
}

function nameOf({ id }: FunctionNode, parent: AnyNode | undefined): string {
  const holder = parent?.type === "VariableDeclarator" ? parent.id : parent && "key" in parent && parent.key;
  const name = id ?? holder;
  return name && "name" in name ? name.name : "(anonymous)";
}
