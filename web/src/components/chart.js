// The chart of what this node receives and sends.
import { html } from 'htm/preact';
import { rateOr, roundRateUp } from '../lib/format.js';
import { limitRate } from '../lib/limits.js';
import { units } from '../state/page.js';

const width = 600;
const height = 120;

/** @typedef {(number | null)[]} Series bytes per second; null: not known */

/**
 * The path "M0 60L4 40…", with gaps where a value is not known.
 * @type {(values: Series, most: number) => string}
 */
function pathOf(values, most) {
  const step = width / Math.max(1, values.length - 1);
  let isDown = false;
  return values.map((value, i) => {
    const before = isDown;
    isDown = value != null;
    if (value == null) return '';
    const y = height - 1 - (value / most) * (height - 4);
    return `${before ? 'L' : 'M'}${(i * step).toFixed(1)} ${y.toFixed(1)}`;
  }).join('');
}

/** @type {(values: Series) => number} */
const mostOf = (values) => Math.max(0, ...values.map((v) => v ?? 0));

/**
 * Ticks at round local times. `end` is the time of the right edge; all are in milliseconds.
 * @param {{ end: number, length: number, tick: number }} props
 */
function TimeAxis({ end, length, tick }) {
  const last = end - (end - new Date(end).getTimezoneOffset() * 60_000) % tick;
  /** @type {Intl.DateTimeFormatOptions} */
  const format = tick > 864e5 ? { month: 'short', day: 'numeric' }
    : { timeStyle: tick < 60_000 ? 'medium' : 'short' };
  const ticks = Array.from({ length: length / tick }, (_, i) => last - i * tick);
  return html`
    <svg class="traffic-axis" aria-hidden="true">${ticks.map((time) => {
      const x = 100 - (100 * (end - time)) / length;
      return html`<line x1=${`${x}%`} x2=${`${x}%`} y2="4" />
        ${x > 9 && x < 91 && html`<text x=${`${x}%`} y="16" text-anchor="middle">${
          new Date(time).toLocaleString('en-GB', format)}</text>`}`;
    })}</svg>`;
}

/**
 * Both directions on one scale. A limit within the scale is drawn as a dashed line.
 * @param {{ received: Series, sent: Series, span: string, limit?: number,
 *   axis?: Parameters<typeof TimeAxis>[0], isSmall?: boolean }} props `span`: "the last 2 minutes"
 */
export function TrafficChart({ received, sent, span, limit = 0, axis, isSmall }) {
  const inBits = units.value === 'bits';
  /** @param {number | null | undefined} value */
  const text = (value) => rateOr(value, inBits);
  const most = Math.max(mostOf(received), mostOf(sent));
  const top = roundRateUp(Math.max(most, limit && limit < 3 * most ? limit : 0, 1000), inBits);
  const atLimit = limit > 0 && limit <= top ? height - 1 - (limit / top) * (height - 4) : -1;
  return html`
    <figure class=${`traffic ${isSmall ? 'is-small' : ''}`}>
      <svg viewBox=${`0 0 ${width} ${height}`} preserveAspectRatio="none" role="img"
        aria-label=${`Traffic in ${span}: ${text(received.at(-1))} in, ${
          text(sent.at(-1))} out now, ${text(most)} at most`}>
        ${!isSmall && [0.5, 1].map((part) => html`
          <path class="traffic-line" d=${`M0 ${height - 1 - part * (height - 4)}H${width}`} />`)}
        <path class="traffic-base" d=${`M0 ${height - 1}H${width}`} />
        ${atLimit >= 0 && html`<path class="traffic-limit" d=${`M0 ${atLimit}H${width}`} />`}
        <path class="traffic-out" d=${pathOf(sent, top)} />
        <path class="traffic-in" d=${pathOf(received, top)} />
      </svg>
      ${axis && html`<${TimeAxis} ...${axis} />`}
      ${!isSmall && html`
        <span class="traffic-top num" aria-hidden="true">${text(top)}</span>
        <span class="traffic-mid num" aria-hidden="true">${text(top / 2)}</span>
        <figcaption>
          <span><i class="key in"></i>Received <strong class="num">${text(received.at(-1))}</strong></span>
          <span><i class="key out"></i>Sent <strong class="num">${text(sent.at(-1))}</strong></span>
          ${limit > 0 && html`<span><i class="key limit"></i>Download limit <strong class="num">${limitRate(limit, inBits)}</strong></span>`}
          <span class="spring"></span><span class="muted">${span}</span>
        </figcaption>`}
    </figure>`;
}

/**
 * Converts a series to rates. If the node's uptime is shorter than the span, the chart
 * begins with a gap: the newest value is always at the right edge.
 * @type {(series: Rest.Points | Rest.History, direction: 'in' | 'out', points: number) => Series}
 */
export function ratesOf(series, direction, points) {
  const values = series[direction].slice(-points)
    .map((bytes) => (bytes == null ? null : bytes / series.step_s));
  return [...Array(Math.max(0, points - values.length)).fill(null), ...values];
}
