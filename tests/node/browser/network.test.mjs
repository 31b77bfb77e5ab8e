// Topology, peers, events and health on the page, with a fake node.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, choose, goTo, missing, openBrowser, openContext, openPage,
  overflow, poorContrast, press } from '../lib/browser.mjs';
import { eventStream, fakeNode, findings, problem } from '../lib/fake_node.mjs';
import {
  awayPeer, discovery, killed, mesh, nodeId, node, peer, peerDetail,
  readyz, ring, topologyNode,
} from '../lib/fake_network.mjs';
import { until } from '../lib/wait.mjs';

const evil = '<img src=x onerror=alert(1)>';

const peers = [
  peer(1, { rtt_ms: 5 }), peer(2, { rtt_ms: 90, name: evil }),
  peer(3, { rtt_ms: 0.5 }),
  awayPeer(4, '192.0.2.4:8421: timed out', { last_error_code: 'timeout' }),
  awayPeer(5, null, { state: 'disconnected', addresses: [] }),
  awayPeer(6, null, { state: 'disconnected', banned: true }),
];

const past = [
  { id: 'abcdef-7', time: node.started, type: 'peer', data: { news: 'state', id: nodeId(3), name: 'loft-3', kind: 'firn', state: 'failed', reason: 'timed out' } },
  { id: 'abcdef-8', time: node.started, type: 'discovery', data: { source: 'mdns', state: 'failed', error: 'no daemon' } },
];

function answerEvents(it, request, response, url) {
  if (url.searchParams.has('wait')) {
    const isPast = url.searchParams.has('since');
    return it.answer(response, {
      json: { events: isPast ? past : [], next: 'abcdef-8', reset: false },
    });
  }
  const stream = eventStream(response);
  it.streams.add(stream);
  return response.on('close', () => it.streams.delete(stream));
}

// A node in the middle of `it.topology`, which a test may change.
async function fake(t, routes = {}) {
  const streams = new Set();
  const it = await fakeNode(t, {
    'GET /api/v1/node': (q, r) => it.answer(r, { json: it.node }),
    'GET /api/v1/nodes': (q, r) => it.answer(r, { json: { items: it.members } }),
    'GET /api/v1/findings': findings([{ code: 'discovery_failed', severity: 'warning', check: 'mdns',
      subjects: ['mdns'], title: 'A discovery source has failed', texts: ['failed: no daemon'], remedy: 'Start it.' }]),
    'GET /readyz': { type: 'text/plain; charset=utf-8', text: readyz },
    'GET /api/v1/transfers': { json: { items: [], next: null } },
    'GET /api/v1/events': (q, r, url) => answerEvents(it, q, r, url),
    'GET /api/v1/topology': (q, r) => it.answer(r, { json: it.topology }),
    'GET /api/v1/peers': (q, r) => it.answer(r, { json: { items: it.peers, next: null } }),
    'GET /api/v1/discovery': { json: discovery },
    ...Object.fromEntries(peers.map((p) =>
      [`GET /api/v1/peers/${p.id}`, { json: peerDetail(p) }])),
    ...routes,
  });
  const send = (type, data) => streams.forEach((s) => s.send(type, data, 'abcdef-9'));
  return Object.assign(it, {
    streams, send, topology: mesh(5), peers, node, members: [],
    tell: (n, values) => send('peer', {
      news: 'state', id: nodeId(n), name: null, kind: 'firn', state: 'failed',
      reason: null, ...values,
    }),
    count: (text) => it.requests.filter(
      (r) => `${r.method} ${r.url}`.startsWith(text)).length,
    listening: () => until('it listens', () => streams.size === 1),
  });
}

const links = (page) => page.locator('.links-table tbody tr');
const row = (page, n) => page.locator(`tr[data-id="${nodeId(n)}"]`);

/** The page changes on "hashchange", which follows the click. */
async function openTab(page, name) {
  const tab = page.getByRole('navigation', { name: 'Tables' }).getByRole('link', { name });
  await tab.click();
  await tab.and(page.locator('[aria-current]')).waitFor();
}

/** Makes the fake a member of a cluster of `size` nodes in four sites. Node 2 is offline. */
function asCluster(it, size) {
  const site = (n) => ['berlin', 'lisbon', 'oslo', 'paris'][n % 4];
  const { nodes, links: all } = killed(mesh(size), 2);
  it.node = { ...node, cluster: { state: 'member', name: 'lab' } };
  it.peers = [peers[0]];
  it.members = nodes.map(({ id }, n) => ({
    id, name: `worker-${n}`, self: n === 0, connected: n !== 2, linked: n > 0 && n !== 2,
    address: `192.0.2.${n}:8421`, version: '0.10.0', labels: { site: site(n) }, free_bytes: 4e9,
    state: n === 2 ? 'offline' : 'online', last_seen: n === 2 ? node.started : null, role: 'member',
  }));
  it.topology = { ...it.topology, links: all.map((link, i) => ({ ...link, rx_bps: i % 5 ? 0 : 9e6 })),
    nodes: nodes.map((of, n) => ({ ...of, name: `worker-${n}`, site: site(n) })).filter((_, n) => n !== 2) };
  return it;
}

test('the network on the page', { skip: missing }, async (t) => {
  const browser = await openBrowser(t);
  const open = async (tt, it, name, options) => {
    const context = await openContext(tt, browser, { viewport: { width: 1440, height: 900 }, ...options });
    const page = await openPage(context, it.url);
    await goTo(page, name);
    return page;
  };

  await t.test('overview: a node whose findings fail is not called healthy', async (tt) => {
    let response = findings();
    const it = await fake(tt, { 'GET /api/v1/findings': (_, to) => it.answer(to, response) });
    Object.assign(it, { peers: [peers[0]], topology: killed(mesh(4), 2) });
    const page = await open(tt, it, 'Overview');
    await page.locator('.verdict', { hasText: 'Healthy: 3 nodes' }).waitFor();
    response = { status: 502, type: 'text/plain', text: 'Bad Gateway' };
    await page.reload();
    await page.locator('.verdict', { hasText: 'Status unknown' }).waitFor();
  });

  await t.test('nodes: all of them in a picture, their links also as a table', async (tt) => {
    const page = await open(tt, await fake(tt), 'Nodes');
    await page.getByRole('figure', { name: '5 nodes, 10 links; 0 offline' }).waitFor();
    // The row combines the responses of several requests.
    await until('the row is complete', async () =>
      /attic-0\s+This node[^]*3\.72 GiB/.test(await row(page, 0).innerText()));
    await openTab(page, 'Links 10');
    assert.equal(await links(page).count(), 10);
    assert.match(await page.locator('.links-table tbody').innerText(), /130 ms/);
    assertCalm(page);
  });

  await t.test('nodes: one is chosen by mouse or by keyboard', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Nodes');
    await page.locator('.map-node', { hasText: 'garage-2' }).click();
    await page.waitForSelector(`.drawer [data-id="${nodeId(2)}"]`);
    await page.keyboard.press('Escape');
    await page.waitForSelector('.drawer', { state: 'detached' });
    await row(page, 3).getByRole('link').focus();
    await page.keyboard.press('Enter');
    const details = page.locator(`.details[data-id="${nodeId(3)}"]`);
    await details.locator('.spark').first().waitFor();
    await details.getByText('Technical details').click();
    const text = await details.innerText();
    for (const part of ['loft-3', 'Connected', 'firn/0.10.0', '3.72 GiB', 'cellar-1'])
      assert.ok(text.includes(part), part);
    assert.ok(page.url().endsWith(`#/nodes/${nodeId(3)}`));
    await details.getByRole('button', { name: 'cellar-1' }).click();
    await page.waitForSelector(`.details[data-id="${nodeId(1)}"]`);
    await page.goBack();
    await details.waitFor();
    assertCalm(page);
  });

  await t.test('nodes: links of a killed one are marked, then vanish', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Nodes');
    await openTab(page, 'Links 10');
    await it.listening();
    it.topology = killed(mesh(5), 4);
    it.tell(4);
    await until('four links are marked', async () =>
      (await page.locator('.link-word .swatch.lost').count()) === 4);
    assert.equal(await links(page).count(), 10);
    await until('they are gone', async () => (await links(page).count()) === 6);
    assertCalm(page);
  });

  await t.test('nodes: one reading for many events, none while paused', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Nodes');
    await page.waitForSelector('.map .map-node');
    await it.listening();
    const before = it.count('GET /api/v1/topology');
    for (let i = 0; i < 50; i++) it.tell(3);
    await until('it is read', () => it.count('GET /api/v1/topology') > before);
    assert.ok(it.count('GET /api/v1/topology') <= before + 2);
    await press(page, 'Freeze map');
    await page.waitForSelector('.map.paused');
    it.topology = mesh(6);
    await it.listening();
    it.tell(5);
    // This event was sent later: when it is shown, the page has both.
    it.send('transfer', { id: 'abcdef-1', hash: nodeId(9), state: 'running', sources: [] });
    await until('the title tells of it', async () => /↓/.test(await page.title()));
    await page.getByRole('link', { name: 'Links 10' }).waitFor();
    await press(page, 'Unfreeze map');
    await page.getByRole('link', { name: 'Links 15' }).waitFor();
  });

  await t.test('nodes: search by name and by id', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Nodes');
    const shown = page.locator('.peers tr[data-id]');
    await row(page, 4).waitFor();
    await page.fill('#topology-search', 'LOFT');
    await until('one is left', async () => (await shown.count()) === 1);
    await page.fill('#topology-search', nodeId(1).slice(0, 8));
    await row(page, 1).waitFor();
    await page.fill('#topology-search', 'nobody');
    await page.waitForSelector('text=No nodes match');
  });

  await t.test('nodes: names of others are shown, not run', async (tt) => {
    const it = await fake(tt);
    it.topology = { ...mesh(2),
      nodes: [topologyNode(0), topologyNode(1, { name: evil, version: evil, site: evil })] };
    const page = await open(tt, it, 'Nodes');
    await openTab(page, 'Links 1');
    await links(page).getByRole('button', { name: evil }).click();
    await page.waitForSelector('.drawer >> text=<img');
    assert.equal(await page.locator('img').count(), 0);
    assertCalm(page);
  });

  await t.test('members: an offline one is first, with its last known values', async (tt) => {
    const page = await open(tt, asCluster(await fake(tt), 7), 'Nodes');
    await page.getByRole('figure', { name: /^7 nodes.*1 offline/ }).waitFor();
    await row(page, 6).waitFor();
    assert.deepEqual(await page.locator('.map-label.site rect + text').allTextContents(), ['berlin', 'lisbon', 'oslo', 'paris']);
    assert.match(await page.locator('.peers tbody tr').first().innerText(),
      /^worker-2\s+Offline\s+last seen .* ago\s+192\.0\.2\.2:8421\s+0\.10\.0\s+member\s+site=oslo\s+3\.72 GiB/);
    await assertAccessible(page);
    assertCalm(page);
  });

  await t.test('topology: five hundred nodes', async (tt) => {
    const it = await fake(tt);
    it.topology = ring(500);
    const page = await open(tt, it, 'Nodes');
    await page.getByRole('figure', { name: /^500 nodes/ }).waitFor();
    await openTab(page, /^Links/);
    await page.getByRole('button', { name: /^Show more/ }).click();
    await until('more rows', async () => (await links(page).count()) > 50);
    assertCalm(page);
  });

  await t.test('members: a drain shows its progress, and why it is blocked', async (tt) => {
    const image = { name: 'debian', version: '12', size: 2 ** 30, state: 'copying', reason: 'the other nodes have no space' };
    const drain = { state: 'copying', images: 4, remaining: 1, remaining_bytes: 2 ** 30, at_risk: 0, items: [image],
      inventory: 'complete', loss_count: 0, losses: [], configurations: [] };
    const it = asCluster(await fake(tt, { [`GET /api/v1/cluster/members/${nodeId(1)}/drain`]: { json: drain } }), 4);
    it.members[1].state = 'draining';
    const page = await open(tt, it, 'Nodes');
    await row(page, 1).getByText('1 image (1.00 GiB) left').waitFor();
    await row(page, 1).getByRole('link').click();
    assert.equal(await page.locator('.drain-progress progress').getAttribute('value'), '75');
    [drain.state, image.state] = ['blocked', 'no_space'];
    await row(page, 1).getByText('Drain blocked').waitFor();
    assert.match(await page.locator('.drain-progress').innerText(), /cannot finish[^]*debian:12.*have no space/);
    await page.locator('.map').getByText('drain blocked').waitFor();
    Object.assign(drain, { state: 'done', safe: true });
    await row(page, 1).getByText('Drained').waitFor();
    await page.locator('.map').getByText('drained').waitFor();
    assertCalm(page);
  });

  await t.test('members: a viewer sees why each action is disabled', async (tt) => {
    const session = { kind: 'session', name: 'vera', scopes: ['node:read'], login: 'password', fingerprint: null };
    const it = asCluster(await fake(tt, { 'GET /api/v1/session': { json: session } }), 4);
    const page = await open(tt, it, 'Nodes');
    await row(page, 1).getByRole('link').click();
    for (const [name, role] of [['Add node', 'admin'], ['Drain…', 'admin'], ['Remove…', 'admin'],
      ['Test connection', 'operator'], ['Test bandwidth', 'operator']])
      assert.equal(await page.getByRole('button', { name }).getAttribute('aria-description'),
        `This needs the ${role} role.`, name);
    assertCalm(page);
  });

  await t.test('peers: states in words, reasons and what to do', async (tt) => {
    const page = await open(tt, await fake(tt), 'Nodes');
    await row(page, 4).waitFor();
    assert.match(await row(page, 1).innerText(), /Connected[\s\S]*5\.0 ms/);
    assert.match(await row(page, 6).innerText(), /Banned/);
    const text = await page.locator('.peers').innerText();
    assert.match(text, /192\.0\.2\.4:8421[^]*not responding.*firewall/);
    assert.match(text, /No address is known for this node/);
    assert.ok(text.includes(evil));
    assert.equal(await page.locator('img').count(), 0);
    await openTab(page, 'Discovery');
    const mdns = await page.locator('.source[data-name=mdns]').innerText();
    assert.match(mdns, /Failed[\s\S]*no daemon 3×[\s\S]*start it/);
    assert.match(await page.locator('.source[data-name=dns]').innerText(),
      /Off[\s\S]*discovery\.dns\.enabled/);
    assertCalm(page);
  });

  await t.test('peers: filtered and sorted', async (tt) => {
    const page = await open(tt, await fake(tt), 'Nodes');
    await row(page, 4).waitFor();
    const ids = () => page.locator(`.peers tr[data-id]:not([data-id="${nodeId(0)}"])`)
      .evaluateAll((all) => all.map((r) => r.dataset.id));
    await press(page, 'RTT');
    assert.deepEqual((await ids()).slice(0, 3), [3, 1, 2].map(nodeId));
    await press(page, 'RTT');
    assert.deepEqual((await ids()).slice(0, 3), [2, 1, 3].map(nodeId));
    assert.equal(await page.locator('th[aria-sort=descending]').innerText(), 'RTT↓');
    await page.selectOption('#peer-state', 'failed');
    await until('one is left', async () => (await ids()).join() === nodeId(4));
    await page.fill('#topology-search', 'loft');
    await page.waitForSelector('text=No nodes match');
    await page.getByRole('button', { name: 'Show all' }).click();
    await until('all are back', async () => (await ids()).length === peers.length);
  });

  await t.test('peers: details with the last minute', async (tt) => {
    const page = await open(tt, await fake(tt), 'Nodes');
    await row(page, 3).getByRole('link').click();
    const details = page.locator('.drawer');
    await details.locator('.spark').first().waitFor();
    assert.equal(await details.locator('.spark svg').count(), 4);
    assert.match(await details.getByRole('img', { name: /^RTT/ })
      .getAttribute('aria-label'), /in the last minute: .* ms now, .* at most/);
    await details.getByText('Technical details').click();
    const text = await details.innerText();
    for (const part of ['192.0.2.3:8421', 'mdns', 'never', 'outgoing', '203.0.113.5'])
      assert.ok(text.includes(part), part);
    await page.keyboard.press('Escape');
    await row(page, 4).getByRole('link').click();
    await details.getByText('Technical details').click();
    await details.getByText('Next attempt in').waitFor();
    await details.getByText('Details', { exact: true }).click();
    assert.match(await details.innerText(), /porch-4 is not responding[^]*192\.0\.2\.4:8421: timed out/);
    await page.goto(page.url().replace(nodeId(4), nodeId(77)));
    await details.getByText('No node with this id is known').waitFor();
  });

  await t.test('peers: connect, test, disconnect, ban, unban', async (tt) => {
    const done = { status: 204 };
    const tested = { peer: nodeId(1), reachable: true, path: peers[0].path, sent: 4, received: 4, rtt_ms: 0.3, error: null };
    const it = await fake(tt, {
      'POST /api/v1/diag/connect-test': { json: tested },
      'POST /api/v1/diag/bandwidth-test': { json: { download_bytes_per_s: 2 ** 27, upload_bytes_per_s: 2 ** 20 } },
      [`POST /api/v1/peers/${nodeId(1)}/ban`]: done,
      [`POST /api/v1/peers/${nodeId(6)}/unban`]: done,
      [`DELETE /api/v1/peers/${nodeId(2)}`]: done,
      'POST /api/v1/peers': problem(504, 'peer_timeout', 'dial: timed out'),
    });
    const page = await open(tt, it, 'Nodes');
    await choose(row(page, 1), 'Details and tests');
    await press(page, 'Test connection');
    await page.getByText('4 of 4 replies in 0.3 ms, on a direct path').waitFor();
    await press(page, 'Test bandwidth');
    await page.getByText('128 MiB/s download, 1.00 MiB/s upload').waitFor();
    Object.assign(tested, { reachable: false, path: null, sent: 0, received: 0, rtt_ms: null, error: 'timed out', error_code: 'timeout' });
    await press(page, 'Test connection');
    await page.locator('.form-error', { hasText: /cellar-1 is not reachable.*firewall/s }).waitFor();
    await page.keyboard.press('Escape');
    await page.waitForSelector('.drawer', { state: 'detached' });
    await choose(row(page, 1), 'Ban…');
    await press(page, 'Cancel');
    await page.waitForSelector('dialog', { state: 'detached' });
    assert.equal(it.count(`POST /api/v1/peers/${nodeId(1)}/ban`), 0);
    await choose(row(page, 1), 'Ban…');
    await press(page, 'Ban');
    await until('banned', () => it.count(`POST /api/v1/peers/${nodeId(1)}/ban`) === 1);
    await choose(row(page, 6), 'Unban…');
    await press(page, 'Unban');
    await until('unbanned', () => it.count(`POST /api/v1/peers/${nodeId(6)}/unban`) === 1);
    await choose(row(page, 2), 'Disconnect…');
    await press(page, 'Disconnect');
    await until('gone', () => it.count(`DELETE /api/v1/peers/${nodeId(2)}`) === 1);
    await page.fill('#connect-to', 'nonsense');
    await press(page, 'Connect');
    await page.waitForSelector('.form-error >> text=Enter id@ip:port');
    await page.fill('#connect-to', `${nodeId(9)}@192.0.2.9:8421`);
    await press(page, 'Connect');
    await page.locator('.form-error',
      { hasText: /The peer did not respond\.\s*Check that the node is running/ }).waitFor();
  });

  await t.test('peers: an empty list and one that is refused', async (tt) => {
    const it = await fake(tt);
    it.peers = [];
    const page = await open(tt, it, 'Nodes');
    await page.waitForSelector('text=No other nodes are known yet');
    const no = problem(503, 'p2p_disabled', 'p2p is switched off');
    const off = await fake(tt, {
      'GET /api/v1/peers': no, 'GET /api/v1/discovery': no, 'GET /api/v1/topology': no,
    });
    off.node = { ...node, cluster: { state: 'secret' } };
    const other = await open(tt, off, 'Nodes');
    await other.waitForSelector('.problem >> text=networking is disabled');
    await other.waitForSelector('.problem >> text=Loading the topology');
  });

  await t.test('this node: what is degraded, and the switch of p2p', async (tt) => {
    let state = 'running';
    const it = await fake(tt, {
      'GET /api/v1/node': (q, r) => it.answer(r, { json: { ...node, p2p_state: state } }),
      'POST /api/v1/p2p/stop': (q, r) => {
        state = 'stopped';
        it.answer(r, { json: { running: false, p2p: [] } });
      },
      'POST /api/v1/p2p/start': (q, r) => it.answer(r, problem(503,
        'p2p_cannot_start', 'port 8421 is taken')),
    });
    const page = await open(tt, it, 'This node');
    const card = page.locator('.health-card');
    await card.locator('.part[data-name=mdns]').waitFor();
    assert.match(await card.innerText(),
      /Running[\s\S]*12 connected of 17 known[\s\S]*avahi-daemon is not running/);
    assert.equal(await card.locator('.part').count(), 1);
    await press(page, 'Stop p2p');
    await page.locator('dialog').getByRole('button', { name: 'Stop p2p' }).click();
    await card.locator('[data-p2p=stopped]').waitFor();
    await press(page, 'Start p2p');
    await page.locator('.notice.error', { hasText: 'port 8421 is taken' }).waitFor();
  });

  await t.test('events: those before, and those that come', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Events');
    const events = page.locator('.event');
    await until('the past is there', async () => (await events.count()) === 2);
    await it.listening();
    it.tell(2, { name: evil, state: 'connected' });
    await until('the present too', async () => (await events.count()) === 3);
    assert.ok((await events.first().innerText()).includes(`${evil}: connected`));
    await page.selectOption('#event-type', 'discovery');
    assert.equal(await events.count(), 1);
    assert.match(await events.innerText(), /mdns: failed, no daemon/);
    await page.selectOption('#event-type', '');
    await press(page, 'Pause');
    it.tell(3, { reason: 'while it stood' });
    it.send('transfer', { id: 'abcdef-1', hash: nodeId(9), state: 'running', sources: [] });
    await until('the title tells of it', async () => /↓/.test(await page.title()));
    assert.equal(await events.count(), 3);
    await press(page, 'Resume');
    await until('the list goes on', async () => (await events.count()) === 5);
    for (const bytes_done of [1, 2, 3])
      it.send('transfer', { id: 'abcdef-1', hash: nodeId(9), state: 'running', size: 4, bytes_done, sources: [] });
    await events.first().getByText('running, 75%').waitFor();
    assert.equal(await events.count(), 5, 'progress is one event');
    await press(page, 'Clear');
    await page.waitForSelector('text=Waiting for events');
    assertCalm(page);
  });

  // Each address, and an element that is there when its data has been read.
  const places = {
    '': '.troubles', '#/node': '.part', '#/nodes': '.trouble',
    [`#/nodes/${nodeId(3)}`]: '.drawer .spark',
    [`#/nodes/${nodeId(4)}`]: '.drawer .problem', '#/events': '.event',
  };
  for (const colorScheme of ['light', 'dark']) {
    await t.test(`can be read and fits: ${colorScheme}`, async (tt) => {
      const it = await fake(tt);
      const page = await open(tt, it, 'Overview', { colorScheme });
      for (const [place, sign] of Object.entries(places)) {
        await page.goto(`${it.url}/${place}`);
        await page.waitForSelector(sign);
        assert.deepEqual(await poorContrast(page), [], place);
        for (const width of [360, 420, 600, 900, 1200, 1600]) {
          await page.setViewportSize({ width, height: 800 });
          assert.equal(await overflow(page), 0, `${place} ${width} pixels`);
        }
      }
    });
  }
});
