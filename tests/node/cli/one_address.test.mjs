// One address for three members: HAProxy with the configurations of docs/proxy.md, and a floating address.
// RELEASES sets the number of releases for each of them.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, Client, program } from '../lib/cli.mjs';
import { admit, formCluster, startNode, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { MIB, writeSparse } from '../lib/disk_image.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf } from '../lib/stored.mjs';
import { uploadFiles } from '../lib/uploads.mjs';
import { until } from '../lib/wait.mjs';

const RELEASES = Number(process.env.RELEASES ?? 2);
const ONLY_CHANGES = /Uploaded [12]\.\d+ MiB for [45]\.\d+ MiB of data/;
const page = readFileSync(new URL('../../../docs/proxy.md', import.meta.url), 'utf8');
const [DEFAULTS, PASSING, ENDING] = [...page.matchAll(/```haproxy\n(.*?)```/gs)].map(([, text]) => text);

async function startHost(t, ns, name) {
  const args = ['--http.local_trust=true', `--node.labels=host=${name}`];
  return Object.assign(await startNode(t, { name, ns, args, discovery: ['exchange'] }), { ns, name });
}

const untilListening = (ns) => until('the port is open', async () => (await ns.run('ss', ['-Hltn', 'sport = 8420'])).stdout);

/** Write NAME.crt, and NAME.pem with the key. Returns the path of the former. */
function makeCertificate(dir, name, address) {
  const [crt, pem] = ['crt', 'pem'].map((end) => join(dir, `${name}.${end}`));
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes',
    '-subj', `/CN=${name}`, '-addext', `subjectAltName=IP:${address}`, '-keyout', pem, '-out', crt], { stdio: 'pipe' });
  writeFileSync(pem, readFileSync(crt), { flag: 'a' });
  return crt;
}

test('one address for the cluster', { skip: netnsMissing() || lacking('openssl', '/usr/sbin/haproxy') }, async (t) => {
  const dir = tempDir(t);
  const [runner, ...spaces] = await Netns.lan(t, 5);
  const [target, ...members] = await Promise.all(['elm', 'atlas', 'birch', 'cedar'].map((name, i) => startHost(t, spaces[i], name)));
  const [first] = members;
  await formCluster(members);
  await admit(first, target, '--consumer');
  await untilVoters(members, 3);
  for (const node of members) {
    await until('the member has receipts', async () => (await node.call('GET', '/readyz')).headers.get('x-firn-idempotent'));
  }
  const owner = { env: { FIRN_TOKEN: await first.untilOwnerToken() } };
  await first.succeed(['remote', 'enable', '--cluster', '--listen', '0.0.0.0:8420'], { ...owner, input: 'correct horse\n' });
  for (const node of members) {
    await untilListening(node.ns);
    copyFileSync(join(node.dir, 'http.crt'), join(dir, `${node.name}.crt`));
  }
  await first.succeed(['images', 'rollout', 'web:stable', '--where', 'host=elm']);
  const token = await first.output(['token', 'new', 'ci', '--cluster', '-q', '--scope', 'admin'], owner);
  const trust = { SSL_CERT_FILE: makeCertificate(dir, 'firn', runner.address) };

  const client = join(dir, 'firn');
  writeFileSync(client, `#!/bin/sh\nexec ${runner.command(program, []).flat().join(' ')} "$@"\n`, { mode: 0o755 });
  const jobAt = (address, env) => new Client(`https://${address}:8420`,
    { client, env: { FIRN_TOKEN: token, SSL_CERT_FILE: '', CURL_CA_BUNDLE: '', ...env } });

  /** Returns a function that stops HAProxy, and resolves to its log. */
  async function startBalancer(scope, section) {
    const file = join(dir, 'haproxy.cfg');
    writeFileSync(file, `global\n maxconn 100\n nbthread 1\n${DEFAULTS}${section}`.replaceAll('/etc/haproxy', dir)
      .replace(/192\.0\.2\.(\d)/g, (_, n) => members[n - 1].ns.address));
    const child = runner.spawn('/usr/sbin/haproxy', ['-db', '-f', file], { stdio: ['ignore', 'pipe', 'inherit'] });
    const ended = Promise.all([child.stdout.toArray(), once(child, 'exit')]);
    async function stop() {
      child.kill();
      return (await ended)[0].join('');
    }
    scope.after(stop);
    await untilListening(runner);
    return stop;
  }

  /** Start a command, and wait for the member at which `observe` finds something new. */
  async function startObserved(job, args, observe) {
    const before = (await Promise.all(members.map(observe))).flat();
    const child = job.spawn(args);
    const member = await until('a member serves the job', async () => {
      if (child.exitCode !== null) assert.fail(`the command has ended too early: ${(await child.done).err}`);
      return members[(await Promise.all(members.map(observe))).findIndex((all) => all.some((it) => !before.includes(it)))];
    });
    return { member, done: child.done };
  }

  const shape = async (verb, ...rule) =>
    assert.equal((await runner.run('tc', ['qdisc', verb, 'dev', runner.links[0].name, 'root', ...rule])).code, 0);
  const changesOfJob = async (node) =>
    (await node.api('GET', '/audit?limit=1000')).items.filter((it) => it.name === 'ci').map((it) => JSON.stringify(it));
  const unchanged = randomBytes(4 * MIB);
  const versions = [];

  /** `fail` ends the member that serves the job, alternately during the upload and during the preload. */
  async function release(job, fail) {
    const version = `${versions.length + 1}`;
    const failsInUpload = versions.push(version) % 2 === 1;
    const file = writeSparse(join(dir, version), 16 * MIB, [[0, unchanged], [8 * MIB, randomBytes(MIB)]]);
    const add = ['images', 'add', `web:${version}`, file, '--copies', '2'];
    const promote = ['images', 'promote', `web:${version}`, 'stable', '--preload', '--timeout', '2m'];
    let run;
    if (failsInUpload) {
      await shape('add', 'tbf', 'rate', '1mbit', 'burst', '64kb', 'latency', '200ms');
      run = await startObserved(job, add, (node) => uploadFiles(node, '.data'));
      await fail(run.member);
      await shape('del');
    } else {
      assert.match((await job.succeed(add)).err, ONLY_CHANGES);
      await first.succeed(['images', 'rollout', 'web:stable', '--pause']);
      run = await startObserved(job, promote, changesOfJob);
      await fail(run.member);
      await job.succeed(['images', 'rollout', 'web:stable', '--resume']);
    }
    const { code: exit, err } = await run.done;
    assert.equal(exit, code.ok, err);
    assert.match(err, /now leads to another member/);
    if (failsInUpload && versions.length > 1) assert.match(err, ONLY_CHANGES);
    if (failsInUpload) await job.succeed(promote);

    const { hash } = await target.api('GET', '/images/web/stable');
    assert.ok(readFileSync(fileOf(target, hash)).equals(readFileSync(file)));
    const others = members.filter((node) => node !== run.member);
    const { moves } = (await others[0].api('GET', '/image-history/web')).channels[0];
    assert.deepEqual(moves.slice(0, 2).map((it) => it.to).reverse(), versions.slice(-2));
    await run.member.restart({ samePort: true, sameHttp: true });
    await untilLinked(run.member, ...others);
    await untilVoters(members, 3);
    await until('the member knows the base of the next upload',
      async () => (await run.member.call('GET', `/api/v1/images/web/${version}/placement`)).body.online >= 2);
  }

  /** These commands need several connections to one member, or send a stream that cannot be repeated. */
  async function useFiles(job, name) {
    const folder = join(dir, name);
    mkdirSync(folder);
    for (const file of 'abcd') writeFileSync(join(folder, file), randomBytes(MIB + 1));
    await job.succeed(['send', folder]);
    await job.succeed(['get', name, '-o', `${folder}.copy`]);
    execFileSync('diff', ['-r', folder, `${folder}.copy/${name}`]);
    await job.succeed(['publish', name, join(folder, 'a')]);
    assert.equal(JSON.parse(await job.output(['add', '--json', '-'], { input: randomBytes(5000) })).size, 5000);
    await job.fails(['images', 'show', 'missing:1'], code.notFound, /missing/);
  }

  await t.test('a server that does not know the token never receives it', async (scope) => {
    const stop = await startBalancer(scope, `${PASSING}
        server outsider 127.0.0.1:8421 no-check verify none
      frontend outsider
        mode http
        bind 127.0.0.1:8421 ssl crt /etc/haproxy/firn.pem
        log stdout format raw daemon
        log-format "%HP %hr"
        http-request capture req.hdr(authorization) len 100
        http-request return status 200 content-type application/json string {}\n`);
    for (let i = 0; i < 4; i++) await jobAt(runner.address, trust).succeed(['kv', 'set', 'key', `${i}`]);
    const log = await stop();
    assert.match(log, /session \{\}/);
    assert.doesNotMatch(log, /Bearer/);
  });

  await t.test('a balancer that ends TLS needs the trust of the user', async (scope) => {
    const stop = await startBalancer(scope, `${ENDING}
      log stdout format raw daemon
      log-format "%HP %hr"
      http-request capture req.hdr(authorization) len 100\n`);
    const other = { SSL_CERT_FILE: makeCertificate(dir, 'other', runner.address) };
    for (const job of [jobAt(runner.address), jobAt(runner.address, other), jobAt('127.0.0.1', trust)])
      await job.fails(['images', 'ls'], code.failed, /token was not sent.*SSL_CERT_FILE/s);
    const log = await stop();
    assert.match(log, /session \{\}/);
    assert.doesNotMatch(log, /Bearer/);
  });

  for (const [name, section, env] of [['passes TCP', PASSING, {}], ['ends TLS', ENDING, trust]]) {
    await t.test(`releases survive their member behind a balancer that ${name}`, async (scope) => {
      await startBalancer(scope, section);
      const job = jobAt(runner.address, env);
      await useFiles(job, name.replace(' ', '-'));
      for (let i = 0; i < RELEASES; i++) await release(job, (member) => member.kill9());
    });
  }

  await t.test('releases survive the move of a floating address', async () => {
    const address = runner.address.replace(/\d+$/, '100');
    const take = ({ ns }) => ns.addAddress(ns.links[0].name, `${address}/32`);
    /** As after a power failure, the job receives no packet that closes its connection. */
    async function move(from) {
      await from.ns.removeAddress(from.ns.links[0].name, `${address}/32`);
      await from.kill9();
      await take(members.at(members.indexOf(from) - 1));
      await runner.ip('neigh', 'flush', 'to', address);
    }
    await take(first);
    for (let i = 0; i < RELEASES; i++) await release(jobAt(address), move);
  });
});
