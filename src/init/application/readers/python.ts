/** Reads a project in Python with Flask, Django or FastAPI. */
import { posix } from "node:path";
import { allIn, type Note, type Server, type Setting, type Toolchain } from "../server.ts";
import { type Code, type Field, joined, literal, type Word } from "../source.ts";
import { codeIn, type Tree } from "../tree.ts";
import { type App, appIn } from "./python-apps.ts";

const PREAMBLE = [
  'import { existsSync } from "node:fs";',
  "",
  "// A program of the virtual environment, or else one on the PATH.",
  'const bin = (name) => [".venv/bin/", "venv/bin/"].map((folder) => folder + name).find(existsSync) ?? name;',
];
const bin = (name: string): Code => ({ code: `bin(${literal(name)})`, text: name });
const LISTEN: Code = { code: "listen" };

const MANIFEST =
  /^(requirements[\w-]*\.txt|requirements\/[\w-]+\.txt|pyproject\.toml|Pipfile|setup\.(py|cfg))$/;
const NOT_SERVER =
  /(^|\/)(migrations|alembic|docs|scripts)\/|(^|\/)(test_\w*|\w*_test|tests|conftest|setup)\.py$/;
/** The files that say how it is started in production. */
const STARTERS = /(^|\/)(Procfile|Dockerfile[\w.-]*|(docker-)?compose\.ya?ml|[\w-]+\.sh)$/;

/** A read by os.environ, os.getenv, django-environ or decouple, with its default. */
const READ =
  /(?<!request\.)\b(?:environ\[|(?:environ\.get|getenv|env(?:\.\w+)?|config)\()\s*["']([A-Z][A-Z\d_]+)["'](?:(?:\s*,\s*(?:default=)?|\) or )["']([^"'\n]*))?(.?)/g;
const ASKED = /["']([A-Z][A-Z\d_]+)["'] in (?:os\.)?environ/g;
/** A class of Pydantic's settings, with its body. */
const SETTINGS_CLASS = /^class \w+\([\w., ]*Settings\):\n((?:(?:[ \t].*)?\n)*)/gm;

export function readPython(tree: Tree): Server | string | undefined {
  const { files, text } = tree;
  const manifests = files.filter((file) => MANIFEST.test(file));
  if (manifests.length === 0 && !files.some((file) => /^[^/]+\.py$/.test(file))) return undefined;
  // A folder with a manifest of its own is a project of its own.
  const nested = files
    .filter((file) => file.endsWith("/pyproject.toml"))
    .map((file) => `${posix.dirname(file)}/`);
  const sources = files.filter(
    (file) =>
      file.endsWith(".py") && !NOT_SERVER.test(file) && !nested.some((folder) => file.startsWith(folder)),
  );
  const code = codeIn(tree, sources).replace(/^[ \t]*#.*/gm, "");
  const starts = files
    .filter((file) => STARTERS.test(file))
    .sort((one, other) => Number(other === "Procfile") - Number(one === "Procfile"))
    .map((file) =>
      text(file)
        .replace(/^[ \t]*#.*/gm, "")
        .replace(/\\\n/g, " "),
    )
    .join("\n");
  const notes: Note[] = [];
  const app = appIn(tree, sources, starts, notes);
  if (app === undefined)
    return manifests.length > 0 ? "its Python has no application of Flask, Django or FastAPI" : undefined;
  const listed = allIn(
    codeIn(tree, manifests),
    /(?:^[ \t]*|["'])([A-Za-z][\w.-]*)(?=[ \t]*(?:[[=<>~!;"'#]|$))/gm,
  );
  const imported = allIn(code, /^[ \t]*(?:from|import) (\w+)|["'](django\.db\.backends\.\w+)/gm);
  const packages = [
    ...new Set([...listed, ...imported].map((name) => name.toLowerCase().replaceAll("_", "-"))),
  ];
  const workers = allIn(text("Procfile"), /^(?!web|release)(\w+):/gm);
  if (workers.length > 0)
    notes.push(["to do", `add the other programs of the Procfile if you need them: ${workers.join(", ")}`]);
  const server = serverOf(app, packages, starts, notes);
  const env: Field[] = [
    ["PYTHONUNBUFFERED", '"1"'],
    ["PYTHONPATH", literal(app.path)],
  ];
  if (app.framework === "flask") env.push(["FLASK_APP", literal(app.target)]);
  return {
    language: "Python",
    name: /^name *= *["']([\w.-]+)/m.exec(text("pyproject.toml"))?.[1] ?? app.name,
    packages,
    sources,
    command: [bin(server.program), ...server.words],
    binding: server.binding,
    ports: { usual: 8000 },
    variables: variablesIn(code),
    settingsFiles: allIn(code, /["']([\w./-]*(?:conf|settings)[\w./-]*\.(?:ya?ml|toml|ini|json))["']/g),
    migration: migrationOf(app, packages, files, code),
    document: app.document,
    extras(db) {
      const own = app.extras?.(db);
      return { ...own, env: [...env, ...(own?.env ?? [])] };
    },
    defaults: [
      ["place", literal("simulated")],
      ["rate", "10"],
    ],
    preamble: PREAMBLE,
    toolchain: pythonToolchain(
      tree,
      /corn$/.test(server.program) && !listed.includes(server.program) ? server.program : undefined,
    ),
    notes,
  };
}

interface Serving {
  readonly program: string;
  readonly words: readonly string[];
  binding(port: number): readonly Word[];
}

/** The server that the project declares, with its numbers of workers and its timeouts, or else the framework's own. */
function serverOf(app: App, packages: readonly string[], starts: string, notes: Note[]): Serving {
  const { framework, target } = app;
  const hostAndPort = (port: number): Word[] => [joined("--host=", LISTEN), `--port=${port}`];
  const settingsOf = (name: string, flags: RegExp): string[] => {
    const line =
      new RegExp(`(?<!install.*)\\b${name}["', ].*`).exec(starts)?.[0].replace(/["',\]]/g, " ") ?? "";
    return [...line.matchAll(flags)].flatMap(([, flag = "", value = ""]) => [flag, value]);
  };
  if (framework === "fastapi") {
    const workers = settingsOf("uvicorn", /(--workers)[= ]+(\d+)/g);
    const words = [...workers, ...(target.endsWith("()") ? ["--factory"] : []), target.replace("()", "")];
    return { program: "uvicorn", words, binding: hostAndPort };
  }
  if (packages.includes("gunicorn") || /\bgunicorn\b/.test(starts)) {
    const flags =
      /(?<= )(-[wt]|--workers|--threads|--timeout|(?:-k|--worker-class)(?=[= ]+g))[= ]+(\d+|g\w+)/g;
    const binding = (port: number): Word[] => [joined("--bind=", LISTEN, `:${port}`)];
    return { program: "gunicorn", words: [...settingsOf("gunicorn", flags), target], binding };
  }
  notes.push([
    "unsure",
    `no gunicorn was found, so the development server of ${framework} runs the application`,
  ]);
  return framework === "flask"
    ? { program: "flask", words: ["run", "--no-reload"], binding: hostAndPort }
    : {
        program: "django-admin",
        words: ["runserver", "--noreload"],
        binding: (port) => [joined(LISTEN, `:${port}`)],
      };
}

function variablesIn(code: string): Setting[] {
  const called = [...code.matchAll(READ)].map(([call, name = "", fallback, next]) => ({
    name,
    fallback,
    isRequired: !/^(environ\.get|getenv)/.test(call) && fallback === undefined && /^[\])]$/.test(next ?? ""),
  }));
  const fields = allIn(code, SETTINGS_CLASS).flatMap((body) => {
    const prefix = /env_prefix *= *["'](\w+)/.exec(body)?.[1] ?? "";
    return [...body.matchAll(/^(?: {4}|\t)(\w+): *([^=\n]+?)(?: *= *(.*))?$/gm)].map(
      ([, name, type = "", value]) => ({
        name: `${prefix}${name}`.toUpperCase(),
        fallback: /^["']([^"']*)/.exec(value ?? "")?.[1],
        isRequired: value === undefined && !/Optional|None|\[$/.test(type),
      }),
    );
  });
  return [...allIn(code, ASKED).map((name) => ({ name })), ...called, ...fields];
}

function migrationOf(
  { framework }: App,
  packages: readonly string[],
  files: readonly string[],
  code: string,
): Server["migration"] {
  if (framework === "django") return [bin("django-admin"), "migrate"];
  if (packages.includes("flask-migrate") && files.includes("migrations/env.py"))
    return [bin("flask"), "db", "upgrade"];
  if (files.includes("alembic.ini")) return [bin("alembic"), "upgrade", "head"];
  return /\bcreate_all\b|generate_schemas|create table/i.test(code) ? "itself" : undefined;
}

/** Every tool is told to install into .venv. `lacking` is a package that the manifests do not name. */
export function pythonToolchain({ files }: Tree, lacking?: string): Toolchain {
  const manifests = files.filter((file) => MANIFEST.test(file));
  const requirements =
    manifests.find((file) => /^requirements(\.txt|[/-]prod)/.test(file)) ??
    manifests.find((file) => file.endsWith(".txt"));
  const wanted = [
    ...(requirements ? ["-r", requirements] : manifests.length > 0 ? ["."] : []),
    lacking ?? [],
  ].flat();
  const byPip =
    wanted.length > 0 ? `python3 -m venv .venv && .venv/bin/pip install ${wanted.join(" ")}` : undefined;
  const [, byTool] =
    [
      ["uv.lock", "pipx run uv sync"],
      ["poetry.lock", "POETRY_VIRTUALENVS_IN_PROJECT=true pipx run poetry install --no-root"],
      ["Pipfile", "PIPENV_VENV_IN_PROJECT=1 pipx run pipenv install"],
    ].find(([file = ""]) => files.includes(file)) ?? [];
  const version = files.includes(".python-version")
    ? "python-version-file: .python-version"
    : 'python-version: "3.12"';
  return {
    build: byTool ?? byPip,
    outputs: [".venv/"],
    action: ["actions/setup-python@v6", `{ ${version} }`],
  };
}
