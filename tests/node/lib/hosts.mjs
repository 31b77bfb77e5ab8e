// Releases of the image "web" and the configuration "app" to hosts.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { configHelpers } from './configs.mjs';
import { tempDir } from './scope.mjs';
import { until } from './wait.mjs';

/** Add a version, and return the command that releases it. */
export async function releaseImage(member, version) {
  await member.addImage(`web:${version}`, 1000);
  return ['images', 'promote', `web:${version}`, 'stable', '--preload'];
}

/** The command that releases a revision in stages. */
export const releaseConfig = (t, content) =>
  ['publish', 'app', configHelpers(t).folderOf({ a: content }), '--stages', '1,100%', '--settle', '1s', '--wait'];

/** Publish the first revision, and let `host` follow it. Returns a function that reads the host's content. */
export async function follow(t, member, host) {
  await configHelpers(t).put(member, 'app', { a: 'first' });
  let child = null;
  t.after(() => child.kill('SIGKILL') && child.done); // before its folder is removed
  const path = join(tempDir(t), 'app');
  child = host.spawn(['follow', 'app', path]);
  await until('the follower has reported', async () => (await member.api('GET', '/configs/app/followers')).items
    .some(({ node, state }) => node === host.id && state === 'applied'));
  return () => readFileSync(join(path, 'a'), 'utf8');
}
