// Selects the lines, arrows and labels of the map: those of the complete cluster, or those of one node.
import { count, rate } from '../format.js';
import { siteName } from '../graph.js';
import { totalTexts } from './card_facts.js';
import { mostMeshed } from './cards.js';
import { mainSources, sumBy } from './flows.js';
import { along, arrowOf, clamp, distance, distanceTo, mix, moved, pathOf } from './geometry.js';
import { aroundNode, aroundSector, boxOf, labeller, lineHeight, onCurve, shortened, shortName } from './labels.js';
import { arcOf } from './layout.js';
import { fanRoute, middleOf, nodeRoute, siteRoute, spoke, trunk } from './routes.js';
/** @import { Total } from './card_facts.js' */
/** @import { Flow } from './flows.js' */
/** @import { Curve, Point } from './geometry.js' */
/** @import { Label, Measure } from './labels.js' */
/** @import { Layout, Place } from './layout.js' */
/** @import { MapLink, MapNode } from './model.js' */

/**
 * Both ends of each link and flow are in `nodes`, and the fastest flow is first.
 * @typedef {{ layout: Layout, nodes: Map<string, MapNode>, links: MapLink[], flows: Flow[], totals?: Total[], inBits: boolean,
 *   measure: Measure }} Input
 */
/** @typedef {Pick<MapLink, 'kind' | 'text'> & { curve: Curve, from?: string, to?: string }} Line a bundle has no ends */
/** @typedef {Flow & { curve: Curve, width: number, shaft: string, head: string, isSum: boolean, ends: string, rate: string }} Arrow */
/** @typedef {{ lines: Line[], arrows: Arrow[] }} Strokes */
/**
 * `isThinned`: some flows have no arrow. `isStar`: the idle links between other nodes appear only on selection.
 * @typedef {Strokes & { isThinned: boolean, isStar?: boolean }} ClusterStrokes
 */
/** @typedef {Label & { kind: string, place?: Place, site?: string }} Caption `kind` has its CSS classes */

const arrowBudget = 36; // with more flows, each node has arrows only from its main sources
const mostSums = 30;
const mostMarked = { poor: 3, relayed: 40, lost: 40 }; // links that a large map draws outside the bundles
const mostNamed = 40;
const leastFed = 8; // the main source of so many nodes has a name, also among bars
const mostRated = 6; // arrows that show their rate
const mostSparse = 7; // up to so many nodes, labels also avoid idle links
export const radialLetters = 12;

/** @type {(layout: Layout, id: string) => Place} */
export const placeOf = (layout, id) => /** @type {Place} */ (layout.places.get(id));

/** @type {(it: { from: string, to: string }, id: string) => boolean} */
const touches = ({ from, to }, id) => from === id || to === id;

/** The bars of an open site have names that point outwards. @type {(layout: Layout, place: Place) => boolean} */
export const hasRadialName = (layout, place) =>
  place.site === layout.openSite && place.scale === 1 && place.barWidth >= 8 && !layout.isNarrow;

/** @type {(layout: Layout, link: MapLink) => Line} */
const lineOf = (layout, { from, to, kind, text }) => ({ from, to, kind, text, curve: nodeRoute(layout, placeOf(layout, from), placeOf(layout, to)) });

/** One of a few full members among consumers. @type {(place: Place) => boolean} */
const isCentral = (place) => place.scale < 1 && !place.barWidth;

/**
 * Full members keep their lines to each other, and to the consumers of their site, whose other links are omitted.
 * Any other node joins the rail of its sector, from which one line leads to each linked rail or full member.
 * @type {(layout: Layout, links: MapLink[]) => Curve[]}
 */
function bundled(layout, links) {
  const pairs = links.map(({ from, to }) => [placeOf(layout, from), placeOf(layout, to)]);
  const single = pairs.filter(([a, b]) => (a.site === b.site ? isCentral(a) || isCentral(b) : isCentral(a) && isCentral(b)));
  const drawn = new Set(single.flat());
  const onRail = new Set(pairs.flat().filter((it) => !drawn.has(it) && !isCentral(it)));
  const trunks = new Map(pairs
    .filter(([a, b]) => a.site !== b.site && (onRail.has(a) ? onRail.has(b) || isCentral(b) : onRail.has(b) && isCentral(a)))
    .map((pair) => [pair.map((it) => (isCentral(it) ? it.id : it.site)).sort().join('\n'), pair]));
  /** @param {Place} place */
  const endOf = (place) => (isCentral(place) ? place : middleOf(layout, place.site, layout.rail));
  return [
    ...single.map(([a, b]) => (isCentral(a) && isCentral(b) ? nodeRoute : fanRoute)(layout, a, b)),
    ...[...trunks.values()].map(([a, b]) => trunk(layout, endOf(a), endOf(b))),
    ...[...onRail].map((it) => spoke(layout, it)),
    ...layout.sectors.filter(({ name }) => [...onRail].some((it) => it.site === name)).map((it) => arcOf(layout, it, layout.rail)),
  ];
}

/** Widths are relative to the fastest flow. @type {(bps: number, fastest: number, least: number, most: number) => number} */
const widthOf = (bps, fastest, least, most) => Math.round(4 * mix(least, most, (bps / fastest) ** 0.75)) / 4;

/** An arrow covers its link, unless the link or the opposite arrow must stay visible. @type {(input: Input, flows: Flow[], widest: number) => Arrow[]} */
function nodeArrows({ layout, links, inBits }, flows, widest) {
  const occupied = new Set([...flows.map((it) => it.to + it.from),
    ...links.filter((it) => it.kind !== 'direct').flatMap((it) => [it.from + it.to, it.to + it.from])]);
  return flows.map(({ from, to, bps }) => {
    const curve = nodeRoute(layout, placeOf(layout, from), placeOf(layout, to), Number(occupied.has(from + to)));
    const width = widthOf(bps, flows[0].bps, Math.max(0.6, widest / 5), widest);
    return { from, to, bps, curve, width, ...arrowOf(curve, width), isSum: false,
      ends: `${placeOf(layout, from).name} → ${placeOf(layout, to).name}`, rate: rate(bps, inBits) };
  });
}

/** Sums run between the names of sites in the centre, so that nobody takes full members for their ends. @type {(input: Input, site: string) => Label} */
function sumEnd({ layout, measure }, site) {
  const name = shortened(siteName(site), layout.isNarrow ? 8 : 12);
  return { ...middleOf(layout, site, layout.rail * (layout.sectors.length > 4 ? 0.85 : 0.68)),
    lines: [name], width: measure(name, true), height: lineHeight };
}

/** The widths compare with the traffic within the sites too, so that a small share is a thin arrow. @type {(input: Input) => Arrow[]} */
function siteArrows(input) {
  const { layout, flows, inBits } = input;
  const sums = sumBy(flows, (id) => placeOf(layout, id).site);
  return sums.filter(({ from, to }) => from !== to).slice(0, mostSums).map(({ from, to, bps }) => {
    const curve = siteRoute(sumEnd(input, from), sumEnd(input, to));
    const width = widthOf(bps, sums[0].bps, 0.9, 4);
    return { from, to, bps, curve, width, ...arrowOf(curve, width), isSum: true,
      ends: `${siteName(from)} → ${siteName(to)}`, rate: rate(bps, inBits) };
  });
}

/**
 * The links and flows of this node, the main source of each other node, and the links with a flaw.
 * An offline node has lost all its links, so one stands for them.
 * @type {(input: Input, own: string) => ClusterStrokes}
 */
function starStrokes(input, own) {
  const { layout, nodes, links, flows } = input;
  const drawn = links.filter((it) => touches(it, own) || (it.kind !== 'direct' && [it.from, it.to].every((id) => nodes.get(id)?.kind !== 'offline')));
  const main = flows.filter((it) => touches(it, own) || it === flows.find(({ to }) => to === it.to));
  return { lines: drawn.map((it) => lineOf(layout, it)), arrows: nodeArrows(input, main, layout.isNarrow ? 3.5 : 5),
    isThinned: main.length < flows.length, isStar: true };
}

/** @type {(input: Input) => ClusterStrokes} */
export function clusterStrokes(input) {
  const { layout, nodes, links, flows } = input;
  const own = layout.hasCards && nodes.size > mostMeshed && [...nodes.values()].find((it) => it.isOwn);
  if (own) return starStrokes(input, own.id);
  const { isLarge, isSummed, openSite } = layout;
  const single = flows.filter(({ from, to }) => {
    const { site } = placeOf(layout, to);
    return isSummed ? site === placeOf(layout, from).site : site === (openSite ?? site);
  });
  const main = single.length <= arrowBudget ? single
    : mainSources(single, Math.max(1, Math.floor(arrowBudget / new Set(single.map((it) => it.to)).size)));
  const marked = isLarge ? Object.entries(mostMarked).flatMap(([kind, most]) => links.filter((it) => it.kind === kind).slice(0, most)) : links;
  const bundles = isLarge ? bundled(layout, links.filter((it) => it.kind !== 'lost' && !marked.includes(it))) : [];
  return {
    lines: [...bundles.map((curve) => /** @type {Line} */ ({ kind: 'direct', text: '', curve })), ...marked.map((it) => lineOf(layout, it))],
    arrows: [...isSummed ? siteArrows(input) : [], ...nodeArrows(input, main, clamp(110 / main.length, 1.4, isLarge ? 4 : 5.5) * (layout.isNarrow ? 0.7 : 1))],
    isThinned: main.length < single.length,
  };
}

/** The links and flows of one node. `ids` has the node, and then its partners. @type {(input: Input, id: string) => Strokes & { ids: string[] }} */
export function nodeStrokes(input, id) {
  const [links, flows] = [input.links.filter((it) => touches(it, id)), input.flows.filter((it) => touches(it, id))];
  return {
    lines: links.map((it) => lineOf(input.layout, it)), arrows: nodeArrows({ ...input, links }, flows, 5),
    ids: [...new Set([id, ...[...flows, ...links].flatMap((it) => [it.from, it.to])])],
  };
}

const reach = 6; // of the pointer

/** @type {(arrows: Arrow[], point: Point) => Arrow | undefined} */
export const arrowAt = (arrows, point) => arrows.map((arrow) => ({ arrow, gap: distanceTo(arrow.curve, point) - arrow.width / 2 }))
  .filter(({ gap }) => gap < reach).sort((a, b) => a.gap - b.gap)[0]?.arrow;

/** One path for all lines of a kind keeps the number of elements small. @type {(lines: Line[]) => { kind: string, path: string }[]} */
export const pathsByKind = (lines) => ['direct', 'poor', 'relayed', 'lost']
  .map((kind) => ({ kind, path: lines.filter((it) => it.kind === kind).map((it) => pathOf(it.curve)).join('') })).filter((it) => it.path);

/** The nodes at which many arrows start. @type {(arrows: Arrow[]) => string[]} */
function feedersOf(arrows) {
  const fed = new Map();
  return arrows.filter(({ from, isSum }) => !isSum && fed.set(from, (fed.get(from) ?? 0) + 1).get(from) === leastFed).map((it) => it.from);
}

const cardShares = [0.5, 0.42, 0.58, 0.34, 0.66, 0.27, 0.73, 0.2, 0.8];
const padding = 8; // around the text of a label between cards

/** @type {(layout: Layout, flow: Flow) => string} */
function directionOf(layout, flow) {
  const [from, to] = [placeOf(layout, flow.from), placeOf(layout, flow.to)];
  return from.y === to.y ? (from.x < to.x ? '→' : '←') : from.y < to.y ? '↓' : '↑';
}

/**
 * One label for each pair of cards: its flaw, its rates or else its round-trip time, and the totals of this node.
 * @type {(input: Input, strokes: Strokes) => Caption[]}
 */
function cardCaptions({ layout, nodes, totals, measure }, { lines, arrows }) {
  /** @type {(it: { from?: string, to?: string }) => string} */
  const pairOf = ({ from, to }) => [from, to].sort().join();
  const all = [...arrows, ...lines];
  const put = labeller(layout, measure, [...layout.places.values()].map(boxOf), all.map((it) => it.curve));
  const labels = [...new Set(all.map(pairOf))].map((pair) => {
    const line = lines.find((it) => pairOf(it) === pair);
    const flows = arrows.filter((it) => pairOf(it) === pair);
    const [{ from = '', to = '', curve }] = [...line ? [line] : [], ...flows];
    const peer = nodes.get(from)?.isOwn ? to : nodes.get(to)?.isOwn && from;
    const flaw = line?.kind !== 'direct' && line?.text;
    // The lines of a long column run so close together that a figure could belong to any of them.
    const texts = (layout.isColumn && nodes.size > mostMeshed ? [flaw] : [flaw || (!flows.length && line?.text),
      ...flows.map((it) => (flows.length > 1 ? `${directionOf(layout, it)} ${it.rate}` : it.rate)),
      ...totalTexts(totals?.find(({ id }) => id === peer && !layout.isColumn))]).filter((it) => typeof it === 'string' && it);
    return { texts: /** @type {string[]} */ (texts), curve, own: [...line?.curve ?? [], ...flows.flatMap((it) => it.curve)],
      kind: flaw ? (line?.kind === 'lost' ? 'bad' : 'warn') : flows.length ? 'rate' : 'delay' };
  });
  // The largest labels are the hardest to place.
  return labels.filter((it) => it.texts.length).sort((a, b) => b.texts.length - a.texts.length).flatMap(({ texts, curve, own, kind }) => {
    const label = put(texts, cardShares.map((share) => along(curve, share)).map(({ x, y }) => ({ x, y })), { padding, own });
    return label ? { ...label, kind: `boxed ${kind}` } : [];
  });
}

/**
 * The labels that fit, in the order of their importance.
 * @param {Input} input
 * @param {Strokes} strokes
 * @param {string[]} ids nodes to name besides the discs, the problems and the main sources
 * @param {boolean} [isFocus] the strokes are those of one node: only `ids` are named, and all lines have figures
 */
export function captionsOf(input, { lines, arrows }, ids, isFocus = false) {
  const { layout, nodes, measure } = input;
  if (layout.hasCards) return cardCaptions(input, { lines, arrows });
  const places = isFocus ? ids.map((id) => placeOf(layout, id)) : [...layout.places.values()];
  const radial = isFocus ? [] : places.filter((it) => hasRadialName(layout, it));
  const marked = lines.filter((it) => it.kind !== 'direct');
  const prominent = arrows.slice(0, arrowBudget);
  const names = radial.map((it) => boxOf({ ...moved(it, it.angle, 48), radius: 34, barWidth: it.barWidth }));
  const put = labeller(layout, measure, [...places.map(boxOf), ...names],
    [...prominent, ...nodes.size > mostSparse ? marked : lines].map((it) => it.curve));
  /** @type {Caption[]} */
  const captions = [];
  /** @type {(label: Label | null, more: Omit<Caption, keyof Label>) => unknown} */
  const add = (label, more) => label && captions.push({ ...label, ...more });

  for (const site of new Set(arrows.flatMap((it) => (it.isSum ? [it.from, it.to] : [])))) {
    const end = sumEnd(input, site);
    add(put(end.lines, [end]), { kind: 'sum' });
  }
  const all = [...nodes.values()];
  const named = new Set(isFocus ? ids : [...['bad', 'warn'].flatMap((tone) => all.filter((it) => it.tone === tone).map((it) => it.id)),
    ...places.filter((it) => !it.barWidth).map((it) => it.id), ...ids, ...feedersOf(arrows)]);
  for (const [i, id] of [...named].entries()) {
    const { name, note, tone } = /** @type {MapNode} */ (nodes.get(id));
    const place = placeOf(layout, id);
    if (place.barWidth && (i >= mostNamed || (!tone && radial.includes(place)))) continue;
    const anchors = aroundNode(place);
    // On a large map, the arrows of one node run too close together to carry their rates.
    const rates = isFocus && layout.isLarge && i ? arrows.filter((it) => touches(it, id)) : [];
    const details = [shortened(note), ...rates.map((it) => `${it.from === id ? 'sends' : 'receives'} ${it.rate}`)].filter(Boolean);
    add((details.length > 0 && put([shortName(layout, name), ...details], anchors, { owner: place })) ||
      put([shortName(layout, name)], anchors, { owner: place, isRequired: !layout.isLarge }), { kind: `name ${tone}`, place });
  }
  for (const sector of isFocus ? [] : layout.sectors.filter((it) => it.name || layout.sectors.length > 1))
    add(put([shortened(siteName(sector.name)), layout.isLarge ? count(sector.size, 'node') : 'site'].slice(0, sector.name && !(layout.isNarrow && layout.isLarge) ? 2 : 1),
      layout.sectors.length > 1 ? aroundSector(layout, sector) : [{ x: 0, y: 0 }], { isRequired: layout.sectors.length < 16, zoom: 1.25 }),
    { kind: 'site', site: sector.name });

  // A label must leave most of a short line, and its arrowhead, visible.
  /** @type {(curve: Curve, text: string, kind: string) => unknown} */
  const addOn = (curve, text, kind) => text && add(put([text], onCurve(curve).filter(({ x, y }) => {
    const tip = curve[curve.length - 1];
    return distance(curve[0], tip) > 70 && (Math.abs(tip.x - x) > measure(text, true) / 2 + 22 || Math.abs(tip.y - y) > 28);
  }), { own: curve }), { kind });
  for (const kind of ['relayed', 'lost', ...layout.isLarge && !isFocus ? [] : ['poor']])
    for (const it of marked.filter((line) => line.kind === kind).slice(0, 3)) addOn(it.curve, it.text, kind === 'lost' ? 'bad' : 'warn');
  for (const it of arrows.slice(0, layout.isLarge ? 0 : isFocus ? 2 * mostRated : mostRated)) addOn(it.curve, it.rate, 'rate');
  if (!arrows.length && isFocus && !layout.isLarge)
    for (const it of lines) if (it.kind === 'direct') addOn(it.curve, it.text, 'delay');
  return captions;
}
