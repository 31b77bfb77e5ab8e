// The Prometheus rules and the Grafana dashboard, tested with real nodes.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { guard, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const at = (path) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const RULES = at('packaging/prometheus/firn.rules.yml');
const PROMETHEUS = 'http://127.0.0.1:9090/api/v1';

function missing() {
  try {
    execFileSync('promtool', ['--version'], { stdio: 'ignore' });
    execFileSync('prometheus', ['--version'], { stdio: 'ignore' });
    return false;
  } catch {
    return 'there is no prometheus';
  }
}

const skip = missing();

test('each alert fires under its condition, and only then', { skip }, () => {
  execFileSync('promtool', ['test', 'rules', at('tests/prometheus/alerts.yml')]);
});

const get = async (path) => {
  const answer = await fetch(`${PROMETHEUS}${path}`).then((r) => r.ok && r.json(), () => null);
  return answer ? answer.data : null;
};
const query = async (text) =>
  (await get(`/query?query=${encodeURIComponent(text)}`))?.result ?? [];

/** The queries of the dashboard panels, for all nodes. */
const panels = () => JSON.parse(readFileSync(at('packaging/grafana/firn.json'), 'utf8')).panels
  .flatMap(({ title, targets }) => targets.map(({ expr }) => [title, expr
    .replaceAll('$__rate_interval', '10s').replaceAll('$instance', '.*')]));

test('a busy cluster provides data for every query', { skip }, async (t) => {
  const nodes = await Promise.all([1, 2, 3].map(() => Firnd.start(t, { cluster: 'metrics' })));
  const [a, b, c] = nodes;
  await a.connect(b.peer);
  await a.connect(c.peer);
  const dir = tempDir(t);
  writeFileSync(join(dir, 'prometheus.yml'), JSON.stringify({
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: [RULES],
    scrape_configs: [{ job_name: 'firn',
      static_configs: [{ targets: nodes.map((node) => new URL(node.url('/')).host) }] }],
  }));
  const child = guard(spawn('prometheus', [`--config.file=${dir}/prometheus.yml`,
    `--storage.tsdb.path=${dir}/data`, '--web.listen-address=127.0.0.1:9090'],
  { stdio: 'ignore' }));
  const ended = new Promise((resolve) => { child.once('exit', resolve); });
  t.after(() => child.kill() && ended);
  await until('it has scraped all nodes', async () => (await query('up == 1')).length === 3);

  const { hash } = await a.addBytes(pattern(3_000_000));
  for (const node of [b, c]) await node.fetch({ hash, peers: [a.peer] });
  for (const [title, expr] of panels()) {
    await until(`${title}: ${expr}`, async () =>
      (await query(expr)).some(({ value }) => Number.isFinite(Number(value[1]))));
  }
  const { groups } = await get('/rules');
  for (const rule of groups[0].rules) {
    assert.equal(rule.health, 'ok', `${rule.name}: ${rule.lastError}`);
  }
  // The disk of this machine may be full.
  const alerts = async () => (await get('/alerts')).alerts.map(({ labels }) => labels.alertname)
    .filter((name) => name !== 'FirnDiskAlmostFull');
  await until('all is well', async () => (await alerts()).length === 0);
  await c.kill9();
  await until('the alert is pending', async () => (await alerts()).includes('FirnNodeDown'));
});
