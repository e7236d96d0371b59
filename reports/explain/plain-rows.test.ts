import { expect, it } from "vitest";
import { fileRow, plainRow } from "./plain-rows.ts";
import { inOrder } from "./row.ts";

it("lists the calls on files of one instant on their side of that instant's reply", () => {
  const call = { time: 5e9, node: "n1", path: "wal" };
  const rows = [
    plainRow("message", 5e9, "n1", "reply"),
    fileRow({ ...call, call: "fsync" }),
    fileRow({ ...call, call: "write", isAfterMessage: true }),
  ];
  expect(rows.sort(inOrder).map(({ text }) => text)).toEqual(["fsync wal", "reply", "write wal"]);
});
