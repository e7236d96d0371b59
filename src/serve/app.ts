/**
 * The pages of `faultline serve`. What they show comes from systems that misbehave and from untrusted directories, and
 * the browser that shows them is logged in elsewhere: values are escaped, files are served as text, a report runs in a
 * sandbox without an origin, and only requests that this site's own pages make can start anything.
 */

import { createHash } from "node:crypto";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { Readable } from "node:stream";
import { type Context, Hono } from "hono";
import { ZipFile } from "yazl";
import { unlessThrown } from "../../core/attempt.ts";
import { frameScript } from "../../reports/html/script.ts";
import { emptyPage } from "../../reports/serve/campaigns.ts";
import { findingsPage } from "../../reports/serve/findings.ts";
import { messagePage, type ServedPage, servedDocument } from "../../reports/serve/layout.ts";
import { replayPage, runPage } from "../../reports/serve/run.ts";
import { QUERY, runsPage } from "../../reports/serve/runs.ts";
import { textPage } from "../../reports/serve/text.ts";
import { PAGE } from "../campaign/output/files.ts";
import type { Project } from "../project/config.ts";
import { builtins } from "../registry.ts";
import { problemOfCampaign } from "../reopen/campaigns.ts";
import { currentPage } from "../reopen/pages.ts";
import { quote } from "../run/repeat-line.ts";
import { NOUNS } from "../store/campaign-names.ts";
import { REPORT } from "../store/night-reports.ts";
import { filesOf, irregularFile, type StoredFile, streamOf } from "../store/run-files.ts";
import { RunList } from "../store/run-list.ts";
import { folderBelow, ORIGINAL, textOfPage } from "../store/stored-page.ts";
import { address, addressOf } from "./addresses.ts";
import { CAMPAIGN_LISTS, campaignDocument, listPage, missingNight, pageOfSuite } from "./campaigns.ts";
import { comparisonDocument } from "./comparison.ts";
import { findingsOf } from "./findings.ts";
import { frontDocument } from "./front.ts";
import type { Replays } from "./replays.ts";
import { detailsOf } from "./run.ts";
import { runRows } from "./run-names.ts";
import { searchRuns } from "./runs.ts";
import { pieceOf } from "./text-piece.ts";

export interface ServeOptions {
  readonly store: string;
  /** The host names, besides addresses and localhost, under which this server accepts requests. */
  readonly names: readonly string[];
  readonly replays: Replays;
  readonly project?: Project;
  /** The line that repeats the run of a directory. Throws if its plan is invalid. */
  readonly repeat: (directory: string) => string;
}

/** The server's own pages run only the script that all pages share. */
const PAGE_POLICY = `default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${createHash("sha256").update(frameScript()).digest("base64")}'; img-src data:; form-action 'self'; frame-ancestors 'none'; base-uri 'none'`;
/** A report has its own script, which may only draw: it has no origin, and can send no request. */
const REPORT_POLICY =
  "sandbox allow-scripts allow-downloads; default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'; base-uri 'none'";
const FILE_POLICY = "sandbox; default-src 'none'; frame-ancestors 'none'";

export function serveApp({ store, names, replays, project = builtins, repeat }: ServeOptions): Hono {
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

  app.on("GET", ["/", "/runs/"], async (c) => {
    const isSearch = [...QUERY, "page"].some((name) => c.req.query(name) !== undefined);
    if (c.req.path === "/" && !isSearch)
      return c.html(await frontDocument(runs, project, c.req.query("suite")));
    const query = Object.fromEntries(QUERY.map((name) => [name, c.req.query(name)]));
    const search = await searchRuns(runs, project, query, Math.max(1, natural(c.req.query("page")) ?? 1));
    return show(c, search.menus.workload.length === 0 ? emptyPage("runs", quote(store)) : runsPage(search));
  });

  app.get("/runs/:workload/:name/", async (c) => {
    const run = runs.find(c.req.param("workload"), c.req.param("name"));
    if (run === undefined) return missing(c, "run");
    const directory = resolve(store, run.workload, run.name);
    const actions = { repeat: unlessThrown(() => repeat(directory)), replays: replays.of(directory) };
    return show(c, runPage({ ...(await detailsOf(run, runs)), ...actions }));
  });

  app.get("/runs/:workload/:name/text/:path{.+}", async (c) => {
    const found = await fileOf(c, c.req.param("path"));
    if (found === undefined) return missing(c, "file");
    const at = Math.min(natural(c.req.query("at")) ?? 0, found.bytes);
    const piece = pieceOf(found.place, at, c.req.query("find") ?? "");
    const back = address("runs", c.req.param("workload"), c.req.param("name"), "");
    return piece === undefined ? missing(c, "file") : show(c, textPage(found.path, back, piece));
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
    return show(
      c,
      messagePage("Other replays are under way", "Wait until one of them is over, and try again."),
      503,
    );
  });

  app.get("/compare", async (c) => {
    const [a, b] = [runs.at(c.req.query("a")), runs.at(c.req.query("b"))];
    if (a === undefined || b === undefined) return missing(c, "run");
    const link = [a, b].flatMap(
      ({ workload, name }) => irregularFile(resolve(store, workload, name)) ?? [],
    )[0];
    if (link !== undefined) return notFollowed(c, link);
    const rowOf = runRows(store);
    return c.html(await comparisonDocument(store, rowOf(a), rowOf(b)));
  });

  app.get("/replays/:id", (c) => {
    const replay = replays.find(Number(c.req.param("id")));
    if (replay === undefined) return missing(c, "replay");
    return show(c, replayPage(replay, `${addressOf(store, replay.run)}/`));
  });

  app.post("/replays/:id/stop", (c) => {
    const id = Number(c.req.param("id"));
    replays.stop(id);
    return c.redirect(`/replays/${id}`, 303);
  });

  for (const list of CAMPAIGN_LISTS) app.get(`/${list}/`, (c) => show(c, listPage(store, list)));
  app.get("/findings/", (c) => show(c, findingsPage(findingsOf(store))));

  app.get("/suites/:suite/", (c) => {
    const page = pageOfSuite(store, c.req.param("suite"));
    return page === undefined ? missing(c, "suite") : show(c, page);
  });

  app.get("/suites/:suite/:night/", async (c) => {
    const directory = folderBelow(store, "suites", c.req.param("suite"), c.req.param("night"));
    if (directory === undefined) return missing(c, "night");
    const text = await campaignDocument(store, directory, project);
    return text === undefined ? show(c, missingNight(directory)) : c.html(text);
  });

  // A report links to its night as a file of the store.
  app.get(`/runs/suites/:suite/:night/${PAGE}`, (c) =>
    c.redirect(address("suites", c.req.param("suite"), c.req.param("night"), "")),
  );

  app.get("/tunings/:subject/:name/", (c) =>
    pageInStore(c, ["tunings", c.req.param("subject"), c.req.param("name"), PAGE]),
  );
  app.get("/suites/:path{.+\\.html}", (c) => pageInStore(c, ["suites", ...c.req.param("path").split("/")]));
  app.get("/runs/:path{.+\\.html}", (c) => pageInStore(c, c.req.param("path").split("/")));

  app.notFound((c) => missing(c, "page"));
  app.onError((error, c) => {
    if ("getResponse" in error) return (error.getResponse as () => Response)();
    return show(
      c,
      messagePage("This cannot be shown", `What is stored is not what was expected: ${error.message}`),
      500,
    );
  });
  return app;

  /** The page of a run or a campaign, by its path in the store. It may be a stored page, so it gets a sandbox. */
  async function pageInStore(c: Context, path: readonly string[]): Promise<Response> {
    const [directory, name = ""] = [folderBelow(store, ...path.slice(0, -1)), path.at(-1)];
    const isCampaign = name === PAGE && path.length === 4 && NOUNS.has(path[0] ?? "");
    if (directory === undefined || !(isCampaign || name === REPORT || name === ORIGINAL))
      return missing(c, "page");
    const file = join(directory, name);
    const text = isCampaign
      ? ((await campaignDocument(store, directory, project)) ?? textOfPage(file))
      : await currentPage(file, project);
    if (text === undefined) return missing(c, "page", isCampaign ? problemOfCampaign(directory) : undefined);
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

/** Replays and comparisons are made by code that would follow a link. */
function notFollowed(c: Context, file: string): Response {
  const remedy = "Links are not followed: put the file itself into the run.";
  return show(c, messagePage(`${file} is not a regular file`, remedy), 403);
}

function missing(
  c: Context,
  what: string,
  why = "It may have been removed, or not be finished yet.",
): Response {
  return show(c, messagePage(`There is no such ${what}`, why), 404);
}

function show(c: Context, page: ServedPage, status: 200 | 403 | 404 | 500 | 503 = 200): Response {
  return c.html(servedDocument(page), status);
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

function natural(text: string | undefined): number | undefined {
  return text !== undefined && /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}
