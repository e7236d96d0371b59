/**
 * The events of Jepsen's nemesis under the names that fault spans are read from. A test may call its faults anything,
 * so the words of the names say which operation ends which fault. That guess only serves explanations and pictures.
 */
import { fields } from "../fault-spans.ts";
import { History } from "../history.ts";
import { IDLE, type Op } from "../op.ts";

/** The fault of a nemesis whose functions are only `start` and `stop`. */
export const UNNAMED_FAULT = "nemesis";

/** The functions with which Faultline's own nemesis marks the stages of a run. */
const STAGES: readonly string[] = [IDLE, "probe", "await-majority", "end-minority", "heal-core", "heal-all"];

const DOWN = /\b(?:kill|crash|stop|shutdown|terminate)\b/;
const PAUSED = /\b(?:pause|suspend|freeze)\b/;
const CUT = /\b(?:isolate|partition|split|cut|disconnect|bridge|block)\b/;
/** The verbs that end one kind of fault, with the words in the names of such faults. */
const OPPOSITES = new Map<string, RegExp>([
  ...["start", "restart", "revive"].map((verb) => [verb, DOWN] as const),
  ...["resume", "continue", "thaw"].map((verb) => [verb, PAUSED] as const),
  ...["rejoin", "reconnect", "connect", "heal"].map((verb) => [verb, CUT] as const),
]);
/** The verbs that can end any fault. */
const ENDING = /^(?:stop|end|heal|recover|reset|restore|repair|fix|clear)$/;
/** These functions are no faults, even if the history has no fault that they end. */
const ONLY_ENDING = /^(?:stop|stop-partition|resume|recover|heal(?:-.*)?)$/;
/** To stop one of these is a fault, and to start it again ends that fault. */
const PROGRAM = /^(?:nodes?|process(?:es)?|servers?|services?|db|leader|primary|follower|replica)$/;

/** A function's name as words: `isolate-primary` has the verb "isolate" and the object "primary". */
interface Name {
  readonly f: string;
  readonly verb: string;
  readonly object: string;
  readonly words: string;
}

function nameOf(f: string): Name {
  const words =
    f
      .replace(/([a-z])([A-Z])/g, "$1 $2")
      .toLowerCase()
      .match(/[\p{L}\p{N}]+/gu) ?? [];
  // Some tests put the verb last, as in `partition-start`.
  const [verb = "", ...rest] = /^(?:start|stop|end|heal)$/.test(words.at(-1) ?? "")
    ? [words.at(-1), ...words.slice(0, -1)]
    : words;
  return { f, verb, object: rest.join(" "), words: words.join(" ") };
}

/** Whether the name of `end` says that it ends `fault`. */
function ends(end: Name, fault: Name): boolean {
  const { verb, object } = end;
  const isOfProgram = PROGRAM.test(object) && object === fault.object;
  if (fault.verb === "stop") return (verb === "start" || verb === "restart") && isOfProgram;
  if (fault.verb === "start" && verb === "stop" && isOfProgram) return false;
  if (ENDING.test(verb) && object !== "" && (object === fault.object || object === fault.words))
    return fault.verb === "start" || !(ENDING.test(fault.verb) || OPPOSITES.has(fault.verb));
  if (verb === "stop" && object === "") return fault.words === "start";
  // A name such as `start-kill` has its own `stop-kill`.
  if (fault.verb === "start" || ENDING.test(fault.verb)) return false;
  if (verb === "start" && object !== "" && object !== fault.object) return false;
  const fits = object === fault.object || object === "" || fault.object === "" || verb === "heal";
  return fits && (verb === `un${fault.verb}` || OPPOSITES.get(verb)?.test(fault.words) === true);
}

/** For each function that ends faults, the functions that start them. */
function endingsOf(names: readonly Name[]): Map<string, readonly Name[]> {
  const paired = names.map(
    (end) => [end, names.filter((fault) => fault !== end && ends(end, fault))] as const,
  );
  const isEnd = (name: Name): boolean => paired.some(([end, faults]) => end === name && faults.length > 0);
  const endings = new Map<string, readonly Name[]>(
    paired.map(([end, faults]) => [end.f, faults.filter((fault) => !isEnd(fault))]),
  );
  // A verb without an object, such as `recover`, ends the faults that nothing else ends.
  const general = names.filter(
    ({ verb, object }) => ENDING.test(verb) && (object === "" || object === "all"),
  );
  const ended = [...endings.values()].flat();
  const rest = names.filter((name) => !isEnd(name) && !ENDING.test(name.verb) && !ended.includes(name));
  for (const { f } of general) endings.set(f, [...(endings.get(f) ?? []), ...rest]);
  return new Map([...endings].filter(([, faults]) => faults.length > 0));
}

function faultOf({ f, verb }: Name): string {
  return verb === "start" ? f.replace(/^start[-_ ]?|[-_ ]?start$/i, "") || UNNAMED_FAULT : f;
}

/** An operation that nothing ends is drawn as an instant, unless its name says that it starts a lasting fault. */
export function withFaultNames({ columns, nemesis, rows }: History): History {
  const functions = new Set(nemesis.map(({ f }) => f));
  // Faultline's own faults may have further verbs between their start and their heal.
  const isOwn = ({ f, verb, object }: Name): boolean =>
    STAGES.includes(f) ||
    (functions.has("heal-all") && verb !== "start" && functions.has(`start-${object.replaceAll(" ", "-")}`));
  const names = new Map([...functions].map((f) => [f, nameOf(f)]));
  const endings = endingsOf([...names.values()].filter((name) => !isOwn(name)));
  const ended = new Set([...endings.values()].flat());
  const renamed = (event: Op): Op => {
    const name = names.get(event.f) as Name;
    if (isOwn(name) || (!endings.has(name.f) && ONLY_ENDING.test(name.f))) return event;
    const adding = (more: object): Op =>
      event.type === "ok" ? { ...event, value: { ...fields(event.value), ...more } } : event;
    const [first, ...others] = (endings.get(event.f) ?? []).map(faultOf);
    if (first !== undefined)
      return { ...(others.length > 0 ? adding({ alsoEnds: others }) : event), f: `heal-${first}` };
    const lasts = ended.has(name) || name.verb === "start" || name.f === "kill" || name.f === "pause";
    return { ...(lasts ? event : adding({ instant: true })), f: `start-${faultOf(name)}` };
  };
  return new History({ columns, nemesis: nemesis.map(completed).map(renamed) }, rows);
}

/** A test may record only one event for each operation of its nemesis. Such an operation completes at once. */
function completed(event: Op, position: number, events: readonly Op[]): Op {
  const invocation = events[position - 1];
  const isLone = event.type === "info" && event.error === "no completion" && invocation !== undefined;
  return isLone ? { ...invocation, type: "ok", index: event.index } : event;
}
