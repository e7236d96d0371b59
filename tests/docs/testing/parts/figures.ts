/** The figures that bench/manual/figures.ts has measured. */
import { FIGURES } from "../../../../bench/shared/figure-list.ts";
import { read } from "../pages.ts";
import { code, type Parts, table } from "./markdown.ts";

const HEADLINES = ["unseen-bugs", "known-bugs", "false-alarms", "simulator"];

export function figureParts(): Parts {
  const measured: Record<string, Record<"answer" | "command" | "version" | "machine", string>> = JSON.parse(
    read("docs/evidence/figures.json"),
  );
  const figures = Object.entries(measured).map(([name, figure]) => ({
    ...figure,
    name,
    question: FIGURES[name]?.question ?? name,
  }));
  const setups = new Set(figures.map(({ version, machine }) => `Faultline ${version} on ${machine}`));
  return {
    "figures:machine": `The figures were measured with ${[...setups].join(", and with ")}.`,
    figures: table(
      ["Question", "Result", "Command"],
      figures.map(({ question, answer, command }) => [question, answer, code(command)]),
    ),
    "figures:headlines": table(
      ["Question", "Result"],
      figures
        .filter(({ name }) => HEADLINES.includes(name))
        .map(({ question, answer }) => [question, answer]),
    ),
  };
}
