/** The contract between Node's `internal/http2/core` and the native binding that `Session` and `Stream` stand in for. */
import type { Field } from "../../../../protocols/http2/hpack.ts";

/** The parts of the real binding that are plain data. */
export interface Binding {
  readonly settingsBuffer: Uint32Array;
  readonly sessionState: Float64Array;
  readonly streamState: Float64Array;
  readonly kSessionUint8FieldCount: number;
  readonly kBitfield: number;
  readonly kSessionRemoteSettingsIsUpToDate: number;
  readonly kSessionHasPingListeners: number;
}

/** In the order in which Node registers them. The last two are methods of a stream's handle, the others of a session's. */
export const CALLBACKS = [
  "error",
  "priority",
  "settings",
  "ping",
  "headers",
  "frameError",
  "goAway",
  "altSvc",
  "origin",
  "wantTrailers",
  "streamClosed",
] as const;

export type Callback = (typeof CALLBACKS)[number];

/** The category of a header block. */
export const Category = { request: 0, response: 1, pushResponse: 2, headers: 3 } as const;

/** Flags of `request`, `respond` and `pushPromise`. */
export const StreamOption = { noPayload: 1, trailers: 2 } as const;

/** nghttp2's own error codes. */
export const Failure = { protocol: -505, noStreamId: -509, streamClosed: -510, badPreface: -903 } as const;

/** For each field: its name, a zero, its value, a zero, and a byte of flags. */
export type HeaderList = readonly [packed: string, count: number];

export function fieldsOf([packed, count]: HeaderList): Field[] {
  const fields: Field[] = [];
  for (let at = 0; fields.length < count && at < packed.length;) {
    const name = packed.indexOf("\0", at);
    const value = packed.indexOf("\0", name + 1);
    if (name < 0 || value < 0) break;
    fields.push([packed.slice(at, name), packed.slice(name + 1, value)]);
    at = value + 2;
  }
  return fields;
}
