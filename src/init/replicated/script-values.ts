/**
 * Keeps the values of one run out of a definition. A value is whatever a script takes from the output of a command that
 * depends on a server. The trace shows each such output, so none is missed: each run reads the value again, or the user
 * fills it in, or `init` says that it could not follow the value.
 */
import { join } from "node:path";
import { join as shellLine } from "shlex";
import type { TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import type { Note } from "../application/server.ts";
import type { Gap } from "./commands.ts";
import { changesOf, type Event, homesOf } from "./script-events.ts";
import { patternOf, reading, type Saved, savingOf } from "./script-substitution.ts";

const WORD = /[A-Za-z\d]+/g;
/** A shorter text may occur in another by chance. */
const SHORTEST_DISTINCT = 4;
const MOST_SHOWN = 40;
const COMPUTED: Note = [
  "value",
  "if the shell also computes a number from such an output, the definition has a copy of that number",
];

/** An output that the script has taken, and that may differ in each run. */
interface Value {
  readonly text: string;
  /** The command that has printed the text, after those whose pipes lead to it. */
  readonly pipeline: readonly TracedCommand[];
  readonly line: string;
  readonly printedAt: number;
  /** The words that the script had before, and that it therefore need not have taken from this output. */
  readonly known: ReadonlySet<string>;
  /** The file in which each run saves the value, if a run can read the value again. */
  file?: string;
}

export class ScriptValues {
  /** The traced events. A command that prints a value saves it in a file, and the events that had it read that file. */
  readonly events: Event[];
  readonly #traced: readonly Event[];
  readonly #servers: readonly TracedCommand[];
  readonly #values: Value[] = [];
  /** The events that hold a value or a part of one. It is "local" if only the machine of a server has that value. */
  readonly #holders = new Map<Event, "remote" | "local">();
  readonly #saved = new Map<Event, Saved>();
  readonly #savings = new Map<Event, TracedCommand>();
  /** An event that needs a value moves behind the command that saves the value. */
  readonly #positions = new Map<Event | string, number>();

  /** `source` is the text of the scripts. Commands are changed in place. */
  constructor(traced: readonly Event[], servers: readonly TracedCommand[], root: string, source: string) {
    [this.#traced, this.#servers] = [traced, servers];
    const taken = traced
      .filter((event): event is TracedCommand => "words" in event && isTaken(event, traced))
      .sort((a, b) => (a.printedAt ?? 0) - (b.printedAt ?? 0));
    const known = new Set(wordsIn(source));
    for (const { port } of servers.flatMap(({ ports }) => [...ports.values()])) known.add(String(port));
    const unread = new Set(traced);
    for (const command of taken) {
      for (const event of unread)
        if (event.knownAt < (command.printedAt ?? 0) && unread.delete(event) && !this.#holders.has(event))
          for (const word of textsOf(
            "words" in event && event.feeder ? { ...event, input: "" } : event,
          ).flatMap(wordsIn))
            known.add(word);
      const dependence = this.#dependenceOf(command);
      if (dependence === undefined) for (const word of wordsIn(command.output)) known.add(word);
      else this.#follow(command, dependence, new Set(known), root);
    }
    this.events = traced
      .map((event) => ({ event, position: this.#positionOf(event) }))
      .sort((a, b) => a.position - b.position)
      .map(({ event }) => {
        const step = this.#savings.get(event) ?? this.#reading(event, root);
        // Other commands refer to a server, so a command has to stay the same object.
        return "words" in event ? Object.assign(event, step) : step;
      });
  }

  /** What the definition, which consists of the `kept` events, does with each value. */
  account(kept: readonly Event[]): { gaps: Gap[]; notes: Note[] } {
    const gaps = new Map<string, Gap>();
    const notes = new Map<string, Note>();
    const fresh = this.#values.filter(({ file = "" }) =>
      kept.some((each) => "reads" in each && each.reads.has(file)),
    );
    for (const value of this.#values) {
      const { line, text, pipeline, printedAt } = value;
      const later = kept.filter(
        (event) => event.knownAt > printedAt && !pipeline.includes(event as TracedCommand),
      );
      const parts = later.flatMap((event) => textsOf(event).flatMap((each) => partsIn(each, value)));
      // The last output that has a part is the one from which the script has cut it.
      for (const part of parts) gaps.set(part, { text: part, what: `get the value of ${line}` });
      const isFollowed = parts.length > 0 || fresh.some((each) => each.line === line || each.text === text);
      if (fresh.includes(value)) notes.set(`${line} is fresh`, freshNote(value));
      if (!isFollowed && later.length > 0) notes.set(line, unfollowedNote(value));
    }
    const stale = this.#values.filter(({ line }) =>
      [...gaps.values()].some(({ what }) => what.endsWith(line)),
    );
    for (const { line } of stale)
      notes.set(line, [
        "to do",
        `the script takes a value from ${line}, which may differ in each run, and which a node cannot read again. Give the server a fixed value, or request exactly that value over TCP, as in $(curl … | jq …), at the places marked FILL IN`,
      ]);
    return { gaps: [...gaps.values()], notes: [...notes.values(), ...(fresh.length > 0 ? [COMPUTED] : [])] };
  }

  /** Undefined if the command's output depends on no server. */
  #dependenceOf(command: TracedCommand, seen = new Set<TracedCommand>()): "remote" | "local" | undefined {
    if (seen.has(command)) return undefined;
    seen.add(command);
    const servers = this.#servers;
    const isOwn = (server: TracedCommand): boolean => server === command || command.reads.has(server.log);
    if (servers.some(isOwn) || homesOf(command, servers).length > 0) return "local";
    // What else a client shares with the servers belongs to their common program.
    const earlier = this.#traced
      .slice(0, this.#traced.indexOf(command))
      .filter((event) => command.calls.size === 0 || !servers.includes(event as TracedCommand));
    const sources = [
      this.#holders.get(command),
      command.calls.size > 0 ? "remote" : undefined,
      command.feeder && this.#dependenceOf(command.feeder, seen),
      ...earlier
        .filter((event) => changesOf(event).some((path) => command.reads.has(path)))
        .map((event) => ("words" in event ? this.#dependenceOf(event, seen) : this.#holders.get(event))),
    ];
    return (["local", "remote"] as const).find((kind) => sources.includes(kind));
  }

  #follow(command: TracedCommand, dependence: "remote" | "local", known: Value["known"], root: string): void {
    const pipeline = pipelineTo(command);
    const [first] = pipeline as [TracedCommand];
    const { printedAt = 0, sink } = command;
    const text = command.output.trim();
    const line = pipeline.map(({ words }) => shellLine([...words])).join(" | ");
    const value: Value = { text, pipeline, line, printedAt, known };
    const later = this.#traced.filter(
      (event) => event.knownAt > printedAt && !pipeline.includes(event as TracedCommand),
    );
    const hold = (event: Event): void => {
      if (this.#holders.get(event) !== "local") this.#holders.set(event, dependence);
    };
    if (sink) hold(sink);
    for (const event of later)
      if (textsOf(event).some((each) => partsIn(each, value).length > 0)) hold(event);
    // A command such as the `cat` of a here-document only passes its input on.
    if (text === "" || text === first.input.trim()) return;
    this.#values.push(value);
    // The shell joins the words of `echo $reply` with single spaces.
    const forms = [...new Set([text, text.split(/\s+/).join(" ")])];
    const isNew = wordsIn(text).some((word) => !known.has(word));
    const users = later.filter(
      (event) => isNew || event === sink || ("words" in event && event.feeder === command),
    );
    const uses = users.flatMap((event) =>
      forms
        .filter((form) => this.#rest(event).some((each) => patternOf(form).test(each)))
        .map((form) => ({ event, form })),
    );
    if (dependence === "local" || first.code !== 0 || uses.length === 0 || this.#savings.has(first)) return;
    value.file = join(root, `.value-${this.#savings.size + 1}`);
    const steps = pipeline.map((each) => this.#reading(each, root, each === first ? each.input : ""));
    this.#savings.set(first, savingOf(steps as TracedCommand[], value.file, root));
    this.#positions.set(value.file, Math.max(...pipeline.map((each) => this.#positionOf(each))));
    this.#positions.set(first, this.#positions.get(value.file) as number);
    for (const { event, form } of uses) {
      hold(event);
      this.#saved.set(
        event,
        new Map(this.#saved.get(event)).set(form, { file: value.file, isJoined: form !== text }),
      );
    }
  }

  /** `input` replaces the input of a command. */
  #reading(event: Event, root: string, input?: string): Event {
    const saved = this.#saved.get(event);
    const given = input === undefined ? event : { ...event, input };
    return saved ? reading(given, saved, root) : given;
  }

  /** The texts of an event, without the values that it reads from their files. */
  #rest(event: Event): string[] {
    const forms = [...(this.#saved.get(event)?.keys() ?? [])];
    return forms.reduce(
      (texts, form) => texts.flatMap((text) => text.split(patternOf(form))),
      textsOf(event),
    );
  }

  #positionOf(event: Event): number {
    const needed = [...(this.#saved.get(event)?.values() ?? [])].map(
      ({ file }) => (this.#positions.get(file) as number) + 1e-6,
    );
    return this.#positions.get(event) ?? Math.max(this.#traced.indexOf(event), ...needed);
  }
}

/** Whether the script has done more with a command's output than to show or to filter it. */
export function isTaken(command: TracedCommand, events: readonly Event[]): boolean {
  const isConsumer = (event: Event): boolean =>
    "words" in event && event.feeder === command && !isFilter(event);
  return command.isCaptured === true || command.sink?.text !== undefined || events.some(isConsumer);
}

/** The command, after those whose output has become its input. */
export function pipelineTo(last: TracedCommand): TracedCommand[] {
  const pipeline = [last];
  for (let each = last; each.feeder && isFilter(each) && !pipeline.includes(each.feeder); each = each.feeder)
    pipeline.unshift(each.feeder);
  return pipeline;
}

function isFilter(command: TracedCommand): boolean {
  return command.calls.size + command.ports.size + changesOf(command).length === 0;
}

function wordsIn(text: string): string[] {
  return text.match(WORD) ?? [];
}

function textsOf(event: Event): string[] {
  if ("path" in event) return event.isBase64 ? [] : [event.text ?? ""];
  return [...event.words, event.input, ...Object.values(event.env)];
}

/** The longest stretches of the text that are in the value too, and that have a word which the script did not have before. */
function partsIn(text: string, { text: whole, known }: Value): string[] {
  const parts: string[] = [];
  const isPart = (part: string): boolean =>
    whole.includes(part) && (part.length >= SHORTEST_DISTINCT || patternOf(part).test(whole));
  let [start, end] = [0, 0];
  for (const { 0: word, index } of text.matchAll(WORD)) {
    const isContinued =
      end > 0 &&
      /^[^\s"']*$/.test(text.slice(end, index)) &&
      whole.includes(text.slice(start, index + word.length));
    if (isContinued) parts.pop();
    else start = index;
    end = isContinued || (!known.has(word) && isPart(word)) ? index + word.length : 0;
    if (end > 0) parts.push(padded(text, start, end, whole));
  }
  return parts;
}

/** A key in Base64 may begin and end with signs that belong to no word. */
function padded(text: string, start: number, end: number, whole: string): string {
  const [before = ""] = /[+/]*$/.exec(text.slice(Math.max(0, start - 4), start)) ?? [];
  const [after = ""] = /^[+/=]*/.exec(text.slice(end, end + 4)) ?? [];
  const part = text.slice(start, end);
  return [before + part + after, part + after].find((each) => whole.includes(each)) ?? part;
}

function shown(text: string): string {
  return JSON.stringify(text.length > MOST_SHOWN ? `${text.slice(0, MOST_SHOWN)}…` : text);
}

function freshNote({ line, text }: Value): Note {
  return text.length < SHORTEST_DISTINCT
    ? [
        "unsure",
        `${line} printed ${shown(text)}. Each run repeats that command, and puts its output where later steps had ${shown(text)}. So short a text may be there by chance, so check each $(cat .value-…) in the definition`,
      ]
    : ["value", `each run repeats ${line}, and uses its output`];
}

function unfollowedNote({ line, text }: Value): Note {
  return [
    "unsure",
    `the script reads the output of ${line}, which was ${shown(text)} and may differ in each run. init could not see whether later steps depend on that output, so check that the definition has no copy of it`,
  ];
}
