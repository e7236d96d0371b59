import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { errors } from "./errors.ts";
import { liveness } from "./liveness.ts";

const named = (error: string) => [{ what: "errors of read", detail: expect.stringContaining(error) }];

it("errors names an error of no known kind", () => {
  const history = parseHistory("0 invoke read\n0 ok read 1\n0 invoke read\n0 fail read ! the line is dead");
  const verdict = errors({ reads: ["read"], failOn: ["connection"], timeout: 1e9 }).check(
    history,
    new Budget(1),
  );
  expect(verdict).toMatchObject({ validity: "valid", notCompared: named("the line is dead") });
});

it("liveness names what a node has refused to the end", () => {
  const history = parseHistory(`
    1s 0 invoke read
    1s 0 ok     read 1
    2s nemesis invoke heal-all
    3s nemesis ok     heal-all {"bound": 20000000000, "recovered": 1}
    4s nemesis invoke probe
    5s nemesis ok     probe {"bound": 1, "pairs": 2, "unserved": [], "refused": [{"f": "read", "node": "n2", "error": "no"}]}`);
  expect(liveness.check(history, new Budget(1))).toMatchObject({
    validity: "valid",
    notCompared: named("n2: no"),
  });
});
