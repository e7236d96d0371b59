import { expect, it } from "vitest";
import { plain } from "../../output/table.ts";
import { trendFacts } from "./trend-words.ts";

it.each([true, false])("says that stored figures hold for one machine: %s", (isOfOneMachine) => {
  const night = { started: "2030-01-31T02:00:00.000Z" };
  const references = [
    { kind: "file", file: "reference.json", night, tests: ["m"], renewal: "", isOfOneMachine },
  ];
  const [fact] = trendFacts({ slowdowns: [], references } as never);
  expect(plain(fact).includes("only on the machine")).toBe(isOfOneMachine);
});
