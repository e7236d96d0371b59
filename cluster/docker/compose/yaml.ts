/** The YAML of a compose file, with the tags and the plain values that Compose reads in its own way. */
import fs from "node:fs";
import { isAlias, isNode, Pair, parseDocument, Scalar, visit, YAMLMap } from "yaml";
import { isObject } from "../../../core/history/json.ts";
import { TAGS } from "./merge.ts";
import { type Table, withoutExtensions } from "./values.ts";

const MOST_ALIASES = 100_000;

export function readYaml(file: string): Table {
  // YAML also ends a line at a lone carriage return, which the parser does not know.
  const text = fs.readFileSync(file, "utf8").replace(/\r\n?/g, "\n");
  const document = parseDocument(text, { merge: true, logLevel: "error" });
  if (document.errors[0] !== undefined) throw document.errors[0];
  visit(document, {
    Scalar(key, node) {
      if (key === "key" || node.type !== "PLAIN" || node.tag !== undefined) return;
      const { source = "" } = node;
      node.value = integerOf(source) ?? floatOf(source) ?? timeOf(source) ?? node.value;
    },
  });
  visit(document, (key, node) => {
    if (key === null || !isNode(node) || isAlias(node) || !TAGS.includes(node.tag ?? "")) return undefined;
    const tagged = new YAMLMap();
    tagged.items.push(new Pair(new Scalar(node.tag), node));
    // An alias gets the tag too.
    if (node.anchor !== undefined) tagged.anchor = node.anchor;
    delete node.anchor;
    delete node.tag;
    return tagged;
  });
  const value: unknown = document.toJS({ maxAliasCount: MOST_ALIASES });
  return isObject(value) ? withoutExtensions(value) : {};
}

/** Compose reads 0440 as octal, and 1_000 as a number. An integer that JavaScript would round is given as text. */
function integerOf(source: string): number | string | undefined {
  const [, sign, digits] = /^([-+]?)(\d[\d_]*|0b[01_]+|0o[0-7_]+|0x[\da-f_]+)$/i.exec(source) ?? [];
  const plain = digits?.replaceAll("_", "").replace(/^0(?=[0-7]+$)/, "0o");
  if (plain === undefined || /^0[box]$/i.test(plain)) return undefined;
  const value = sign === "-" ? -BigInt(plain) : BigInt(plain);
  if (value >= 2n ** 64n || value < -(2n ** 63n)) return floatOf(source) ?? source;
  return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
}

/** A float that Go prints in another way than JavaScript is given as Go's text, such as 1e+06. */
function floatOf(source: string): number | string | undefined {
  if (!/^[-+]?(\.\d[\d_]*|\d[\d_]*(\.[\d_]*)?)(e[-+]?\d+)?$/i.test(source)) return undefined;
  const value = Number(source.replaceAll("_", ""));
  if (!Number.isFinite(value)) return source;
  if (value === 0) return Object.is(value, -0) ? "-0" : 0;
  const isPlain = Math.abs(value) >= 1e-4 && Math.abs(value) < 1e6;
  return isPlain ? value : value.toExponential().replace(/(?<=e[-+])\d$/, "0$&");
}

const TIME = /^(\d{4})-(\d\d?)-(\d\d?)(?:([Tt]| +)(\d\d?):(\d\d?):(\d\d?)(\.\d+)?(Z|[-+]\d\d:\d\d)?)?$/;

/** Compose reads a date as a time, and prints it as Go does. A time has a zone if and only if it follows a T. */
function timeOf(source: string): string | undefined {
  const [, year, month, day, mark = "", hour, minute, second, fraction = "", zone] = TIME.exec(source) ?? [];
  if (year === undefined || /t/i.test(mark) !== (zone !== undefined)) return undefined;
  const padded = (...parts: (string | undefined)[]): string[] =>
    parts.map((part = "") => part.padStart(2, "0"));
  const [date, time] = [padded(year, month, day).join("-"), padded(hour, minute, second).join(":")];
  if (new Date(`${date}T${time}Z`).toJSON() !== `${date}T${time}.000Z`) return undefined;
  const offset = zone?.replace(":", "") ?? "Z";
  const place = /[1-9]/.test(offset) ? `${offset} ${offset}` : "+0000 UTC";
  return `${date} ${time}${fraction.slice(0, 10).replace(/\.?0*$/, "")} ${place}`;
}
