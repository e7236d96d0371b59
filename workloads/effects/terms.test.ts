import { expect, it } from "vitest";
import { oneLeader } from "../../checkers/effects/one-leader.ts";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { termsOf } from "./terms.ts";

/** `order` has the sender of each effect. A sender names its previous effect, in the way that `name` says. */
function verdict(order: string, termOf = (sender) => sender, name = (_sender, id) => id) {
  const latest = {};
  const effects = [...order].map((sender, i) => {
    const body = { term: termOf(sender), after: latest[sender] && name(sender, latest[sender]) };
    latest[sender] = i + 1;
    return { id: i + 1, body };
  });
  const history = parseHistory(`0 invoke observe\n0 ok observe ${JSON.stringify(termsOf(effects))}`);
  const { validity, reason } = oneLeader.check(history, new Budget(1));
  return `${validity}: ${reason}`;
}

const IN_TURNS = "ab".repeat(12);
const IN_SEQUENCE = "a".repeat(12) + "b".repeat(12);
const forms = {
  "names ids": [undefined, undefined, /^invalid/],
  "names ids as text": [undefined, (_, id) => String(id), /^invalid/],
  "has the term of the other": [() => 1, undefined, /^unknown.*two loops/],
  "names no id": [undefined, (sender, id) => (sender === "a" ? id : undefined), /^unknown.*without after/],
};

it.each(Object.keys(forms))("passes a second leader that %s only if it follows the first", (form) => {
  const [termOf, name, expected] = forms[form];
  expect(verdict(IN_TURNS, termOf, name)).toMatch(expected);
  expect(verdict(IN_SEQUENCE, termOf, name)).toMatch(/^valid/);
});

it("passes the delayed calls of a leader that got no responses", () => {
  const order = `aaa${"b".repeat(30)}aaa`;
  expect(verdict(order, undefined, (sender, id) => (sender === "a" ? id : undefined))).toMatch(/^valid/);
});
