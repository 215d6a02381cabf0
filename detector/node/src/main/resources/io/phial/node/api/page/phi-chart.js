import { element, h } from "./dom.js";
import { clock, count, duration, number, phi } from "./format.js";
import uPlot from "./uPlot.esm.js";

const HEIGHT = 280;
const SPAN_MS_MIN = 30_000;
/** The part of the time span that is added on the right for deadlines. */
const FUTURE = 0.25;
const style = (name) => getComputedStyle(document.body).getPropertyValue(name);
const font = (scale = 1) => `${12 * scale}px ${style("font-family")}`;

/** Draws a client's trace: phi, beats, thresholds and deadlines. */
export class PhiChart {
  element = element(h("div.chart", { role: "img" }));
  #resizes = new ResizeObserver(([{ contentRect }]) =>
    this.#plot.setSize({ width: contentRect.width, height: HEIGHT }),
  );
  /** A canvas does not follow the style sheet by itself. */
  #scheme = matchMedia("(prefers-color-scheme: dark)");
  #plot;
  #trace;
  #spanMs;
  #top;

  show(trace, spanMsMax) {
    this.#trace = trace;
    this.#spanMs = Math.min(spanMsMax, Math.max(SPAN_MS_MIN, trace.now - trace.since));
    // Phi grows without limit after a death, which would flatten everything before it.
    this.#top = (trace.deadPhi || 8) * 1.25;
    const data = [
      trace.phi.map(([at]) => at),
      trace.phi.map(([, value]) => Math.min(value, this.#top)),
    ];
    this.#plot ??= new uPlot(this.#options(), data, this.element);
    this.#plot.setData(data);
    this.#resizes.observe(this.element);
    this.#scheme.onchange = () => this.#plot.setData(data);
    const isShown = (at) => at >= trace.now - this.#spanMs;
    const peak = Math.max(0, ...trace.phi.filter(([at]) => isShown(at)).map(([, value]) => value));
    const beats = count(trace.beats.filter(isShown).length, "heartbeat");
    this.element.ariaLabel = `Last ${duration(this.#spanMs)}: ${beats}, peak phi ${phi(peak)}.`;
  }

  close() {
    this.#resizes.disconnect();
    this.#scheme.onchange = null;
    this.#plot?.destroy();
  }

  #options() {
    const axis = { stroke: () => style("--muted"), font: font(), ticks: { show: false } };
    return {
      width: 300,
      height: HEIGHT,
      ms: 1,
      padding: [8, 0, 0, 0],
      legend: { show: false },
      cursor: { show: false },
      scales: {
        x: {
          range: () => [this.#trace.now - this.#spanMs, this.#trace.now + this.#spanMs * FUTURE],
        },
        y: { range: () => [-0.08 * this.#top, this.#top * 1.01] },
      },
      axes: [
        { ...axis, size: 28, space: 90, grid: { show: false }, values: timeLabels },
        { ...axis, size: 28, grid: { stroke: () => style("--border"), width: 1 } },
      ],
      series: [
        {},
        {
          stroke: () => style("--accent"),
          fill: () => `${style("--accent")}22`,
          width: 1.5,
          points: { show: false },
        },
      ],
      hooks: { draw: [(plot) => annotate(plot, this.#trace)] },
    };
  }
}

/** Leaves out a label that the right edge would cut. */
function timeLabels(plot, times) {
  return times.map((at) => (plot.valToPos(at, "x") > plot.width - 56 ? "" : clock(at)));
}

function annotate(plot, trace) {
  const {
    ctx,
    bbox: { left, top, width, height },
  } = plot;
  const [right, bottom, px] = [left + width, top + height, devicePixelRatio];
  const x = (at) => plot.valToPos(at, "x", true);
  const line = (path, dashes) => {
    ctx.setLineDash(dashes.map((length) => length * px));
    ctx.stroke(new Path2D(path));
  };
  ctx.save();
  Object.assign(ctx, { font: font(px), lineWidth: px, textAlign: "left", textBaseline: "bottom" });
  ctx.fillStyle = `${style("--muted")}14`;
  ctx.fillRect(x(trace.now), top, right - x(trace.now), height);
  ctx.fillStyle = style("--muted");
  ctx.fillText("now", x(trace.now) + 4 * px, bottom - 2 * px);
  ctx.fillStyle = style("--alive");
  for (const beat of trace.beats.map(x)) {
    if (beat >= left) ctx.fillRect(beat, bottom - 11 * px, 1.5 * px, 9 * px);
  }
  for (const name of ["suspect", "dead"]) {
    const [threshold, deadline] = [trace[`${name}Phi`], trace[`${name}At`]];
    const y = plot.valToPos(threshold, "y", true);
    ctx.strokeStyle = ctx.fillStyle = style(`--${name}`);
    if (!trace.graceMs) {
      line(`M${left},${y} H${right}`, [6, 4]);
      ctx.textAlign = "left";
      ctx.fillText(`${name} at phi ${number(threshold)}`, left + 4 * px, y - 4 * px);
    }
    if (deadline == null || x(deadline) < left) continue;
    if (x(deadline) <= right) line(`M${x(deadline)},${y} V${plot.valToPos(0, "y", true)}`, [2, 2]);
    if (deadline > trace.now) {
      ctx.textAlign = "right";
      const end = Math.min(x(deadline), right - 4 * px);
      ctx.fillText(`${name} in ${duration(deadline - trace.now)}`, end, y - 4 * px);
    }
  }
  ctx.restore();
}
