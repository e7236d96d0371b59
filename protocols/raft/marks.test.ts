import { expect, it } from "vitest";
import { Fields, Message } from "./fields.ts";
import { Marks } from "./marks.ts";

/** Each greeting begins a connection, on which a heartbeat follows. */
function groupsAfter(...greetings) {
  const [marks, fields] = [new Marks(), new Fields({ name: "raft" })];
  for (const greeting of greetings) {
    const opening = { port: 7000, handshake: { words: [], messages: [greeting] } };
    const content = { protocol: "tcp", side: "client", route: "" };
    marks.add("append", "n1", "n2", new Message(fields, { term: 1, entries: [] }, content, opening));
  }
  return marks.groups?.why;
}

it("takes connections that begin with different kinds of message for one group", () => {
  const [hello, join] = [
    { method: "hello", params: [{ cluster: "a" }] },
    { method: "add_server", params: [{ comment: "new" }] },
  ];
  expect(groupsAfter(hello, join)).toBeUndefined();
  expect(groupsAfter(hello, join, { ...hello, params: [{ cluster: "b" }] })).toMatch(
    /cluster may name several groups/,
  );
});

it.each([
  ["raft-1", "raft-2"],
  ["shard-a", "shard-b"],
])("takes the kinds %s and %s for two groups", (...types) =>
  expect(groupsAfter(...types.map((type) => ({ type })))).toMatch(/type may name several groups/),
);

it("takes a missing id for one that is not known yet, and a missing number for 0", () => {
  const [one, other] = ["1", "2"].map((digit) => ({
    cluster: `${digit.repeat(8)}-0000-4000-8000-000000000000`,
  }));
  expect(groupsAfter({}, one)).toBeUndefined();
  expect(groupsAfter({}, one, other)).toMatch(/several groups/);
  expect(groupsAfter({}, { cluster: 1 })).toMatch(/several groups/);
});
