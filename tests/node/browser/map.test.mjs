// The geometry and the texts of the map, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { newGraph, updateGraph } from '../../../web/src/lib/graph.js';
import { cardOf } from '../../../web/src/lib/map/card_facts.js';
import { flowsOf, mainSources, smoothed, totalOf, trafficText } from '../../../web/src/lib/map/flows.js';
import { along, distance, distanceTo } from '../../../web/src/lib/map/geometry.js';
import { boxOf, overlap, shortened } from '../../../web/src/lib/map/labels.js';
import { layOut } from '../../../web/src/lib/map/layout.js';
import { mapLinks, mapNode } from '../../../web/src/lib/map/model.js';
import { arrowAt, captionsOf, clusterStrokes, nodeStrokes } from '../../../web/src/lib/map/scene.js';
import { peerSearch } from '../../../web/src/lib/peer_search.js';
import { siteLinks } from '../../../web/src/lib/site_links.js';
import { SimulatedCluster } from '../lib/fake_cluster.mjs';

const pairsOf = (list) => list.flatMap((a, i) => list.slice(0, i).map((b) => [a, b]));

/** The input of the scene for a SimulatedCluster. `change` may edit its topology. */
function inputOf(options, { width = 860, mostHeight, site, change } = {}) {
  const cluster = new SimulatedCluster(options);
  const topology = cluster.topology();
  change?.(topology);
  const graph = newGraph();
  updateGraph(graph, topology, 0);
  const nodes = new Map(cluster.members.map(({ id, consumer, state }) =>
    [id, mapNode(graph.nodes.get(id), { marks: consumer ? ['consumer'] : [], state, isMember: true }, undefined, 0)]));
  return { cluster, graph, nodes, layout: layOut([...nodes.values()], width, site, mostHeight), links: mapLinks([...graph.links.values()], nodes),
    flows: flowsOf(topology.flows, () => true), inBits: false, measure: (text) => 7 * text.length };
}

test('full members are inside, each site is a sector, and the order of the response does not matter', () => {
  const { nodes, layout } = inputOf({ nodes: 30, sites: 3, flows: 0 });
  for (const { id, role, site } of nodes.values()) {
    const { scale, turn } = layout.places.get(id);
    assert.equal(scale < 1, role === 'member');
    assert.equal(layout.sectors.find(({ start, end }) => start < turn && turn < end).name, site);
  }
  assert.deepEqual(layOut([...nodes.values()].reverse(), 860).places, layout.places);
  const members = [...nodes.values()].map((it) => ({ ...it, role: 'member' }));
  assert.ok([...layOut(members, 860).places.values()].every((it) => it.scale === 1), 'without consumers, there is one ring');
});

test('nodes stay apart and on the map, for any mix of roles and sites', () => {
  for (const [width, mostHeight] of [[304], [860], [740, 532], [460, 416]]) for (const length of [1, 2, 3, 4, 6, 9, 16, 17, 40])
    for (const members of [0, 1, 3, 7, length]) for (const sites of [1, 2, 5]) {
      const what = JSON.stringify({ width, length, members, sites });
      const { places, discs, height } = layOut(Array.from({ length }, (_, n) =>
        ({ id: `${n}`, name: `n${n}`, site: `s${n % sites}`, role: n < members ? 'member' : 'consumer' })), width, null, mostHeight);
      assert.ok(height <= (mostHeight ?? Infinity), what);
      assert.equal(places.size, length);
      assert.ok([...places.values()].every(({ x, y, radius }) => Math.min(x, y, width - x, height - y) >= radius), what);
      assert.ok(pairsOf(discs).every(([a, b]) => distance(a, b) > a.radius + b.radius), what);
    }
});

test('up to six nodes are cards that fill the map, and no line crosses a card', () => {
  const isIn = ({ x, y }, box, grown) => Math.abs(x - box.x) < box.width / 2 + grown && Math.abs(y - box.y) < box.height / 2 + grown;
  for (const [width, mostHeight] of [[304], [460], [860], [1300], [740, 532], [584, 472]]) for (let length = 1; length <= 6; length++)
    for (const members of [0, 1, 2, 3, 4, length]) {
      const what = JSON.stringify({ width, length, members });
      const nodes = new Map(Array.from({ length }, (_, n) =>
        [`${n}`, { id: `${n}`, name: `n${n}`, site: '', role: n < members ? 'member' : 'consumer', isOwn: !n }]));
      const layout = layOut([...nodes.values()], width, null, mostHeight);
      assert.ok(layout.hasCards, what);
      assert.deepEqual(layOut([...nodes.values()].reverse(), width, null, mostHeight).places, layout.places, what);
      const cards = [...layout.places.values()].map(boxOf);
      assert.ok(pairsOf(cards).every(([a, b]) => !overlap(a, b)), what);
      const frame = { x: width / 2, y: layout.height / 2, width, height: layout.height };
      assert.ok(cards.every((it) => overlap(it, frame) > it.width * it.height - 1), what);
      const extent = (axis, side) => Math.max(...cards.map((it) => it[axis] + it[side] / 2)) - Math.min(...cards.map((it) => it[axis] - it[side] / 2));
      if (length > 1) assert.ok(extent('y', 'height') > 0.9 * layout.height && extent('x', 'width') > 0.55 * width, what);

      const links = pairsOf([...nodes.keys()]).map(([from, to]) => ({ from, to, kind: 'direct', text: '1.0 ms' }));
      const flows = links.flatMap(({ from, to }) => [{ from, to, bps: 9 }, { from: to, to: from, bps: 9 }]);
      const all = [...nodes.keys()].map((id) => nodeStrokes({ layout, nodes, links, flows, inBits: false }, id));
      for (const { curve, from, to } of all.flatMap(({ lines, arrows }) => [...lines, ...arrows])) {
        assert.ok(curve.every((point) => isIn(point, frame, 0) && !cards.some((card) => isIn(point, card, -4))), what);
        assert.ok(isIn(curve[0], boxOf(layout.places.get(from)), 4) && isIn(curve.at(-1), boxOf(layout.places.get(to)), 4), what);
      }
    }
});

test('each link of this node shows its totals, while idle and in a transfer', () => {
  for (const length of [2, 3, 4, 5, 6]) for (const own of [0, 1, length - 1]) for (const isBusy of [false, true]) {
    const nodes = new Map(Array.from({ length }, (_, n) => [`${n}`, { id: `${n}`, name: `n${n}`, site: '', role: null, isOwn: n === own }]));
    const peers = [...nodes.keys()].filter((id) => id !== `${own}`);
    const input = { nodes, layout: layOut([...nodes.values()], 740, null, 532), inBits: false, measure: (text) => 7 * text.length,
      links: pairsOf([...nodes.keys()]).map(([from, to]) => ({ from, to, kind: 'direct', text: '1.0 ms' })),
      flows: isBusy ? peers.map((to) => ({ from: `${own}`, to, bps: 1000 })) : [],
      totals: peers.map((id, i) => ({ id, out: 100 + i, in: i ? 2048 : 0 })) };
    const captions = captionsOf(input, clusterStrokes(input), []);
    assert.deepEqual(captions.filter((it) => it.lines.length > 1).map((it) => it.lines).sort(),
      peers.map((_, i) => [isBusy ? '1000 B/s' : '1.0 ms', `sent ${100 + i} B`, ...i ? ['received 2.00 KiB'] : []]), `${length} ${own} ${isBusy}`);
    assert.ok(pairsOf([...captions, ...[...input.layout.places.values()].map(boxOf)]).every(([a, b]) => !overlap(a, b)));
  }
});

test('among four to six cards, the links between other nodes are drawn only for a flaw, a main source or a selection', () => {
  const inputFor = (ids) => {
    const nodes = new Map([...ids].map((id) => [id, { id, name: id, site: '', role: null, isOwn: id === 'b', kind: id === 'f' ? 'offline' : 'online' }]));
    const kinds = { ca: 'relayed', dc: 'lost', ea: 'poor' };
    return { nodes, layout: layOut([...nodes.values()], 740), flows: [], inBits: false,
      links: pairsOf([...ids]).map(([from, to]) => ({ from, to, kind: from === 'f' ? 'lost' : kinds[from + to] ?? 'direct', text: '' })) };
  };
  const ends = (list) => list.map((it) => it.from + it.to).sort().join(' ');
  assert.equal(ends(clusterStrokes(inputFor('bde')).lines), 'db eb ed');
  assert.equal(ends(clusterStrokes(inputFor('bdeg')).lines), 'db eb gb');
  const input = inputFor('abcdef');
  input.flows = ['de', 'ae', 'be', 'eb', 'cb', 'ac'].map(([from, to], i) => ({ from, to, bps: 9 - i }));
  const { lines, arrows, isThinned } = clusterStrokes(input);
  assert.deepEqual([ends(lines), ends(arrows), isThinned], ['ba ca cb db dc ea eb fb', 'ac be cb de eb', true]);
  const selected = nodeStrokes(input, 'e');
  assert.deepEqual([ends(selected.lines), ends(selected.arrows)], ['ea eb ec ed fe', 'ae be de eb']);
});

test('shortened names still differ, wherever their difference is', () => {
  const names = ['hypervisor-fra1-rack12-03', 'hypervisor-fra1-rack12-04', 'hypervisor-ams1-rack12-03', 'storagebox-fra1-rack12-03'];
  for (const most of [12, 16, 20]) {
    const short = names.map((it) => shortened(it, most, names));
    assert.equal(new Set(short).size, names.length, `${short}`);
    assert.ok(short.every((it) => it.length <= most), `${short}`);
  }
  assert.equal(shortened(names[0], 12), 'hyper…12-03');
  assert.equal(shortened(names[0], 12, names), 'hyp…fra…-03');
  assert.equal(shortened(names[0], 25, names), names[0]);
});

test('a card omits what is unknown, and shows a download beside the storage', () => {
  const node = { id: 'a', kind: 'online', word: 'online', note: '', done: 0, role: null, site: '', isOwn: false, hasSubject: false };
  const none = { flows: [], downloads: [], uploads: [] };
  assert.deepEqual(cardOf(node, undefined, none),
    { state: 'online', address: '', done: 0, isNews: false, origin: '', line: '', used: null, storage: '' });
  const row = { address: '192.0.2.8:8421', version: '0.9.0', peer: { discovered_by: 'inbound', addresses: [{ source: 'mdns' }] },
    drawn: { uptime_s: 130, bytes: 1024, used: 1024, free: 3072 } };
  assert.deepEqual(cardOf(node, row, none),
    { state: 'online', address: '192.0.2.8:8421', done: 0, isNews: false, origin: 'found by Avahi', line: 'version 0.9.0 · up 2 min',
      used: 25, storage: '1.00 KiB stored, 3.00 KiB free' });
  const shown = (more, traffic) => (({ state, line }) => `${state}, ${line}`)(cardOf({ ...node, ...more }, row, { ...none, ...traffic }));
  const download = { state: 'running', hash: 'ab', name: 'web.raw', size: 200, bytes_done: 124 };
  assert.equal(shown({ isOwn: true, note: 'this node' }, { downloads: [download] }), '62%, ↓ web.raw');
  assert.equal(shown({ isOwn: true }, { downloads: [download, { ...download, name: 'b', size: null }] }), 'online, ↓ 2 files');
  assert.equal(shown({}, { flows: [{ from: 'b', to: 'a' }], uploads: [{ ...download, peer: 'a', rate_bps: 9 }] }), 'receiving, ↓ web.raw');
  assert.equal(shown({ kind: 'offline', note: 'offline for 2 min' }), 'offline, no contact for 2 min');
  assert.equal(shown({ hasSubject: true, kind: 'arriving', word: 'downloading', done: 44 }), '44%, downloading');
});

test('a small map draws every link and flow, and each arrow points at its receiver', () => {
  const input = inputOf({ nodes: 9, sites: 2, flows: 12 });
  const { lines, arrows } = clusterStrokes(input);
  const { places, discs } = input.layout;
  assert.deepEqual(['direct', 'relayed', 'lost'].map((kind) => lines.filter((it) => it.kind === kind).length), [17, 1, 1]);
  assert.equal(arrows.length, 12);
  for (const { from, to, curve } of arrows)
    assert.ok(distance(curve[0], places.get(from)) < 32 && distance(curve.at(-1), places.get(to)) < 32);
  for (const { curve } of [...lines, ...arrows]) assert.ok(discs.every((it) => distanceTo(curve, it) > it.radius), 'no line crosses a node');
  assert.ok(arrows[0].width > 2 * arrows.at(-1).width);
  assert.equal(arrowAt(arrows, along(arrows[0].curve, 0.5)), arrows[0]);
  assert.equal(arrowAt(arrows, { x: 0, y: 0 }), undefined);
});

test('a large map sums the flows between sites, away from the full members', () => {
  const input = inputOf({ nodes: 150, sites: 3, flows: 700 });
  const { nodes, flows, layout } = input;
  const strokes = clusterStrokes(input);
  const sums = strokes.arrows.filter((it) => it.isSum);
  assert.equal(sums.length, 6);
  for (const { from, to, bps, curve } of sums) {
    assert.equal(bps, totalOf(flows.filter((it) => nodes.get(it.from).site === from && nodes.get(it.to).site === to)));
    assert.ok(layout.discs.every((it) => distanceTo(curve, it) > it.radius + 10));
  }
  assert.deepEqual(captionsOf(input, strokes, []).filter((it) => it.place?.barWidth).map((it) => it.lines), [['oslo-33', 'offline']]);
  const { to: id } = flows[0];
  assert.equal(nodeStrokes(input, id).arrows.length, flows.filter((it) => it.from === id || it.to === id).length);
});

for (const [nodes, sites, flows] of [[3, 0, null], [6, 2, 6], [9, 2, 40], [12, 3, 20], [30, 0, 90], [30, 3, 90], [60, 12, null], [300, 5, 1800]])
  test(`no label overlaps with ${nodes} nodes in ${sites} sites, and the dead node has one`, () => {
    for (const [width, mostHeight] of [[860], [660], [334], [740, 532]]) {
      const input = inputOf({ nodes, sites, flows }, { width, mostHeight });
      const strokes = clusterStrokes(input);
      const captions = captionsOf(input, strokes, []);
      const marks = [...input.layout.places.values()].map(boxOf);
      assert.deepEqual(captions.filter((a) => [...captions, ...marks].some((b) => a !== b && overlap(a, b))).map((it) => it.lines), [], `at ${width}`);
      assert.ok(input.layout.hasCards || captions.some((it) => it.lines[0] === input.cluster.special.dead.name), `at ${width}`);
      assert.ok(strokes.arrows.every((it) => it.curve.every(({ x }) => x > 0 && x < width)), `an arrow leaves the map at ${width}`);
      assert.ok(!strokes.arrows.some((it) => /NaN/.test(it.shaft + it.head)));
    }
  });

test('the map marks the dead node and each relayed or lossy link', () => {
  const { nodes, links, graph } = inputOf({ nodes: 9, sites: 2, flows: 0 }, { change(topology) { topology.links[0].loss = 0.3; } });
  assert.deepEqual([...nodes.values()].filter((it) => it.tone).map((it) => [it.name, it.note]), [['lisbon-03', 'offline']]);
  assert.deepEqual(links.filter((it) => /relayed|poor/.test(it.kind)).map((it) => it.text), ['30% loss', 'relayed']);
  assert.deepEqual(siteLinks([...graph.links.values()]).map((it) => [it.sites, it.word]), [['berlin – lisbon', 'slow']]);
});

test('of many slow links, the worst are drawn', () => {
  const input = inputOf({ nodes: 30, sites: 3, flows: 0 }, { change({ nodes: [{ id }], links }) {
    for (const [i, link] of links.filter((it) => [it.from, it.to].includes(id)).slice(0, 5).entries()) link.rtt_ms = 500 + i;
  } });
  assert.deepEqual(clusterStrokes(input).lines.filter((it) => it.kind === 'poor').map((it) => /\d+/.exec(it.text)[0]), ['504', '503', '502']);
});

test('a node that feeds its site has a name, and a small sum is a thin arrow between the names of sites', () => {
  const input = inputOf({ nodes: 150, sites: 3, flows: 0 });
  const [[origin], [feeder, ...fed]] = ['berlin', 'lisbon'].map((site) =>
    [...input.nodes.values()].filter((it) => it.site === site && it.role === 'consumer' && !it.tone));
  input.flows = [[origin, feeder], ...fed.map((it) => [feeder, it])].map(([from, to]) => ({ from: from.id, to: to.id, bps: 1000 }));
  const strokes = clusterStrokes(input);
  const captions = captionsOf(input, strokes, []);
  assert.ok(captions.some((it) => it.lines[0] === feeder.name));
  assert.deepEqual(captions.filter((it) => it.kind === 'sum').flatMap((it) => it.lines), ['berlin', 'lisbon']);
  assert.ok(strokes.arrows.find((it) => it.isSum).width <= strokes.arrows.at(-1).width);
});

test('a flow that pauses for one reading stays, unless all traffic has ended', () => {
  const [steady, bursty] = [{ from: 'a', to: 'b', bps: 100 }, { from: 'b', to: 'a', bps: 80 }];
  assert.deepEqual(smoothed([steady, bursty], [steady]), [steady, { ...bursty, bps: 40 }]);
  assert.deepEqual(smoothed([], [steady]), [steady]);
  assert.deepEqual(smoothed([steady], []), []);
});

test('the sentence gives the share that the consumers send each other, and claims nothing that is unknown', () => {
  const nodes = new Map(['m', 'a', 'b'].map((id) => [id, { id, name: id, role: id === 'm' ? 'member' : 'consumer' }]));
  const flows = [{ from: 'a', to: 'b', bps: 600 }, { from: 'm', to: 'b', bps: 300 }, { from: 'm', to: 'a', bps: 100 }];
  const text = (some, options) => trafficText(some, nodes, { inBits: false, isMeasured: true, ...options });
  assert.equal(text(flows), 'The total traffic is 1000 B/s. The hosts send each other 60% of it.');
  assert.equal(text(flows.slice(2)), 'm is sending 100 B/s to a.');
  assert.equal(text([], { rollout: { name: 'web', version: '2', bytes_fetched: 8, bytes_from_consumers: 6 } }),
    'No data is moving. So far, the hosts sent each other 75% of the data for web:2.');
  assert.match(text([], { isMeasured: false }), /^Measuring/);
});

test('a crowded map keeps the main source of each node, and the origin', () => {
  const flows = ['ab', 'bc', 'ca', 'ba', 'ma'].map(([from, to], i) => ({ from, to, bps: 9 - i }));
  assert.deepEqual(mainSources(flows, 1).map((it) => it.from + it.to), ['ab', 'bc', 'ca', 'ma']);
});

test('a lone node claims to look for peers only if a source can find one', () => {
  const local = 'Looking for peers on the local network';
  const only = 'This is the only node';
  for (const [cluster, p2p, sources, title, advice] of [
    ['none', 'running', { mdns: 'off', lan: 'running' }, local, /^Start firnd on .* create a cluster/],
    ['secret', 'running', { mdns: 'running' }, local, /same cluster\.secret/],
    ['none', 'running', { static: 'running' }, 'Looking for the peers in discovery.static', /create a cluster/],
    ['none', 'running', { lan: 'failed', dns: 'running', dht: 'running', exchange: 'running' }, only, /^Discovery is not running.* connect to it/],
    ['none', 'running', null, only, /^Start firnd .* connect to it/],
    ['none', 'stopped', { lan: 'running' }, only, /networking/],
    ['member', 'running', { lan: 'running' }, only, /invitation/],
  ]) {
    const got = peerSearch({ p2p: { state: p2p }, cluster: { state: cluster } },
      sources && Object.entries(sources).map(([name, state]) => ({ name, state })));
    assert.deepEqual([got.title, got.isSearching], [title, title !== only]);
    assert.match(got.advice, advice);
  }
});
