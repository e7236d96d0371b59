/** The rules for the parts of frame.ts and list.ts. Their colours are the variables of style.ts. */

export const FRAME_STYLE = `
*{box-sizing:border-box}
html{scroll-padding-top:1rem;--gutter:32px;--inset:18px}
body{margin:0;background:var(--page);color:var(--ink);font:14px/1.45 system-ui,-apple-system,"Segoe UI",Roboto,sans-serif;overflow-wrap:break-word}
main,nav.top>div{max-width:1360px;margin:0 auto;padding:0 var(--gutter)}
a{color:var(--link);text-decoration-thickness:1px;text-underline-offset:2px}
:is(.links,.finding>h2,nav b) a:not(:hover),a[download]:not(:hover,p a){text-decoration:none}
h1{font-size:24px;line-height:1.3;letter-spacing:-.01em;margin:0;overflow-wrap:anywhere}
h2,h3{font-size:14px;margin:0 0 6px}h3{margin-top:14px}
p{margin:.3rem 0}p.fact{white-space:pre-wrap}
.valid{--tone:var(--valid)}.invalid{--tone:var(--invalid)}.unknown{--tone:var(--unknown)}
.toned{color:var(--tone);font-weight:600}
.mark{display:inline-block;min-width:1.1em;color:var(--muted);font-weight:700;text-align:center}.mark::before{content:attr(data-sign)}
.mark:is(.valid,.invalid,.unknown){color:var(--tone)}
.chip{display:inline-block;padding:0 7px;border-radius:4px;background:var(--rule);color:var(--muted);font-size:12px;line-height:19px}
nav.top{background:var(--panel);border-bottom:1px solid var(--line);color:var(--muted);overflow-wrap:anywhere}
nav.top>div,nav .links{display:flex;flex-wrap:wrap;gap:4px 18px}nav.top>div{padding-block:10px}nav .crumbs{flex:1 1 12rem}nav .links:empty{display:none}
nav.top :is(b,b a,[aria-current]){color:var(--ink);font-weight:700}
header{margin:16px 0 12px}.question{margin:0 0 2px;color:var(--muted)}
.headline{display:flex;align-items:baseline;gap:.3em;font-size:24px}.headline.long{font-size:20px}.headline h1{font-size:inherit}.headline>.mark{flex:none}
.byline{display:flex;flex-wrap:wrap;align-items:center;gap:2px 24px;margin-top:2px;color:var(--muted)}.byline>:first-child{flex:1 1 24rem;min-width:0}.byline :is(p,.command){margin:0}
.command{display:flex;align-items:center;gap:10px;margin:4px 0;color:var(--ink)}.command>span{flex:none}.command button{flex:none;min-height:24px;padding:1px 10px;font-size:13px}
html:not(.scripted) [data-copy]{display:none}
section,.finding,.tiles>li{min-width:0;margin:12px 0;padding:12px var(--inset);background:var(--panel);border:1px solid var(--line);border-radius:10px}
.edged,.finding{border-left:4px solid var(--tone);padding-left:calc(var(--inset) - 3px)}
.caption{display:flex;flex-wrap:wrap;justify-content:space-between;gap:0 18px;margin-bottom:6px}.caption h2{min-width:0;margin:0}
.tiles,.abreast{display:grid;gap:12px;margin:12px 0;padding:0}.abreast:empty{display:none}
.tiles{display:flex;flex-wrap:wrap;list-style:none}.tiles>li{flex:1 1 150px;margin:0;padding-block:9px;color:var(--muted)}
.tiles>li>b{display:block;font-size:21px;font-weight:700;line-height:1.3}.tiles>li>b:not(.toned){color:var(--ink)}
.abreast{grid-template-columns:repeat(auto-fit,minmax(min(420px,100%),1fr))}.abreast>*{margin:0}
.notice{margin:12px 0;padding:7px var(--inset);border-radius:10px;background:var(--unknown-soft)}.notice b{color:var(--unknown)}.notice p{margin:2px 0}
.folded{display:flex;flex-wrap:wrap;align-items:baseline;gap:0 26px;padding-block:7px}.folded>details[open]{width:100%}
.folded>details>summary:first-child{margin:0;padding:4px 0;color:var(--muted)}.folded>details>summary h2{display:inline;font:inherit}
.folded>details[open]>summary:first-child,.folded>details>summary:hover{color:var(--ink);text-decoration:underline 2px var(--focus);text-underline-offset:6px}
.folded>details>div{margin-top:6px;padding:8px 0;border-top:1px solid var(--rule)}
@supports selector(::details-content){.folded>details{display:contents}.folded>details::details-content{order:1;width:100%}}
.finding{position:relative;margin:8px 0;padding-block:9px}.finding>h2{margin:0 80px 0 0}.finding>h2 .toned{margin-right:6px}
.finding>.byline p{display:inline;margin-right:.35em}
.finding>details>summary{position:absolute;top:9px;right:var(--inset);color:var(--muted)}
.finding>details[open]{margin-top:8px;padding-top:4px;border-top:1px solid var(--rule)}
.finding>details>.command>span{width:14em}.finding>details>.command>code{flex:1}.finding .evidence svg.picture{max-height:400px}
@media (width<=640px){html{--gutter:10px;--inset:12px}.headline{font-size:19px}.headline.long{font-size:17px}.tiles{gap:8px}.tiles>li>b{font-size:18px}
.command{flex-wrap:wrap;row-gap:0}.command>span{min-width:100%}.command code{flex:1}}
@media print{html{--gutter:0px;print-color-adjust:exact}body{background:none}nav .links,button:not([data-sort]),.controls,.filters,a[download]{display:none!important}figure,tr,.tiles{break-inside:avoid}}`;

const TABLE = ">.scroll>table";
/** The cells of a list's own rows, without those of any table in a row's details. */
const CELL = `${TABLE}>*>tr>*`;

export const LIST_STYLE = `
.filters{display:flex;flex-wrap:wrap;align-items:center;gap:2px 18px;margin-bottom:2px;color:var(--muted)}.filters [role=status]{margin-left:auto}.filters input{width:13rem}
.filters button,button[data-sort],button.opener{min-height:24px;padding:0;border:0;border-radius:0;background:none;color:inherit;font:inherit;text-align:inherit}
.filters [aria-pressed=true]{color:var(--ink);font-weight:700;box-shadow:0 2px var(--focus)}
::placeholder{color:var(--muted)}
.listing${CELL}{padding:5px 10px;border:0;vertical-align:baseline;font-variant-numeric:tabular-nums}
.listing${TABLE}>thead>tr>*{padding-block:2px}.listing${TABLE}>tbody{border-top:1px solid var(--rule)}
.listing td.long{min-width:14rem;overflow-wrap:anywhere}.listing td:not(.long)>code{overflow-wrap:normal}.listing td>svg{vertical-align:middle}
.listing td>a:not(:hover){text-decoration:none}.listing td>.mark{margin-right:3px}
[data-sort]{position:relative}a[data-sort]{display:inline-block;min-height:24px;line-height:24px;color:inherit;text-decoration:none}[data-sort]:hover,th[aria-sort]{color:var(--ink)}[data-sort]::after{position:absolute;left:100%}
[data-sort]:is(:hover,:focus-visible)::after{content:"↕"/""}th[aria-sort=ascending] [data-sort]::after{content:"↑"/""}th[aria-sort=descending] [data-sort]::after{content:"↓"/""}
${["valid", "invalid", "unknown"].map((tone) => `tbody[data-tone=${tone}]>:first-child{background:var(--${tone}-soft)}`).join("")}
.scripted .opens${TABLE}>*>tr>:first-child{position:relative;padding-left:24px}
button.opener{position:absolute;left:0;top:3px;width:24px;color:var(--muted);text-align:center;outline-offset:-2px}.opener::before{content:"▸"}.opener[aria-expanded=true]::before{content:"▾"}
.scripted .opens${TABLE}>tbody>:first-child:not(:last-child):hover{background:var(--page);cursor:pointer}
tr.more>td>div{contain:inline-size;padding-bottom:8px}
.scripted tbody:not(.opened)>tr.more,tbody[hidden],html:not(.scripted) :is(.opener,.filters :is(button,input)){display:none!important}
html:not(.scripted) button[data-sort]{pointer-events:none}
@media (width>640px){.listing${CELL}:first-child:not(th,.long,[colspan]){white-space:nowrap}}
@media (width<=640px){.stacked${TABLE}:not(:has(>tbody:nth-of-type(7)))>thead{display:none}
.listing${CELL}.minor,.stacked${CELL}:empty:not(.num),.stacked${TABLE}>thead th:not(:has([data-sort])){display:none}
.listing${CELL}{padding-inline:5px}.listing td.long{min-width:8rem}.filters input{width:100%;margin-top:4px}
.stacked${TABLE},.stacked${TABLE}>*{display:block}.stacked${TABLE}>*>tr{display:flex;flex-wrap:wrap;gap:2px 16px;padding:6px 4px}
.stacked${TABLE}>thead>tr:has([data-sort])::before{content:"Sort by";color:var(--muted);font:600 .82rem/24px system-ui,sans-serif}
.listing.stacked${CELL}{min-width:0;max-width:100%;padding:0;text-align:left;white-space:normal;overflow-wrap:anywhere}
.stacked${TABLE}>tbody>tr{display:grid;grid-template-columns:repeat(3,minmax(0,1fr));gap:6px 8px;padding-block:9px}
.stacked${TABLE}>tbody>tr>:is(:first-child,:not(.num)){grid-column:1/-1}.stacked button.opener{top:-2px}
.scripted .stacked.opens${TABLE}>*>tr>:is(th,[colspan]){padding:0}
.stacked${CELL}[data-title]:not(:empty)::before{content:attr(data-title);display:block;font-size:12px;line-height:1.2;color:var(--muted)}
.stacked${CELL}[data-title]:not(.num,.long,.drawn)::before{display:inline;margin-right:8px}}`;
