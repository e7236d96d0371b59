/**
 * Turns an ES module into a generator function, which can be compiled once and instantiated in any realm. `vm`'s own
 * modules need a flag, are compiled for each context and are never collected. Lines keep their numbers.
 *
 * The first step of the generator declares the exports, with functions hoisted as a cycle needs them; the second is the
 * module's body. An import is read from its namespace at each use, so bindings are live.
 */

import {
  type AnyNode,
  type Identifier,
  type ImportAttribute,
  type Literal,
  type Program,
  parse,
} from "acorn";
import { analyze, type Scope, type ScopeManager } from "eslint-scope";
import { eachChild, isFunction } from "../../../../checkers/syntax.ts";
import { debugging } from "../debugger.ts";
import { cached, WORTH_CACHING } from "./cache.ts";
import { type Edit, Edited } from "./edited.ts";
import type { Attributes } from "./imports.ts";

/** Stands for the keyword `import`, and is as long. */
export const IMPORT = "$$load";
const LINK = "$$link";
const DEFAULT = "$$default";
/** Characters. Parsing a bundle would cost more than `asHashTables` saves. */
const MOST_SEARCHED = 100_000;

export interface RewrittenModule {
  /** An expression. Its second line is the first of the source. */
  readonly code: string;
  /** The source, as it stands in `code`. */
  readonly body: Edited;
  /** Specifiers, in order. The function takes `import()`, a `Link` and their namespaces. */
  readonly requests: readonly string[];
  /** The names that it imports from each of `requests`. */
  readonly names: readonly (readonly string[])[];
  /** Those of each of `requests`. */
  readonly attributes: readonly Attributes[];
  /** Positions in `requests` of `export * from`. */
  readonly stars: readonly number[];
  readonly awaits: boolean;
}

/** What a rewritten module calls. */
export interface Link {
  readonly meta: object;
  exports(getters: { readonly [name: string]: () => unknown }): void;
  /** Returns its argument: a call of an import has no `this`. */
  unbound<Value>(value: Value): Value;
}

/** A CommonJS source whose `import()` calls `IMPORT`. Throws SyntaxError. */
export function rewriteScript(source: string): Edited {
  // Parsing is slow, and most such calls stand in comments, as types.
  const imports = /\bimport\s*\(/.test(source) && /^(?![ \t]*(\/?\*|\/\/)).*\bimport\s*\(/m.test(source);
  const filled = filledClassesIn(source);
  if (!imports && filled.length === 0) return new Edited(source, []);
  const options = { ecmaVersion: "latest", sourceType: "commonjs" } as const;
  return new Edited(
    source,
    cached(["script", source], () => {
      const program = parse(source, options);
      return [...survey(program).edits, ...asHashTables(program, filled)];
    }),
  );
}

/** The classes that seem to get their methods from a list, as a driver does for its commands. */
function filledClassesIn(source: string): string[] {
  if (source.length > MOST_SEARCHED) return [];
  return Array.from(
    source.matchAll(/\.prototype\[\w+\] = (?<=(\w+)\.prototype\[\w+\] = )/g),
    ([, name = ""]) => name,
  ).filter((name) => source.includes(`\nclass ${name} `));
}

/**
 * For each new method of a class, V8 copies the descriptors of all others: for ioredis, a third of the time that a
 * small service loads. Deleting a property makes the prototype a hash table until it is used.
 */
function asHashTables({ body }: Program, classes: readonly string[]): Edit[] {
  return body.flatMap((node): Edit[] => {
    if (node.type !== "ClassDeclaration" || !classes.includes(node.id.name)) return [];
    const [first, last] = ["$$first", "$$last"].map((key) => `${node.id.name}.prototype.${key}`);
    return [[node.end, node.end, `try{${first}=${last}=0;delete ${first};delete ${last}}catch{}`]];
  });
}

/** Throws SyntaxError. */
export function rewriteModule(source: string): RewrittenModule {
  if (source.length < WORTH_CACHING) return new Rewriter(source).rewrite();
  const { edits, ...rest } = cached(["module", source], () => {
    const { body, ...others } = new Rewriter(source).rewrite();
    return { ...others, edits: body.edits };
  });
  return { ...rest, body: new Edited(source, edits) };
}

class Rewriter {
  readonly #source: string;
  readonly #program: Program;
  readonly #scopes: ScopeManager;
  readonly #scope: Scope;
  readonly #edits: Edit[] = [];
  readonly #requests: string[] = [];
  readonly #names: string[][] = [];
  readonly #attributes: Attributes[] = [];
  readonly #stars: number[] = [];
  /** Expressions by local names. */
  readonly #imports = new Map<string, string>();
  /** Local names or expressions by exported names. */
  readonly #exports = new Map<string, string>();

  constructor(source: string) {
    this.#source = source;
    this.#program = parse(source, { ecmaVersion: "latest", sourceType: "module", ranges: true });
    // Strict `eval` declares nothing around it, so every name still resolves statically.
    const options = {
      ecmaVersion: 2022,
      sourceType: "module",
      fallback: "iteration",
      ignoreEval: true,
    } as const;
    this.#scopes = analyze(this.#program as Parameters<typeof analyze>[0], options);
    this.#scope = this.#scopes.globalScope?.childScopes[0] as Scope;
  }

  rewrite(): RewrittenModule {
    for (const statement of this.#program.body) this.#declare(statement);
    const { edits, awaits, evaluates, shorthands, callees, specifiers } = survey(this.#program);
    for (const [name, expression] of this.#imports)
      for (const { identifier } of this.#scope.set.get(name)?.references ?? []) {
        const [start, end] = identifier.range as [number, number];
        if (specifiers.has(start)) continue;
        const use = callees.has(start) ? `${LINK}.unbound(${expression})` : expression;
        edits.push([start, end, shorthands.has(start) ? `${name}: ${use}` : use]);
      }
    const getters = [...this.#exports].map(
      ([name, local]) => `[${JSON.stringify(name)}]: () => ${this.#imports.get(local) ?? local}`,
    );
    const parameters = [IMPORT, LINK, ...this.#requests.map((_, i) => `$$${i}`)];
    const head = `${awaits ? "async " : ""}function* (${parameters}) {"use strict"; ${LINK}.exports({${getters}}); yield;`;
    const body = new Edited(this.#source, [...edits, ...this.#edits]);
    const generator = `(${head}\n${body.text}\n})`;
    // Code in a string or in a debugger's console cannot be rewritten, so it finds the imports in an enclosing scope.
    const imports = [...this.#imports].map(([name, expression]) => `get ${name}() { return ${expression}; }`);
    const code =
      evaluates || debugging.active
        ? `(function (${parameters}) { with ({__proto__: null, ${imports}}) return ${generator}(${parameters}); })`
        : generator;
    return {
      code,
      body,
      requests: this.#requests,
      names: this.#names,
      attributes: this.#attributes,
      stars: this.#stars,
      awaits,
    };
  }

  #declare(node: AnyNode): void {
    if (node.type === "ImportDeclaration") {
      const from = this.#request(node.source, node.attributes);
      for (const specifier of node.specifiers) {
        const name = specifier.type === "ImportSpecifier" ? nameOf(specifier.imported) : "default";
        const isWhole = specifier.type === "ImportNamespaceSpecifier";
        this.#imports.set(specifier.local.name, isWhole ? `$$${from}` : this.#member(from, name));
      }
      this.#replace(node.start, node.end, ";");
    } else if (node.type === "ExportAllDeclaration") {
      const from = this.#request(node.source, node.attributes);
      if (node.exported) this.#exports.set(nameOf(node.exported), `$$${from}`);
      else this.#stars.push(from);
      this.#replace(node.start, node.end, ";");
    } else if (node.type === "ExportNamedDeclaration") {
      const from = node.source ? this.#request(node.source, node.attributes) : undefined;
      for (const { exported, local } of node.specifiers)
        this.#exports.set(
          nameOf(exported),
          from === undefined ? nameOf(local) : this.#member(from, nameOf(local)),
        );
      const declared = node.declaration ? this.#scopes.getDeclaredVariables(node.declaration as never) : [];
      for (const { name, scope } of declared) if (scope === this.#scope) this.#exports.set(name, name);
      this.#replace(node.start, node.declaration?.start ?? node.end, ";");
    } else if (node.type === "ExportDefaultDeclaration")
      this.#declareDefault(node, node.declaration as AnyNode);
  }

  #declareDefault({ start, end }: AnyNode, value: AnyNode): void {
    const isDeclaration = value.type === "FunctionDeclaration" || value.type === "ClassDeclaration";
    const name = isDeclaration ? value.id?.name : undefined;
    this.#exports.set("default", name ?? DEFAULT);
    const text = this.#source.slice(start, end);
    if (name !== undefined) this.#replace(start, value.start, ";");
    else if (value.type === "FunctionDeclaration") {
      const parameters = this.#source.indexOf("(", value.start);
      this.#replace(
        start,
        parameters,
        `;${value.async ? "async " : ""}function${value.generator ? "*" : ""} ${DEFAULT}`,
      );
    } else {
      // As a property, a function or class without a name gets the name "default".
      this.#replace(
        start,
        start + text.indexOf("default") + "default".length,
        `;const ${DEFAULT} = {default:`,
      );
      this.#edits.push([text.endsWith(";") ? end - 1 : end, end, "}.default;"]);
    }
  }

  #request({ value }: Literal, attributes: readonly ImportAttribute[]): number {
    this.#attributes.push(
      Object.fromEntries(attributes.map((each) => [nameOf(each.key), nameOf(each.value)])),
    );
    this.#names.push([]);
    return this.#requests.push(String(value)) - 1;
  }

  #member(request: number, name: string): string {
    this.#names[request]?.push(name);
    return /^[\w$]+$/.test(name) && !/^\d/.test(name)
      ? `$$${request}.${name}`
      : `$$${request}[${JSON.stringify(name)}]`;
  }

  /** Keeps the line breaks, and the columns of what follows if `text` is short enough. */
  #replace(start: number, end: number, text: string): void {
    const blank = this.#source.slice(start, end).replace(/[^\n]/g, " ");
    this.#edits.push([start, end, text + blank.replace(new RegExp(`^ {0,${text.length}}`), "")]);
  }
}

interface Survey {
  /** The edits of `import()` and `import.meta`. */
  readonly edits: Edit[];
  /** Whether it awaits outside all functions. */
  awaits: boolean;
  /** Whether it calls `eval` directly. */
  evaluates: boolean;
  /** Where identifiers begin that stand for a property, are called, or are listed in an export. */
  readonly shorthands: Set<number>;
  readonly callees: Set<number>;
  readonly specifiers: Set<number>;
}

function survey(program: Program): Survey {
  const found: Survey = {
    edits: [],
    awaits: false,
    evaluates: false,
    shorthands: new Set(),
    callees: new Set(),
    specifiers: new Set(),
  };
  const visit = (node: AnyNode, inFunction: boolean): void => {
    const { start, end } = node;
    if (node.type === "ImportExpression") found.edits.push([start, start + IMPORT.length, IMPORT]);
    else if (node.type === "MetaProperty" && node.meta.name === "import")
      found.edits.push([start, end, `${LINK}.meta`]);
    else if (node.type === "Property" && node.shorthand) found.shorthands.add(start);
    else if (
      (node.type === "CallExpression" || node.type === "NewExpression") &&
      node.callee.type === "Identifier"
    ) {
      const { name } = node.callee;
      if (node.type === "CallExpression") found.callees.add(node.callee.start);
      found.evaluates ||= name === "eval";
      if (name === "eval" || name === "Function")
        found.edits.push(...node.arguments.flatMap(importsInString));
    } else if (node.type === "ExportSpecifier") found.specifiers.add(start);
    else if (
      node.type === "AwaitExpression" ||
      (node.type === "ForOfStatement" && node.await) ||
      (node.type === "VariableDeclaration" && node.kind === "await using")
    )
      found.awaits ||= !inFunction;
    const within = inFunction || isFunction(node);
    eachChild(node, (child) => visit(child, within));
  };
  visit(program, false);
  return found;
}

/** Packages hide `import()` from compilers in a string. */
function importsInString(node: AnyNode): Edit[] {
  const parts = node.type === "TemplateLiteral" ? node.quasis : node.type === "Literal" ? [node] : [];
  return parts.flatMap((part) =>
    [
      ...String(part.type === "Literal" ? part.raw : part.value.raw).matchAll(/(?<![\w$.])import(?=\s*\()/g),
    ].map(({ index }): Edit => [part.start + index, part.start + index + IMPORT.length, IMPORT]),
  );
}

function nameOf(node: Identifier | Literal): string {
  return node.type === "Identifier" ? node.name : String(node.value);
}
