import { expect, it } from "vitest";
import { dataLosses } from "./power-loss.ts";

it("counts the files whose names would push the verbs out of a step", () => {
  const files = [1, 2, 3, 4, 5, 6].map((i) => `mail/mailboxes/INBOX/message-number-${i}`);
  const detail = { files, gone: files, lostPages: 6 };
  const [loss] = dataLosses({ trace: [{ kind: "power-lost", node: "n1", time: 0, detail }] }, []);
  expect(loss?.text).toMatch(/^.{1,75}other files vanished and .{1,75}other files lost 6 pages$/);
});
