import { describe, expect, it } from "vitest";
import { setChecker } from "../../checkers/collections/set.ts";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { nameOf } from "../explain/name.ts";
import { chainOf, sendersOf } from "../explain/sender.ts";
import { type Story, storyOf } from "../explain/story.ts";
import { quotesOf } from "../logs/quotes.ts";
import { event } from "../testdata/trace.ts";
import { backgroundOf } from "./first-screen.ts";

const fault = (seconds: number, name: string, node: string): string => `
${seconds}s nemesis invoke start-${name} {}
${seconds}s nemesis ok start-${name} {"nodes":["${node}"]}
${seconds}500ms nemesis invoke heal-${name} {}
${seconds}500ms nemesis ok heal-${name} {"hits":1}`;

/** n1 acknowledges an element at 21 s, and n2 lacks it at 31 s. */
function storyWith(more: object, { before = "", between = "", after = "" } = {}): Story {
  const history = parseHistory(`${before}
20s 0@n1 invoke add "apple"
21s 0@n1 ok add "apple"${between}
30s 1@n2 invoke read null
31s 1@n2 ok read []${after}`);
  const verdicts = [setChecker({ linearizable: true }).check(history, new Budget(1e6))];
  const trace = [event(0, "tester", "began", { wall: 0 })];
  const run = { plan: { place: "simulated" }, history, trace, messages: [] };
  return storyOf({ ...run, result: { verdicts, nodeEnds: [] }, ...more } as never) as Story;
}

describe("the sender of a wrong reply", () => {
  /** The lines of one function have the same tens. */
  const reply = (seconds: number, lines: readonly number[]) => {
    const [site, ...callers] = lines.map((line) => ({
      file: "a.js",
      line,
      functionId: Math.floor(line / 10),
    }));
    const time = seconds * 1e9;
    return {
      from: "n1",
      to: "clients",
      what: "",
      sent: time,
      arrived: time,
      site: site && { ...site, callers },
    };
  };

  it.each([
    ["is not the line that sends all replies", [11], [11], []],
    ["is not another line of the function that sends all replies", [11], [12], []],
    [
      "is the caller of that function, without their common dispatcher",
      [11, 21, 31],
      [12, 22, 31],
      ["a.js:22"],
    ],
    ["is a handler that replies by itself", [11, 31], [21, 32], ["a.js:21, called by a.js:32"]],
    ["is unknown without another reply to compare", [], [11], []],
  ])("%s", (_, right, wrong, expected) => {
    const story = storyWith({ messages: [reply(21, right), reply(31, wrong)] });
    expect(sendersOf(story).map(({ site }) => chainOf(site))).toEqual(expected);
  });
});

describe("the quoted lines of the logs", () => {
  type Line = readonly [seconds: number, text: string];
  const logged = (lines: readonly Line[]): Story => {
    const sorted = lines
      .toSorted(([a], [b]) => a - b)
      .map(([seconds, text]) => ({ wall: 1e3 * seconds, text }));
    return storyWith({ logs: [{ node: "n2", lines: sorted }] });
  };
  const quoted = (lines: readonly Line[]): string[] => quotesOf(logged(lines)).map(({ text }) => text);
  const chatter = Array.from({ length: 400 }, (_, i): Line => [i / 10, `heartbeat ${i} failed`]);

  it("are none if the period has only routine", () => {
    expect(quoted([[1, "listening"], ...chatter, [25, "-- started"], [32, "lost apple"]])).toEqual([]);
  });

  it("leave out a line that was routine before the period", () => {
    expect(quoted(chatter.filter(([seconds]) => seconds < 20.15))).toEqual([]);
  });

  it("have a rare line among the routine, with the fields of its JSON", () => {
    const line = '{"level":30,"msg":"compacted","kept":0}';
    expect(quoted([...chatter, [25, line]])).toEqual(['compacted {"kept":0}']);
  });

  it("prefer what is new or names the subject to what every start logs", () => {
    const start = (seconds: number) => [..."abcde"].map((part): Line => [seconds, `loading ${part}`]);
    const lines = quoted([...start(0), [22, "evicted apple"], [23, "skipped a record"], ...start(25)]);
    expect(lines).toEqual(["evicted apple", "skipped a record"]);
  });

  it("stay text on one line", () => {
    expect(backgroundOf(logged([[25, "\u001b[31m<b>\r- x"]])).text).toContain("<samp>&lt;b&gt; - x</samp>");
  });
});

describe("a lost disk", () => {
  it("is named long after its loss, and among other faults", () => {
    const between = [22, 23, 24, 25].map((seconds) => fault(seconds, "pause", "n2")).join("");
    const story = storyWith({}, { before: fault(2, "disk-loss", "n3"), between });
    expect(story.steps[0]?.text).toContain("disk-loss on n3, which loses all its data");
    expect(backgroundOf(story).text).toContain("n3 lost its disk at 2.000 s");
  });

  it("is not named if it came after the violation", () => {
    expect(backgroundOf(storyWith({}, { after: fault(40, "disk-loss", "n2") })).text).toBe("");
  });
});

it("names a bug as its headline does, or else by the standard name of its anomaly", () => {
  const signature = "set: lost element";
  expect(nameOf({ signature, headline: "Split brain: two sides" })).toBe("Split brain");
  expect(nameOf({ signature })).toBe("Lost write");
});
