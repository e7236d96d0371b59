import * as fc from "fast-check";
import { expect, it } from "vitest";
import { addressesOf, finishChecksum, packetOf } from "./frame.ts";

const bytes = (...hex: string[]): Buffer => Buffer.from(hex.join("").replaceAll(" ", ""), "hex");
const TUNNEL = "08000000 abcdef00 3e951c47ca98 5ec1e5233b88";
const ADDRESSES = "0ad5000b 0ad5000c";
/** As it left a member. tcpdump says of it: cksum 0x15ef (incorrect -> 0x0a33). */
const syn = (fragment: string, checksum: string): Buffer =>
  bytes(
    `4500003c 4adb${fragment} 40060000 ${ADDRESSES}`,
    `cbaa0050 be55408a 00000000 a002faf0 ${checksum}0000`,
    "020405b4 0402080a e9cc7871 00000000 0103030a",
  );

it("finds the packet in a frame, without what pads it", () => {
  const packet = syn("4000", "15ef");
  expect(packetOf(Buffer.concat([bytes(TUNNEL, "0800"), packet, bytes("0000")]))).toEqual(packet);
  expect(addressesOf(packet)).toEqual(["10.213.0.11", "10.213.0.12"]);
});

it("finds none in a frame of another protocol, or in a part of one", () => {
  expect(packetOf(Buffer.concat([bytes(TUNNEL, "86dd"), syn("4000", "15ef")]))).toBeUndefined();
  expect(packetOf(bytes(TUNNEL, "0800 4500"))).toBeUndefined();
});

it.each(["15ef", "0a33"])("gives a segment with the checksum %s the right one", (checksum) => {
  const packet = syn("4000", checksum);
  finishChecksum(packet);
  expect(packet).toEqual(syn("4000", "0a33"));
});

it.each(["2000", "00b9"])("leaves a fragment alone (%s)", (fragment) => {
  const packet = syn(fragment, "15ef");
  finishChecksum(packet);
  expect(packet).toEqual(syn(fragment, "15ef"));
});

it("makes every datagram add up for its receiver", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 8, maxLength: 255 }), (datagram) => {
      const packet = Buffer.concat([bytes(`45000000 00004000 40110000 ${ADDRESSES}`), datagram]);
      finishChecksum(packet);
      const summed = Buffer.from([0, 17, 0, datagram.length, ...packet.subarray(12), 0]);
      let sum = 0;
      for (let i = 0; i + 1 < summed.length; i += 2) {
        sum += summed.readUInt16BE(i);
        sum = (sum & 0xffff) + (sum >> 16);
      }
      expect(sum).toBe(0xffff);
    }),
  );
});
