/** Finds the application of Flask, Django or FastAPI among a project's Python files. */
import { posix } from "node:path";
import { allIn, type Extras, type Note } from "../server.ts";
import { joined, literal } from "../source.ts";
import { codeIn, type Tree } from "../tree.ts";

export interface App {
  readonly framework: "flask" | "django" | "fastapi";
  readonly name: string;
  /** The folder that its modules are imported from. */
  readonly path: string;
  /** As a server names it: `module:app`, or `module:create_app()` for a factory. */
  readonly target: string;
  readonly document: string | undefined;
  extras?(db: string | undefined): Extras;
}

const OBJECT =
  /^(\w+)(?:: *\w+)? *= *(?:\w+\.)?(?:Flask|FastAPI|APIFlask|(?:create|make|get|build)_app\w*)\(/m;
const FACTORY = /^def ((?:create|make|get|build)_app\w*)\(/m;
/** The module of the settings that Django gets in a test. */
const SETTINGS = "faultline_settings";

/** `starts` is the text of the files that start it in production. */
export function appIn(
  tree: Tree,
  sources: readonly string[],
  starts: string,
  notes: Note[],
): App | undefined {
  const code = codeIn(tree, sources);
  const django = djangoIn(tree, sources, code);
  if (django !== undefined) return django;
  const framework = /\bFastAPI\(/.test(code) ? "fastapi" : /Flask\(/.test(code) ? "flask" : undefined;
  const by = (pattern: RegExp, call: string) =>
    sources.flatMap((file) => {
      const name = pattern.exec(tree.text(file))?.[1];
      const { path, module } = moduleOf(file, tree);
      return name === undefined ? [] : { path, module, target: `${module}:${name}${call}` };
    });
  const objects = by(OBJECT, "");
  const found = objects.length > 0 ? objects : by(FACTORY, "()");
  const declared = found.find(({ target }) => starts.includes(target));
  const app = declared ?? found.find(({ module }) => /\b(wsgi|asgi|main|app)$/.test(module)) ?? found[0];
  if (framework === undefined || app === undefined) return undefined;
  if (declared === undefined && found.length > 1)
    notes.push([
      "unsure",
      `${found.map(({ target }) => target).join(", ")} are all applications; ${app.target} was taken`,
    ]);
  return {
    framework,
    name: app.module.replace(/\..*/, ""),
    path: app.path,
    target: app.target,
    document: framework === "fastapi" ? documentOfFastApi(code) : documentOfFlask(code),
  };
}

/** A file is imported from the root, or from src/ unless that is a package or the code imports it as one. */
function moduleOf(file: string, { files, text }: Tree): { readonly path: string; readonly module: string } {
  const isAbove =
    file.startsWith("src/") &&
    !files.includes("src/__init__.py") &&
    !/^(from|import) src\b/m.test(text(file));
  const module = file
    .slice(isAbove ? "src/".length : 0)
    .replace(/(\/__init__)?\.py$/, "")
    .replaceAll("/", ".");
  return { path: isAbove ? "src" : ".", module };
}

/** Undefined if the document is switched off, or its route is computed from more than constants. */
function documentOfFastApi(code: string): string | undefined {
  const given = /\bFastAPI\([^@]{0,600}?\bopenapi_url=([^,\n)]+)/.exec(code)?.[1] ?? '"/openapi.json"';
  const constant = (name: string): string =>
    new RegExp(`\\b${name}(?:: *[\\w |]+)? = *["']([^"']*)`).exec(code)?.[1] ?? "?";
  const route = /["']/.test(given)
    ? given.replace(/^f?["']|["']$/g, "").replace(/\{(?:\w+\.)*(\w+)\}/g, (_, name: string) => constant(name))
    : constant(/\w*$/.exec(given)?.[0] || "None");
  return /^\/[\w/.-]+$/.test(route) ? route : undefined;
}

function documentOfFlask(code: string): string | undefined {
  if (/^from flasgger /m.test(code)) return "/apispec_1.json";
  if (/\bAPIFlask\(/.test(code)) return "/openapi.json";
  return /^from flask_restx /m.test(code) && !/\bApi\(\s*(?:bp|\w*blueprint)/.test(code)
    ? "/swagger.json"
    : undefined;
}

function djangoIn({ files, text }: Tree, sources: readonly string[], code: string): App | undefined {
  const manage = sources.find((file) => posix.basename(file) === "manage.py");
  const settings = /DJANGO_SETTINGS_MODULE["'],\s*["']([\w.]+)/.exec(text(manage ?? ""))?.[1];
  if (manage === undefined || settings === undefined) return undefined;
  const path = posix.dirname(manage);
  const fileOf = (module: string): string => posix.join(path, `${module.replaceAll(".", "/")}.py`);
  const name = settings.replace(/\..*/, "");
  const declared = /^WSGI_APPLICATION *= *["']([\w.]+)\.(\w+)["']/m.exec(code);
  const [, module = `${name}.wsgi`, object = "application"] = declared ?? [];
  const [schema] = allIn(code, /path\(\s*["']([\w/.-]*)["'],\s*Spectacular(?:JSON)?APIView/g);
  return {
    framework: "django",
    name,
    path,
    target: files.includes(fileOf(module))
      ? `${module}:${object}`
      : "django.core.wsgi:get_wsgi_application()",
    document: schema === undefined ? undefined : `/${schema}`,
    extras: (db) => djangoExtras(settings, path, db, /django\.[\w.]*backends\.(postg|mysql)/.test(code)),
  };
}

/** Django's settings are code, so a module of further ones overrides those that tie it to its usual hosts. */
function djangoExtras(settings: string, path: string, db: string | undefined, isDeclared: boolean): Extras {
  const database = [
    "from urllib.parse import urlsplit as _split\n",
    '_db = _split("',
    { code: "services.db.url" },
    '")\n',
    'if "sqlite" not in DATABASES["default"]["ENGINE"]:\n',
    '    DATABASES["default"].update(HOST=_db.hostname, PORT=_db.port, USER=_db.username, PASSWORD="", NAME=_db.path[1:])\n',
    '    DATABASES["default"].get("OPTIONS", {}).pop("sslmode", None)\n',
  ];
  const module = joined(
    `from ${settings} import *\nALLOWED_HOSTS = ["*"]\nSECURE_SSL_REDIRECT = False\n`,
    ...(db === undefined ? [] : database),
  );
  return {
    env: [["DJANGO_SETTINGS_MODULE", literal(SETTINGS)]],
    files: [[posix.join(path, `${SETTINGS}.py`), module.code]],
    reachesDb: isDeclared,
  };
}
