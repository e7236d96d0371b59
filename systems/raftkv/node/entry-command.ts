/**
 * The command of a log entry. All members of a simulated cluster apply the same bytes, and again after each restart,
 * so what was decoded last is remembered: with its bytes, since those that came back from a disk or off a wire may
 * differ.
 */

import { sameBytes } from "../../../core/runtime/same-bytes.ts";
import { decodeCommand } from "../kv/codec.ts";
import type { Command } from "../kv/command.ts";
import { CorruptLogError } from "../raft/log.ts";
import type { Entry, Index } from "../raft/message.ts";
import { PROPOSAL_HEADER_BYTES } from "./proposal.ts";

interface Decoded {
  readonly data: Uint8Array;
  readonly command: Command;
}

/** How far apart in the log members may be and still share: as far as one replays after a restart, by default. */
const PLACES = 1024;
/** A larger one is not kept: it would stay in memory after the log has let go of it. */
const MAX_BYTES = 4096;
const decoded: (Decoded | undefined)[] = Array<undefined>(PLACES).fill(undefined);

/** Throws CorruptLogError on bytes that hold no command. */
export function commandOf({ index, data }: Entry): Command {
  const place = index % PLACES;
  const known = decoded[place];
  if (known !== undefined && sameBytes(known.data, data)) return known.command;
  const command = decode(index, data);
  if (data.length <= MAX_BYTES) decoded[place] = { data, command };
  return command;
}

function decode(index: Index, data: Uint8Array): Command {
  try {
    return decodeCommand(data, PROPOSAL_HEADER_BYTES);
  } catch (error) {
    throw new CorruptLogError(`entry ${index} holds no command: ${(error as Error).message}`);
  }
}
