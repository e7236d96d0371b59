/** Answers the questions about a check that no call of it can answer, from its syntax. */
import type { AnyNode } from "acorn";
import { isFunction, nodesIn, syntaxOf } from "../syntax.ts";

/** Bundlers add prefixes, as in `(0, _nodeAssert.default)(…)`. */
const ASSERTS = /^(assert|expect)([A-Z]\w*)?$|^(_|import_)\w*([aA]ssert|strict)$|^should$/;
/** Functions of `node:assert` that are imported by name. Other libraries have an `equal` that returns a boolean. */
const NAMED = /(^|\.)(ok|\w*[sS]trictEqual|default\.\w*[eE]qual)$/;
/** Methods that are called for their effect. */
const COMMANDS = /^(push|add|set|delete|sort|log)$/;
const ITERATIONS = /^(every|some|map|filter|find|reduce|forEach)$/;

const parsed = new WeakMap<object, readonly AnyNode[]>();

/** Whether a check asserts, and computes nothing that it may have meant to return. */
export function onlyAsserts(check: object): boolean {
  const nodes = nodesOf(check);
  const statements = nodes.flatMap((node) => (node.type === "ExpressionStatement" ? node.expression : []));
  return (
    nodes.some(isAssertion) && [...nodes.slice(0, 1).flatMap(resultsOf), ...statements].every(isForEffect)
  );
}

/** The user's functions whose results such a check drops. Only their names, such as `assertPaid`, say that they throw. */
export function presumedAssertions(check: object): string[] {
  if (!onlyAsserts(check)) return [];
  return nodesOf(check)
    .flatMap((node) => (node.type === "ExpressionStatement" ? namesOf(node.expression) : []))
    .filter((name) => /^(assert|expect)[A-Z]/.test(name));
}

/** Whether a check never uses its first parameter. A bound or native function has none. */
export function ignoresSubject(check: object): boolean {
  const [whole, ...nodes] = nodesOf(check);
  const first = whole && isFunction(whole) ? whole.params[0] : undefined;
  if (first?.type !== "Identifier") return first === undefined;
  return !nodes.some((node) => node !== first && node.type === "Identifier" && node.name === first.name);
}

/** Whether a check surely has no test for null or NaN. A function that it calls may have one. */
export function isUnguarded(check: object): boolean {
  const nodes = nodesOf(check);
  return nodes.length > 0 && !nodes.some(mayGuard);
}

function isForEffect(node: AnyNode): boolean {
  if (node.type === "AssignmentExpression" || node.type === "UpdateExpression" || isAssertion(node))
    return true;
  if (node.type !== "CallExpression") return false;
  const method = namesOf(node).at(-1) ?? "";
  return method === "forEach" ? node.arguments.flatMap(resultsOf).every(isForEffect) : COMMANDS.test(method);
}

/** The expressions that a function returns. Any other node stands for itself. */
function resultsOf(node: AnyNode): AnyNode[] {
  if (!isFunction(node)) return [node];
  if (node.body.type !== "BlockStatement") return [node.body];
  return nodesIn(node.body, false).flatMap((each) =>
    each.type === "ReturnStatement" ? (each.argument ?? []) : [],
  );
}

function isAssertion(node: AnyNode): boolean {
  const names = namesOf(node);
  const last = names.at(-1) ?? "";
  if (node.type === "CallExpression" && NAMED.test(names.join("."))) return true;
  // `expect(x)` lacks its matcher, and `console.assert` only prints.
  if (last === "expect" || names[0] === "console" || !names.some((name) => ASSERTS.test(name))) return false;
  // Some of chai's matchers are getters.
  return (
    node.type === "CallExpression" ||
    (names.length > 2 && /^(true|false|ok|null|undefined|exist|empty)$/.test(last))
  );
}

function mayGuard(node: AnyNode): boolean {
  const isTested = ({ type }: AnyNode): boolean => type === "Identifier" || type === "MemberExpression";
  switch (node.type) {
    case "Literal":
      return node.raw === "null";
    case "ChainExpression":
      return true;
    case "BinaryExpression":
      return /^[!=]=/.test(node.operator) && isTested(node.left) && isTested(node.right);
    case "UnaryExpression":
      return node.operator === "typeof" || (node.operator === "!" && isTested(node.argument));
    case "LogicalExpression":
      return isTested(node.left) || isTested(node.right);
    case "IfStatement":
    case "ConditionalExpression":
      return isTested(node.test);
    case "CallExpression": {
      const names = namesOf(node);
      return names[0] !== "Math" && !(ITERATIONS.test(names.at(-1) ?? "") && node.arguments.some(isFunction));
    }
    default:
      return false;
  }
}

/** `expect(a).not.toBe(b)` has the names expect, not and toBe. */
function namesOf(node: AnyNode): string[] {
  if (node.type === "Identifier") return [node.name];
  if (node.type === "CallExpression") return namesOf(node.callee);
  if (node.type === "SequenceExpression") return node.expressions.flatMap(namesOf);
  return node.type === "MemberExpression" ? [node.object, node.property].flatMap(namesOf) : [];
}

/** The function's own node, and all within it. A bound or native function has none. */
function nodesOf(check: object): readonly AnyNode[] {
  if (!parsed.has(check)) {
    const whole = syntaxOf(check);
    parsed.set(check, whole ? nodesIn(whole) : []);
  }
  return parsed.get(check) ?? [];
}
