import type { Json } from "../history/op.ts";
import type { Protocol } from "./runtime.ts";

/**
 * Makes a {@link Protocol} that encodes messages as JSON. Values that JSON cannot hold, such as undefined, a Map or a
 * Set, are lost as on a real network.
 *
 * @example
 * const port = runtime.network.bind("gossip", jsonProtocol<{ term: number }>(), (from, { term }) => {});
 * port.send("n2:gossip", { term: 1 });
 */
export function jsonProtocol<Message = Json>(name = "json"): Protocol<Message> {
  return {
    name,
    encode: (message) => Buffer.from(JSON.stringify(message)),
    decode: (bytes) => JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()),
  };
}
