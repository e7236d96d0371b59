import { expect, it } from "vitest";
import { lackOfRoom, type Space } from "./room.ts";

const MiB = 1 << 20;
const empty: Space = { name: "n1", alarms: [], dbBytes: MiB, quotaBytes: 2048 * MiB };

it.each<[string | undefined, Partial<Space>]>([
  [undefined, { dbBytes: 1600 * MiB }],
  [undefined, { quotaBytes: Number.POSITIVE_INFINITY }],
  ["n2 has little room", { dbBytes: 1700 * MiB }],
  ["n2 has little room", { quotaBytes: 4 * MiB }],
  ["n2 does not show its quota", { quotaBytes: undefined }],
  ["alarm NOSPACE", { alarms: ["NOSPACE"] }],
])("says %s of a member with %j", (reason, change) => {
  const lack = lackOfRoom([empty, { ...empty, name: "n2", ...change }]);
  expect(lack?.missing).toEqual(reason && expect.stringContaining(reason));
});
