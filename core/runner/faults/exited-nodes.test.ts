import { expect, it } from "vitest";
import { errors } from "../../../checkers/progress/errors.ts";
import { parseHistory } from "../../history/notation.ts";
import { ExitedNodes } from "./exited-nodes.ts";

const DECLARED = "not connected (declared)";
const UNANSWERED = "no connection: not connected";

/** Each call is a state of the node and an error, or only a state if the call succeeds. */
function recorded(calls: string[][], isHalted = false): (string | undefined)[] {
  let current = "running";
  const exited = new ExitedNodes(
    { state: () => current } as never,
    { isHalted: () => isHalted } as never,
    () => current === "lost",
  );
  return calls.map(([state, error]) => {
    current = state;
    return exited.observe("n1")(error ? { type: "fail", error } : { type: "ok", value: null }).error;
  });
}

it("takes no error of an exited node for a refusal, until the node has served again", () => {
  const calls = [
    ["dead", DECLARED],
    ["running", DECLARED],
    ["running", "sold out"],
    ["running"],
    ["running", DECLARED],
  ];
  expect(recorded(calls)).toEqual([UNANSWERED, UNANSWERED, "sold out", undefined, DECLARED]);
});

it("does the same for a lost endpoint, whose return is noticed only after a success", () => {
  const calls = [["lost", DECLARED], ["lost"], ["running", DECLARED], ["lost", DECLARED]];
  expect(recorded(calls)).toEqual([UNANSWERED, undefined, DECLARED, UNANSWERED]);
});

it("leaves the errors of a client that asks other nodes, and those of a fault's victim", () => {
  expect(recorded([["dead"], ["dead", "conflict"]])).toEqual([undefined, "conflict"]);
  expect(recorded([["dead", DECLARED]], true)).toEqual([DECLARED]);
});

it.each([
  ["running", "valid"],
  ["dead", "invalid"],
  ["lost", "invalid"],
])("lets the checker errors tell a refusal from a broken connection if the node is %s", (state, verdict) => {
  const [error] = recorded([[state, DECLARED]]);
  const history = parseHistory(`0 invoke add 1\n0 ok add 1\n0 invoke add 2\n0 fail add 2 ! ${error}`);
  expect(errors({ reads: [], failOn: ["connection"], timeout: 1e9 }).check(history).validity).toBe(verdict);
});
