// web/src/lib and the routes of the dashboard, without a browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { parse } from 'yaml';

import { routes } from '../../../web/src/api/routes.js';
import { memberNames } from '../../../web/src/lib/audit.js';
import { foldersAbove, foldersOf, fromBase64, hexLines, indented, isSameKey, keyText,
  readable, textOf, toBase64 } from '../../../web/src/lib/documents.js';
import { eventTexts } from '../../../web/src/lib/event_texts.js';
import { ago, clock, duration, milliseconds, percent, rate, roundRateUp, share, size, visible }
  from '../../../web/src/lib/format.js';
import { expireGraph, fullness, ghostMs, isLost, newGraph, updateGraph, withMembers }
  from '../../../web/src/lib/graph.js';
import { happenings, hasMoved } from '../../../web/src/lib/happened.js';
import { advice, parseReadyz, quality } from '../../../web/src/lib/health.js';
import { connectTo, isPeer, parseParts, parseTime, recognise, splitPeers }
  from '../../../web/src/lib/input.js';
import { daysText, hoursText, speedText, speedValue, whatText, whenText }
  from '../../../web/src/lib/limits.js';
import { isSystemEvent, titleOf, withEvent, withPeerNames } from '../../../web/src/lib/names.js';
import { configStatus, imageStatus } from '../../../web/src/lib/node_status.js';
import { checksumOf } from '../../../web/src/lib/checksum.js';
import { describeProblem } from '../../../web/src/lib/problems.js';
import { shareText } from '../../../web/src/lib/share.js';
import { coloured, faultOf, syntaxOf } from '../../../web/src/lib/syntax.js';
import { isSuperseded } from '../../../web/src/lib/failures.js';
import { headingOf, linkOf, nodeCounts, summaryOf } from '../../../web/src/lib/verdict.js';
import { awayPeer, killed, mesh, nodeId, peer, topologyLink, topologyNode }
  from '../lib/fake_network.mjs';

test('sizes and rates have three digits and round down', () => {
  const cases = [[0, '0 B'], [1023, '1023 B'], [1024, '1.00 KiB'],
    [1000003, '976 KiB'], [1048575, '1023 KiB'], [1048576, '1.00 MiB'],
    [4 * 2 ** 30, '4.00 GiB'], [10 * 2 ** 30 - 1, '9.99 GiB']];
  for (const [bytes, text] of cases) assert.equal(size(bytes), text);
  assert.equal(size(null), 'unknown size');
  assert.equal(rate(310 * 2 ** 20, false), '310 MiB/s');
  assert.equal(rate(125_000_000, true), '1.00 Gbit/s');
});

test('a share says when it ends, and where to revoke it', () => {
  const issued = { ticket: 'doc', readers: 'ticket', expires: null };
  assert.match(shareText(issued), /until the share is revoked\. You can revoke the share under Access\.$/);
  assert.match(shareText({ ...issued, expires: '2026-11-15T12:00:00Z' }), /until 1\d Nov 2026.*under Access\.$/);
  assert.match(shareText({ ...issued, readers: 'members' }), /^This ticket grants no access/);
});

test('a part never reads as the whole', () => {
  assert.equal(percent(999_999, 1_000_000), 99);
  assert.equal(percent(5, 5), 100);
  assert.equal(percent(0, 0), 100);
  assert.equal(percent(5, null), null);
});

test('durations', () => {
  assert.equal(duration(-1), '0 s');
  assert.equal(duration(59.9), '59 s');
  assert.equal(duration(725), '12 min 5 s');
  assert.equal(duration(3723), '1 h 2 min');
  assert.equal(duration(90_000), '1 d 1 h');
});

test('what was pasted is recognised', () => {
  const hex = 'AB'.repeat(32);
  assert.deepEqual(recognise(` ${hex}\n`),
    { kind: 'hash', value: hex.toLowerCase() });
  assert.equal(recognise('a'.repeat(52)).kind, 'hash');
  assert.equal(recognise('blob' + 'a2'.repeat(40)).kind, 'ticket');
  assert.equal(recognise('node' + 'a2'.repeat(40)).kind, 'node');
  assert.equal(recognise('endpoint' + 'a2'.repeat(40)).kind, 'node');
  const ticket = 'blob' + 'a2'.repeat(40);
  for (const text of [`firn get ${ticket}`, `$ sudo firn --node attic get -f '${ticket}' -o out`,
    `a.pdf: 1 file, 4 MiB. To get it on another node:\nfirn get ${ticket}\nme@attic:~$`,
    `firn get ${ticket.replace(/.{30}/g, '$&\r\n  ')}`, ticket.replace(/.{30}/g, '$& ')])
    assert.deepEqual(recognise(text), { kind: 'ticket', value: ticket }, text);
  assert.equal(recognise(`firn get ${hex} -o out`).value, hex.toLowerCase());
  assert.deepEqual(recognise('firn get photos'), { kind: 'name', value: 'photos' });
  assert.equal(recognise('').kind, 'empty');
  assert.equal(recognise('blob1').kind, 'name');
  assert.equal(recognise('https://example.org/a').kind, 'unknown');
});

test('peers', () => {
  const id = 'ab'.repeat(32);
  assert.deepEqual(splitPeers(` ${id}@1.2.3.4:5,\n${id} `),
    [`${id}@1.2.3.4:5`, id]);
  assert.ok(isPeer(`${id}@192.0.2.7:8421`));
  assert.ok(isPeer(`${id}@[2001:db8::7]:8421`));
  assert.ok(isPeer(id));
  assert.ok(!isPeer('192.0.2.7:8421'));
  assert.ok(!isPeer(`${id}@`));
});

test('characters that deceive are shown', () => {
  assert.equal(visible('Zürich 日本 🙂'), 'Zürich 日本 🙂');
  assert.equal(visible('a\u202egnp.exe'), 'a\\u{202E}gnp.exe');
  assert.equal(visible('a\u0000\n\u200b\u{e0041}'),
    'a\\u{0}\\u{A}\\u{200B}\\u{E0041}');
  assert.equal(visible(null), '');
});

test('small measures never read as nothing', () => {
  assert.equal(milliseconds(null), '–');
  assert.equal(milliseconds(0.02), '< 0.1 ms');
  assert.equal(milliseconds(0.42), '0.4 ms');
  assert.equal(milliseconds(130.4), '130 ms');
  assert.equal(share(0), '0%');
  assert.equal(share(0.0002), '< 0.1%');
  assert.equal(share(0.02), '2.0%');
  assert.equal(share(1), '100%');
  assert.equal(ago(null, 0), 'never');
  assert.equal(ago('2026-11-20T10:00:00Z', Date.UTC(2026, 10, 20, 10, 3, 4)),
    '3 min ago');
});

test('the worse of delay and loss names a link', () => {
  assert.equal(quality({ rtt_ms: 1, loss: 0 }), 'good');
  assert.equal(quality({ rtt_ms: 100, loss: 0 }), 'fair');
  assert.equal(quality({ rtt_ms: 1, loss: 0.02 }), 'fair');
  assert.equal(quality({ rtt_ms: 1, loss: 0.05 }), 'poor');
  assert.equal(quality({ rtt_ms: 900, loss: 0 }), 'poor');
  assert.equal(quality({ rtt_ms: null, loss: null }), 'unknown');
});

test('the map calls only a replica or a pinned copy complete', () => {
  const stateOf = (place) => imageStatus({ size: 10, in_use: [], overlays: [] }, { items: [
    { node: 'origin', name: 'origin', state: 'none', pinned: true, connected: true, reason: '' },
    ...place ? [{ node: 'n', name: 'n', state: 'wanted', connected: true, reason: '', ...place }] : []] }, String)('n', false).text;
  assert.equal(stateOf({ progress: { state: 'failed', error: 'disk', bytes_done: 10 } }), 'failed, will retry');
  assert.equal(stateOf({ progress: { state: 'running', bytes_done: 4, sources: ['origin'] } }), '40% done, receiving from origin');
  assert.equal(stateOf({ progress: { state: 'paused', bytes_done: 4 } }), '40% done, paused');
  assert.equal(stateOf({ state: 'none', pinned: true }), 'complete');
  assert.equal(stateOf(null), 'no replica');
});

test('the most urgent follower of a node decides its state on the map', () => {
  const wordOf = (refused) => configStatus([{ node: 'n', state: 'applied' }, { node: 'n', state: 'failed', refused }])('n', false).word;
  assert.equal(wordOf(true), 'refused');
  assert.equal(wordOf(false), 'failed');
});

test('a link is lost as soon as the member list says so, before the link records do', () => {
  const graph = newGraph();
  const members = [0, 1, 2].map((n) => ({ id: nodeId(n), name: '', self: n === 0, linked: n === 1, state: 'online' }));
  updateGraph(graph, mesh(3), 0);
  updateGraph(graph, withMembers(mesh(3), members, 'drop'), 1);
  assert.deepEqual([...graph.links.values()].filter(isLost).map(({ data }) => data), [topologyLink(0, 2)]);
});

test('what is gone is marked, and then vanishes', () => {
  const graph = newGraph();
  updateGraph(graph, mesh(5), 0);
  const dead = graph.nodes.get(nodeId(4));
  assert.ok(updateGraph(graph, killed(mesh(5), 4), 1000));
  assert.equal(graph.links.size, 10);
  assert.equal([...graph.links.values()].filter(isLost).length, 4);
  assert.equal(dead.degree, 0);
  assert.equal(expireGraph(graph, 1000 + ghostMs - 1), false);
  assert.ok(expireGraph(graph, 1000 + ghostMs));
  assert.equal(graph.links.size, 6);
  assert.equal(graph.nodes.size, 5); // the node itself is still told of
  updateGraph(graph, mesh(4), 9000);
  assert.ok(expireGraph(graph, 9000 + ghostMs));
  assert.equal(graph.nodes.size, 4);
});

test('a node that comes back in time was never gone', () => {
  const graph = newGraph();
  updateGraph(graph, mesh(5), 0);
  updateGraph(graph, mesh(4), 1000);
  assert.ok(updateGraph(graph, mesh(5), 2000));
  assert.equal(expireGraph(graph, 1000 + ghostMs), false);
  assert.ok(![...graph.links.values()].some(isLost));
});

test('links to nobody and to oneself are left out', () => {
  const graph = newGraph();
  const { nodes, links } = mesh(2);
  updateGraph(graph, {
    nodes, links: [...links, topologyLink(0, 9), topologyLink(1, 1)],
  }, 0);
  assert.equal(graph.links.size, 1);
});

test('health is read line by line', () => {
  const text = '[+]store ok\n[!]mdns degraded: no avahi: start it\n' +
    '[-]p2p failed: port taken\nreadyz check failed\n';
  assert.deepEqual(parseReadyz(text), [
    { name: 'store', state: 'well', text: 'ok' },
    { name: 'mdns', state: 'degraded', text: 'no avahi: start it' },
    { name: 'p2p', state: 'failed', text: 'port taken' },
  ]);
  assert.deepEqual(parseReadyz('ok\n'), []);
});

test('a peer that is not well comes with what to do', () => {
  assert.equal(advice(peer(1)), '');
  assert.equal(advice(peer(1, { last_error: 'timed out' })), '');
  for (const state of ['failed', 'connecting'])
    assert.match(advice(awayPeer(2, 'x', { state, last_error_code: 'timeout' })), /firewall/);
  assert.match(advice(awayPeer(2, 'x', { last_error_code: 'auth' })), /current id/);
  assert.match(advice(awayPeer(2, null, { addresses: [] })), /No address/);
  assert.match(advice(awayPeer(2, 'x', { banned: true })), /Unban/);
  assert.match(advice(awayPeer(2, 'never seen before')), /retried/);
});

test('what to connect to is recognised', () => {
  const id = 'ab'.repeat(32);
  assert.deepEqual(connectTo(` ${id}@192.0.2.7:8421\n`),
    { address: `${id}@192.0.2.7:8421` });
  assert.deepEqual(connectTo(id), { address: id });
  assert.deepEqual(connectTo('node' + 'a2'.repeat(40)),
    { ticket: 'node' + 'a2'.repeat(40) });
  assert.equal(connectTo('192.0.2.7:8421'), null);
  assert.equal(connectTo(''), null);
});

test('a typed speed goes to the node as text, unless it means no limit', () => {
  assert.deepEqual(['', ' 0', 'None', ' 80 Mbit/s ', '1,5 kB', 'fast'].map(speedValue), [0, 0, 0, '80 Mbit/s', '1.5 kB', 'fast']);
});

test('times and parts are read as they are written, or not at all', () => {
  const times = [['', 0], ['90 s', 90], ['10min', 600], ['1,5 h', 5400], ['2 d', 172800],
    ['10', null], ['0 s', null], ['soon', null], ['400 d', null]];
  for (const [text, seconds] of times) assert.equal(parseTime(text), seconds, text);
  const parts = [['', []], ['0-4096', [[0, 4096]]],
    ['16-32 MiB, 100 MB - 101 MB', [[2 ** 24, 2 ** 25], [1e8, 101e6]]],
    ['1.5 KiB–2 KiB,', [[1536, 2048]]],
    ['5', null], ['9-5', null], ['0-1, x', null], ['0-1 KB', null]];
  for (const [text, ranges] of parts) assert.deepEqual(parseParts(text), ranges, text);
});

test('a speed is written exactly, in its roundest unit', () => {
  assert.equal(speedText(10e6, false), '10 MB/s');
  assert.equal(speedText(10e6, true), '80 Mbit/s');
  assert.equal(speedText(2 ** 20, false), '1 MiB/s');
  assert.equal(speedText(0), '');
  assert.deepEqual([500_000, 300 * 1024, 500 * 1024, 1.5e6].map((bytes) => speedText(bytes)),
    ['500 kB/s', '300 KiB/s', '500 KiB/s', '1.5 MB/s']);
  assert.deepEqual([4e5, 1e6, 2e6].map((bytes) => rate(roundRateUp(bytes, false), false)),
    ['500 KiB/s', '1.00 MiB/s', '2.00 MiB/s']);
});

test('an entry of the week in words', () => {
  assert.equal(daysText(undefined), 'Every day');
  assert.equal(daysText(['sun', 'sat']), 'Sat and Sun');
  assert.equal(daysText(['mon', 'tue', 'wed', 'thu', 'fri']), 'Mon to Fri');
  assert.equal(daysText(['mon', 'wed', 'thu', 'fri', 'sun']), 'Mon, Wed to Fri and Sun');
  assert.equal(daysText(['tue']), 'Tue');
  assert.equal(hoursText({ from: '00:00', to: '24:00' }), 'all day');
  assert.equal(hoursText({ from: '22:00', to: '24:00' }), '22:00 to midnight');
  assert.equal(hoursText({ from: '22:00', to: '06:00' }), '22:00 to 06:00 of the next day');
  assert.equal(whenText({ from: '08:00', to: '18:00' }), 'Every day, 08:00 to 18:00');
  assert.equal(whatText({ upload_bytes_per_s: 1e6 }),
    'sends at most 976 KiB/s, receives without a limit');
  assert.equal(whatText({}), 'sends and receives without a limit');
  assert.equal(whatText({ upload_bytes_per_s: 1e6, download_bytes_per_s: 1e6 }, true),
    'sends and receives at most 8 Mbit/s each');
});

test('a key of a document is any bytes, and has an address of its own', () => {
  const bytes = Uint8Array.from([97, 0, 255, 63]);
  assert.equal(toBase64(bytes), 'YQD_Pw');
  assert.deepEqual(fromBase64('YQD_Pw'), bytes);
  assert.equal(keyText({ key_b64: 'YQD_Pw' }), 'a\\x00\\xFF?');
  assert.equal(keyText({ key: 'a\u202eb' }), 'a\\u{202E}b');
  assert.ok(isSameKey({ key: 'a' }, { key_b64: 'YQ' }));
  const address = (entry, options) => {
    const { pathname, search } = new URL(routes.docEntry('d', entry, options), 'http://node');
    return pathname.replace('/api/v1/docs/d/entries/', '') + search;
  };
  assert.equal(address({ key: 'a/b c?' }), 'a/b%20c%3F');
  assert.equal(address({ key: '..' }), 'Li4?enc=base64url');
  assert.equal(address({ key: 'a/./b' }, { prefix: 'true' }), 'YS8uL2I?enc=base64url&prefix=true');
  assert.equal(address({ key: 'ü' }), 'w7w?enc=base64url');
  assert.equal(address({ key: '' }), '?enc=base64url');
  assert.match(routes.docEntries('d', { prefix: 'a b' }), /\?prefix=YSBi&enc=base64url$/);
});

test('keys that begin alike are folders', () => {
  const list = ['a/1', 'a/2', 'a/b/3', 'c', 'd/'].map((key) => ({ key }));
  assert.deepEqual(foldersOf([...list, { key_b64: 'YS8' }], ''), [['a/', 3], ['d/', 1]]);
  assert.deepEqual(foldersOf(list.slice(0, 3), 'a/'), [['a/b/', 1]]);
  assert.deepEqual(foldersAbove('a/b/c'), ['', 'a/', 'a/b/']);
});

test('a value is shown as it is written', () => {
  assert.equal(textOf(Uint8Array.from([0xff])), null);
  assert.equal(textOf(Uint8Array.from([0xef, 0xbb, 0xbf, 97])), '\ufeffa');
  assert.equal(readable('a\n\tb\u0007'), 'a\n\tb\\u{7}');
  assert.equal(indented('{"a":[1,2.50,{}],"b,":"}\\"{","c":[]}'), [
    '{', '  "a": [', '    1,', '    2.50,', '    {}', '  ],', '  "b,": "}\\"{",', '  "c": []', '}',
  ].join('\n'));
  assert.equal(indented('[[1e999],[]]'), '[\n  [\n    1e999\n  ],\n  []\n]');
  for (const text of ['1', '"a"', '{', '[1,]', 'text']) assert.equal(indented(text), null);
  assert.equal(hexLines(Uint8Array.from({ length: 17 }, (_, i) => 60 + i)),
    '000000  3c 3d 3e 3f 40 41 42 43 44 45 46 47 48 49 4a 4b  <=>?@ABCDEFGHIJK\n' +
    `000010  4c${' '.repeat(47)}L`);
});

test('every path that the page calls is in the description of the interface', () => {
  const file = fileURLToPath(new URL('../../../openapi/openapi.yaml', import.meta.url));
  const known = Object.keys(parse(readFileSync(file, 'utf8')).paths).map((path) =>
    new RegExp(`^${path.replace(/\{path\}/g, '.+').replace(/\{[^}]+\}/g, '[^/]+')}$`));
  for (const [name, route] of Object.entries(routes)) {
    const path = route.length ? route('x', { key: 'k' }) : route();
    const { pathname } = new URL(path, 'http://node');
    assert.ok(known.some((pattern) => pattern.test(pathname)), `${name}: ${pathname}`);
  }
});

const well = {
  node: { cluster: { state: 'member' } },
  storage: { used: 10, free: 90 * 2 ** 30, quota: 0, by: { cache: { bytes: 0 } } },
  machines: [{ id: 'a', name: 'attic', self: true, connected: true },
    { id: 'b', name: 'barn', self: false, connected: true }],
  transfers: [{ state: 'running' }],
};

test('a problem names its subjects, and links to the only one or to their list', () => {
  assert.equal(summaryOf(well), '2 nodes, 1 transfer, 90.0 GiB free');
  const shown = (...subjects) => {
    const problem = { code: 'image_conflict', title: 'A conflict', page: 'images/x/1', subjects, texts: subjects };
    return [headingOf(problem), linkOf(problem).href];
  };
  assert.deepEqual(shown('x:1'), ['A conflict: x:1.', '#/images/x/1']);
  assert.deepEqual(shown('x:1', 'x:2'), ['A conflict: x:1 and x:2.', '#/images']);
});

test('a failed import no longer matters after its version has arrived', () => {
  const [created, ended, later] = ['10', '20', '30'].map((minute) => `2026-12-24T09:${minute}:00Z`);
  const imported = { id: 't', state: 'failed', hash: '0'.repeat(64), created, ended, import: { image: 'deb:1.1', url: 'http://example.org/typo' },
    error: { code: 'timeout', detail: 'example.org did not respond' } };
  const retry = (image) =>
    ({ ...imported, id: 'u', state: 'completed', created: later, import: { image, url: 'http://example.org/deb' } });
  assert.equal(isSuperseded(imported, { transfers: [imported, retry('deb:1.1')], images: [] }), true);
  assert.equal(isSuperseded(imported, { transfers: [imported, retry('deb:1.2')], images: [] }), false);
  assert.equal(isSuperseded(imported, { transfers: [imported], images: [{ name: 'deb', version: '1.1', added: later }] }), true);
  assert.equal(happenings({ transfers: [imported], uploads: [], peers: [], blobs: [], nameOf: () => '' }, 9)[0].text,
    'could not be imported: example.org did not respond');
});

test('the names that a node gives to held content are shown in words', () => {
  assert.deepEqual([{ name: 'config:nginx', format: 'hash_seq' }, { name: 'config:1', format: 'raw' }, { name: 'pinned:web:2' },
    { name: 'pinned:1' }, { tags: ['image-rollout:web:stable:previous'] }].map(titleOf),
  ['nginx', 'config:1', 'web:2', 'pinned:1', 'web:stable (previous)']);
});

test('a halt is listed once, with or without its event', () => {
  const rollout = { name: 'nginx', revision: 2 };
  const lines = (...events) => happenings({ transfers: [], uploads: [], peers: [], blobs: [], halted: [rollout], events }, 9)
    .map((it) => [it.text, it.at]);
  assert.deepEqual(lines(), [['rollout of revision 2 halted', 0]]);
  assert.deepEqual(lines({ at: 5, type: 'rollout', data: { ...rollout, news: 'failed' } }), [['rollout of revision 2 halted', 5]]);
});

test('an event does not remove the name of a listed transfer', () => {
  const event = { hash: 'ab'.repeat(32), name: null };
  assert.equal(titleOf(withEvent({ ...event, name: 'webserver:1.2' }, event)), 'webserver:1.2');
});

test('a problem becomes a sentence with advice for the dashboard, never the REST hint', () => {
  const fields = { detail: 'a cause', hint: 'Send POST /api/v1/p2p/start.', request_id: 'r-1' };
  assert.deepEqual(describeProblem({ ...fields, code: 'p2p_stopped', title: 'It is stopped' }), {
    message: 'It is stopped.', hint: 'Start it under “This node”.',
    details: 'a cause (p2p_stopped, request r-1)',
  });
  assert.deepEqual(describeProblem({ ...fields, code: 'invalid_request', title: 'It is invalid' }),
    { message: 'It is invalid: a cause.', hint: '', details: '(invalid_request, request r-1)' });
});

test('what happened is told once, the latest first, and without small reads', () => {
  const hash = (n) => String(n).repeat(64);
  const told = happenings({
    transfers: [{ id: 't', hash: hash(1), name: 'a.iso', state: 'completed', size: 2048,
      bytes_fetched: 2048, ended: '2026-12-24T10:00:03Z' }],
    uploads: ['01', '02', '05'].map((s, i) => ({ id: `u${i}`, hash: hash(2), name: 'b.iso', peer: 'p',
      state: 'completed', bytes: i < 2 ? 2 ** 20 : 96, ended: `2026-12-24T10:00:${s}Z` })),
    peers: [{ id: 'q', name: 'barn', version: '1', state: 'failed', since: '2026-12-24T11:00:00Z',
      last_heard: '2026-12-24T10:00:04Z', addresses: [{ last_ok: '2026-12-24T09:00:00Z' }] }],
    blobs: [1, 3].map((n) => ({ hash: hash(n), names: [`${n}.bin`], tags: [], state: 'complete',
      added: '2026-12-24T10:00:00Z' })),
    nameOf: () => 'garage',
  }, 9).map((it) => `${it.who} ${it.text}`);
  assert.deepEqual(told,
    ['barn went offline', 'a.iso was fetched, 2.00 KiB',
      'garage read 1.00 MiB of b.iso from this node', '3.bin was added']);
});

test('the reads of a rollout are one recent event', () => {
  const uploads = ['elm', 'oak', 'fir'].map((id, i) =>
    ({ id, peer: id, name: 'web:2', state: 'completed', bytes: 2 ** 20, ended: `2026-12-24T10:00:0${i}Z` }));
  assert.deepEqual(happenings({ transfers: [], uploads, peers: [], blobs: [], nameOf: (id) => id }, 9)
    .map((it) => `${it.who} ${it.text}`), ['fir and others read web:2 from this node']);
});

test('the releases of an image leave space for other events, but their failures remain', () => {
  const at = (second) => Date.UTC(2026, 11, 24, 10, 0, second);
  const news = (second, version, text) => ({ n: second, at: at(second), type: 'rollout', data: { name: 'web', channel: 'stable', version, news: text } });
  const versions = ['1', '2', '3', '4'];
  const told = happenings({ uploads: [], peers: [], nameOf: () => '',
    blobs: [{ hash: 'a', names: ['a.iso'], state: 'complete', added: new Date(at(0)).toISOString() }],
    images: versions.map((version) => ({ name: 'web', version, added: new Date(at(10 * version)).toISOString() })),
    transfers: versions.map((version) =>
      ({ id: version, name: `web:${version}`, state: 'completed', bytes_fetched: 1, ended: new Date(at(10 * version + 2)).toISOString() })),
    events: versions.flatMap((version) => [news(10 * version + 1, version, 'started'), news(10 * version + 3, version, version === '2' ? 'failed' : 'completed')]),
  }, 4);
  assert.deepEqual(told.map((it) => `${it.who} ${it.text}`),
    ['web:stable rollout of version 4 completed', 'web:4 was fetched', 'web:stable rollout of version 2 failed', 'a.iso was added']);
});

test('a file has moved if a peer has sent or read it, but not for an import or the value of a document', () => {
  const moved = (lists) => hasMoved({ transfers: [], uploads: [], files: [{ hash: 'f' }], images: [{ replicas: { online: 1 } }], ...lists });
  const done = { state: 'completed', bytes_fetched: 1 };
  assert.deepEqual([{}, { transfers: [{ ...done, import: {} }, { ...done, state: 'running' }] }, { uploads: [{ ...done, hash: 'value' }] }].map(moved),
    [false, false, false]);
  assert.deepEqual([{ transfers: [done] }, { uploads: [{ ...done, hash: 'f' }] }, { images: [{ replicas: { online: 2 } }] }].map(moved), [true, true, true]);
});

test('recent events include the publications and rollbacks of configurations', () => {
  const configs = [{ name: 'web', revision: 3, rollback_of: 1, published: '2026-12-24T10:00:00Z' },
    { name: 'dns', revision: 7, rollback_of: null, published: '2026-12-24T09:00:00Z' }];
  assert.deepEqual(happenings({ transfers: [], uploads: [], peers: [], blobs: [], configs }, 9)
    .map((it) => `${it.who} ${it.text}`), ['web was rolled back to revision 1', 'dns was published as revision 7']);
});

test('a member went offline when the Nodes page says that it was last seen', () => {
  const peers = [{ id: 'q', name: 'barn', version: '1', state: 'failed', last_heard: '2026-12-24T09:00:00Z' }];
  const times = (member) => happenings({ transfers: [], uploads: [], blobs: [], peers,
    members: [{ id: 'q', ...member }] }, 9).map((it) => it.at);
  const seen = '2026-12-24T10:00:00Z';
  assert.deepEqual(times({ state: 'offline', last_seen: seen }), [Date.parse(seen)]);
  assert.deepEqual(times({ state: 'online', last_seen: null }), [], 'it has only lost its link');
});

test('the map agrees with the member list and the tile', () => {
  const nodes = [0, 1, 2, 3].map((n) => topologyNode(n, { site: `s${n % 2}` }));
  const members = [0, 1].map((n) => ({ id: nodeId(n), name: '', self: n === 0, connected: true, state: 'online' }));
  const graph = newGraph();
  updateGraph(graph, withMembers({ nodes, links: [] }, members.slice(0, 1), 'mark'), 0);
  const drawn = [...graph.nodes.values()];
  assert.deepEqual(drawn.map(({ data }) => Boolean(data.isOutsider)), [false, true, true, true]);
  assert.deepEqual(nodeCounts(members.slice(0, 1), drawn), { total: 4, online: 4, sites: 2 });
  nodes[1].state = 'lost';
  assert.equal(withMembers({ nodes, links: [] }, members, 'drop').nodes[1].state, 'reachable');
});

test('disk usage counts unfinished replicas, and is unknown without the used bytes', () => {
  assert.equal(fullness({ bytes: 0, used: 256, free: 768 }), 25);
  assert.equal(fullness({ bytes: 256, used: null, free: 768 }), null);
});

test('a peer is named once, also after its removal', () => {
  const named = (text) => withPeerNames(text, new Map([['77a2036540', 'cedar']]));
  assert.equal(named('peer 77a2036540 failed'), 'peer cedar (77a2036540) failed');
  for (const text of ['peer cedar (77a2036540)', 'peer 77a2036540 (cedar)', 'node 77a2036540 cedar has joined'])
    assert.equal(named(text), text);
  assert.equal(memberNames([{ action: 'removeMember', target: nodeId(1), object: 'cedar' }]).get(nodeId(1)), 'cedar');
});

test('events omit system documents, and have 24-hour times', () => {
  assert.deepEqual(['node-state-33c38276f0', 'image-catalogue', 'notes', null]
    .map((name) => isSystemEvent({ type: 'doc', data: { name } })), [true, true, false, false]);
  assert.equal(clock(new Date(2026, 11, 24, 19, 5, 9).getTime()), '19:05:09');
});

test('files that were added together are one line', () => {
  const blobs = ['10:00:09', '10:00:05', '10:00:01', '08:00:00'].map((time, i) => ({ hash: `${i}`,
    names: [`${i}.jpg`], state: 'complete', added: `2026-12-24T${time}Z` }));
  const told = happenings({ transfers: [], uploads: [], peers: [], blobs, nameOf: () => '' }, 9);
  assert.deepEqual(told.map((it) => `${it.who} ${it.text}`),
    ['0.jpg and others were added', '3.jpg was added']);
  const two = happenings({ transfers: [], uploads: [], peers: [], blobs: blobs.slice(1, 3), nameOf: () => '' }, 9);
  assert.deepEqual(two.map((it) => it.text), ['and another were added']);
});

test('JSON and YAML: colours lose no letter, and faults have a line', async () => {
  const texts = { json: '{"a": [1, true, "x\\""], "b": null}',
    yaml: '# plan\nkeep: 14\nname: "x: y"\nlist:\n  - on: true\n  - a, b # no\nurl: http://x/y\n' };
  for (const [syntax, text] of Object.entries(texts))
    assert.equal(coloured(text, syntax).map(([, piece]) => piece).join(''), text);
  assert.equal(await faultOf(texts.json, 'json'), '');
  assert.deepEqual(coloured('a: 1', 'yaml'), [['key', 'a'], ['', ': '], ['number', '1']]);
  assert.match(await faultOf('{\n"a": 1,\n}', 'json'), /^line 3: /);
  assert.equal(syntaxOf('x/plan.YML', ''), 'yaml');
  assert.equal(syntaxOf('motd', 'hello'), '');
});

test('every event type of the daemon has a formatter', () => {
  const header = readFileSync(new URL('../../../p2p/base/event_types.h', import.meta.url), 'utf8');
  const types = [...header.matchAll(/X\(\w+, "(\w+)"\)/g)].map((match) => match[1]);
  assert.deepEqual(Object.keys(eventTexts).sort(), [...types, 'reset'].sort());
  const applied = { news: 'applied', name: 'site', revision: 2, node: nodeId(1) };
  assert.equal(eventTexts.config(applied, () => 'atlas'), 'site: revision 2 applied on atlas');
});

test('files that differ in one or two bits have different checksums', async () => {
  const length = 27;
  const checksums = [];
  for (let i = 0; i < 8 * length; i++) {
    for (let j = i; j < 8 * length; j++) {
      const bytes = new Uint8Array(length);
      for (const bit of [i, j]) bytes[bit >> 3] |= 1 << (bit & 7);
      checksums.push(await checksumOf(length, async () => bytes.buffer));
    }
  }
  assert.equal(new Set(checksums).size, checksums.length);
});
