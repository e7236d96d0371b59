/** Writes JavaScript. All text of a project's files passes through here, so that it stays text. */

export type Field = readonly [name: string, expression: string];

/** An expression among texts. */
export interface Code {
  readonly code: string;
  /** What it stands for in a note. */
  readonly text?: string;
}

export type Word = string | Code;

export function literal(value: Word | readonly Word[]): string {
  if (typeof value === "string") return JSON.stringify(value);
  return "code" in value ? value.code : `[${value.map(literal).join(", ")}]`;
}

/** The text of these parts in a row. Templates among them are flattened. */
export function joined(...parts: readonly Word[]): Code {
  const inner = (part: Word): string => {
    if (typeof part === "string") return part.replace(/[\\`]|\$(?=\{|$)/g, "\\$&").replaceAll("\r", "\\r");
    if (/^\d+$/.test(part.code)) return part.code;
    return /^`[^`]*`$/.test(part.code) ? part.code.slice(1, -1) : `\${${part.code}}`;
  };
  return { code: `\`${parts.map(inner).join("")}\`` };
}

export function fieldOf([name, expression]: Field): string {
  return `${/^[A-Za-z_]\w*$/.test(name) ? name : literal(name)}: ${expression}`;
}

export function objectOf(fields: readonly Field[]): string {
  return `{ ${fields.map(fieldOf).join(", ")} }`;
}
