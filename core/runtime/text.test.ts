import { expect, it } from "vitest";
import { decodeText } from "./text.ts";

it.each([
  ["UTF-8", Buffer.from("é夜")],
  ["UTF-8 with a byte order mark", Buffer.from("\uFEFFé夜")],
  ["UTF-16LE", Buffer.from("\uFEFFé夜", "utf16le")],
  ["UTF-16BE", Buffer.from("\uFEFFé夜", "utf16le").swap16()],
])("reads %s", (_, bytes) => expect(decodeText(bytes, { fatal: true })).toBe("é夜"));

it("replaces or refuses the bytes of another encoding", () => {
  const latin = Buffer.from("café", "latin1");
  expect(decodeText(latin)).toBe("caf\uFFFD");
  expect(() => decodeText(latin, { fatal: true })).toThrow(TypeError);
});
