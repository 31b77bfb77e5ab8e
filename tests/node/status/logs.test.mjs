// The log on disk, lines that outlive their node at its log holders, and the merged log.

import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, lines, start as startClient } from '../lib/cli.mjs';
import { admit, formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { Contract } from '../lib/contract.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Iroh1 } from '../lib/iroh.mjs';
import { tempDir } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const WARNING = /transfer \d+ of \w+: failed/;
const FAST_DETECTION = ['--peers.ping_interval=500ms', '--peers.dead_after=4s'];

const bearer = (token) => ({ headers: { authorization: `Bearer ${token}` } });
const owner = (node) => bearer(node.ownerToken());
const shipping = (node) => node.api('GET', '/log-shipping');

async function startNamed(t, name, { args = [], ...options } = {}) {
  const node = await startNode(t,
    { discovery: ['exchange'], args: [`--node.name=${name}`, ...args], ...options });
  return Object.assign(node, { name, cliOptions: { env: { FIRN_DATA_DIR: node.dir } } });
}

/** Causes a warning that names a blob. */
async function failTransfer(node, source) {
  await node.api('POST', '/transfers', { json: { hash: 'ab'.repeat(32), peers: [source.peer] } });
  await until('the node warns', () => WARNING.test(node.log));
}

/** The content of the files in the folder `logs` whose names contain `part`. */
function stored(node, part = '') {
  const folder = join(node.dir, 'logs');
  return readdirSync(folder).filter((name) => name.includes(part) && /own|\.log|\.audit/.test(name))
    .map((name) => readFileSync(join(folder, name), 'utf8')).join('');
}

/** The path of the file with the log lines of `sender`, or undefined. */
function heldFile(holder, sender) {
  const folder = join(holder.dir, 'logs');
  return readdirSync(folder).filter((name) => name.endsWith(`${sender.id}.log`)).map((name) => join(folder, name))[0];
}

/** Waits until `count` holders that pass `accept` have every line, and returns their ids. */
function shippedTo(node, count, accept = () => true) {
  return until(`${count} holders have the lines`, async () => {
    const ids = (await shipping(node)).holders.filter(({ current }) => current).map(({ id }) => id);
    return ids.length === count && ids.every(accept) && ids;
  });
}

test('the log survives kill -9 and a torn line', async (t) => {
  const node = await Firnd.start(t);
  await node.call('GET', '/api/v1/blobs/before-the-crash');
  await until('the line is on disk', () => stored(node).includes('before-the-crash'));
  await node.kill9();
  appendFileSync(join(node.dir, 'logs/own'), '{"id":9999999999999,"time":"20');
  await node.restart();

  const { items } = await node.api('GET', '/logs?limit=1000');
  assert.equal(items.filter(({ text }) => text.includes('before-the-crash')).length, 1);
  assert.equal(items.filter(({ text }) => text.includes('serving on http')).length, 2);
  const forward = await node.api('GET', `/logs?since=1&limit=${items.length}`);
  assert.deepEqual(forward.items, items);
  assert.ok(items.every(({ seq }, i) => i === 0 || seq > items[i - 1].seq));
});

test('a node that cannot write its log says so, and continues later', async (t) => {
  const dir = tempDir(t);
  writeFileSync(join(dir, 'logs'), '');
  const node = await Firnd.start(t, { dir });
  await until('the node warns', async () => (await node.api('GET', '/logs?text=cannot+write+the+log+file')).items.length > 0);
  assert.ok(await node.metric('firn_log_lines_unsaved_total') > 0);
  const finding = lines((await node.cli(['doctor', '--json'])).out).find(({ check }) => check === 'logs');
  assert.equal(finding.verdict, 'warn');

  rmSync(join(dir, 'logs'));
  await node.call('GET', '/api/v1/blobs/afterwards');
  await until('the line is on disk', async () =>
    (await shipping(node)).disk_error === null && stored(node).includes('afterwards'));
  await node.stop();
});

test('lines reach the disk while nobody reads standard error', async (t) => {
  const node = await Firnd.start(t, { args: ['--log.level=debug'] });
  node.holdLog(true);
  await until('lines are dropped', async () => {
    await Promise.all(Array.from({ length: 50 }, () => node.call('GET', `/livez?${'x'.repeat(7000)}`)));
    return await node.metric('firn_log_lines_dropped_total') > 0;
  });
  await node.call('GET', '/livez?during-the-stall');
  await until('the line is on disk', () => stored(node).includes('during-the-stall'));
  node.holdLog(false);
});

test('no stored line has a credential from a query', async (t) => {
  const node = await Firnd.start(t, { args: ['--log.level=debug'] });
  for (const target of ['/services/vm/call/start?key=a%20hidden', '/nodes/atlas/api/v1/tags/t?password=a%20hidden%26hidden'])
    await node.call('DELETE', `/api/v1${target}`, owner(node));
  const all = () => stored(node) + readFileSync(join(node.dir, 'audit'), 'utf8');
  await until('both logs have both requests', () => all().match(/call\/start\?|tags\/t\?/g)?.length >= 4);
  assert.doesNotMatch(all(), /hidden/);
});

test('a node does not ship what it would refuse to a member', async (t) => {
  const start = (name, ...args) => startNamed(t, name, { cluster: 'logs.access.secret', args });
  const holder = await start('holder');
  const [viewed, closed, listing] = await Promise.all([start('viewed', '--access.calls=viewer'),
    start('closed', '--access.calls=none'), start('listing', `--access.peers=${holder.id}`)]);
  for (const node of [closed, listing, viewed]) {
    await node.connect(holder.peer);
    await failTransfer(node, holder);
  }
  await until('the warning is held', async () => (await shipping(viewed)).holders.some(({ id, current }) =>
    current && WARNING.test(stored([holder, closed, listing].find((node) => node.id === id), viewed.id))));
  for (const node of [holder, closed, listing]) assert.doesNotMatch(stored(node, viewed.id), /"action"/);
  for (const node of [closed, listing]) {
    const { ship_level: level, shipped_lines: shipped } = await shipping(node);
    assert.deepEqual([level, shipped], ['off', 0]);
  }

  await listing.api('PUT', '/access', { json: { peers: 'members' }, ...owner(listing) });
  await until('the node ships', async () => (await shipping(listing)).shipped_lines > 0);
});

test('audit lines that could not be read are shipped later', async (t) => {
  const [sender, holder] = await Promise.all(['sender', 'holder'].map((name) =>
    startNamed(t, name, { cluster: 'logs.unread.secret' })));
  // A link to itself cannot be opened, not even by root.
  const rotated = join(sender.dir, 'audit.old');
  symlinkSync(rotated, rotated);
  await sender.api('POST', '/tokens', { json: { name: 'unread', scopes: ['admin'] }, ...owner(sender) });
  await sender.connect(holder.peer);
  await until('the holder has the warning', () => stored(holder, sender.id).includes('audit lines are not shipped'));
  assert.doesNotMatch(stored(holder, sender.id), /"action"/);
  rmSync(rotated);
  await until('the holder has the audit line', () => /"action".*unread/.test(stored(holder, sender.id)));
});

test('a sender with a full disk ships, and a holder with a full disk catches up', async (t) => {
  const cleanups = [];
  const disks = [0, 1].map(() => SmallDisk.create({ after: (fn) => cleanups.push(fn) }, 32 << 20));
  const nodes = [];
  t.after(async () => {
    for (const node of nodes) await node.kill9();
    for (const fn of cleanups.reverse()) fn();
  });
  if (disks.includes(undefined)) {
    t.skip('no file system can be mounted here; root may');
    return;
  }
  for (const [i, name] of ['sender', 'holder'].entries())
    nodes.push(await startNamed(t, name, { cluster: 'logs.disk.secret', dir: disks[i].dir, args: ['--log.ship_level=info'] }));
  const [sender, holder] = nodes;
  for (const disk of disks) disk.fill();
  await until('the sender cannot write its log', async () => {
    await sender.call('GET', `/api/v1/blobs/${'x'.repeat(3000)}`);
    return (await shipping(sender)).disk_error !== null;
  });
  await sender.connect(holder.peer);
  // The holder may free its reserve, and accept a batch in that space.
  await until('the refusal is reported', async () => {
    disks[1].fill();
    await sender.call('GET', `/api/v1/blobs/${'x'.repeat(3000)}`);
    return /holder: .*space/.test((await shipping(sender)).error);
  });

  disks[1].clear();
  await until('the holder has the warning', () => stored(holder, sender.id).includes('cannot write the log file'));
  const ids = lines(readFileSync(heldFile(holder, sender), 'utf8').replace(/[^\n]*$/, '')).map(({ id }) => id);
  assert.equal(new Set(ids).size, ids.length);
});

test('lines outlive their node', async (t) => {
  // Local trust allows the test of a request without a login. A fourth member can replace a holder.
  const site = await Deployment.start(t, { consumers: [], args: [...FAST_DETECTION, '--http.local_trust=true'] });
  const [atlas] = site.members;
  const delta = await admit(atlas, await site.startNode('delta'));
  await untilLinked(delta, ...site.members);
  const grove = await site.addConsumer('grove');
  const nodes = [...site.members, delta, grove];
  const members = () => nodes.filter((node) => node.isRunning && node !== grove);

  await t.test('two holders receive warnings, audit lines and lifecycle lines, and nothing else', async () => {
    await failTransfer(grove, atlas);
    const begin = performance.now();
    // The wait reads only files, so no request can prompt the node to ship.
    await until('two members have the warning',
      () => members().filter((node) => WARNING.test(stored(node, grove.id))).length >= 2);
    const ids = await shippedTo(grove, 2);
    record('a warning is on the disks of two log holders, ms', performance.now() - begin);
    for (const holder of nodes.filter(({ id }) => ids.includes(id))) {
      const held = stored(holder, grove.id);
      assert.match(held, WARNING);
      assert.match(held, /"action":"joinCluster"/);
      assert.deepEqual(held.match(/(?<="level":"info".*"text":")[a-z]+/g), ['firnd', 'this']);
    }
    assert.equal(await grove.metric('firn_log_holders'), 2);
  });

  await t.test('another member replaces a holder that stops, and receives the earlier lines', async () => {
    const [first] = await shippedTo(grove, 2);
    await nodes.find(({ id }) => id === first).stop();
    const ids = await shippedTo(grove, 2, (id) => id !== first);
    for (const holder of nodes.filter(({ id }) => ids.includes(id))) assert.match(stored(holder, grove.id), WARNING);
  });

  await t.test('every member shows the lines of a node whose disk is gone, each once', async () => {
    await grove.stopAndRestart({ samePort: true });
    await until('two members have the second start', () =>
      members().filter((node) => stored(node, grove.id).match(/"text":"firnd /g)?.length >= 2).length >= 2);
    await grove.kill9();
    rmSync(grove.dir, { recursive: true });
    for (const node of members()) {
      await until('grove is offline', async () =>
        (await node.api('GET', '/nodes')).items.filter(({ state }) => state === 'offline').length === 2);
      const { items, shipped } = await until('two holders respond', async () => {
        const log = await site.remote(node).api('GET', '/logs?node=grove');
        return log.shipped.holders.length >= 2 && log;
      });
      assert.equal(items.filter(({ text }) => WARNING.test(text)).length, 1);
      assert.match(items.filter(({ level }) => level === 'info').map(({ text }) => text).join('\n'),
        /^firnd .*\nthis node is now a member of the cluster office\nstop: Terminated\nfirnd .*$/);
      assert.deepEqual([shipped.id, shipped.name, shipped.last_line], [grove.id, 'grove', items.at(-1).time]);
    }
    const [node] = members();
    const note = /grove: the node cannot be reached; its last shipped line is \d+ \w+ old \(held by \w+/;
    for (const [args, line] of [[['--node', 'grove', 'logs'], /^20.* warn .*transfer \d+ of/m],
      [['logs', '--all'], /^grove 20.* warn .*transfer \d+ of/m]]) {
      const done = await site.remote(node).succeed(args);
      assert.match(done.out, line);
      assert.match(done.err, note);
    }
    assert.equal((await node.cli(['--node', 'grove', 'logs', '--level=error'])).out, '');
  });

  await t.test('the merged log has the shipped lines of an offline node', async () => {
    const [node] = members();
    const page = await node.api('GET', '/logs?all=true&level=warn&limit=1000', owner(node));
    assert.equal(page.items.filter((line) => line.node === 'grove' && WARNING.test(line.text)).length, 1);
    assert.deepEqual(page.shipped_nodes.map(({ id }) => id).sort(),
      nodes.filter((it) => !members().includes(it)).map(({ id }) => id).sort());
    const later = await node.api('GET', `/logs?all=true&cursor=${page.next_cursor}`, owner(node));
    assert.deepEqual(later.items.filter((line) => line.node === 'grove'), []);
  });

  await t.test('shipped lines need a login, and shipped audit lines need admin', async () => {
    const [node, other] = members();
    const remote = site.remote(node);
    const [viewer, operator, admin] = await Promise.all(['viewer', 'operator', 'admin'].map(async (role) =>
      bearer((await node.api('POST', '/tokens', { json: { name: `local ${role}`, scopes: [role] }, ...owner(node) })).token)));
    const problem = async (path, login) => (await remote.call('GET', `/api/v1${path}`, login)).body.code;
    for (const path of ['/logs?node=grove', '/audit?node=grove']) {
      assert.equal(JSON.parse(await node.curl(`/api/v1${path}`)).code, 'login_ends_here');
      assert.equal(await problem(path, admin), undefined);
    }
    assert.equal(await problem('/logs?node=grove', viewer), undefined);
    const { token } = await node.api('POST', '/tokens', { json: { name: 'status', scopes: ['node:read'] }, ...owner(node) });
    assert.doesNotMatch(JSON.stringify(await remote.api('GET', '/logs?node=grove', bearer(token))), WARNING);
    assert.equal(await problem('/audit?node=grove', operator), 'scope_missing');
    assert.equal(await problem(`/nodes/${other.name}/api/v1/audit?node=grove`, admin), 'only_here');
    assert.equal(await problem('/logs?node=nobody', viewer), 'node_not_found');
    for (const query of ['node=', 'node=grove&wait=1'])
      assert.equal(await problem(`/logs?${query}`, viewer), 'invalid_request');
    const contract = new Contract();
    for (const [id, path] of [['getLogs', '/logs'], ['getAudit', '/audit']])
      contract.check(id, await remote.call('GET', `/api/v1${path}?node=grove`, admin));
  });

  await t.test('a removed node is found by its name and by its id', async () => {
    const [node] = members();
    await node.quiet('cluster', 'remove', grove.id);
    for (const name of ['grove', grove.id.slice(0, 8), grove.id]) {
      const logs = await node.cli(['--node', name, 'logs']);
      assert.match(logs.out, WARNING, logs.err);
      const { out, err } = await node.cli(['--node', name, 'audit', '--json']);
      assert.equal(lines(out).filter(({ action }) => action === 'joinCluster').length, 1, err);
    }
    assert.equal((await node.cli(['--node', 'nobody', 'logs'])).code, code.notFound);
  });

  await t.test('a line from the future with control characters is shown as such', async () => {
    const holder = members().find((node) => heldFile(node, grove));
    const id = Date.now() + 86_400_000;
    appendFileSync(heldFile(holder, grove), `${JSON.stringify(
      { id, time: new Date(id).toISOString(), level: 'warn', subject: 'node', text: 'late\x1b[2J\x07' })}\n`);
    const { out, err } = await holder.cli(['--node', 'grove', 'logs']);
    assert.match(err, /its last shipped line is dated .* in the future, so a clock is wrong/);
    assert.match(out, /warn +node: late/);
    assert.ok(!out.includes('\x1b') && !out.includes('\x07'));
  });

  await t.test('a removed node that has shipped only audit lines is still known', async () => {
    for (const holder of members().filter((node) => heldFile(node, grove))) rmSync(heldFile(holder, grove));
    const result = await members()[0].cli(['--node', 'grove', 'logs']);
    assert.deepEqual([result.code, result.out], [0, ''], result.err);
    assert.match(result.err, /it has shipped no lines of this log/);
  });

  await t.test('a removed member gets no lines from other holders', async () => {
    const [node, removed] = members();
    const otherHolders = async () => {
      const { body } = await removed.call('GET', `/api/v1/audit?node=${grove.id}`, owner(removed));
      return (body.shipped?.holders ?? []).filter(({ id }) => id !== removed.id).length;
    };
    await until('another holder responds', async () => await otherHolders() > 0);
    await node.quiet('cluster', 'remove', removed.id);
    await until('no other holder responds', async () => await otherHolders() === 0);
  });
});

test('shipping passes over refusing members, and drops a flood', async (t) => {
  const cluster = 'logs.test.secret';
  const [sender, full, holder, outsider] = await Promise.all([
    startNamed(t, 'sender', { cluster }),
    startNamed(t, 'full', { cluster, args: ['--log.held_max_bytes=0'] }),
    startNamed(t, 'holder', { cluster }),
    Iroh1.start(t)]);

  // The lines accumulate while the sender has no holder.
  const FLOOD = 400;
  for (let i = 0; i < FLOOD; i++) await sender.call('DELETE', `/api/v1/tags/${'x'.repeat(900)}-${i}`);
  await sender.connect(full.peer);
  await until('the refusal is reported', async () => /full: .*held_max_bytes/.test((await shipping(sender)).error));
  await sender.connect(holder.peer);
  assert.deepEqual(await shippedTo(sender, 1), [holder.id]);

  const held = stored(holder, sender.id);
  const { dropped_lines: dropped, error } = await shipping(sender);
  assert.equal(error, null);
  // The lines of the later connections may displace one more line after the count.
  const missing = FLOOD - held.match(/"action":"deleteTag"/g).length;
  assert.ok(dropped > 0 && [0, 1].includes(missing - dropped), `${dropped} of ${missing}`);
  assert.ok(held.includes(`x-${FLOOD - 1}"`) && !held.includes('x-0"'));
  assert.match(held, /lines were not shipped/);
  assert.doesNotMatch(held, /cannot ship/);

  const queryAudit = Buffer.concat([Buffer.from([3]), Buffer.alloc(32), Buffer.from('\x06sender\0\0')]);
  const target = { id: holder.id, addresses: holder.p2p };
  assert.equal((await outsider.ask(target, [])).remote, holder.id);
  await assert.rejects(outsider.ask(target, [queryAudit], '/firn/logs/1'), 'a non-member gets no lines');

  await sender.call('DELETE', '/api/v1/tags/last-request');
  await sender.stop();
  await until('the holder has the line from just before the stop', () => stored(holder, sender.id).includes('last-request'));
});

test('one request merges the logs of all nodes', async (t) => {
  const start = (name, { args = [], ...options } = {}) =>
    startNamed(t, name, { args: [...FAST_DETECTION, '--log.level=debug', ...args], ...options });
  const env = { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: '-60',
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` };
  const nodes = await Promise.all([start('entry'), start('all', { env, args: ['--log.ship_level=off'] }),
    start('other'), start('closed', { args: ['--access.calls=none'] })]);
  const [entry, behind, other] = nodes;
  const readable = [entry, behind, other];
  await formCluster(nodes);
  await until('all are online', async () =>
    (await entry.api('GET', '/nodes')).items.filter(({ state }) => state === 'online').length === nodes.length);

  const contract = new Contract();
  async function merged(query, login = owner(entry)) {
    const response = await entry.call('GET', `/api/v1/logs?all=true&${query}`, login);
    assert.equal(response.status, 200, JSON.stringify(response.body));
    contract.check('getLogs', response);
    return response.body;
  }
  const missing = (page) => Object.fromEntries(page.missing_nodes.map((it) => [it.name, it.code]));
  const sources = (page) => [...new Set(page.items.map(({ node }) => node))].sort();
  /** Logs one line with `text` on each node, and waits for it. */
  const mark = (text, on = readable) => Promise.all(on.map(async (node) => {
    await node.call('GET', `/livez?${text}`);
    await until('the line is logged', () => node.log.includes(text));
  }));

  await t.test('paging in both directions returns each line once', async () => {
    // A node needs two queries for this many lines.
    await Promise.all(readable.map(async (node) => {
      for (let i = 0; i < 200; i++) await node.call('GET', `/livez?paged-${i}`);
      // A node logs a request after it has sent the response.
      await until('all lines are logged', () => node.log.match(/paged-\d+/g)?.length === 200);
    }));
    await mark('paged-last', nodes);
    const all = (await merged('text=paged-&limit=1000')).items;
    assert.equal(all.length, 3 * 201);
    assert.deepEqual(all.map(({ time }) => time), all.map(({ time }) => time).sort());
    for (const node of readable) {
      const { id, name } = node;
      const own = (await node.api('GET', '/logs?text=paged-&limit=1000')).items;
      assert.deepEqual(all.filter((line) => line.node_id === id), own.map((line) => ({ ...line, node: name, node_id: id })));
    }

    let page = await merged('text=paged-&limit=70');
    const backwards = page.items;
    while (page.previous_cursor !== null) {
      page = await merged(`text=paged-&limit=70&cursor=${page.previous_cursor}`);
      backwards.unshift(...page.items);
    }
    assert.deepEqual(backwards, all);
    const forwards = [];
    for (let link = '?all=true&text=paged-&limit=70&since=1'; link;) {
      const { body, headers } = await entry.call('GET', `/api/v1/logs${link}`, owner(entry));
      forwards.push(...body.items);
      link = headers.get('link')?.match(/<(.*)>/)[1];
    }
    assert.deepEqual(forwards, all);

    const { seq } = all[450];
    assert.deepEqual((await merged(`text=paged-&limit=1000&before=${seq}`)).items, all.filter((line) => line.seq < seq));
    assert.deepEqual((await merged('text=paged-&tail=1')).items, all.filter(({ text }) => text.includes('paged-last')));
    for (const filter of ['level=info', 'subject=store'])
      assert.deepEqual((await merged(`text=paged-&${filter}`)).items, []);
  });

  await t.test('the merged log grants no more than a request to each node', async () => {
    const token = async (name, ...scopes) =>
      bearer((await entry.api('POST', '/tokens', { json: { name, scopes }, ...owner(entry) })).token);
    const viewed = await merged('text=paged-last', await token('viewer', 'viewer'));
    assert.deepEqual([sources(viewed), missing(viewed)], [['all', 'entry', 'other'], { closed: 'node_refused' }]);
    const status = await token('status', 'node:read');
    assert.deepEqual(sources(await merged('text=paged-last', status)), []);
    assert.deepEqual(sources(await merged('text=serving+on', status)), ['all', 'entry', 'other']);
    assert.equal((await entry.call('GET', '/api/v1/logs?all=true', await token('blobs', 'blobs:read'))).status, 403);

    const local = await merged('text=paged-last', {});
    assert.deepEqual([sources(local), Object.values(missing(local))], [['entry'], Array(3).fill('login_ends_here')]);
    const forwarded = await entry.api('GET', `/nodes/${behind.id}/api/v1/logs?all=true`, owner(entry));
    assert.deepEqual([sources(forwarded), Object.keys(missing(forwarded)).length], [['all'], 3]);
    assert.deepEqual((await merged('text=createToken')).items, [], 'the audit log is not merged');
  });

  await t.test('invalid requests are refused, and `node=all` names a node', async () => {
    for (const query of ['all=true&node=other', 'all=true&wait=1', 'all=true&cursor=1763633472345', 'all=true&cursor=',
      'tail=1', 'all=true&tail=0', 'all=true&tail=1&since=1', 'before=2&since=1', 'all=yes'])
      assert.equal((await entry.call('GET', `/api/v1/logs?${query}`, owner(entry))).status, 400, query);
    assert.match(JSON.stringify((await entry.call('GET', '/api/v1/logs?all=true&cursor=zz', owner(entry))).body),
      /`next_cursor` or `previous_cursor`/);
    assert.equal((await entry.api('GET', '/logs?node=all', owner(entry))).shipped.id, behind.id);
  });

  await t.test('following loses no line of a node whose clock is behind, or that was offline', async () => {
    const follower = startClient(['logs', '--all', '--follow', '-n', '1'], { url: entry.url(''), ...entry.cliOptions });
    t.after(() => follower.kill());
    let printed = '';
    follower.stdout.on('data', (bytes) => { printed += bytes; });
    await until('the client prints lines', () => /^all /m.test(printed));
    await mark('followed-1');
    const first = await merged('text=followed-&limit=1');
    await mark('followed-2');
    await behind.stop();
    const during = await merged(`text=followed-&cursor=${first.next_cursor}`);
    assert.deepEqual([sources(during), missing(during).all], [['entry', 'other'], 'node_unreachable']);
    await behind.restart({ samePort: true });
    const after = await until('the node is read again', async () => {
      const page = await merged(`text=followed-&cursor=${during.next_cursor}`);
      return !missing(page).all && page;
    });
    assert.deepEqual(after.items.map(({ node, text }) => [node, text.match(/followed-\d/)[0]]), [['all', 'followed-2']]);
    await until('the client prints each line once', () => printed.match(/followed-\d/g)?.length === 6);
    assert.doesNotMatch(printed, /^closed /m);
  });
});
