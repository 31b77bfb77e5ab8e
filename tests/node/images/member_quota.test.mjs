// A quota bounds the cache of the member that receives a job's uploads.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { writeRandom } from '../lib/content.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const IMAGE = 2 << 20;
const QUOTA = 4 * IMAGE + IMAGE / 8;

test('the members of the recommended deployment', async (t) => {
  const site = await Deployment.start(t, { consumers: [] });
  const [first] = site.members;
  const job = site.remote(first, site.job.token);
  const addition = (version) => ['images', 'add', `web:${version}`, writeRandom(join(tempDir(t), 'disk.img'), IMAGE), '--copies', '2'];
  const metric = async (name) => Number(String((await first.call('GET', '/metrics')).body).split('\n')
    .find((line) => line.startsWith(`${name} `)).split(' ').at(-1));

  for (const member of site.members) await member.succeed(['config', 'set', `store.quota=${QUOTA}`]);
  await until('the quota applies', async () => await metric('firn_blob_store_quota_bytes') === QUOTA);

  await t.test('evict the uploads of deleted versions, and raise no warning', async () => {
    for (let version = 1; version <= 6; version++) {
      await until('the member has space for a version', async () => await metric('firn_store_free_bytes{limit="store.quota"}') >= 2 * IMAGE);
      await job.succeed(addition(version));
      await job.succeed(['images', 'keep', 'web', '--last', '1']);
      assert.ok(await metric('firn_blob_store_allocated_bytes') <= QUOTA);
    }
    assert.ok(!(await first.api('GET', '/findings')).items.some(({ code }) => code === 'quota_low'));
  });

  await t.test('refuse a version if the kept ones fill the quota, and name the setting', async () => {
    let result = { code: 0 };
    for (let version = 7; result.code === 0; version++) result = await job.cli(addition(version));
    assert.match(result.err, /out of storage space.*store\.quota/);
    assert.match((await first.cli(['doctor'])).out, /^warn +quota .*store\.quota/m);
  });
});
