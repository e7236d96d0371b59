/**
 * What a member puts into a log entry: who proposed it, and a body. The proposer is a member in one of its
 * incarnations, so that nobody takes an entry that comes back after a restart for an answer to a newer request.
 */

import { crc32 } from "../../../core/runtime/crc32.ts";
import type { MemberId } from "../raft/message.ts";
import { getU32, getU48, putU32, putU48 } from "./bytes.ts";

/** member, incarnation, counter. */
export const PROPOSAL_HEADER_BYTES = 16;

/** Proposals are made and dropped in order, so small ones share a buffer: one of its own costs more than the encoding. */
const SLAB_BYTES = 8192;
let slab = new ArrayBuffer(0);
let taken = SLAB_BYTES;

function allocate(length: number): Uint8Array {
  if (length > SLAB_BYTES / 8) return new Uint8Array(length);
  if (taken + length > SLAB_BYTES) [slab, taken] = [new ArrayBuffer(SLAB_BYTES), 0];
  taken += length;
  return new Uint8Array(slab, taken - length, length);
}

export function encodeProposal(
  member: MemberId,
  incarnation: number,
  counter: number,
  body: Uint8Array,
): Uint8Array {
  const data = allocate(PROPOSAL_HEADER_BYTES + body.length);
  putU48(data, 0, member);
  putU32(data, 6, incarnation);
  putU48(data, 10, counter);
  data.set(body, PROPOSAL_HEADER_BYTES);
  return data;
}

/** The proposer's number for it; undefined if it is another member's, or another incarnation's. */
export function ownCounter(data: Uint8Array, member: MemberId, incarnation: number): number | undefined {
  return proposerOf(data) === member && getU32(data, 6) === incarnation ? getU48(data, 10) : undefined;
}

export function proposerOf(data: Uint8Array): MemberId {
  return getU48(data, 0);
}

/** A hash of who proposed it under which number: few other proposals have it. */
export function proposalHash(data: Uint8Array): number {
  return crc32(data, 0, PROPOSAL_HEADER_BYTES) | 0;
}

export function proposalBody(data: Uint8Array): Uint8Array {
  return data.subarray(PROPOSAL_HEADER_BYTES);
}
