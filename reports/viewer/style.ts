/** The look of the viewer. */
export const VIEWER_STYLE = `
#viewer{--labels:100px;padding:0;margin-top:.6rem;scroll-margin-top:-2.7rem}
#viewer.whole{display:grid;grid-template:"toolbar toolbar" auto "axis axis" auto "panels aside" 1fr/minmax(0,1fr) 22rem}
@media (width>900px){#viewer.whole:has(#selection:not([hidden]),#detailed:checked){grid-template-areas:"toolbar toolbar" "axis aside" "panels aside"}}
#viewer .detail{display:contents}#viewer:not(:has(#detailed:checked)) .detail{display:none}
#viewer.bare :is(.panels,aside:has(#selection[hidden]),label:has(#detailed)){display:none}
#viewer :is(p,li){overflow-wrap:anywhere}#viewer details{margin:.4rem 0}
.toolbar{grid-area:toolbar;display:flex;flex-wrap:wrap;gap:.4rem 1.4rem;align-items:center;padding:.5rem var(--inset);white-space:nowrap;font-size:13px}
.toolbar h2{margin:0}.toolbar :is(button,select){min-height:24px;padding-block:0;font-size:inherit}
#drawn{flex:1;display:flex;flex-wrap:wrap;gap:.2rem 1rem;align-items:center;color:var(--muted)}#drawn input{min-height:0;margin:0 2px 0 0;vertical-align:-2px}#kind{max-width:10rem}
.zoom{display:flex;gap:.3rem;align-items:center;margin-left:auto}.zoom>span::before{content:"Drag to zoom";margin-right:.4rem}
@media (pointer:coarse){.zoom>span::before{content:"Pinch to zoom"}}
#search{flex:0 1 15rem;min-width:0;margin:.25rem .6rem .25rem auto}
.moments{flex:1 0 100%;display:flex;flex-wrap:wrap;gap:.3rem;min-width:0}.moments button{max-width:13rem;overflow:hidden;text-overflow:ellipsis}
#viewer>.axis{grid-area:axis;padding:0 var(--inset) 0 0;min-width:0}
#overview{display:block;width:100%;height:16px;cursor:col-resize;touch-action:none}
#lanes{position:relative;outline-offset:-2px}
#lanes-canvas{display:block;width:100%;touch-action:pan-y;user-select:none}
#viewer>.axis .legend{align-items:center;gap:.1rem .8rem;margin:0;padding:.25rem 0 .4rem var(--labels);font-size:.75rem}
.legend i{display:inline-block;width:1em;height:.8em;margin-right:.35em;background:currentColor}
.legend .low{height:.35em}.legend .hollow{background:none;border:1.5px solid}.legend .wire{height:2px;vertical-align:.25em}.legend .tick{width:2px}.legend .square{width:.55em;height:.55em}.legend .lost{color:var(--invalid)}
.legend .pale{opacity:.45}
#viewer aside{grid-area:aside;border:solid var(--line);border-width:1px 0 0 1px;font-size:.86rem;min-width:0}
#viewer aside>div{position:sticky;top:0;max-height:100vh;overflow:auto;padding:.7rem .9rem}
aside h3{margin:.9rem 0 .25rem;font-size:.72rem;letter-spacing:.05em;text-transform:uppercase;color:var(--muted)}
aside h2{font-size:1rem;margin:0}
aside dl{display:grid;grid-template-columns:fit-content(45%) minmax(0,1fr);gap:.15rem .7rem;margin:.3rem 0;overflow-wrap:anywhere}aside dt{color:var(--muted)}aside dd{margin:0}
#tested .badge{font-size:.7rem;padding:0 .3rem;letter-spacing:0}
#selection header{display:flex;gap:.4rem;align-items:center;border:0;padding:0;margin:0}#selection h2{flex:1;font-size:.95rem;overflow-wrap:anywhere}
#selection button{font-size:.78rem;min-height:1.5rem;padding:0 .45rem}
#selection pre{margin:.25rem 0;padding:.35rem .5rem;max-height:11rem;border-radius:5px;background:var(--page);font-size:12px}
#selection .keys{margin:.1rem 0}#selection .keys summary{font:12px/1.5 var(--mono);overflow-wrap:anywhere}#order{max-width:70%}
#selection pre b{display:block;color:var(--link);font-weight:400}
#selection .step{margin:.45rem 0;padding:.3rem .55rem;border-left:3px solid var(--ink);background:var(--page)}
#selection a{display:grid;grid-template-columns:auto minmax(0,1fr);gap:.5rem;padding:.2rem .3rem;margin:0 -.3rem;border-radius:4px;color:inherit;text-decoration:none;font:12px/1.35 var(--mono)}
#selection a:hover{background:var(--ok-soft)}#selection a .when{color:var(--link)}
#selection a .said{display:-webkit-box;-webkit-box-orient:vertical;-webkit-line-clamp:3;overflow:hidden;overflow-wrap:anywhere}#selection a .where{margin-right:.6em}
#selection .ask{display:flex;gap:.3rem}#selection .ask>*{min-height:1.5rem;padding-block:0;font-size:.78rem}#selection .ask input{flex:1;min-width:0;font-family:var(--mono)}
#viewer .where,#list .when{color:var(--muted)}#viewer .site{color:var(--link);margin-left:.7em}
#viewer .remark{margin-left:.6em;padding:0 .35em;border-radius:4px;background:var(--invalid-soft);color:var(--invalid)}#selection p .remark{margin:0 .4em 0 0}
#viewer :is(.is-error,.is-fail,.is-lost) .said{color:var(--invalid)}#viewer .is-info .said{color:var(--unknown)}
.panels{grid-area:panels;min-width:0}.whole .panels{border-top:1px solid var(--line)}
.panels>.head{align-items:end;display:flex;flex-wrap:wrap;padding:0 .4rem;border-bottom:1px solid var(--line)}
.panels>.head button{border:0;border-radius:0;background:none;padding:.4rem .6rem;color:var(--muted);outline-offset:-2px}
.panels>.head [aria-selected=true]{color:var(--ink);box-shadow:inset 0 -2px var(--focus)}
.panel{padding:.2rem 1rem 1rem;min-height:24rem}.panel>h2{position:absolute;left:-999rem}.part{scroll-margin-top:9rem}.part>h2{margin:.9rem 0 .3rem}.part+.part{margin-top:1.2rem;border-top:1px solid var(--line)}#events>p{font-size:.78rem}
#events select{min-height:1.5rem;padding-block:0}#events .controls{margin:.3rem 0}
#list{position:relative;height:max(16rem,36vh);overflow:hidden auto;border:1px solid var(--line);border-radius:6px}
.line{position:absolute;left:0;top:0;display:grid;grid-template-columns:4.4rem 11rem minmax(0,1fr);gap:.7rem;width:100%;padding:0 .5rem 0 .2rem;border-left:3px solid transparent;cursor:pointer;font:12px/22px var(--mono)}
.line>*{white-space:nowrap;overflow:hidden;text-overflow:ellipsis}.line .when{text-align:right}.line[hidden]{display:none}
.line.is-related{border-left-color:var(--witness)}.line:is(.is-fault,.is-outage){background:var(--unknown-soft)}.line.is-leader{background:var(--valid-soft)}
.line.is-operation .said{font-weight:700}.line.is-response .said{padding-left:1.2em}.line.is-log .said{font-style:italic}
.line:hover,.line.is-tied{background:var(--page)}.line[aria-selected=true]{background:var(--ok-soft);box-shadow:inset 0 0 0 1px var(--focus)}
#viewer .number{display:inline-block;min-width:1.35em;padding:0 .2em;margin-right:.45em;border-radius:1em;background:var(--ink);color:var(--panel);text-align:center;font:700 11px/1.35 var(--mono)}
[data-select][tabindex]{cursor:pointer}[data-select][tabindex]:hover{background:var(--ok-soft)}.steps li{border-radius:6px}
#tooltip{position:fixed;z-index:5;max-width:min(26rem,95vw);background:var(--ink);color:var(--page);padding:.25rem .5rem;border-radius:4px;font:12px/1.4 var(--mono);overflow-wrap:anywhere;white-space:pre-line;pointer-events:none}
@media (max-width:900px){#viewer.whole{grid-template:"toolbar" "axis" "aside" "panels"/minmax(0,1fr)}
#viewer aside{border-left:0;border-top:1px solid var(--line)}#viewer #selection{height:19rem}
#drawn{order:1;flex-basis:100%}.moments{order:1}}
@media (max-width:640px){#viewer{--labels:72px}.zoom>span{display:none}#search{flex-grow:1;margin-left:.6rem}.panel{padding-inline:.5rem}.line{grid-template-columns:3.7rem 4.5rem minmax(0,1fr);gap:.4rem;font-size:11px}}
@media print{#viewer.whole{display:block}#viewer :is(.toolbar,.head,#events){display:none}#viewer [role=tabpanel]:not(#events){display:block;min-height:0}.panel>h2{position:static;margin-top:1rem}#viewer aside>div{max-height:none}}
`;
