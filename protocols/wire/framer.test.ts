import { expect, it } from "vitest";
import { Framer } from "./framer.ts";

const TEXTS = ["one", "", "a longer one", "", "x"];
const STREAM = Buffer.concat(TEXTS.map((text) => Buffer.from([0, text.length, ...Buffer.from(text)])));

it("gives the same frames however the bytes are cut", () => {
  for (let size = 1; size <= STREAM.length; size++) {
    const framer = new Framer(2, (bytes, at) => ({ length: bytes.readUInt16BE(at) }));
    const texts: string[] = [];
    for (let at = 0; at < STREAM.length; at += size) {
      framer.push(STREAM.subarray(at, at + size));
      for (let frame = framer.next(); frame; frame = framer.next()) texts.push(String(frame.payload));
    }
    expect(texts).toEqual(TEXTS);
    expect(framer.buffered).toBe(0);
  }
});

it("reads a header once, before its payload has come", () => {
  const lengths: number[] = [];
  const framer = new Framer(1, (bytes, at) => {
    lengths.push(bytes.readUInt8(at));
    return { length: bytes.readUInt8(at) };
  });
  for (const byte of [3, 7]) {
    framer.push(Buffer.of(byte));
    expect(framer.next()).toBeUndefined();
  }
  expect(lengths).toEqual([3]);
  expect(framer.buffered).toBe(2);
});
