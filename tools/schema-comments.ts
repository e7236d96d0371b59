/**
 * The compiler leaves the comments of a schema's fields out of its declarations. This puts them back, so that a user's
 * editor explains the fields of a type that is derived from a schema.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { type AnyNode, type Program, parse } from "acorn";

interface Module {
  readonly path: string;
  readonly text: string;
  readonly program: Program;
}

/** A part of a compiled module, which still has its comments. */
interface Located {
  readonly module: Module;
  readonly node: AnyNode;
}

const modules = new Map<string, Module>();

/** `file` is a .d.ts file, beside its compiled module. */
export function restoreSchemaComments(file: string): void {
  const lines = fs.readFileSync(file, "utf8").split("\n");
  /** The schema and the fields that enclose the present line, by their depth. */
  let enclosing: (Located | undefined)[] = [];
  const commented = lines.flatMap((line, i) => {
    if (/^\w/.test(line)) {
      const name = /declare const (\w+): z\.Zod/.exec(line)?.[1];
      enclosing = name === undefined ? [] : [constantIn(moduleAt(file.replace(/\.d\.ts$/, ".js")), name)];
    }
    const [, indent = "", name] = /^( +)(\w+): /.exec(line) ?? [];
    if (name === undefined) return line;
    const depth = indent.length / 4;
    const parent = enclosing[depth - 1];
    const field = parent && fieldOf(parent, name);
    enclosing = Object.assign(enclosing.slice(0, depth), { [depth]: field });
    const before = field?.module.text.slice(0, field.node.start).trimEnd();
    // An incremental build keeps the declarations that already have their comments.
    if (!before?.endsWith("*/") || lines[i - 1]?.endsWith("*/")) return line;
    return [indent + before.slice(before.lastIndexOf("/**")), line];
  });
  if (commented.length > lines.length) fs.writeFileSync(file, commented.join("\n"));
}

function moduleAt(path: string): Module {
  const known = modules.get(path);
  if (known !== undefined) return known;
  const text = fs.readFileSync(path, "utf8");
  const module = { path, text, program: parse(text, { ecmaVersion: "latest", sourceType: "module" }) };
  modules.set(path, module);
  return module;
}

/** The value of a constant that the module declares or imports. */
function constantIn(module: Module, name: string): Located | undefined {
  for (const statement of module.program.body) {
    if (statement.type === "ImportDeclaration") {
      const source = String(statement.source.value);
      if (/^\..*\.js$/.test(source) && statement.specifiers.some(({ local }) => local.name === name))
        return constantIn(moduleAt(join(dirname(module.path), source)), name);
    }
    const declared = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
    for (const { id, init } of declared?.type === "VariableDeclaration" ? declared.declarations : [])
      if (id.type === "Identifier" && id.name === name && init) return { module, node: init };
  }
  return undefined;
}

/** The property that gives a schema this field. As in an object, the last one counts. */
function fieldOf({ module, node }: Located, name: string): Located | undefined {
  if (node.type === "Identifier") {
    const value = constantIn(module, node.name);
    return value && fieldOf(value, name);
  }
  for (const part of partsOf(node).toReversed()) {
    const located = { module, node: part };
    if (part.type !== "Property") {
      const field = fieldOf(located, name);
      if (field !== undefined) return field;
    } else if (part.key.type === "Identifier" && part.key.name === name && part.value.type !== "Literal")
      // A literal is no schema, but the `true` of `pick`.
      return located;
  }
  return undefined;
}

function partsOf(node: AnyNode): readonly AnyNode[] {
  switch (node.type) {
    case "CallExpression":
      return [node.callee, ...node.arguments];
    case "MemberExpression":
      return [node.object];
    case "ObjectExpression":
      return node.properties;
    case "SpreadElement":
      return [node.argument];
    case "Property":
      return [node.value];
    default:
      return [];
  }
}
