/** The report's style sheet. Everything coloured goes through variables: light, dark and print differ in them only. */
import { FRAME_STYLE, LIST_STYLE } from "./frame-style.ts";

export interface FaultColour {
  readonly fault: string;
  /** As `#rrggbb`, as the fault itself gives it. */
  readonly colour: string;
}

const FALLBACK = "#7f8c8d";

/** A colour is written into the style sheet, so that nothing but a colour gets through. */
export function safeColour(colour: unknown): string {
  return typeof colour === "string" && /^#[0-9a-f]{6}$/i.test(colour) ? colour.toLowerCase() : FALLBACK;
}

/** Mixes in `share` of white: fault colours are chosen for a light page and would vanish on a dark one. */
function lightened(colour: string, share: number): string {
  const channel = (at: number): string => {
    const value = Number.parseInt(colour.slice(at, at + 2), 16);
    return Math.round(value + (255 - value) * share)
      .toString(16)
      .padStart(2, "0");
  };
  return `#${channel(1)}${channel(3)}${channel(5)}`;
}

export function styleSheet(faults: readonly FaultColour[]): string {
  const light = faults.map(({ colour }, i) => `--fault${i}:${safeColour(colour)};`).join("");
  const dark = faults.map(({ colour }, i) => `--fault${i}:${lightened(safeColour(colour), 0.45)};`).join("");
  return `
:root{color-scheme:light dark;--mono:ui-monospace,SFMono-Regular,Menlo,Consolas,"DejaVu Sans Mono",monospace;${LIGHT}${light}}
@media (prefers-color-scheme:dark){:root{${DARK}${dark}}}
@media print{:root{color-scheme:light;${LIGHT}${light}}}
${FRAME_STYLE}${RULES}${LIST_STYLE}`;
}

const LIGHT = `--page:#f6f7f9;--panel:#fff;--ink:#1c2430;--muted:#566172;--line:#d5dae1;--rule:#eceff3;--link:#0b5cad;--focus:#0b5cad;
--valid:#177546;--valid-soft:#e4f4ea;--invalid:#b3261e;--invalid-soft:#fbe9e7;--unknown:#8a5a00;--unknown-soft:#fdf1d8;
--ok:#3a78b8;--ok-soft:#e8f1fb;--fail:#a8437e;--info:#c9780c;--witness:#d3180c;
--q0:#2f6f9f;--q1:#2a9d6f;--q2:#c9780c;--q3:#a8323a;
--node0:#3a78b8;--node1:#c9780c;--node2:#2a8f63;--node3:#a8437e;--node4:#7a5fc0;--node5:#8a6d2f;--node6:#1d8a99;--node7:#b3402a;--node8:#566172;`;

const DARK = `--page:#12161c;--panel:#1a2029;--ink:#e6eaf0;--muted:#a3aebd;--line:#364050;--rule:#272f3b;--link:#7db8f5;--focus:#7db8f5;
--valid:#63cf94;--valid-soft:#16301f;--invalid:#ff8a80;--invalid-soft:#3a1a1a;--unknown:#f2bd5c;--unknown-soft:#33270f;
--ok:#6aa9e9;--ok-soft:#1b2d42;--fail:#e07fb8;--info:#f0a742;--witness:#ff5a4d;
--q0:#6db3e4;--q1:#5fd0a2;--q2:#f0a742;--q3:#f08080;
--node0:#6aa9e9;--node1:#f0a742;--node2:#5fd0a2;--node3:#e07fb8;--node4:#b39df0;--node5:#d6b878;--node6:#5cc9d8;--node7:#f08f78;--node8:#a3aebd;`;

const RULES = `
h1:has(b){font-weight:500}h1 b{color:var(--tone);font-weight:700}
.changed{display:flex;flex-wrap:wrap;align-items:baseline;gap:.2rem .45rem;color:var(--muted);font-size:.88rem}.changed code{padding:.05rem .4rem;border-radius:4px;background:var(--page)}.changed .major b{color:var(--ink)}.changed .minor b{font-weight:400}
.evidence{display:flex;gap:1.8rem;align-items:center;margin:.8rem 0}
.evidence figure{flex:1 1 800px;min-width:0;margin:0}
.evidence svg.picture{max-height:530px}.evidence figure:has(.prefix) svg.picture{max-height:470px}
.beside{flex:0 0 21rem;min-width:0}.beside:has(.logs) li{padding-bottom:0}
.steps{list-style:none;margin:0;padding:0;line-height:1.4}
.steps li{position:relative;padding:.5rem 0 .5rem 2rem;overflow-wrap:anywhere}
.steps li::before{content:attr(data-step);position:absolute;left:0;top:.5rem;width:1.35rem;border-radius:50%;background:var(--ink);color:var(--panel);text-align:center;font:700 .8rem/1.35rem var(--mono)}
.steps li:hover::before{background:var(--focus)}
${[1, 2, 3, 4, 5].map((n) => `.evidence:has(li[data-step="${n}"]:hover) .step[data-step="${n}"] circle`)}{fill:var(--focus);stroke:var(--focus);stroke-width:6}
.account{margin:.7rem 0 .5rem;line-height:1.35;overflow-wrap:anywhere}.account th{color:var(--ink);font-size:inherit}.account .num{color:var(--muted)}
.account :is(.call,.place),.source{font:13px/1.35 var(--mono)}.account .place,.source dt{color:var(--link)}.source{margin:.7rem 0}
.account .call div{display:-webkit-box;-webkit-box-orient:vertical;-webkit-line-clamp:3;overflow:hidden}
.account .fault{background:var(--unknown-soft);--tone:var(--unknown)}.account .wrong{background:var(--invalid-soft);--tone:var(--invalid)}
.account :is(.fault,.wrong) :is(.num,td:last-child){color:var(--tone);font-weight:600}
@media (width>860px){.account :is(td,th){padding:.3rem .5rem;vertical-align:baseline}.account :is(th,.num,.place){width:1%;white-space:nowrap}.account .outcome{width:26%}
.account .call div{-webkit-line-clamp:2}.account:has(tr:nth-child(9)) tr:not(.fault) .call div{-webkit-line-clamp:1;word-break:break-all}
.source{display:grid;grid-template-columns:auto 1fr;gap:.2rem 1rem;overflow-x:auto;white-space:nowrap}.source dd{margin:0}}
@media (width<=860px){.account,.account tbody{display:block}.account :is(td,th){min-width:0;padding:0;border:0}.account tr :empty{display:none}
.account tr{display:flex;flex-wrap:wrap;align-items:baseline;gap:.1rem .6rem;position:relative;padding:.3rem .4rem .3rem 2.6rem;border-bottom:1px solid var(--line)}
.account .num{position:absolute;right:calc(100% - 2.2rem)}.account .call{flex-basis:100%}.source{overflow-wrap:anywhere}.source dd{margin:0 0 .3rem .8rem}}
dl.scope{display:grid;grid-template-columns:minmax(0,1fr) minmax(0,3fr);gap:.35rem 1rem;margin:.4rem 0 .8rem;overflow-wrap:anywhere}dl.scope dt{color:var(--muted)}dl.scope dd{margin:0}
.commands{display:flex;flex-wrap:wrap;gap:0 2rem;margin-top:8px;padding-top:4px;border-top:1px solid var(--rule)}
span.fault{white-space:nowrap;margin-right:.4rem}
.vega svg{display:block;max-width:100%;height:auto;overflow:visible}.vega svg+svg{display:none}
@media (max-width:520px){.vega svg{display:none}.vega svg:last-child{display:block}}
.anomalies{overflow-wrap:anywhere}.anomalies>li{margin:.5rem 0}
.cell{--tone:var(--line);display:inline-block;width:1.4rem;border-radius:4px;background:var(--tone);color:var(--panel);text-align:center;font:700 .8rem/1.4rem var(--mono)}.cell::before{content:attr(data-sign)}
.cell.valid{--tone:var(--valid)}.cell.invalid{--tone:var(--invalid)}.cell.unknown{--tone:var(--unknown)}.cell:not(.valid,.invalid,.unknown){color:var(--muted)}
@media (width>640px){td.text{min-width:16rem}}
@media (max-width:1000px){.evidence{display:block}.steps{margin-top:.5rem}}
.muted,.needs-store{color:var(--muted)}
code,pre,.mono{font:13px/1.45 var(--mono)}
code{overflow-wrap:anywhere}
pre{white-space:pre-wrap;overflow-wrap:anywhere;margin:.4rem 0;overflow:auto}@media screen{pre{max-height:32rem}}
button,select,input{font:inherit;font-size:.88rem;color:var(--ink);background:var(--panel);border:1px solid var(--line);border-radius:5px;padding:.2rem .55rem;min-height:1.9rem}
button{cursor:pointer}
button:hover{border-color:var(--focus)}
button.plain{border:0;background:none;padding:0;min-height:0;color:var(--link);text-decoration:underline;text-align:left}
:focus-visible{outline:2px solid var(--focus);outline-offset:2px}
.scroll{overflow-x:auto;position:relative}
table{border-collapse:collapse;width:100%}
th,td{text-align:left;vertical-align:top;padding:.35rem .6rem .35rem 0;border-bottom:1px solid var(--rule)}
th{font-weight:500;color:var(--muted);font-size:.82rem}
td.num,th.num{text-align:right;white-space:nowrap;font-variant-numeric:tabular-nums}
td.value{overflow-wrap:anywhere;min-width:10rem;max-width:24rem}
@media (width<=640px){th.num,.listing td.num{white-space:normal}td:is(.text,.value){min-width:0;overflow-wrap:anywhere}
.scripted .blocks thead,.scripted .blocks td:empty{display:none}.scripted .blocks :is(table,tbody){display:block}
.scripted .blocks tbody tr{display:flex;flex-wrap:wrap;gap:0 1rem;padding:.35rem 0;border-bottom:1px solid var(--rule)}.scripted .blocks td{padding:0;border:0;overflow-wrap:anywhere}
.blocks td[data-title]::before{content:attr(data-title) " ";color:var(--muted);font:12px system-ui,sans-serif}}
.explained{font-size:.82rem;font-variant-numeric:tabular-nums}
.explained td div{padding-left:1em;text-indent:-1em}
.swatch{display:inline-block;width:.8em;height:.8em;border-radius:2px;margin-right:.35em;vertical-align:-.05em}
.legend{display:flex;flex-wrap:wrap;gap:.2rem 1rem;font-size:.85rem;color:var(--muted);margin:.3rem 0}
figure{margin:1.1rem 0 0}
figure>svg{display:block;height:auto}
figcaption{font-size:.88rem;color:var(--muted)}
figcaption b{color:var(--ink)}
details>summary{cursor:pointer}
details[open]>summary{margin-bottom:.4rem}
figure>svg{max-width:100%}
button.strong{border-color:var(--invalid);color:var(--invalid);font-weight:600}
.controls{display:flex;flex-wrap:wrap;gap:.4rem .8rem;align-items:center;margin:.5rem 0;font-size:.88rem}
.controls label{display:inline-flex;gap:.35rem;align-items:center;color:var(--muted)}
.related a{font-weight:600;margin:0 1.4rem}
footer{color:var(--muted);font-size:.85rem;margin:1rem 0 2rem}
`;
