/** Follows the values that a start script takes from the output of its commands, such as the id of a running server. */
import { join, relative } from "node:path";
import { quote, join as shellLine } from "shlex";
import type { TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import type { Note } from "../application/server.ts";
import type { Gap } from "./commands.ts";
import { commandOf, type Event, isLocalTo } from "./script-events.ts";

/** A word of a longer output that may be an id or a key. */
const TOKEN = /(?=[\w+-]*\d)\w[\w+-]{7,}/g;
/** A shorter output may occur in a later command by chance. */
const SHORTEST_VALUE = 3;

/** Matches the text wherever it is not a part of a longer word. */
export function patternOf(text: string): RegExp {
  return new RegExp(`(?<![A-Za-z\\d])${text.replace(/\W/g, "\\$&")}(?![A-Za-z\\d])`, "g");
}

/**
 * The events, changed so that each run reads a server's values again: the request saves its value in a file, and the
 * events that had the value read that file. Those commands are changed in place. `source` is the text of the scripts.
 */
export function withFreshValues(
  traced: readonly Event[],
  servers: readonly TracedCommand[],
  root: string,
  source: string,
): Event[] {
  const saved = new Map<string, string>();
  const added = new Map<Event, Event[]>();
  const pipelines = commandsIn(traced, servers).map((last) => pipelineTo(last, traced));
  for (const [i, pipeline] of pipelines.entries()) {
    const [request, last] = [pipeline[0], pipeline.at(-1)] as [TracedCommand, TracedCommand];
    const value = last.output.trim();
    const isRemote = request.calls.size > 0 && !servers.some((server) => isLocalTo(server, request));
    if (!isRemote || request.code !== 0 || !valuesOf(last, traced, source).includes(value)) continue;
    // A filter that only gets the value is no user of it.
    const filters = pipelines.slice(i + 1).flatMap((each) => (each.includes(last) ? each : []));
    const isUsed = traced.some((event) => has(event, value) && !filters.includes(event as TracedCommand));
    if (!isUsed || saved.has(value)) continue;
    const file = join(root, `.value-${saved.size + 1}`);
    saved.set(value, file);
    const line = pipeline.map((each) =>
      shellLine(commandOf(each === request ? each : { ...each, input: "" }, request, root)),
    );
    const script = `value=$(${line.join(" | ")}) && [ -n "$value" ] && printf %s "$value" >${relative(root, file)}`;
    const saving: TracedCommand = {
      ...request,
      words: ["sh", "-c", script],
      cwd: root,
      input: "",
      output: "",
      writes: new Set([...request.writes, file]),
    };
    added.set(request, [...(added.get(request) ?? []), saving]);
  }
  return traced
    .flatMap((event) => added.get(event) ?? event)
    .map((event) => reading(event, saved, traced, root));
}

/** Whether one of the `kept` events has a copy of something that the step has printed. */
export function isCopiedInto(
  kept: readonly Event[],
  step: TracedCommand,
  events: readonly Event[],
  source: string,
): boolean {
  return valuesOf(step, events, source).some((value) => kept.some((event) => has(event, value)));
}

/** The values of servers that the `kept` events still have, since no node can read them again. */
export function gapsIn(
  kept: readonly Event[],
  events: readonly Event[],
  servers: readonly TracedCommand[],
  source: string,
): { gaps: Gap[]; notes: Note[] } {
  const isOfServer = (step: TracedCommand): boolean =>
    step.calls.size > 0 || servers.some((server) => isLocalTo(server, step) || step.reads.has(server.log));
  const origins = new Map<string, string>();
  for (const step of commandsIn(events, servers)) {
    const pipeline = pipelineTo(step, events);
    for (const value of pipeline.some(isOfServer) ? valuesOf(step, events, source) : [])
      if (kept.some((event) => has(event, value)))
        origins.set(value, pipeline.map(({ words }) => shellLine([...words])).join(" | "));
  }
  return {
    gaps: [...origins].map(([text, line]) => ({ text, what: `get the value of ${line}` })),
    notes: [...new Set(origins.values())].map((line) => [
      "to do",
      `the script takes a value from ${line}, which may differ in each run, and which a node cannot read again. Give the server a fixed value, or request the value over TCP, at the places marked FILL IN`,
    ]),
  };
}

function commandsIn(events: readonly Event[], servers: readonly TracedCommand[]): TracedCommand[] {
  return events.filter((event) => "words" in event).filter((command) => !servers.includes(command));
}

/** The command, after those whose output has become its input. The commands of a pipeline start in any order. */
function pipelineTo(last: TracedCommand, events: readonly Event[]): TracedCommand[] {
  const others = events.filter((event) => event !== last);
  const input = last.input.trim();
  const feeds = (event: Event): event is TracedCommand =>
    "words" in event && input !== "" && event.output.trim() === input && event.input.trim() !== input;
  const feeder = last.calls.size > 0 ? undefined : others.findLast(feeds);
  return feeder ? [...pipelineTo(feeder, others), last] : [last];
}

/** What a command has printed, as a whole and in words, unless the script had that text before. */
function valuesOf(command: TracedCommand, events: readonly Event[], source: string): string[] {
  const whole = command.output.trim();
  const values = new Set([...(/^.+$/.test(whole) ? [whole] : []), ...(whole.match(TOKEN) ?? [])]);
  const earlier = events.slice(0, events.indexOf(command) + 1);
  // The input of a filter is where its value comes from.
  const known = [
    source,
    ...earlier.flatMap((each) => textsOf("words" in each ? { ...each, input: "" } : each)),
  ];
  return [...values].filter(
    (value) => value.length >= SHORTEST_VALUE && !known.some((text) => contains(text, value)),
  );
}

function textsOf(event: Event): string[] {
  return "path" in event ? [event.text ?? ""] : [...event.words, event.input, ...Object.values(event.env)];
}

function contains(text: string, value: string): boolean {
  return text.includes(value) && patternOf(value).test(text);
}

function has(event: Event, value: string): boolean {
  return textsOf(event).some((text) => contains(text, value));
}

/** The event as a shell command that takes its values from their files. `saved` has the file of each value. */
function reading(
  event: Event,
  saved: ReadonlyMap<string, string>,
  events: readonly Event[],
  root: string,
): Event {
  const own = [...saved].filter(([value]) => has(event, value)).sort(([a], [b]) => b.length - a.length);
  if (own.length === 0) return event;
  const pattern = new RegExp(`(${own.map(([value]) => patternOf(value).source).join("|")})`);
  const cwd = "path" in event ? root : event.cwd;
  const word = (text: string): string =>
    text
      .split(pattern)
      .map((part, i) =>
        i % 2 ? `"$(cat ${relative(cwd, saved.get(part) as string)})"` : part && quote(part),
      )
      .join("") || "''";
  const files = own.map(([, file]) => file);
  if ("path" in event) {
    const { path, offset, text = "" } = event;
    const first = events.find((each) => "words" in each) as TracedCommand;
    return {
      ...first,
      words: ["sh", "-c", `printf %s ${word(text)} ${offset > 0 ? ">>" : ">"}"$0"`, path],
      cwd,
      input: "",
      output: "",
      code: 0,
      isRandom: false,
      reads: new Set([path, ...files]),
      writes: new Set([path]),
      folders: new Set(),
      ports: new Map(),
      calls: new Set(),
    };
  }
  const variables = Object.entries(event.env);
  const changing = variables.filter(([, value]) => pattern.test(value));
  const line = [
    ...changing.map(([name, value]) => `${name}=${word(value)}`),
    "exec",
    ...event.words.map(word),
  ];
  const input = event.input === "" ? "" : `printf %s ${word(event.input)} | `;
  // Other commands refer to a server, so the command has to stay the same object.
  return Object.assign(event, {
    words: ["sh", "-c", input + line.join(" ")],
    env: Object.fromEntries(variables.filter((each) => !changing.includes(each))),
    input: "",
    reads: new Set([...event.reads, ...files]),
  });
}
