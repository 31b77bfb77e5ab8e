// The Compose file, the Kubernetes manifest and the cloud-init example, without their platforms:
// real nodes get the environment and the files that the platform would give them.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import YAML from 'yaml';

import { clusterOf, untilVoters } from '../lib/cluster.mjs';
import { allHaveKeys, prepare, startWithFlags } from '../lib/provision.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const manualQuota = /FIRN_STORE_QUOTA=(\S+) >>docker\/\.env/.exec(read('docs/containers.md'))?.[1];
const [, ...healthCheck] = JSON.parse(/^HEALTHCHECK .* CMD (.*)/m.exec(read('docker/Dockerfile'))[1]);

/** `values` is the content of docker/.env. */
function composeNode(index, values, isFirstStart) {
  const { services } = YAML.parse(read('docker/compose.yaml'), { merge: true });
  const all = { ...values, ...isFirstStart && { FIRN_BOOTSTRAP: 'true' } };
  return { env: Object.fromEntries(Object.entries(services[`firn${index + 1}`].environment)
    .map(([name, value]) => [name,
      value.replace(/\$\{(\w+):-(.*)\}/, (_, key, fallback) => all[key] ?? fallback)])) };
}

/** `values` is the content of the Secret. */
function kubernetesNode(index, values, isFirstStart) {
  const [container] = YAML.parseAllDocuments(read('docker/kubernetes.yaml'))
    .map((document) => document.toJS())
    .find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers;
  const env = {};
  for (const { name, value, valueFrom: from } of container.env) {
    const found = from === undefined ? value
      : from.fieldRef ? `firn-${index}`
        : from.secretKeyRef ? values[from.secretKeyRef.key]
          : isFirstStart ? 'true' : undefined;
    if (found === undefined) assert.ok(Object.values(from)[0].optional, name);
    else env[name] = found;
  }
  return { env, shell: container.command.at(-1).replace('exec firnd', 'exec "$0" "$@"') };
}

describe('deployments', { concurrency: 3 }, () => {
  for (const [platform, node, secretKey] of [['Compose', composeNode, 'FIRN_CLUSTER_SECRET'],
    ['Kubernetes', kubernetesNode, 'secret']]) {
    test(`the nodes of ${platform} form a cluster with keys`, async (t) => {
      const { invitation, secret, founder } = await prepare(t);
      const values = { FIRN_INVITATION: invitation, FIRN_FOUNDER: secret, FIRN_STORE_QUOTA: manualQuota };
      const first = await startWithFlags(t, ['--discovery.static='], node(0, values, true));
      const others = await Promise.all([1, 2].map((i) => startWithFlags(t,
        [`--discovery.static=localhost:${first.p2p[0].split(':')[1]}`], node(i, values, true))));
      await allHaveKeys([first, ...others]);
      assert.deepEqual([first, ...others].map(({ id }) => id === founder), [true, false, false]);
      for (const member of [first, ...others]) assert.match(await member.output(['config', 'ls', 'store.quota']), /\t16GiB\t/);
      assert.notEqual(node(0, values, false).env.FIRN_CLUSTER_BOOTSTRAP, 'true');
    });

    test(`a deployment of ${platform} with cluster.secret keeps working`, async (t) => {
      const one = await startWithFlags(t, ['--discovery.static='], node(0, { [secretKey]: 'sesame' }));
      assert.equal((await clusterOf(one)).state, 'secret');
    });
  }

  test('a container is healthy if it is alone, or once it has joined', async (t) => {
    const alone = await startWithFlags(t);
    await alone.succeed(healthCheck);
    await alone.fails([...healthCheck, '--all'], 2, /cannot be combined/);
    const values = { FIRN_INVITATION: await alone.quiet('cluster', 'new') };
    await alone.stop();
    const joining = await startWithFlags(t, ['--discovery.static='], composeNode(1, values));
    await joining.fails(healthCheck, 1, /join failed/);
    await alone.restart({ samePort: true });
    await until('the container is healthy', async () => (await joining.cli(healthCheck)).code === 0);
    assert.equal((await clusterOf(joining)).state, 'member');
  });

  test('the pods of Kubernetes scale down and up again', async (t) => {
    const { invitation, secret } = await prepare(t);
    const pods = [];
    const startPod = async (i) => {
      const service = i ? `localhost:${pods[0].p2p[0].split(':')[1]}` : '';
      pods[i] = await startWithFlags(t, [`--node.name=firn-${i}`, `--discovery.static=${service}`],
        kubernetesNode(i, { FIRN_INVITATION: invitation, FIRN_FOUNDER: secret }, i === 0));
    };
    const allWork = async () => {
      await allHaveKeys(pods);
      for (const pod of pods) await until('the pod is ready', async () => (await pod.call('GET', '/readyz')).status === 200);
      assert.equal(await pods.at(-1).output(['kv', 'get', 'kept']), 'yes');
    };
    for (const i of [0, 1, 2]) await startPod(i);
    await untilVoters(pods, 3);
    await pods[0].succeed(['kv', 'set', 'kept', 'yes']);

    // To zero, with the volumes. Only the first pod keeps its address, which stands for the Service.
    await Promise.all(pods.map((pod) => pod.stop()));
    for (const [i, pod] of pods.entries()) await pod.restart({ samePort: i === 0 });
    await allWork();

    const [, removal] = /kubectl exec firn-0 -- firn (.*) firn-3/.exec(read('docs/containers.md'));
    await pods[0].succeed([...removal.split(' '), 'firn-2']);
    await pods.pop().stop();
    await allWork();
    await startPod(2);
    await allWork();
    await untilVoters(pods, 3);
  });

  test('a machine from cloud-init joins with the credentials of the unit', async (t) => {
    const member = await startWithFlags(t);
    const invitation = await member.quiet('cluster', 'new');
    const files = YAML.parse(read('examples/cloud-init.yaml').replace(/: INVITATION/, `: ${invitation}`))
      .write_files;
    const unit = read('packaging/firnd.service');
    const dir = tempDir(t);
    for (const [, name, fallback] of unit.matchAll(/^SetCredential=(.*?):(.*)$/gm)) {
      writeFileSync(join(dir, name), fallback.replace('\\n', '\n'));
    }
    const options = { env: { CREDENTIALS_DIRECTORY: dir } };
    const args = [`--config=${dir}/firn.yaml`, '--discovery.static='];
    assert.equal((await clusterOf(await startWithFlags(t, args, options))).join, null);

    for (const [, name, path] of unit.matchAll(/^LoadCredential=(.*?):(.*)$/gm)) {
      const file = files.find((one) => one.path === path);
      if (file) writeFileSync(join(dir, name), file.content);
    }
    await allHaveKeys([member, await startWithFlags(t, args, options)]);
  });
});
