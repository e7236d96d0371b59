/** Reads the settings files that a program opens, and writes copies of them with other values. */
import { posix } from "node:path";
import { isMap, isScalar, isSeq, parseDocument } from "yaml";
import { type Setting, settingName } from "./server.ts";
import { type Code, joined, literal, type Word } from "./source.ts";
import type { Survey } from "./survey.ts";
import { listedSetting } from "./variables.ts";

/** A value in a settings file. */
interface Entry extends Setting {
  /** Where it is written. The end is not included. */
  readonly range: readonly [start: number, end: number];
  readonly form: "string" | "number" | "bare";
}

export interface SettingsFile {
  /** Where the program looks for it. */
  readonly path: string;
  readonly text: string;
  readonly entries: readonly Entry[];
}

const FORMAT = /\.(ya?ml|json|toml|ini|conf|env)$/;
const EXAMPLE = /[._-](example|sample|template|dist)(?=\.|$)/;
/** Files of other tools, and those of environment variables. */
const FOREIGN =
  /(^|\/)(\.env|(docker-)?compose.*|package(-lock)?\.json|pyproject\.toml|.*(swagger|openapi).*)$/;
const MOST_CHARACTERS = 30_000;

/** An example is read in place of the file itself, which may have a developer's own values. */
export function settingsFilesOf({ settingsFiles = [], files, text, notes }: Survey): SettingsFile[] {
  const candidates = files
    .map((file) => ({ file, path: file.replace(EXAMPLE, "") }))
    .filter(({ path }) => FORMAT.test(path) && !FOREIGN.test(path))
    .sort((one, other) => Number(other.file !== other.path) - Number(one.file !== one.path));
  const found = new Map<string, SettingsFile>();
  const missing: string[] = [];
  for (const name of new Set(settingsFiles.map((each) => posix.normalize(each).replace(/^\//, "")))) {
    const isNamed = (path: string): boolean => `/${path}`.endsWith(`/${name}`);
    const named = candidates.filter(({ path }) => isNamed(path) || isNamed(path.replace(FORMAT, "")));
    const chosen = named.find(({ path }) => path === name) ?? named[0];
    if (chosen === undefined) missing.push(name);
    else if (text(chosen.file).length <= MOST_CHARACTERS) {
      if (name.includes("/") && chosen.path !== name)
        notes.push(["unsure", `the source opens ${name}, which was taken to be ${chosen.path}`]);
      // A comment may hold a secret.
      const bare = text(chosen.file).replace(/^[ \t]*[#;].*\n?/gm, "");
      const entries = /\.(ya?ml|json)$/.test(chosen.path)
        ? entriesOfYaml(bare)
        : entriesOfLines(bare, chosen.path);
      found.set(chosen.path, { path: chosen.path, text: bare, entries });
    }
  }
  const wanted = missing.find((name) => /conf|settings/.test(name));
  if (found.size === 0 && wanted !== undefined)
    notes.push([
      "to do",
      `the program seems to read the settings ${wanted}, which are not here; put them in its files`,
    ]);
  return [...found.values()];
}

function entriesOfYaml(text: string): Entry[] {
  const entriesIn = (node: unknown, path: string): Entry[] => {
    if (isMap(node))
      return node.items.flatMap(({ key, value }) => entriesIn(value, `${path}.${String(key)}`));
    if (isSeq(node) && !node.items.every(isScalar))
      return node.items.flatMap((item) => entriesIn(item, path));
    if (!(isScalar(node) || isSeq(node)) || !node.range) return [];
    const [start, end] = node.range;
    const example = isSeq(node) ? node.items.join(",") : String(node.value ?? "");
    const form = isScalar(node) && typeof node.value === "number" ? "number" : "string";
    const range = [start, start + text.slice(start, end).trimEnd().length] as const;
    return [{ ...listedSetting(settingName(path.slice(1)), example), isList: isSeq(node), range, form }];
  };
  const document = parseDocument(text, { logLevel: "silent" });
  return document.errors.length > 0 ? [] : entriesIn(document.contents, "");
}

/** TOML, INI and files of variables: sections, and lines of `key = value`. */
function entriesOfLines(text: string, path: string): Entry[] {
  let section = "";
  const lines =
    /^[ \t]*(?:\[+([^\]\n]+)\]+|([\w.-]+)[ \t]*=[ \t]*(\[[^\]]*\]|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|.*?(?=[ \t]+#|[ \t]*$)))/gm;
  return [...text.matchAll(lines)].flatMap(
    ({ 0: line, 1: heading, 2: key, 3: value = "", index }): Entry[] => {
      if (heading !== undefined) section = `${heading}.`;
      if (key === undefined) return [];
      const isList = value.startsWith("[");
      const example = isList ? value.replace(/[\s"'[\]]|,\s*\]/g, "") : value.replace(/^(["'])(.*)\1$/, "$2");
      const form = isList || example !== value ? "string" : path.endsWith(".toml") ? "number" : "bare";
      const end = index + line.length;
      return [
        {
          ...listedSetting(settingName(section + key), example),
          isList,
          range: [end - value.length, end],
          form,
        },
      ];
    },
  );
}

/** The text of the file, in which each entry has its value by `valueFor`, if that gives one. */
export function rewritten(
  { text, entries }: SettingsFile,
  valueFor: (entry: Setting) => Word | undefined,
): Code {
  const parts: Word[] = [];
  let done = 0;
  for (const entry of entries) {
    const value = valueFor(entry);
    if (value === undefined) continue;
    const [start, end] = entry.range;
    // YAML needs a space between a key and a value that was empty.
    parts.push(
      text.slice(done, start),
      start === end && text[start - 1] === ":" ? " " : "",
      ...written(entry, value),
    );
    done = end;
  }
  return joined(...parts, text.slice(done));
}

/** No value of a test has a quote or a backslash. */
function written({ form, isList }: Entry, value: Word): Word[] {
  if (isList) return [{ code: `JSON.stringify(${literal(value)}.split(","))` }];
  const isNumber = typeof value === "string" ? /^\d+$/.test(value) : /^(\d+|[\w.]+\.port)$/.test(value.code);
  return form === "bare" || (form === "number" && isNumber) ? [value] : ['"', value, '"'];
}
