import { expect, it } from "vitest";
import { textOf } from "../html/html.ts";
import { findingCards } from "../summary/finding.ts";
import { withCommands } from "./pack.ts";

const [RUN, FIXED, SENT, ACCEPT] = [
  "run --plan a/plan.json",
  "repro F-a3f41f",
  "repro n.html:run-1",
  "accept F-a3f41f",
].map((words) => `npx faultline ${words}`);

function sent(...more) {
  const commands = [["repeat", RUN], ["to test a fix", FIXED], ...more];
  const card = {
    id: "F-a3f41f",
    label: "new",
    tone: "invalid",
    isProminent: true,
    headline: "",
    commits: "",
    remarks: [],
  };
  const page = findingCards(
    [{ ...card, command: FIXED, commands, requirement: "get the folder" }],
    () => undefined,
  );
  return textOf(withCommands(page.text, new Map([RUN, FIXED].map((line) => [line, SENT]))));
}

it("shows the command for a packed run once, under the label of that run", () => {
  expect(sent().split(SENT)).toEqual([expect.stringMatching(/Repeat$/), expect.any(String)]);
  expect(sent()).not.toMatch(/fixed|folder/);
});

it("names the commands that still need the store", () => {
  expect(sent(["accept", ACCEPT])).toContain(`"Accept" needs the sender's results folder.`);
});
