/** A server that loses elements, and clients that number their requests in a variable which outlives the run. */
import small, { ask } from "./small.mjs";

globalThis.requests ??= 0;

export default {
  ...small,
  clients: { set: ({ address }) => ({ add: (n) => ask(address, `a ${n} ${++globalThis.requests}`), read: () => [] }) },
};
