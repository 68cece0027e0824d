// Charts of what this page has polled. Older values are in Prometheus.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { clockTime, duration, type Quantity } from "../lib/format";
import { useStore } from "../lib/store";
import { isDark } from "./theme";

const HEIGHT = 36;
const SPAN_MAX_MS = 600_000;
/** After a longer pause, as in a hidden tab, the line is interrupted. */
const PAUSE_MAX_MS = 15_000;

interface Sample {
  time: number;
  values: (number | null)[];
}

/** By the id of their chart, so that a chart continues after a visit to another page. */
const allSamples = new Map<string, Sample[]>();

export const forgetCharts = () => allSamples.clear();

function record(id: string, sample: Sample): Sample[] {
  const samples = (allSamples.get(id) ?? []).filter(({ time }) => time > sample.time - SPAN_MAX_MS);
  const last = samples.at(-1)?.time;
  if (last !== undefined && sample.time - last > PAUSE_MAX_MS) samples.push({ time: last + 1, values: [] });
  if (last === undefined ? sample.values.some((value) => value !== null) : sample.time > last) samples.push(sample);
  allSamples.set(id, samples);
  return samples;
}

interface ChartProps {
  id: string;
  title: string;
  /** When the values were measured, in milliseconds since 1970. */
  time: Quantity;
  /** The newest value of each line, by its name. At most two lines. */
  lines: Record<string, Quantity>;
  format: (value: Quantity) => string;
}

function optionsFor(host: HTMLElement, { lines }: ChartProps): uPlot.Options {
  // A canvas needs plain colors, and only an element can resolve those of the theme.
  const color = (name: string) => {
    host.style.color = `var(--${name})`;
    return getComputedStyle(host).color;
  };
  const series = Object.keys(lines).map((_, index) => {
    const stroke = color(`line-${index}`);
    return { stroke, fill: stroke.replace("rgb(", "rgba(").replace(")", ", 0.1)"), width: 2, points: { show: false } };
  });
  return {
    width: host.clientWidth,
    height: HEIGHT,
    padding: [2, 0, 2, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    ms: 1,
    series: [{}, ...series],
    scales: {
      x: { range: ({ data }) => [data[0]?.[0] ?? 0, data[0]?.[data[0].length - 1] ?? 1] },
      y: { range: (_, __, highest) => [0, Math.max(highest * 1.15, 2)] },
    },
    axes: [{ show: false }, { show: false }],
  };
}

export function Chart(props: ChartProps) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [pointedAt, pointAt] = useState<number | null | undefined>(null);
  const dark = useStore(isDark);
  const values = Object.values(props.lines).map((value) => (Number(value) >= 0 ? Number(value) : null));
  const samples = record(props.id, { time: Number(props.time), values });

  const [first, second] = samples;
  // A line needs two points, so the first value is drawn as a level.
  const drawn = first && !second ? [{ ...first, time: first.time - 1 }, first] : samples;

  useLayoutEffect(() => {
    const element = host.current;
    if (!element) return;
    const hooks = { setCursor: [(self: uPlot) => pointAt(self.cursor.idx)] };
    const chart = new uPlot({ ...optionsFor(element, props), hooks }, undefined, element);
    const resizing = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }));
    resizing.observe(element);
    plot.current = chart;
    return () => {
      resizing.disconnect();
      chart.destroy();
    };
  }, [dark]);

  useEffect(() => {
    const columns = values.map((_, line) => drawn.map((sample) => sample.values[line] ?? null));
    plot.current?.setData([drawn.map(({ time }) => time), ...columns]);
  }, [props.time, dark]);

  const pointed = drawn[pointedAt ?? -1];
  const highest = Math.max(0, ...samples.flatMap((sample) => sample.values.map(Number)));
  const spanMs = Math.round((Number(props.time) - (first?.time ?? 0)) / 1000) * 1000;
  return (
    <section class="card chart">
      <h2>
        {props.title}
        {pointed && ` at ${clockTime(pointed.time)}`}
        <span>{first ? second && `up to ${props.format(highest)} in ${duration(spanMs)}` : "measuring…"}</span>
      </h2>
      <p class="legend">
        {Object.keys(props.lines).map((name, line) => (
          <span key={name} class={`line-${line}`}>
            <strong>{props.format((pointed?.values ?? values)[line] ?? undefined)}</strong> {name}
          </span>
        ))}
      </p>
      <div ref={host} class="plot" aria-hidden="true" />
    </section>
  );
}
