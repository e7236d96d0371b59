/** Tests that a node serves watches again after the faults. An open watch shows nothing until it delivers an event. */
import { LONGEST_SILENCE } from "../../../checkers/watch/silence.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import { TIMED_OUT } from "../../../core/result/error-kinds.ts";
import type { SessionProbe } from "../../../core/workload.ts";
import { LOOK } from "../../awaited-watches.ts";
import { OPENING, opened, PROBE_VALUES, type Signature } from "./generators.ts";

const KEY = "k0";

function watchIn(output: Json | undefined): Signature["watch"]["out"]["watches"][0] {
  return (output as unknown as Signature["watch"]["out"]).watches[0];
}

function hasEvents(output: Json | undefined): boolean {
  return watchIn(output).responses.some(({ events }) => events.length > 0);
}

/** `settle` is how long a watch may stay silent. A probe does not wait for longer than the default of that time. */
export function deliveryProbe(settle: Nanos): SessionProbe {
  const open = opened(KEY, undefined, OPENING);
  const looks = Math.max(3, Math.ceil(Math.min(settle, LONGEST_SILENCE) / LOOK));
  return {
    f: "watch",
    isRead: true,
    // Without an event or a confirmation, a refusal may still have been on its way.
    showsService: ({ output }) => hasEvents(output) || watchIn(output).dueFrom !== undefined,
    async play(send, serial) {
      for (let [look, isOpen] = [0, false]; look < looks; look++) {
        const opening = isOpen ? undefined : await send(open);
        if (opening && (opening.type !== "ok" || hasEvents(opening.value))) return opening;
        // The watch may not have begun before the last write, so each look has a write of its own.
        const put = await send({ f: "put", value: { key: KEY, value: String(PROBE_VALUES + serial()) } });
        if (put.type !== "ok") return undefined;
        const until = Number(Object(put.value).revision);
        const seen = await send({
          f: "watch",
          value: { ...Object(open.value), lifetime: LOOK, until, continues: true },
        });
        if (seen.type !== "ok" || hasEvents(seen.value)) return seen;
        isOpen = watchIn(seen.value).ended === "";
      }
      const error = `no event came for ${looks} acknowledged writes: ${TIMED_OUT}`;
      return settle > LONGEST_SILENCE ? undefined : { type: "fail", error };
    },
  };
}
