// The map of the topology: a sentence, the picture, and the notes beside it.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count } from '../../lib/format.js';
import { isOffline } from '../../lib/graph.js';
import { mostCards } from '../../lib/map/cards.js';
import { trafficText } from '../../lib/map/flows.js';
import { layOut } from '../../lib/map/layout.js';
import { mapLinks, mapNode } from '../../lib/map/model.js';
import { clusterStrokes } from '../../lib/map/scene.js';
import { now } from '../../state/node.js';
import { rowOf, rows } from '../../state/node_rows.js';
import { idOn, units } from '../../state/page.js';
import { flows, hasFlows, isFrozen, links, matches, nodes, setMapVisible } from '../../state/topology.js';
import { stats } from '../../state/transfers.js';
import { Button } from '../controls.js';
import { LoneNode } from './map_lone.js';
import { Flows, Legend } from './map_notes.js';
import { MapPicture } from './map_picture.js';
/** @import { Status } from '../../lib/node_status.js' */

/** @type {CanvasRenderingContext2D[] | undefined} for normal and bold text */
let pens;

/** @type {import('../../lib/map/labels.js').Measure} */
function measure(text, isBold) {
  pens ??= [400, 600].map((weight) => Object.assign(
    /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d')),
    { font: `${weight} 12px ${getComputedStyle(document.body).fontFamily}` }));
  return pens[Number(isBold)].measureText(text).width;
}

/** Returns the previous value while the content is equal. Several polls renew the map's data, mostly without a change. @type {<Value>(value: Value) => Value} */
const useStable = (value) => useMemo(() => value, [useMemo(() => JSON.stringify(value), [value])]);

const leastZoom = 0.8;

/**
 * Follows the width and the `max-height` of an element. Beside the details of a node, the picture shrinks a little
 * instead of changing its layout. Cards cannot shrink, because their text is not part of the drawing.
 */
function useSpace() {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  const [mostHeight, setMostHeight] = useState(Infinity);
  useLayoutEffect(() => {
    const element = /** @type {HTMLElement} */ (ref.current);
    const update = () => {
      setWidth((old) =>
        (idOn('nodes') && nodes.peek().length > mostCards && element.clientWidth < old && element.clientWidth > leastZoom * old
          ? old : element.clientWidth));
      setMostHeight(parseInt(getComputedStyle(element).maxHeight, 10) || Infinity);
    };
    // The height follows the width, and must not change inside the observer's callback.
    const observer = new ResizeObserver(() => requestAnimationFrame(update));
    observer.observe(element);
    addEventListener('resize', update);
    update();
    return () => {
      observer.disconnect();
      removeEventListener('resize', update);
    };
  }, []);
  return { ref, width, mostHeight };
}

/** Requests the flows while the element of the returned reference is in the window. */
function useFlows() {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setMapVisible(entries[entries.length - 1].isIntersecting));
    observer.observe(/** @type {HTMLElement} */ (ref.current));
    return () => {
      observer.disconnect();
      setMapVisible(false);
    };
  }, []);
  return ref;
}

/**
 * @typedef {object} MapProps
 * @property {string} [search] other nodes are dimmed
 * @property {(id: string, isOffline: boolean) => Status} [statusOf] without it, the nodes show their disks
 * @property {string} [quantity] names what `statusOf` describes
 * @property {Rest.Rollout} [rollout]
 * @property {boolean} [isBrief] omits the list of flows
 */

/** @param {MapProps} props */
export function TopologyMap({ search, statusOf, quantity, rollout, isBrief }) {
  const { ref, width, mostHeight } = useSpace();
  const [site, setSite] = useState(/** @type {string | null} */ (null));
  const all = nodes.value;
  const inBits = units.value === 'bits';
  const list = useStable(useMemo(() =>
    all.map((it) => mapNode(it, rowOf(it.id), statusOf?.(it.id, isOffline(it)), now.peek())), [all, rows.value, statusOf]));
  const byId = useMemo(() => new Map(list.map((it) => [it.id, it])), [list]);
  const identities = useStable(useMemo(() => list.map((it) => ({ id: it.id, name: it.name, site: it.site, role: it.role, isOwn: it.isOwn })), [list]));
  const layout = useMemo(() => layOut(identities, width, site, mostHeight), [identities, width, site, mostHeight]);
  const lines = useStable(useMemo(() => mapLinks(links.value, byId), [all, byId]));
  const traffic = useStable(flows.value);
  const totals = layout.hasCards ? stats.value?.peers : undefined;
  const input = useMemo(() => ({ layout, nodes: byId, links: lines, flows: traffic, totals, inBits, measure }),
    [layout, byId, lines, traffic, totals, inBits]);
  const strokes = useMemo(() => width > 0 && all.length > 0 && clusterStrokes(input), [layout, lines, traffic, inBits]);
  const isMeasured = hasFlows.value;
  const sentence = useMemo(() => trafficText(traffic, byId, { inBits, isMeasured, rollout }), [traffic, byId, inBits, isMeasured, rollout]);
  const notes = useMemo(() => strokes && html`
    <div class="map-notes">
      ${!isBrief && html`<${Flows} input=${input} />`}
      <${Legend} input=${input} strokes=${strokes} quantity=${statusOf ? quantity : ''} />
    </div>`, [input, strokes, quantity]);
  return html`
    <div class="map-view" ref=${useFlows()}>
      <p class="map-sentence">${strokes && sentence}</p>
      <figure class=${`map ${isFrozen.value ? 'paused' : ''}`} ref=${ref}
        aria-label=${`${count(all.length, 'node')}, ${count(links.value.length, 'link')}; ${all.filter(isOffline).length} offline`}>
        ${strokes && html`
          <${MapPicture} input=${input} strokes=${strokes} selected=${idOn('nodes')}
            found=${search ? all.filter((it) => matches(it.data, search)).map((it) => it.id) : null}
            onSite=${(/** @type {string} */ name) => setSite(name === site ? null : name)} />`}
        ${layout.openSite != null && html`<${Button} kind="small" onClick=${() => setSite(null)}>All sites</${Button}>`}
      </figure>
      ${all.length === 1 ? html`<${LoneNode} />` : notes}
    </div>`;
}
