import { expect, it } from "vitest";
import { detectFormat, recordingOf } from "./format.ts";
import { TextSource } from "./text-source.ts";

/** Whom the history is by, and what it says, without times. */
function read(text: string): readonly string[] {
  const source = new TextSource([text]);
  const format = detectFormat(source);
  if (format === undefined) return ["not recognised"];
  const { history } = recordingOf(format, source);
  expect(history.columns.untimed).toBe(true);
  const told = history.client.map(
    ({ process, type, input }) => `${process} ${type} ${JSON.stringify(input)}`,
  );
  return [format.name, ...told];
}

it("is read as AWDIT writes its litmus tests", () => {
  expect(read("w 0 0\nw 1 0\n=====\nr 0 0\n-----\nr 1 99999999999999999")).toEqual([
    "transactions by session, as AWDIT's litmus tests have them",
    '0 ok [["w",0,0],["w",1,0]]',
    '1 ok [["r",0,0]]',
    '1 ok [["r",1,"99999999999999999"]]',
  ]);
});

it("is read as Plume writes it, with the beginning that it takes for granted", () => {
  expect(read("w(7,1,5,0)\nr(7,1,6,1)\nr(8,0,6,1)\nr(7,1,5,2)\nw(7,2,0,-1)\n")).toEqual([
    "transactions by session, as Plume and PolySI have them",
    '0 ok [["w",7,1]]',
    '0 ok [["r",7,1]]',
    '1 ok [["r",7,1],["r",8,0]]',
    '2 fail [["w",7,2]]',
    '3 ok [["w",8,0]]',
  ]);
});

it.each(["w 0 0\nx 1 1", "w(1,2,3,4)\nw(1,2)"])("has nothing else in it: %j", (text) => {
  const source = new TextSource([text]);
  expect(() => recordingOf(detectFormat(source)!, source)).toThrow("not ");
  expect(source.line).toBe(2);
});
