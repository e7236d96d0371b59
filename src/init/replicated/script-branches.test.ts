import { expect, it } from "vitest";
import { notesOnBranches } from "./script-branches.ts";

const request = { words: ["/usr/bin/curl"], calls: new Set([{}]), ports: new Map() };

it.each([
  ["if curl -s a/role | grep -q leader; then curl a/join; fi", "curl -s a/role | grep -q leader"],
  ["if curl a\nthen\n  echo up\nelse\n  curl b/join\nfi", "curl a"],
  ["curl a || curl b/init", "curl a"],
  ["curl a\nif [ $? -ne 0 ]; then kvd --first; fi", "[ $? -ne 0 ]"],
  ["leads() {\n  curl $1\n}\nleads a && curl a/join", "leads a"],
])("names the branch of %j", (script, condition) => {
  expect(notesOnBranches(script, [request] as never)).toEqual([
    ["unsure", expect.stringContaining(`exit code of ${condition}.`)],
  ]);
});

it.each([
  "until curl a; do sleep 1; done",
  "for i in 1 2 3; do\n  if curl a; then break; fi\ndone",
  "curl a || { echo down; exit 1; }",
  "if [ $i = 1 ]; then curl a/init; fi",
  "mkdir data && cd data",
])("says nothing about %j", (script) => {
  expect(notesOnBranches(script, [request] as never)).toEqual([]);
});
