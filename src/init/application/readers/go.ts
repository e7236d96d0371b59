/** Reads a project in Go: its module, the main package that serves HTTP, and the settings of that package. */
import { posix } from "node:path";
import { quote } from "shlex";
import { allIn, type Note, type Server, type Setting, settingName } from "../server.ts";
import { literal } from "../source.ts";
import { codeIn, type Tree } from "../tree.ts";

/** What the build writes. The name is no folder's, and no file of the project's own build. */
const BINARY = "faultline-app";

const IMPORTS = /^import\s*(\([^)]*\)|.*)/gm;
const FRAMEWORK =
  /gin-gonic\/gin$|labstack\/echo|gofiber\/fiber|go-zero\/rest$|kratos\/v\d\/transport\/http|\/net\/ghttp$|beego|cloudwego\/hertz|kataras\/iris|go-micro.*\/web$/;
const SERVES = /\bListenAndServe(TLS)?\(|\bhttp\.Serve\(|\bhttp\.Server\{/;
/** How a framework's server is started. */
const RUNS = /(?<!\bnet)\.(Run\w*|Start\w*|Listen|Spin)\(/;
const LISTENS =
  /(?:(?:ListenAndServe|\.Run|\.Start|\.Listen|\.Address)\((?:"tcp", *)?|\bAddr: *)"([\w.]*):(\d+)"/;
/** A host that gets its port elsewhere, and is neither the default of a setting nor a database's. */
const LOCALHOST = /^(?!.*(env|flag|default|db|sql|redis|etcd)).*"(localhost|127\.0\.0\.1)(:(%[dsv])?)?"/im;
const MAKES_TABLES =
  /\.AutoMigrate\(|\bmigrate\.New\w*\(|\bgoose\.Up|\.Schema\.Create\(|\.Sync2\(|"?create table/i;

/** A function that passes its first parameter to the environment, whatever its name. */
const READER = /^func (\w+)(?:\[.*?\])?\((\w+)(?:(?!\n\}|\nfunc )[\s\S])*?\bos\.(?:Getenv|LookupEnv)\(\2\)/gm;
/** A call that may read a variable, with the default if it takes one. */
const READ = /\b((?:viper\.)?\w+)\(\s*"([A-Z][A-Z\d_]+)"(?:\s*,\s*"([^"\n]*)")?/g;
/** The field of a struct of settings. */
const TAGGED = /`([^`\n]*\b(?:env|envconfig|mapstructure):"([A-Z][A-Z\d_]*)[^`\n]*)`/g;
/** A flag of the packages flag and pflag, with its type and default. */
const FLAG =
  /(?:\b(?:p?flag|fs|\w*[fF]lag(?:s|Set))|Flags\(\))\.(String(?:Slice|Array)?|U?[iI]nt\d*)(?:Var)?(P)?\(\s*(?:&?[\w.]+,\s*)?"([\w.-]+)",\s*([^\n]*)/g;
/** A flag of urfave/cli. */
const DECLARED_FLAG =
  /\b(String(?:Slice)?|U?[iI]nt\d*)Flag\{\s*Name: *"([\w.-]+)[^"]*"((?:[^{}]|\{[^{}]*\})*)/g;
const SETTINGS_FILE = /"([\w./-]*\.(?:ya?ml|toml|ini|json|conf|env))"|SetConfigName\("([\w.-]+)"\)/g;

interface Program {
  readonly folder: string;
  readonly sources: readonly string[];
  readonly packages: readonly string[];
  readonly code: string;
}

export function readGo(tree: Tree): Server | string | undefined {
  const module = /^module\s+"?([^\s"]+)/m.exec(tree.text("go.mod"))?.[1];
  if (module === undefined) return undefined;
  const programs = programsIn(tree, module);
  const servers = programs
    .filter(
      ({ packages, code }) =>
        SERVES.test(code) || (RUNS.test(code) && packages.some((name) => FRAMEWORK.test(name))),
    )
    .sort((one, other) => rankOf(other) - rankOf(one));
  const [program] = servers;
  if (program === undefined)
    return programs.length === 0
      ? "its Go module has no main package"
      : `none of its main packages (${programs.map(pathOf).join(", ")}) serves HTTP`;
  const { sources, packages, code } = program;
  const notes: Note[] = [];
  const others = programs.filter((each) => each !== program);
  if (servers.length > 1)
    notes.push(["unsure", `${servers.map(pathOf).join(", ")} all serve HTTP; ${pathOf(program)} was taken`]);
  if (others.length > 0)
    notes.push(["to do", `add the other programs if you need them: ${others.map(pathOf).join(", ")}`]);
  const verb = /\b(?:Use|Name): *"(serve|server|start|run|api)\b/.exec(code)?.[1];
  const hasVerb = verb !== undefined && /\.AddCommand\(|\bCommands: /.test(code);
  if (hasVerb) notes.push(["unsure", `the program has subcommands; ${verb} was taken to start the server`]);
  const [, host = "", written] = LISTENS.exec(code) ?? [];
  return {
    language: "Go",
    name: module.replace(/\/v\d+$/, ""),
    packages,
    sources,
    command: [`./${BINARY}`, ...(hasVerb ? [verb] : [])],
    ports: { written, usual: 8080 },
    listensOnLocalhost: ["localhost", "127.0.0.1"].includes(host) || LOCALHOST.test(code),
    // Gin reads PORT if it is given no address.
    variables: [
      ...variablesIn(code),
      ...(/\.Run\(\)/.test(code) && isGin(program) ? [{ name: "PORT" }] : []),
    ],
    flags: flagsIn(code),
    settingsFiles: allIn(code, SETTINGS_FILE),
    migration: MAKES_TABLES.test(code) ? "itself" : undefined,
    document: documentOf(program),
    // lib/pq insists on TLS.
    extras: (db) => ({ env: db === "postgres" ? [["PGSSLMODE", '"disable"']] : [] }),
    defaults: [
      ["place", literal("simulated")],
      ["rate", "10"],
    ],
    toolchain: {
      build: `go build -o ${BINARY} ${quote(pathOf(program))}`,
      outputs: [`/${BINARY}`],
      action: ["actions/setup-go@v6", "{ go-version-file: go.mod }"],
    },
    notes,
  };
}

const pathOf = ({ folder }: Program): string => (folder === "." ? "." : `./${folder}`);
const isGin = ({ packages }: Program): boolean => packages.includes("github.com/gin-gonic/gin");

/** Whether its folder has the usual name of a server. */
function rankOf({ folder }: Program): number {
  return Number(/^\.$|(server|api|app|web|gateway|service)(\/cmd)?$/.test(folder));
}

/** Each main package, with the packages of the module that it imports, directly or not. */
function programsIn(tree: Tree, module: string): Program[] {
  const nested = tree.files
    .filter((file) => file.endsWith("/go.mod"))
    .map((file) => `${posix.dirname(file)}/`);
  const folders = new Map<string, { files: string[]; imports: string[]; isMain: boolean }>();
  for (const file of tree.files) {
    if (!/(?<!_test)\.go$/.test(file) || nested.some((folder) => file.startsWith(folder))) continue;
    const text = tree.text(file);
    if (/^\/\/ ?(go:|\+)build (ignore|tools)\b/m.test(text)) continue;
    const folder = folders.get(posix.dirname(file)) ?? { files: [], imports: [], isMain: false };
    folder.files.push(file);
    folder.imports.push(...allIn(text, IMPORTS).flatMap((list) => allIn(list, /^[^"/\n]*"([^"\n]+)"/gm)));
    folder.isMain ||= /^package main\b/m.test(text) && /^func main\(/m.test(text);
    folders.set(posix.dirname(file), folder);
  }
  const mains = [...folders].filter(([, { isMain }]) => isMain);
  return mains.map(([folder]) => {
    const [reached, packages] = [new Set([folder]), new Set<string>()];
    for (const each of reached)
      for (const path of folders.get(each)?.imports ?? [])
        if (`${path}/`.startsWith(`${module}/`)) reached.add(path.slice(module.length + 1) || ".");
        else packages.add(path);
    const sources = [...reached].flatMap((each) => folders.get(each)?.files ?? []);
    const code = codeIn(tree, sources).replace(/^[ \t]*\/\/.*/gm, "");
    return { folder, sources, packages: [...packages], code };
  });
}

function variablesIn(code: string): Setting[] {
  const readers = [...code.matchAll(READER)].map(([, name]) => name);
  const called = [...code.matchAll(READ)]
    .filter(([, call = ""]) => readers.includes(call) || /(?<!^Set|^Unset)[eE]nv|^viper\.Get/.test(call))
    .map(([, call = "", name = "", fallback]) => ({
      name,
      fallback,
      isRequired: /^(must|require)/i.test(call),
    }));
  const tagged = [...code.matchAll(TAGGED)].map(([, tags = "", name = ""]) => ({
    name,
    fallback: /[dD]efault:"([^"]*)"/.exec(tags)?.[1],
    isRequired: /,required\b|required:"true"/.test(tags) && !/[dD]efault:"/.test(tags),
  }));
  return [...called, ...tagged];
}

function flagsIn(code: string): (Setting & { readonly flag: string })[] {
  const setting = (type: string, flag: string, fallback: string | undefined) => ({
    name: settingName(flag),
    flag,
    fallback,
    isList: /Slice|Array/.test(type),
  });
  const called = [...code.matchAll(FLAG)].map(([, type = "", short, flag = "", rest = ""]) => {
    const value = short === undefined ? rest : rest.replace(/^"\w?",\s*/, "");
    return setting(type, flag, constantIn(value, code));
  });
  const declared = [...code.matchAll(DECLARED_FLAG)].map(([, type = "", flag = "", fields = ""]) =>
    setting(type, flag, constantIn(/\bValue: *(.*)/.exec(fields)?.[1] ?? "", code)),
  );
  return [...new Map([...called, ...declared].map((each) => [each.flag, each])).values()];
}

/** The value at the start of `text`: a literal, the first of a list, the default of a call, or a constant's. */
function constantIn(text: string, code: string): string | undefined {
  const [name] = /^[A-Za-z]\w*(?=\s*(,|$))/.exec(text) ?? [];
  const value = name === undefined ? text : (new RegExp(`\\b${name} *= *(.*)`).exec(code)?.[1] ?? "");
  return allIn(value, /^(?:\[\]string\{|[\w.]+\("\w+", *)?"([^"]*)"|^(\d+)/g)[0] || undefined;
}

function documentOf({ packages, code }: Program): string | undefined {
  if (packages.some((name) => name.includes("danielgtaylor/huma"))) return "/openapi.json";
  const folder = /"(\/[\w/-]*)\/\*\w*", *\w+\.(?:WrapHandler|Handler\w*)/.exec(code)?.[1];
  return folder && packages.some((name) => name.includes("swaggo/")) ? `${folder}/doc.json` : undefined;
}
