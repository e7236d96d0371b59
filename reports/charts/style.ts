/**
 * The look of the plots of a run. The column `--margin` holds the labels of the vertical axis and of the faults.
 * The line of the maximum is wide and pale, so that it shows behind a quantile that equals it.
 */
export const PLOT_STYLE = `
.plots{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,27rem),1fr));gap:0 2rem}
.plot{--margin:4.3rem;display:grid;grid-template:subgrid/minmax(0,1fr);grid-row:span 2;margin:0 0 1.2rem}.plot:last-child:nth-child(odd){grid-column:1/-1}
.plot h3{margin:0;color:var(--ink)}.plot figcaption p{margin:0}.plot .legend{margin:.2rem 0 .5rem;overflow-wrap:anywhere}
.plot>div{position:relative;align-self:start;margin:0 .9rem 0 var(--margin);font-size:12px;line-height:16px}
.plot svg,.plot .bands{position:absolute;inset:0;width:100%;height:100%;overflow:visible}.plot .bands{height:calc(100% - 25px);opacity:.13}
.plot .row{position:relative;height:16px;margin-bottom:1px}.plot .row svg{opacity:.45}
.plot :is(.x,.y,.hit){position:absolute;white-space:nowrap;overflow:hidden;text-overflow:ellipsis}
.plot .x{top:calc(100% + 7px);translate:-50%;color:var(--muted)}.plot .y{right:calc(100% + 6px);max-width:calc(var(--margin) + .2rem)}.plot .hit{padding-left:3px}
.plot .area{position:relative;height:var(--height,220px);margin:12px 0 25px}.plot .area .y{translate:0 50%;color:var(--muted)}
.plot:has(h4~h4~h4){--height:160px}
.plot h4{position:relative;padding-top:.6rem;margin:0;font-size:13px;white-space:nowrap;overflow:hidden;text-overflow:ellipsis}.plot h4 span{margin-left:.4rem;font-weight:400;font-size:12px}
.plot .area path{fill:none;stroke-width:1.7;stroke-linejoin:round;vector-effect:non-scaling-stroke}
.plot .area .grid{stroke:var(--line);stroke-width:1}.plot .area .dots{stroke-width:4;stroke-linecap:round;opacity:.8}
.plot .area .dots[stroke="var(--info)"]{stroke-width:6}.plot .area [stroke="var(--q3)"]{stroke-width:5;opacity:.4}
.plot .area .phase{stroke:var(--muted);stroke-width:1;stroke-dasharray:4 4}
`;
