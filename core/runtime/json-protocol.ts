import type { Json } from "../history/op.ts";
import type { Protocol } from "./runtime.ts";

/** Messages as JSON. What JSON cannot hold (undefined, a Map, a Set) does not arrive, as on a real wire. */
export function jsonProtocol<Message = Json>(name = "json"): Protocol<Message> {
  return {
    name,
    encode: (message) => Buffer.from(JSON.stringify(message)),
    decode: (bytes) => JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()),
  };
}
