/** The look of pictures. */
export const PICTURE_STYLE = `
svg.picture{display:block;width:100%;max-width:830px;height:auto;margin:0 auto;font:12px var(--mono);fill:var(--ink)}
svg.picture.narrow{display:none}
@media (max-width:640px){svg.picture.wide{display:none}svg.picture.narrow{display:block;max-width:440px}}
.picture text{white-space:pre;pointer-events:none}
.picture .lane text{text-anchor:end;fill:var(--muted)}.picture .lane.node text{fill:var(--ink);font-weight:700}
.picture .lane path{stroke:var(--line)}.picture .lane.node path{stroke:var(--muted);stroke-width:1.2;opacity:.7}
.picture .shade rect{fill:currentColor;opacity:.08}.picture .shade path{stroke:currentColor;stroke-width:2;stroke-dasharray:7 5}
.picture rect.fault{fill:currentColor;fill-opacity:.18;stroke:currentColor}
.picture .request{fill:var(--ok);opacity:.13}.picture .request.wrong{fill:var(--witness)}.picture .request.info{fill:var(--info)}.picture .request.fail{fill:var(--fail)}
.picture .operation{fill:var(--ok-soft);stroke:var(--ok);stroke-width:1.4}
.picture .operation.wrong{fill:var(--invalid-soft);stroke:var(--witness);stroke-width:2}
.picture .operation.info{fill:var(--unknown-soft);stroke:var(--info);stroke-dasharray:5 3}.picture .operation.fail{fill:var(--panel);stroke:var(--fail)}
.picture .open{stroke:var(--ok);stroke-width:3;stroke-dasharray:2 4;opacity:.7}
.picture rect.leader{fill:var(--valid-soft);stroke:var(--valid)}.picture .of-leader>text{fill:var(--valid);font-weight:700;paint-order:stroke;stroke:var(--valid-soft);stroke-width:4;stroke-linejoin:round}
.picture .down,.picture .paused{fill:var(--page);stroke:var(--muted);stroke-dasharray:3 3}.picture .of-down>text,.picture .of-paused>text{fill:var(--muted)}
.picture .down.wrong{fill:var(--invalid-soft);stroke:var(--witness)}.picture .of-down.plain>text,.picture .of-down.wrong>text{fill:var(--ink)}
.picture .event{fill:var(--ink);stroke:var(--panel);stroke-width:2}.picture .event.wrong{fill:var(--witness)}.picture .of-event.wrong>text{fill:var(--invalid);font-weight:700}
.picture .ground{fill:var(--panel);opacity:.92}.picture .stem{stroke:var(--muted);opacity:.6}
.picture .link{color:var(--witness)}.picture .link.order{color:var(--muted)}
.picture .link path{fill:none;stroke:currentColor;stroke-width:2}.picture .link.order path{stroke-width:1.3}.picture .link path.head{fill:currentColor;stroke:none}
.picture .link-label>rect{fill:var(--invalid)}.picture .link-label>text{fill:var(--panel);font-weight:700}
.picture .link-label.order>rect{fill:var(--panel);stroke:var(--line)}.picture .link-label.order>text{fill:var(--muted);font-weight:400}
.picture .step circle{fill:var(--ink);stroke:var(--panel)}.picture .step text{fill:var(--panel);text-anchor:middle;font-weight:700}
.picture .axis path{stroke:var(--muted);opacity:.6}.picture .axis text,.picture .note{fill:var(--muted);font-size:11px}.picture .note{text-anchor:end}
.picture .card>rect{fill:var(--ok-soft);stroke:var(--ok);stroke-width:1.4}.picture .card>path{stroke:var(--ok);opacity:.4}.picture .card .name{font-weight:700}
.loss{margin:0;padding:6px 12px;border-radius:6px;background:var(--invalid-soft)}.loss b{color:var(--invalid)}.loss :is(b,code){margin-right:.4em}
.quotes{display:grid;grid-template-columns:auto auto 1fr;gap:2px 12px;margin:8px 0;padding:8px 12px;border-radius:6px;background:var(--page);font:12.5px/1.5 var(--mono)}
.quotes li{display:grid;grid-column:1/-1;grid-template-columns:subgrid}.quotes span{color:var(--muted);text-align:right}.quotes samp{font:inherit;overflow-wrap:anywhere}
@media (max-width:640px){.quotes samp{grid-column:1/-1}}
.logs{margin-top:.7rem;--term:var(--muted)}.logs p{margin:0;color:var(--muted);font-size:.75rem}.logs p span{white-space:nowrap;margin-right:.3rem}
.logs table{width:auto;margin:0;border-collapse:separate;border-spacing:2px 3px;font:12px/17px var(--mono)}
.logs :is(th,td){padding:0 1px;border:0;text-align:center;font:inherit;white-space:nowrap}.logs th,.logs :is(.gap,.role){color:var(--muted);font-size:10px}.logs th[scope=row]{color:var(--ink);font:700 12px var(--mono);text-align:right;padding-right:4px}
.logs td:is(.entry,.none){min-width:24px}.logs i{display:inline-block;width:.8em;height:.8em;margin-right:.35em}
.logs .entry{border:1.4px dashed var(--term)}.logs .committed{border-style:solid;background:color-mix(in srgb,var(--term) 35%,transparent)}
.logs .snapshot{border-style:solid;background:repeating-linear-gradient(135deg,var(--muted) 0 1px,transparent 1px 4px)}.logs .marked{outline:2px solid var(--witness)}
.undrawn{margin:0;text-align:right;color:var(--muted);font:11px var(--mono)}
.prefix{border-top:1px solid var(--line);margin-top:.5rem;padding-top:.5rem;font-size:.85rem}
.prefix a{color:var(--muted)}
.prefix div{display:flex;flex-wrap:wrap;align-items:flex-end;gap:.3rem .35rem;margin-top:.15rem;font:12px/1.4 var(--mono)}
.prefix .state{border:1.4px solid var(--ok);background:var(--ok-soft);border-radius:1em;padding:.15rem .6rem}
.prefix .update{position:relative;border-bottom:1.5px solid;padding:0 .9rem .05rem .4rem;margin-bottom:.65rem;color:var(--muted)}
.prefix .update::after{content:"";position:absolute;right:-5px;bottom:-5px;border:4px solid transparent;border-left:7px solid}
.prefix .violator,.prefix .stuck{color:var(--invalid);font-weight:700}.prefix .stuck{display:flex;align-items:flex-end;gap:.5rem;line-height:1.9}.prefix .stuck .update{line-height:1.4}
`;
