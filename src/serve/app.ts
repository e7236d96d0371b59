/**
 * The pages of `faultline serve`. What they show comes from systems that misbehave and from untrusted directories, and
 * the browser that shows them is logged in elsewhere: values are escaped, files are served as text, a report runs in a
 * sandbox without an origin, and only requests that this site's own pages make can start anything.
 */

import { isIP } from "node:net";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { Readable } from "node:stream";
import { type Context, Hono } from "hono";
import { ZipFile } from "yazl";
import { slashed } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { capital, lasting } from "../../reports/html/format.ts";
import { html } from "../../reports/html/html.ts";
import { PAGE } from "../campaign/output/files.ts";
import { namesBelow } from "../store/campaign-files.ts";
import { keptReport } from "../store/night-reports.ts";
import { filesOf, irregularFile, readPart, type StoredFile, streamOf } from "../store/run-files.ts";
import { type ListedRun, RunList } from "../store/run-list.ts";
import { findingsPage, LISTS, listPage, nightPage, SUITE_LIST, suitePage } from "./campaigns.ts";
import { address, keys, notice, page, style } from "./layout.ts";
import type { Replay, Replays } from "./replays.ts";
import { runPage } from "./run-page.ts";
import { type Choices, FILTERS, runsPage } from "./runs-page.ts";
import { textPage } from "./text-page.ts";

export interface ServeOptions {
  readonly store: string;
  /** The host names, besides addresses and localhost, under which this server accepts requests. */
  readonly names: readonly string[];
  readonly replays: Replays;
  readonly choices: Choices;
  /** The line that repeats the run of a directory. Throws if its plan is invalid. */
  readonly repeat: (directory: string) => string;
  /** The page that compares the run of the second directory with that of the first. */
  readonly compare: (a: string, b: string) => Promise<string>;
}

const PAGE_POLICY =
  "default-src 'none'; style-src 'self'; script-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'";
/** A report has its own script, which may only draw: it has no origin, and can send no request. */
const REPORT_POLICY =
  "sandbox allow-scripts; default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'; base-uri 'none'";
const FILE_POLICY = "sandbox; default-src 'none'; frame-ancestors 'none'";

/** The size limit for a plan or a result. A longer one is truncated, and then fails to parse. */
const MOST_BYTES = 1 << 26;

export function serveApp({ store, names, replays, choices, repeat, compare }: ServeOptions): Hono {
  const runs = new RunList(store);
  const app = new Hono();

  app.use(async (c, next) => {
    // The owner of a host name could point it at this server (DNS rebinding). That is not possible with an address.
    if (!isOurs(c.req.header("host"), names))
      return c.text("This server is not known by that name; use its address, or localhost.\n", 421);
    c.header("Content-Security-Policy", PAGE_POLICY);
    c.header("X-Content-Type-Options", "nosniff");
    c.header("Cross-Origin-Resource-Policy", "same-origin");
    c.header("Cross-Origin-Opener-Policy", "same-origin");
    // With "no-referrer", browsers would hide the origin of our own forms.
    c.header("Referrer-Policy", "same-origin");
    c.header("Cache-Control", "no-cache");
    return next();
  });
  app.use(async (c, next) => {
    if (c.req.method === "GET" || c.req.method === "HEAD" || isFromOurPage(c)) return next();
    return c.text("Only this server's own pages may start or stop anything.\n", 403);
  });

  app.get("/style.css", (c) => c.body(style, 200, { "Content-Type": "text/css; charset=utf-8" }));
  app.get("/keys.js", (c) => c.body(keys, 200, { "Content-Type": "text/javascript; charset=utf-8" }));

  app.on("GET", ["/", "/runs/"], async (c) => {
    const filter = Object.fromEntries(FILTERS.map((name) => [name, c.req.query(name) ?? ""]));
    const number = Math.max(1, natural(c.req.query("page")) ?? 1);
    const list = await runsPage(runs, filter, number, choices);
    const isFront = c.req.path === "/" && Object.keys(c.req.query()).length === 0;
    const findings = isFront ? findingsPage(store) : undefined;
    return c.html(page({ title: findings ? "Findings" : "Runs", body: html`${findings}${list}` }));
  });

  app.get("/runs/:workload/:name/", async (c) => {
    const run = runs.find(c.req.param("workload"), c.req.param("name"));
    if (run === undefined) return missing(c, "run");
    const directory = resolve(store, run.workload, run.name);
    const body = runPage({
      run,
      plan: textOf(join(directory, "plan.json")) ?? "",
      result: textOf(join(directory, "result.json")),
      files: await filesOf(directory),
      repeat: unlessThrown(() => repeat(directory)),
      replays: replays.of(directory),
      original: runs.originalOf(run),
      others: othersThan(run, runs),
    });
    return c.html(page({ title: `${run.state}: ${run.workload}, seed ${run.seed}`, body }));
  });

  app.get("/runs/:workload/:name/report.html", async (c) => {
    const stream = streamed(await fileOf(c, "report.html"));
    if (stream === undefined) return missing(c, "report");
    c.header("Content-Security-Policy", REPORT_POLICY);
    c.header("Content-Type", "text/html; charset=utf-8");
    return c.body(webStream(stream));
  });

  app.get("/runs/:workload/:name/text/:path{.+}", async (c) => {
    const found = await fileOf(c, c.req.param("path"));
    if (found === undefined) return missing(c, "file");
    const body = textPage({
      file: found.place,
      name: found.path,
      back: `${address("runs", c.req.param("workload"), c.req.param("name"))}/`,
      at: Math.min(natural(c.req.query("at")) ?? 0, found.bytes),
      find: c.req.query("find") ?? "",
    });
    return body === undefined ? missing(c, "file") : c.html(page({ title: found.path, body }));
  });

  app.get("/runs/:workload/:name/files/:path{.+}", async (c) => {
    const stream = streamed(await fileOf(c, c.req.param("path")));
    if (stream === undefined) return missing(c, "file");
    c.header("Content-Security-Policy", FILE_POLICY);
    c.header("Content-Type", "application/octet-stream");
    c.header("Content-Disposition", "attachment");
    return c.body(webStream(stream));
  });

  app.get("/runs/:workload/:name/:archive{.+\\.zip}", async (c) => {
    const run = runs.find(c.req.param("workload"), c.req.param("name"));
    if (run === undefined) return missing(c, "run");
    const directory = resolve(store, run.workload, run.name);
    c.header("Content-Type", "application/zip");
    c.header("Content-Disposition", "attachment");
    return c.body(webStream(archive(directory, run.name, await filesOf(directory))));
  });

  app.post("/runs/:workload/:name/replay", (c) => {
    const run = runs.find(c.req.param("workload"), c.req.param("name"));
    if (run?.place !== "simulated") return missing(c, "simulated run");
    const directory = resolve(store, run.workload, run.name);
    const link = irregularFile(directory);
    if (link !== undefined) return notFollowed(c, link);
    const id = replays.start(directory);
    if (id !== undefined) return c.redirect(`/replays/${id}`, 303);
    const body = notice("Other replays are under way", "Wait until one of them is over, and try again.");
    return c.html(page({ title: "Busy", body }), 503);
  });

  app.post("/runs/:workload/:name/compare", async (c) => {
    const run = runs.find(c.req.param("workload"), c.req.param("name"));
    const { other } = await c.req.parseBody();
    const before = run && runs.find(run.workload, String(other));
    if (run === undefined || before === undefined) return missing(c, "run");
    const [a, b] = [resolve(store, before.workload, before.name), resolve(store, run.workload, run.name)];
    const link = irregularFile(a) ?? irregularFile(b);
    if (link !== undefined) return notFollowed(c, link);
    const text = await compare(a, b);
    c.header("Content-Security-Policy", REPORT_POLICY);
    return c.html(text);
  });

  app.get("/replays/:id", (c) => {
    const replay = replays.find(Number(c.req.param("id")));
    if (replay === undefined) return missing(c, "replay");
    const refresh = replay.state === "running" ? { refresh: 1 } : {};
    return c.html(page({ title: `Replay: ${replay.state}`, body: replayPage(replay, store), ...refresh }));
  });

  app.post("/replays/:id/stop", (c) => {
    const id = Number(c.req.param("id"));
    replays.stop(id);
    return c.redirect(`/replays/${id}`, 303);
  });

  for (const list of LISTS) {
    const [{ folder }] = list;
    app.get(`/${folder}/`, (c) => c.html(page({ title: capital(folder), body: listPage(store, list) })));
  }
  app.get("/tunings/:subject/:name/", (c) => storedPage(c, "tunings", "tuning"));
  app.get("/runs/tunings/:subject/:name/index.html", (c) => storedPage(c, "tunings", "tuning"));
  app.get("/runs/hunts/:subject/:name/index.html", (c) => storedPage(c, "hunts", "hunt"));
  app.get("/runs/explorations/:subject/:name/index.html", (c) =>
    storedPage(c, "explorations", "exploration"),
  );

  app.on("GET", ["/suites/:suite/", "/suites/:suite/:night/"], async (c) => {
    const { suite = "", night } = c.req.param();
    const body = night === undefined ? suitePage(store, suite) : await nightPage(store, suite, night);
    return body === undefined ? missing(c, "suite") : c.html(page({ title: `Suite ${suite}`, body }));
  });

  app.get("/findings/", (c) => {
    const body = findingsPage(store) ?? listPage(store, SUITE_LIST);
    return c.html(page({ title: "Findings", body }));
  });

  app.get("/suites/:suite/:night/runs/:workload/:name/report.html", (c) => {
    const { suite, night, workload, name } = c.req.param();
    const isListed = namesBelow(store, "suites", suite).includes(night);
    const file = isListed ? keptReport(join(store, "suites", suite, night), workload, name) : undefined;
    const text = file && textOf(file);
    if (text === undefined) return missing(c, "report");
    c.header("Content-Security-Policy", REPORT_POLICY);
    return c.html(text);
  });

  app.notFound((c) => missing(c, "page"));
  app.onError((error, c) => {
    if ("getResponse" in error) return (error.getResponse as () => Response)();
    const body = notice("This cannot be shown", `What is stored is not what was expected: ${error.message}`);
    return c.html(page({ title: "Error", body }), 500);
  });
  return app;

  /** The page that a campaign has written. */
  function storedPage(c: Context, folder: string, noun: string): Response | Promise<Response> {
    const { subject = "", name = "" } = c.req.param();
    const isListed = namesBelow(store, folder, subject).includes(name);
    const text = isListed ? textOf(join(store, folder, subject, name, PAGE)) : undefined;
    if (text === undefined) return missing(c, noun);
    c.header("Content-Security-Policy", REPORT_POLICY);
    return c.html(text);
  }

  /** A file that the run of a request has, and where it lies. */
  async function fileOf(c: Context, path: string): Promise<Found | undefined> {
    const run = runs.find(c.req.param("workload") ?? "", c.req.param("name") ?? "");
    if (run === undefined) return undefined;
    const directory = resolve(store, run.workload, run.name);
    // Only what is listed: no path leads out of the directory.
    const file = (await filesOf(directory)).find((each) => each.path === path);
    return file && { ...file, place: join(directory, path) };
  }
}

/** How many other runs are offered for a comparison. */
const OTHERS = 30;

/** The newest others of the same workload. */
function othersThan({ workload, name }: ListedRun, runs: RunList): readonly ListedRun[] {
  const others: ListedRun[] = [];
  for (const other of runs.newest(workload)) {
    if (other.name !== name && other.state !== "unfinished") others.push(other);
    if (others.length === OTHERS) break;
  }
  return others;
}

interface Found extends StoredFile {
  readonly place: string;
}

function streamed(file: Found | undefined): Readable | undefined {
  return file && streamOf(file.place, file.bytes);
}

function isOurs(host: string | undefined, names: readonly string[]): boolean {
  const name = /^(\[[^\]]*\]|[^:]*)(:\d+)?$/
    .exec(host ?? "")?.[1]
    ?.toLowerCase()
    .replace(/^\[|\]$/g, "");
  if (name === undefined) return false;
  return (
    isIP(name) !== 0 || [...names, "localhost", hostname()].some((known) => known.toLowerCase() === name)
  );
}

/** Whatever its content type. Behind a proxy the origin differs from ours, but the browser knows that it is the same. */
function isFromOurPage({ req }: Context): boolean {
  return req.header("sec-fetch-site") === "same-origin" || req.header("origin") === new URL(req.url).origin;
}

/** Replays and comparisons are made by commands that would follow a link. */
function notFollowed(c: Context, file: string): Response | Promise<Response> {
  const body = notice(
    `${file} is not a regular file`,
    "Links are not followed: put the file itself into the run.",
  );
  return c.html(page({ title: "Refused", body }), 403);
}

function missing(c: Context, what: string): Response | Promise<Response> {
  const body = notice(
    `There is no such ${what}`,
    html`It may have been removed. <a href="/runs/">All runs</a>`,
  );
  return c.html(page({ title: "Not found", body }), 404);
}

function replayPage({ id, run, state, elapsed, output }: Replay, store: string) {
  const here = address(
    "runs",
    ...slashed(run)
      .slice(resolve(store).length + 1)
      .split("/"),
  );
  const kind = state === "identical" ? "valid" : state === "different" ? "invalid" : "unknown";
  const words = {
    running: "The run is repeated from its plan, and will be compared event for event.",
    identical: "The second run was the first, event for event.",
    different: "The second run differs from the first.",
    failed: "The run could not be repeated.",
    stopped: "The replay was stopped.",
  };
  return html`<header class="${kind}"><span class="badge">${state.toUpperCase()}</span>
<h1>${words[state]}</h1><p>${lasting(elapsed * 1e6)}. <a href="${here}/">Back to the run</a></p>
${state === "running" ? html`<form class="actions" method="post" action="/replays/${id}/stop"><button>Stop</button></form>` : undefined}
</header>${output === "" ? undefined : html`<section><h2>What it says</h2><pre>${output}</pre></section>`}`;
}

/** All files of a run, in a folder of its name, packed while they are sent. */
function archive(directory: string, folder: string, files: readonly StoredFile[]): Readable {
  const zip = new ZipFile();
  let current: Readable | undefined;
  for (const { path, bytes, modified } of files)
    zip.addReadStreamLazy(`${folder}/${path}`, { mtime: modified }, (take) => {
      current = streamOf(join(directory, path), bytes);
      take(current === undefined ? new Error(`${path} is gone`) : null, current as Readable);
    });
  zip.end();
  const output = Readable.from(zip.outputStream);
  zip.on("error", (error) => output.destroy(error as Error));
  // If the client disconnects, the current file is not read to its end.
  output.once("close", () => current?.destroy());
  return output;
}

function webStream(stream: Readable): ReadableStream {
  return Readable.toWeb(stream) as ReadableStream;
}

function textOf(file: string): string | undefined {
  return readPart(file, 0, MOST_BYTES)?.toString("utf8");
}

function natural(text: string | undefined): number | undefined {
  return text !== undefined && /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}
