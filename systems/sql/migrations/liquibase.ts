/** What `liquibase update` does with a changelog in formatted SQL. Without a filter, it runs all contexts and labels. */
import type { Dialect } from "./dialect.ts";
import { needsTool } from "./files.ts";
import { blank, inTransaction, literal } from "./script.ts";

export const LIQUIBASE = /^\s*--\s*liquibase formatted sql/i;

/** Throws UsageError. */
export function changesetsOf(file: string, text: string, dialect: Dialect): string {
  const [unsupported] =
    /^--\s*(?:include(?:All)? \w+:|ignoreLines:\d|precondition-(?!sql-check)).*/im.exec(text) ??
    (dialect.isPsql ? null : /precondition-sql-check|failOnError:false/i.exec(text)) ??
    [];
  if (unsupported !== undefined) throw needsTool(`${file} has ${unsupported}`);
  const properties = text.match(/^--\s*property .*/gim)?.filter((line) => isFor(dialect, line)) ?? [];
  const [header = "", ...changesets] = text
    .replace(/^--\s*ignoreLines:start[\s\S]*?^--\s*ignoreLines:end/gim, blank)
    .replace(/\$\{([\w.-]+)\}/g, (reference, name: string) => {
      const line = properties.find((each) => attribute(each, "name") === name);
      return process.env[name] ?? attribute(line ?? "", "value") ?? reference;
    })
    .split(/^(?=[ \t]*--\s*changeset\s)/im);
  return blank(header) + changesets.map((each) => changeset(each, dialect)).join("");
}

function changeset(text: string, dialect: Dialect): string {
  const [line = ""] = text.split("\n", 1);
  const needsContext = /^@/.test(attribute(line, "context(?:Filter)?") ?? "");
  if (!isFor(dialect, line) || needsContext || attribute(line, "ignore") === "true") return blank(text);
  const delimiter = (attribute(line, "endDelimiter") || ";").replaceAll("\\n", "");
  const end = new RegExp(`(?<!\\*)(?!\\B\\w)${RegExp.escape(delimiter)}[ \\t]*$`, "gim");
  // MariaDB's server tells the semicolons within a procedure from the one at its end.
  if (!dialect.isPsql)
    return `${delimiter === ";" ? text : text.replace(end, () => dialect.statementEnd)}\n${dialect.statementEnd}\n`;
  let sql = text.replace(end, ";").replace(/\n$/, "");
  sql = attribute(line, "runInTransaction") === "false" ? `${sql}\n;` : inTransaction(sql);
  if (attribute(line, "failOnError") === "false")
    sql = `\\set ON_ERROR_STOP 0\n${sql}\\set ON_ERROR_STOP 1\n`;
  const onFail =
    attribute(/^--\s*preconditions .*/im.exec(text)?.[0] ?? "", "onFail")?.toUpperCase() ?? "HALT";
  const checks = [
    ...text.matchAll(/^--\s*precondition-sql-check\s+expectedResult:(["']?)(.*?)\1 (.*?);?\s*$/gim),
  ];
  if (checks.length === 0 || onFail === "WARN") return sql;
  const holds = checks.map(([, , expected = "", query]) => `(${query}) = ${literal(expected)}`).join(" and ");
  const halt = `do ${literal(`begin raise 'a precondition fails: %', ${literal(line)}; end`)};`;
  return `select (${holds}) is true as holds \\gset\n\\if :holds\n${sql}\n\\else\n${onFail === "HALT" ? halt : ""}\\endif\n`;
}

function isFor({ dbms }: Dialect, line: string): boolean {
  const names = attribute(line, "dbms")?.toLowerCase().split(/,\s*/) ?? [];
  if (names.includes(`!${dbms}`)) return false;
  return names.includes(dbms) || names.includes("all") || names.every((name) => name.startsWith("!"));
}

function attribute(line: string, name: string): string | undefined {
  const [, quoted, bare] = new RegExp(`\\s${name}:(?:"([^"]*)"|((?:, |\\S)*))`, "i").exec(line) ?? [];
  return quoted ?? bare;
}
