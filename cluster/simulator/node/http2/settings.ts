/** The settings and options of a session, and the arrays through which Node's `http2` passes them. */
import { INITIAL_WINDOW, MAX_FRAME, Setting } from "../../../../protocols/http2/frames.ts";
import { TABLE_BYTES } from "../../../../protocols/http2/hpack.ts";

/** Values by identifier. */
export type Settings = Map<number, number>;

const UNLIMITED = 0xffff_ffff;
/** The identifiers and initial values, in the order of Node's array. After them come flags, then custom settings. */
const STANDARD: readonly (readonly [id: number, value: number])[] = [
  [Setting.headerTableSize, TABLE_BYTES],
  [Setting.enablePush, 1],
  [Setting.initialWindowSize, INITIAL_WINDOW],
  [Setting.maxFrameSize, MAX_FRAME],
  [Setting.maxConcurrentStreams, UNLIMITED],
  [Setting.maxHeaderListSize, UNLIMITED],
  [Setting.enableConnectProtocol, 0],
];
const FLAGS = STANDARD.length;
const CUSTOM = FLAGS + 1;

export function initialSettings(): Settings {
  return new Map(STANDARD);
}

/** The settings that the program has given. */
export function readSettings(buffer: Uint32Array): Settings {
  const at = (index: number): number => buffer[index] as number;
  const settings: Settings = new Map();
  for (const [index, [id]] of STANDARD.entries()) if (at(FLAGS) & (1 << index)) settings.set(id, at(index));
  for (let i = 0; i < at(CUSTOM); i++) settings.set(at(CUSTOM + 2 * i + 1), at(CUSTOM + 2 * i + 2));
  return settings;
}

/** `custom` are the identifiers to show besides the standard ones. */
export function writeSettings(buffer: Uint32Array, settings: Settings, custom: Iterable<number>): void {
  buffer.set(STANDARD.map(([id]) => settings.get(id) as number));
  const shown = [...custom].filter((id) => settings.has(id) && !STANDARD.some(([known]) => known === id));
  buffer.set([shown.length, ...shown.flatMap((id) => [id, settings.get(id) as number])], CUSTOM);
}

export function packSettings(settings: Settings): Buffer {
  const payload = Buffer.alloc(6 * settings.size);
  for (const [i, [id, value]] of [...settings].entries()) {
    payload.writeUInt16BE(id, 6 * i);
    payload.writeUInt32BE(value, 6 * i + 2);
  }
  return payload;
}

export function unpackSettings(payload: Buffer): Settings {
  const settings: Settings = new Map();
  for (let at = 0; at < payload.length; at += 6)
    settings.set(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
  return settings;
}

/** The options of `http2.connect` and `http2.createServer` that native code acts on. */
export interface SessionOptions {
  readonly maxHeaderListPairs?: number;
  readonly maxOutstandingPings?: number;
  readonly maxOutstandingSettings?: number;
  readonly maxReservedRemoteStreams?: number;
  readonly maxSendHeaderBlockLength?: number;
  readonly maxSessionInvalidFrames?: number;
  /** Megabytes. */
  readonly maxSessionMemory?: number;
  readonly maxSessionRejectedStreams?: number;
  readonly maxSettings?: number;
  readonly paddingStrategy?: number;
  readonly peerMaxConcurrentStreams?: number;
  readonly remoteCustomSettings?: readonly number[];
  readonly streamResetBurst?: number;
  /** Per second. */
  readonly streamResetRate?: number;
}
