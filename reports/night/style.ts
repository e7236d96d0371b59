/** The rules that only the page of a night needs. The marks of past nights differ in height as well as in colour. */

export const NIGHT_STYLE = `
#tests{padding-block:8px}#tests small{font-size:12px;white-space:nowrap}#tests small:not(.toned){color:var(--muted)}
#tests :is(.minor,.drawn){white-space:nowrap}
.spark{overflow:visible;margin-right:4px;fill:none;stroke:var(--muted);stroke-width:1.2;stroke-linejoin:round}.spark.slower{stroke:var(--unknown);stroke-width:1.8}
.past{display:inline-flex;align-items:center;gap:1px;height:18px;vertical-align:middle}
.past i{width:4px;height:12px;border-radius:1px;background:color-mix(in srgb,var(--valid) 50%,var(--panel))}
.past .invalid{height:18px;background:var(--invalid)}.past .unknown{height:7px;background:var(--info)}.past .absent{height:3px;background:var(--line)}
#tests .more>td>div{display:flex;flex-wrap:wrap;align-items:start;gap:8px 32px}
#tests dl{flex:1 1 26rem;display:grid;grid-template-columns:6.5rem minmax(0,1fr);gap:3px 12px;margin:4px 0}#tests dt{color:var(--muted)}#tests dd{margin:0;overflow-wrap:anywhere}
#tests .more table{width:auto;overflow-wrap:normal}
@media (width>640px){#tests .drawn{width:1%}#tests .num+.drawn{padding-left:20px}}
@media (width>=1200px){#tests thead th:first-child{min-width:17rem}#tests td.minor:not(.drawn){width:16%;min-width:0;max-width:0;overflow:hidden;text-overflow:ellipsis}}
@media (640px<width<1200px){#tests .minor:not(.drawn){display:none}}
@media (width<=640px){#tests td.drawn{width:100%}}`;
