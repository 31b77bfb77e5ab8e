// Each code in server/findings/codes.inc.h has a test that causes the finding.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { findingCodes } from '../lib/problems.mjs';

const at = (path) => new URL(`../../${path}`, import.meta.url);
const read = (path) => readFileSync(at(path), 'utf8');

/** These name codes without causing them. */
const UNRELATED = ['status/finding_codes', 'status/prometheus', 'cli/doctor', 'cli/status', 'browser/lib', 'browser/network'];

/** The tests that recognize a finding by its text or by its alert: [file, a passage of that file]. */
const BY_PASSAGE = {
  disk_stalled: ['status/stalled_disk', 'is failing: store: the disk has not responded'],
  keys_near_limit: ['status/prometheus', "untilFiring('FirnKeysNearCountLimit'"],
  files_unprotected: ['auth/share', 'access rule is anyone'],
  cluster_split: ['cluster/provision', 'refuses this node'],
  bootstrap_set: ['cluster/provision', 'bootstrap is still set'],
  peer_cloned: ['cluster/clones', "endsWith('_cloned')"],
  proxy_failed: ['network/errors', 'warn +proxy'],
  stun_failed: ['network/stun', 'warn +stun'],
  pkarr_failed: ['network/stun', 'warn +pkarr'],
  iroh_relay_failed: ['network/homes', 'warn +relay'],
  peers_relayed: ['network/homes', 'leads through an iroh relay'],
  member_full: ['images/replicas', 'warn +replicas +full has no free space'],
  certificate_invalid: ['http/tls', 'tls_cert has changed'],
  service_offline: ['services/registry', 'only offline members offer'],
  images_unreadable: ['images/replicas', 'has no replica online'],
  images_underreplicated: ['images/replicas', 'warn +images +x:1 has 1 of 2 replicas'],
  images_replicating: ['images/rollout', 'a rollout is running'],
  config_rollout_stuck: ['configs/stages', 'the rollout of app has halted'],
  follower_late: ['configs/publish', 'has not reached 1 of its followers'],
  signature_expiring: ['status/prometheus', 'signature of the channel signed:stable expires'],
  counters_not_saved: ['auth/publishers', 'counters of signed statements cannot be saved'],
  site_has_only_replicas: ['images/sites', 'would cost all replicas'],
};

test('each finding is named by a test', () => {
  const files = readdirSync(at('node'), { withFileTypes: true }).filter((it) => it.isDirectory())
    .flatMap(({ name: folder }) => readdirSync(at(`node/${folder}`)).map((name) => `${folder}/${name}`))
    .filter((name) => name.endsWith('.test.mjs') && !UNRELATED.includes(name.replace('.test.mjs', '')));
  const source = [...files.map((name) => `node/${name}`), 'unit/server_api/test_findings.c'].map(read).join('\n');
  assert.deepEqual(findingCodes.map(({ code }) => code).filter((code) => !BY_PASSAGE[code] && !new RegExp(`\\b${code}\\b`).test(source)),
    [], 'Cause each of these findings in status/findings.test.mjs.');
});

test('the tests that do not name their finding still exist', () => {
  for (const [code, [file, passage]] of Object.entries(BY_PASSAGE)) {
    assert.ok(findingCodes.some((it) => it.code === code), `${code} is not a finding`);
    assert.ok(read(`node/${file}.test.mjs`).includes(passage), `${file} no longer tests ${code}`);
  }
});
