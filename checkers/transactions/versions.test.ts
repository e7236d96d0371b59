import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { rwRegisterChecker } from "./checker.ts";
import { scripted } from "./testdata/scripted.ts";

it("finds a read of half a transaction, although nothing else shows the order of the writes", () => {
  const history = scripted("x:=1 y:=1\nx:=2 y:=2\nx==1 y==2");
  const check = (model: string) => rwRegisterChecker({ model }).check(history, new Budget(1_000));
  expect(check("read-committed").validity).toBe("valid");
  for (const model of ["consistent-view", "serializable", "strict-serializable"])
    expect(check(model).anomalies.map(({ name }) => name)).toEqual(["G-single-item"]);
});
