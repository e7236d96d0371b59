import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readEnvFile } from "./env-file.ts";
import { folderWith } from "./start/testing/folder.ts";

const file = join(folderWith({}), ".env");

function read(content: string | Buffer) {
  writeFileSync(file, content);
  return readEnvFile(file);
}

it.each([
  ["export B = a b  # c", "a b"],
  ["B: a#b", "a#b"],
  ["B= # c", ""],
  [`B=$A-\${A}-\\$A-$UNSET-pa$$word`, "1-1-$A--pa$$word"],
  ["B='$A # \\n' # c", "$A # \\n"],
  ['B="$A\\n\\"\\$A\nb"', '1\n"$A\nb'],
])("reads %j", (line, B) => expect(read(`# A comment\nA=1\n\n${line}\n`)).toEqual({ A: "1", B }));

it.each(["utf8", "utf16le"] as const)("reads a file from Windows in %s", (encoding) =>
  expect(read(Buffer.from("\uFEFFA=é\r\nB='2'\r\n", encoding))).toEqual({ A: "é", B: "2" }),
);

it.each(["secret word", 'B="secret'])("names the line %j without showing it", (line) =>
  expect(() => read(`A=1\n${line}`)).toThrow(/\.env:2: (?!.*secret)/),
);

it("refuses a missing file, and an unknown encoding", () => {
  expect(() => readEnvFile(`${file}.absent`)).toThrow(/ENOENT/);
  expect(() => read(Buffer.from("A=é", "latin1"))).toThrow(/not UTF-8/);
});
