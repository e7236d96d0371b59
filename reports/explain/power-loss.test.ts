import { expect, it } from "vitest";
import { damageOf, dataLosses } from "./power-loss.ts";

it("counts the files whose names would push the verbs out of a step", () => {
  const files = [1, 2, 3, 4, 5, 6].map((i) => `mail/mailboxes/INBOX/message-number-${i}`);
  const detail = { files, gone: files, lostPages: 6 };
  const [loss] = dataLosses({ trace: [{ kind: "power-lost", node: "n1", time: 0, detail }] }, []);
  expect(loss?.text).toMatch(/^.{1,75}other files vanished and .{1,75}other files lost 6 pages$/);
});

it("calls no torn page lost, in one power loss or in several", () => {
  const detail = { files: ["db"], lostPages: 4, tornPages: 5 };
  const trace = [0, 1].map((time) => ({ kind: "power-lost", node: "n1", time, detail }));
  const losses = dataLosses({ trace } as never, []);
  expect(losses[0]?.text).toBe("db lost 4 pages and part of 5 more");
  expect(damageOf(losses, 1)).toBe("db lost 8 pages and part of 10 more");
});
