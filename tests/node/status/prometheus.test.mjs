// The Prometheus rules and the Grafana dashboard, tested with real faults on real nodes.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { copyFileSync, readFileSync, statfsSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';

import { parse } from 'yaml';

import { formCluster, keysOf } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { LISTED, startImport, untilEnded } from '../lib/imports.mjs';
import { lacking } from '../lib/installed.mjs';
import { LISTEN, noHost } from '../lib/login.mjs';
import { file, startOrigin } from '../lib/origin.mjs';
import { findingCodes } from '../lib/problems.mjs';
import { guard, Scope, tempDir } from '../lib/scope.mjs';
import { clusterId, newPublisher } from '../lib/signing.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { fileOf, flipBit, stateOf } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const at = (path) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const read = (path) => readFileSync(at(path), 'utf8');
const RULES = read('packaging/prometheus/firn.rules.yml');
const MANUAL = read('docs/monitoring.md');
const PANELS = JSON.parse(read('packaging/grafana/firn.json')).panels;
const PROMETHEUS = 'http://127.0.0.1:9090';
const MiB = 2 ** 20;

const skip = lacking('promtool', 'prometheus');

test('each alert fires under its condition, and only then', { skip }, () => {
  execFileSync('promtool', ['test', 'rules', at('tests/prometheus/alerts.yml')]);
});

/** The alerts of the findings that raise neither FirnNodeWarning nor FirnNodeFailure alone. */
const ALERTS_BY_CODE = {
  disk_stalled: ['DiskStalled'], store_failed: ['StoreRefusesWrites'], data_damaged: ['DataDamaged'],
  disk_full: ['StoreFull', 'DiskAlmostFull'], disk_low: ['DiskAlmostFull'], quota_low: ['QuotaAlmostReached'],
  no_majority: ['NoMajority', 'KeysReadOnly'], keys_unavailable: ['NoMajority', 'KeysReadOnly'],
  keys_near_limit: ['KeysNearCountLimit'], p2p_failed: ['P2pStopped'], p2p_stopped: ['P2pStopped'],
  no_peers: ['NodeAlone'], images_unreadable: ['ImagesUnreadable'],
  images_underreplicated: ['ImagesUnderreplicated'], images_replicating: ['ImagesUnderreplicated'],
  image_rollout_stuck: ['RolloutStuck'], config_rollout_stuck: ['RolloutStuck'],
  follower_failed: ['ConfigFailed'], follower_late: ['FollowerBehind'],
  certificate_expiring: ['CertificateExpires'], certificate_expired: ['CertificateExpires', 'NodeFailure'],
  signature_refused: ['SignatureRefused'], signature_expiring: ['SignatureExpires'],
  counters_not_saved: ['CountersNotSaved'],
  ...Object.fromEntries(['no_full_member', 'member_stalled', 'member_full', 'member_open', 'members_offline',
    'members_outdated', 'anonymous_tokens', 'peer_cloned', 'service_offline', 'credential_expiring',
    'image_conflict', 'replica_failed', 'replica_refused', 'follower_stopped', 'follower_outdated',
    'keys_ahead', 'keys_differ', 'keys_discarded', 'keys_replaced', 'files_short_of_copies',
  ].map((code) => [code, ['ClusterWarning']])),
};

test('every finding above a notice raises an alert, which ends with it', { skip }, (t) => {
  const defaults = { notice: [], warning: ['NodeWarning'], error: ['NodeFailure'], critical: ['NodeFailure'] };
  // These metrics supply labels and figures, and must raise nothing without a finding.
  const details = ['firn_images_unreadable', 'firn_images_underreplicated', 'firn_rollout_stuck',
    'firn_keys_stored', 'firn_keys_limit'];
  // Each finding has a cluster of its own.
  const series = findingCodes.flatMap(({ code, severity }) => {
    const of = (name, instance, labels = '', values = '1x7') =>
      ({ series: `${name}{job="any", cluster="${code}", instance="${instance}", ${labels}}`, values });
    return [of('firn_findings', 'a', `code="${code}", severity="${severity}"`, '1x6 0'),
      of('firn_store_free_bytes', 'a', 'limit="store.min_free"'), ...details.map((name) => of(name, 'a')),
      ...['a', 'b'].flatMap((node) => [of('up', node), of('firn_build_info', node)])];
  });
  const expected = findingCodes.flatMap(({ code, severity }) => (ALERTS_BY_CODE[code] ?? defaults[severity])
    .map((name) => ({ labels: `{alertname="Firn${name}", cluster="${code}"}`, value: 1 })));
  const path = join(tempDir(t), 'findings.yml');
  writeFileSync(path, JSON.stringify({
    rule_files: [at('packaging/prometheus/firn.rules.yml')], evaluation_interval: '5m',
    tests: [{ interval: '5m', input_series: series, promql_expr_test: [
      { expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing"})', eval_time: '30m', exp_samples: expected },
      { expr: 'ALERTS', eval_time: '35m' }] }],
  }));
  execFileSync('promtool', ['test', 'rules', path]);
  assert.deepEqual(Object.keys(ALERTS_BY_CODE).filter((code) => !findingCodes.some((it) => it.code === code)), []);
});

test('the manual lists every alert with the severity and the delay of its rule', () => {
  const severities = { 'Critical alert': 'critical', Warning: 'warning' };
  const tables = MANUAL.matchAll(/^\| (.*) \| Condition \| After \|.*\n\|-.*\n((?:\|.*\n)+)/gm);
  const documented = [...tables].flatMap(([, heading, rows]) => rows.trim().split('\n')
    .map((row) => row.split(/ ?\| ?/))
    .map(([, name, , after]) => `${name}: ${severities[heading]}, ${after}`));
  const shipped = parse(RULES).groups.flatMap(({ rules }) => rules).filter(({ alert }) => alert)
    .map((rule) => `\`${rule.alert}\`: ${rule.labels.severity}, ${
      rule.for?.replace(/^(\d+)m$/, '$1 min') ?? 'at once'}`);
  assert.deepEqual(documented.sort(), shipped.sort());
});

test('each figure of the dashboard is a current value, and has its own thresholds', () => {
  for (const { title, targets, fieldConfig } of PANELS.filter(({ type }) => type === 'stat')) {
    // A range query keeps showing the last value of nodes that are down.
    assert.ok(targets.every(({ instant }) => instant), title);
    // Grafana's default thresholds show every value from 80 in red.
    assert.ok(fieldConfig.defaults.thresholds, title);
  }
});

test('the panels of the dashboard fill its grid without gaps or overlaps', () => {
  const cells = PANELS.flatMap(({ gridPos: { x, y, w, h } }) =>
    Array.from({ length: w * h }, (_, i) => 24 * (y + Math.floor(i / w)) + x + i % w));
  assert.deepEqual(cells.sort((a, b) => a - b), [...cells.keys()]);
  assert.equal(new Set(PANELS.map(({ id }) => id)).size, PANELS.length);
});

test('the figures distinguish a node without a cluster from a fault, and name stuck rollouts', { skip }, (t) => {
  const members = (instance, online, offline) => Object.entries({ online, offline })
    .map(([state, value]) => [`firn_cluster_members{instance="${instance}", state="${state}"}`, value]);
  const rollouts = (instance, running) => [`firn_rollouts{instance="${instance}", state="running"}`, running];
  const cluster = ['Members online', 'Members offline', 'Majority', 'Leader'];
  const cases = [
    [[...members('lone', 0, 0), rollouts('lone', 0)], {
      ...Object.fromEntries(cluster.map((title) => [title, { '{}': -1 }])), Leader: { '{instance="No cluster"}': -1 },
      'Stuck rollouts': { '{rollout="None"}': 0 } }],
    [[...members('lone', 0, 0), ...members('a', 1, 2), ['firn_keys_ready{instance="a"}', 0], rollouts('a', 2), rollouts('b', 2),
      ['firn_rollout_stuck{instance="a", rollout="web:stable"}', 1]], {
      'Members online': { '{}': 1 }, 'Members offline': { '{}': 2 }, Majority: { '{}': 0 }, Leader: {},
      'Unfinished rollouts': { '{state="running"}': 2 }, 'Stuck rollouts': { '{rollout="web:stable"}': 1 } }],
    [[], Object.fromEntries([...cluster, 'Stuck rollouts'].map((title) => [title, {}]))], // all nodes are down
  ];
  const panel = (title) => PANELS.find((it) => it.title === title);
  const path = join(tempDir(t), 'panels.yml');
  writeFileSync(path, JSON.stringify({ tests: cases.map(([series, shown]) => ({
    interval: '1m', input_series: series.map(([name, value]) => ({ series: name, values: `${value}` })),
    promql_expr_test: Object.entries(shown).map(([title, samples]) => ({ expr: panel(title).targets[0].expr,
      exp_samples: Object.entries(samples).map(([labels, value]) => ({ labels, value })) })),
  })) }));
  execFileSync('promtool', ['test', 'rules', path]);
  for (const title of cluster) assert.equal(panel(title).fieldConfig.defaults.mappings[0].options[-1].text, 'No cluster');
});

const get = async (path) => {
  const answer = await fetch(`${PROMETHEUS}/api/v1${path}`)
    .then((r) => r.ok && r.json(), () => null);
  return answer ? answer.data : null;
};
const query = async (text) =>
  (await get(`/query?query=${encodeURIComponent(text)}`))?.result ?? [];

/** The queries of the dashboard panels, for all nodes. */
const panels = () => PANELS
  .flatMap(({ title, targets = [] }) => targets.map(({ expr }) => [title, expr
    .replaceAll('$__rate_interval', '1m').replaceAll('$instance', '.*')]));

/** Starts Prometheus with both configurations of the manual. Of the one without a cluster, the first job
 * remains, and gets the label cluster="single". Alerts fire without delay. Returns a function
 * that makes the alerts forget past events, and the damage that a node reports for an hour. */
function startPrometheus(scope, node, token) {
  const dir = tempDir(scope);
  const [single, whole] = MANUAL.match(/^ {4}scrape_configs:\n(?: {4}.*\n)+/gm)
    .map((it) => it.replace(/^ {4}/gm, '').replaceAll('/etc/prometheus/', `${dir}/`));
  const second = single.split(/^(?= {2}- job_name)/m)[1].replaceAll('/atlas.', '/firn.')
    .replace(/labels: \{.*?\}/, 'labels: {cluster: single}');
  const rules = RULES.replace(/^ +for: .*\n/gm, '');
  copyFileSync(join(node.dir, 'http.crt'), join(dir, 'firn.crt'));
  writeFileSync(join(dir, 'firn.token'), token);
  writeFileSync(join(dir, 'rules.yml'), rules);
  writeFileSync(join(dir, 'prometheus.yml'), 'rule_files: [rules.yml]\n' +
    `global: {scrape_interval: 1s, evaluation_interval: 500ms}\n${whole}${second}`);
  const child = guard(spawn('prometheus', [`--config.file=${dir}/prometheus.yml`,
    `--storage.tsdb.path=${dir}/data`, '--web.listen-address=127.0.0.1:9090'],
  { stdio: 'ignore' }));
  const ended = new Promise((resolve) => { child.once('exit', resolve); });
  scope.after(() => child.kill() && ended);
  return () => {
    writeFileSync(join(dir, 'rules.yml'),
      rules.replaceAll('< 3600', '< 1').replaceAll(/\[(1h|15m)\]/g, '[1s]')
        .replace('code="data_damaged"', 'code=""'));
    child.kill('SIGHUP');
  };
}

// The disk of this machine may be almost full.
const alerts = async () => ((await get('/alerts'))?.alerts ?? [])
  .filter(({ labels, state }) => state === 'firing' && labels.alertname !== 'FirnDiskAlmostFull');

/** Waits until the alerts of this name are exactly one for each of `summaries`. */
async function untilFiring(name, summaries, cluster) {
  let seen;
  await until(`${name} fires`, async () => {
    seen = (await alerts())
      .filter(({ labels }) => labels.alertname === name && labels.cluster === cluster)
      .map(({ annotations }) => annotations.summary.replace(/ leaves .*/, '')).sort();
    return isDeepStrictEqual(seen, summaries.toSorted());
  }).catch(() => assert.deepEqual(seen, summaries, name));
}

async function untilHealthy() {
  let seen;
  await until('all targets are up', async () => (await query('up == 1')).length === 5);
  const now = Date.now();
  await until('the rules have seen all targets', async () =>
    Date.parse((await get('/rules'))?.groups[0].lastEvaluation) > now);
  await until('no alert fires', async () => (seen = await alerts()).length === 0)
    .catch(() => assert.deepEqual(seen, []));
}

/** Adds files until the node refuses one, and returns their hashes. */
async function fillStore(node, size) {
  const hashes = [];
  for (;;) {
    const { status, body } = await node.call('PUT', '/api/v1/blobs', { body: randomBytes(size) });
    if (status === 507) return hashes;
    assert.equal(status, 201, JSON.stringify(body));
    hashes.push(body.hash);
  }
}

test('faults of a real cluster raise their alerts', { skip: skip || noHost || lacking('sqlite3') }, async (t) => {
  const scope = new Scope();
  t.after(() => scope.close());
  // A disk with less than 100 MiB free always counts as full.
  const disk = SmallDisk.create(scope, 144 * MiB);
  if (!disk) {
    t.skip('needs root, to mount a small disk');
    return;
  }
  const start = async (name, dir, ...args) => Object.assign(await Firnd.start(scope, {
    dir, cluster: '', discovery: ['exchange'], env: { no_proxy: '*' },
    args: [`--node.name=${name}`, '--images.grace=4s', '--peers.retry_max=500ms', LISTED, ...args],
  }), { name });
  const restart = (node) => node.restart({ samePort: true });

  const { bavail, bsize } = statfsSync(disk.dir);
  const dirs = [tempDir(scope), tempDir(scope)];
  symlinkSync(disk.dir, join(dirs[1], 'blobs'));
  const first = await start('atlas', dirs[0]);
  const token = await first.newToken('p', 'metrics:read');
  await first.stop();
  const nodes = await Promise.all([start('atlas', dirs[0], LISTEN),
    start('birch', dirs[1], `--store.min_free=${bavail * bsize - 10 * MiB}`),
    start('cedar', undefined, '--store.quota=8MiB'),
    start('dune', undefined, '--store.scrub_interval=1s')]);
  const [atlas, birch, cedar, dune] = nodes;
  // Prometheus scrapes through atlas, which joins last so that it does not vote.
  const code = await formCluster([birch, cedar, dune]);
  await until('there are three voters', async () => (await keysOf(birch)).voters.length === 3);
  await atlas.quiet('cluster', 'join', code);
  await until('atlas knows all names', async () =>
    (await atlas.api('GET', '/nodes')).items.filter(({ name }) => name).length === 4);
  const forgetEvents = startPrometheus(scope, atlas, token);
  await atlas.api('PUT', '/images/debian/12', { body: randomBytes(100_000) });
  await atlas.api('PUT', '/images/debian/12/placement', { json: { replicas: 4 } });
  for (const node of nodes) {
    await until(`${node.name} has its replica`, () => node.metric('firn_image_copies_bytes'));
  }

  await t.test('a healthy cluster raises no alert', untilHealthy);

  await t.test('every panel of the dashboard has data', async () => {
    const { hash } = await atlas.addBytes(randomBytes(100_000));
    await cedar.fetch({ hash, peers: [atlas.peer] });
    for (const [title, expr] of panels()) {
      await until(`${title}: ${expr}`, async () =>
        (await query(expr)).some(({ value }) => Number.isFinite(Number(value[1]))));
    }
  });

  const origin = await startOrigin(scope);
  const importOn = async (node) => (await untilEnded(node,
    await startImport(node, 'debian/13', { url: `${origin.url}/disk.raw` }))).state;
  const bytes = randomBytes(100_000);
  let fillers;

  await t.test('full stores, damage and a failed import', async () => {
    for (const node of [dune, atlas]) assert.equal(await importOn(node), 'failed');
    fillers = await Promise.all([birch, cedar].map((node) => fillStore(node, 200_000)));
    const { hash } = await dune.addBytes(bytes);
    flipBit(fileOf(dune, hash), 50_000);
    await until('the scrub finds the damage', async () => await stateOf(dune, hash) === 'partial');

    await untilFiring('FirnStoreFull', ['The store of birch is full: store.min_free',
      'The store of cedar is full: store.quota']);
    await untilFiring('FirnDataDamaged', ['dune has found damaged files on its disk']);
    assert.match((await birch.api('GET', '/findings')).items.find((it) => it.check === 'disk').text,
      /; the (threshold is |store stops at store\.min_free \()\d/);
    await until('one alert reports both imports', async () => (await alerts()).some((it) =>
      /^An import has failed on 2 node\(s\), most recently on (atlas|dune)$/
        .test(it.annotations.summary)));

    for (const [i, node] of [birch, cedar].entries()) {
      for (const filler of fillers[i].slice(-15)) await node.remove(filler, { force: true });
    }
    await untilFiring('FirnStoreFull', []);
  });

  await t.test('signatures warn until they are renewed', async () => {
    const path = join(tempDir(scope), 'content');
    const ci = newPublisher(scope);
    const key = ['--sign', ci.file];
    writeFileSync(path, randomBytes(1000));
    await birch.succeed(['images', 'add', 'signed:1', path, ...key]);
    const { hash } = await birch.api('GET', '/images/signed/1');
    for (const [channel, days] of [['stable', 6], ['later', 8]]) {
      const expires = new Date(Date.now() + days * 86400_000).toISOString().replace(/\.\d+/, '');
      const target = { version: '1', hash, counter: 1, expires };
      const signature = ci.sign({ ...target, cluster: await clusterId(birch), kind: 'channel', name: 'signed', channel });
      await birch.api('PUT', `/images/signed/${channel}`, { json: { ...target, signature } });
    }
    await birch.succeed(['publish', 'web', path, ...key, '--expires', '2s']);
    await untilFiring('FirnSignatureExpires',
      ['The signatures of 2 channel(s) or configuration(s) expire soon, or have expired']);
    assert.match((await birch.cli(['doctor'])).out, /signature of the channel signed:stable expires at 2/);
    await birch.succeed(['images', 'promote', 'signed:1', 'stable', ...key, '--expires', '1h']);
    await birch.succeed(['publish', 'web', path, ...key, '--expires', '1h']);
    await untilFiring('FirnSignatureExpires', []);
    for (const name of ['signed:stable', 'signed:later', 'signed:1']) await birch.succeed(['images', 'rm', name]);
  });

  await t.test('keys near their limit', async () => {
    const write = (batch) => birch.api('POST', '/cluster/txn', { json: { writes: Array.from(
      { length: 128 }, (_, i) => ({ key: `k/${batch}/${i}`, value: '' })) } });
    for (let round = 0; round < 88; round++) {
      await Promise.all(Array.from({ length: 8 }, (_, i) => write(8 * round + i)));
    }
    await untilFiring('FirnKeysNearCountLimit',
      ['The number of the consistent keys (user) is 90.11% of the limit']);
    await untilFiring('FirnKeysNearSizeLimit', []);
    await birch.api('DELETE', '/cluster/kv?prefix=k/');
    await untilFiring('FirnKeysNearCountLimit', []);
  });

  await t.test('members that are offline since before the reporting node started', async () => {
    assert.ok(!(await keysOf(birch)).voters.includes(atlas.id));
    await Promise.all([cedar, dune, atlas].map((node) => node.stop()));
    await untilFiring('FirnAllNodesDown', ['Prometheus cannot scrape any node of firn']);
    await untilFiring('FirnNodeDown', []);
    await restart(atlas);

    await untilFiring('FirnNodeDown', ['cedar is not responding', 'dune is not responding']);
    await untilFiring('FirnMemberOffline', []);
    await untilFiring('FirnMemberOffline',
      ['The member cedar is offline', 'The member dune is offline'], 'single');
    await untilFiring('FirnKeysReadOnly', ['atlas', 'birch']
      .map((name) => `${name} cannot write the consistent keys of the cluster`));
    await untilFiring('FirnNoMajority', ['No member of firn can write the consistent keys']);
    await untilFiring('FirnImagesUnderreplicated',
      ['1 image version(s) have too few replicas']);
    await untilFiring('FirnImportFailed',
      ['An import has failed on 1 node(s), most recently on atlas']);
  });

  await t.test('the alerts resolve', async () => {
    await Promise.all([cedar, dune].map(restart));
    assert.equal(await dune.metric('firn_store_damaged_blobs'), 1);
    await dune.addBytes(bytes);
    await until('the blob is repaired', async () =>
      await dune.metric('firn_store_damaged_blobs') === 0);
    assert.ok(await dune.metric('firn_store_damage_timestamp_seconds') > 0);
    await untilFiring('FirnNoMajority', []);
    origin.serve('/disk.raw', file(randomBytes(100_000)));
    for (const node of [dune, atlas]) assert.equal(await importOn(node), 'completed');
    await untilFiring('FirnImportFailed', []);
    await untilFiring('FirnDataDamaged', ['dune has found damaged files on its disk']);
    for (const rule of (await get('/rules')).groups[0].rules) {
      assert.equal(rule.health, 'ok', `${rule.name}: ${rule.lastError}`);
    }
    forgetEvents();
    await untilHealthy();
  });
});
