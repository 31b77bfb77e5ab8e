// The changing actions of the dashboard, for browser/failed_requests.test.mjs.
//
// An action is a function of two members and a new name. It prepares the node, and returns:
//   at       the address of the page
//   steps    a string presses that button or menu item, and an object fills fields by their labels
//   confirm  the button that then submits the dialog, if there is one
//   state    reads what the action changes
//   usual    that state after the action
//   partly   a state between the two, if the action makes several changes
//   says     what the dialog must say
//   writes   matches a GET that changes something
import { randomBytes } from 'node:crypto';

import { admit, clusterOf, untilLinked } from './cluster.mjs';
import { until } from './wait.mjs';

export const exists = async (node, path) => (await node.call('GET', `/api/v1${path}`)).status === 200;
const lists = async (node, path, name) => (await node.api('GET', path)).items.some((it) => it.name === name);
export const fileOf = (name, size = 1000) => ({ name, mimeType: 'application/octet-stream', buffer: randomBytes(size) });
const addFile = (node, name) => node.api('POST', `/blobs?name=${name}`, { body: randomBytes(100) });
export const versionsOf = async (node, name) => (await node.api('GET', `/images?name=${name}`)).items.map((it) => it.version).join();
const channelOf = async (node, name) => (await node.api('GET', `/images/${name}/stable`)).version;
export const rolloutPath = (name) => `/images/${name}/stable/rollout`;

/** The versions 1 to 3, of which `stable` has moved from 1 to 2. */
export async function addImage(node, name, { hasRollout } = {}) {
  for (const version of '123') await node.addImage(`${name}:${version}`, 1000);
  for (const version of '12') await node.api('PUT', `/images/${name}/stable`, { json: { version } });
  if (hasRollout) await node.api('PUT', rolloutPath(name), { json: { where: { role: 'none' } } });
  return `images/${name}`;
}

async function join(node, other) {
  if ((await node.api('GET', '/nodes')).items.some((it) => it.id === other.id)) return;
  await leave(other);
  await admit(node, other);
  await untilLinked(node, other);
}

async function leave(node) {
  if ((await clusterOf(node)).state !== 'none') await node.call('DELETE', '/api/v1/cluster?force=true');
}

export const actions = {
  async 'roll back during a preload'({ node, name }) {
    const at = await addImage(node, name, { hasRollout: true });
    await node.api('PATCH', rolloutPath(name), { json: { preload: '3' } });
    return { at, steps: ['Roll back stable'], confirm: /^(End preload|Roll back)$/, usual: '2 false',
      state: async () => `${await channelOf(node, name)} ${(await node.api('GET', rolloutPath(name))).preloading}` };
  },
  async 'roll back to the previous version'({ node, name }) {
    const at = await addImage(node, name);
    for (const version of '13') await node.api('PUT', `/images/${name}/stable`, { json: { version } });
    return { at, steps: ['Roll back stable'], confirm: 'Roll back', state: () => channelOf(node, name), usual: '1' };
  },
  promote: async ({ node, name }) => ({
    at: await addImage(node, name), steps: ['Promote 3'], confirm: 'Promote', state: () => channelOf(node, name), usual: '3' }),
  'delete a channel': async ({ node, name }) => ({
    at: await addImage(node, name), steps: ['Delete the channel stable'], confirm: 'Delete',
    state: () => exists(node, `/images/${name}/stable`), usual: false }),
  async 'delete all versions'({ node, name }) {
    for (const version of '12') await node.addImage(`${name}:${version}`, 1000);
    await node.api('PUT', `/images/${name}/stable`, { json: { version: '2' } });
    return { at: `images/${name}`, steps: [`More for ${name}`, 'Delete all versions…'], confirm: 'Delete', says: /with the channel stable/,
      state: () => versionsOf(node, name), usual: '', partly: '2' };
  },
  async 'delete old versions'({ node, name }) {
    for (const version of '1234') await node.addImage(`${name}:${version}`, 1000);
    return { at: `images/${name}`, steps: ['Delete old versions'], confirm: 'Delete', says: /Deleted on all nodes: 1/,
      state: () => versionsOf(node, name), usual: '2,3,4' };
  },
  async 'add a version'({ node, name }) {
    await node.addImage(`${name}:1`, 1000);
    await node.api('PUT', `/images/${name}/1/placement`, { json: { replicas: 2 } });
    return { at: `images/${name}`, steps: ['Add version', { File: fileOf('disk.img'), Version: '2' }], confirm: 'Add', usual: 2, partly: null,
      state: async () => await exists(node, `/images/${name}/2`) && (await node.api('GET', `/images/${name}/2/placement`)).replicas };
  },
  'change a placement': async ({ node, name }) => ({
    at: await addImage(node, name), steps: ['Change placement', { 'Number of replicas': '2' }], confirm: 'Save',
    state: async () => (await node.api('GET', `/images/${name}/3/placement`)).replicas, usual: 2 }),
  'add a rollout': async ({ node, name }) => ({
    at: await addImage(node, name), steps: ['Add rollout'], confirm: 'Add', state: () => exists(node, rolloutPath(name)), usual: true }),
  'pause a rollout': async ({ node, name }) => ({
    at: await addImage(node, name, { hasRollout: true }), steps: ['Pause'],
    state: async () => (await node.api('GET', rolloutPath(name))).paused, usual: true }),
  'run a rollout in the background': async ({ node, name }) => ({
    at: await addImage(node, name, { hasRollout: true }), steps: [`More for the rollout of ${name}:stable`, 'Run in the background'],
    state: async () => (await node.api('GET', rolloutPath(name))).background, usual: true }),

  async 'roll back a configuration'({ node, name, publish }) {
    for (const a of 'xy') await publish(node, name, { a });
    return { at: `configurations/${name}`, steps: ['Roll back to revision 1'], confirm: 'Roll back',
      state: async () => (await node.api('GET', `/configs/${name}`)).revision, usual: 3 };
  },
  async 'delete a configuration'({ node, name, publish }) {
    await publish(node, name, { a: 'x' });
    return { at: `configurations/${name}`, steps: ['Delete'], confirm: 'Delete', state: () => exists(node, `/configs/${name}`), usual: false };
  },

  'upload a file': ({ node, name }) => ({
    at: 'files', steps: [{ 'Add files': fileOf(name) }], state: () => lists(node, `/files?prefix=${name}`, name), usual: true }),
  async 'delete a file'({ node, name }) {
    await node.api('PUT', `/files/${name}`, { body: randomBytes(100) });
    return { at: `files/list/${name}`, steps: ['Delete…'], confirm: 'Delete', state: () => exists(node, `/files/${name}`), usual: false };
  },
  async 'restore a file'({ node, name }) {
    for (const body of ['first', 'second']) await node.api('PUT', `/files/${name}`, { body });
    return { at: `files/list/${name}`, steps: ['Restore…'], confirm: 'Restore', says: /replaces the current version/,
      state: async () => String(await node.api('GET', `/files/${name}`)), usual: 'first' };
  },
  'keep a blob under a name': async ({ node, name }) => ({
    at: `files/${(await node.addBytes(randomBytes(100))).hash}`, steps: ['Keep under a name…', { Name: name }], confirm: 'Keep',
    state: () => exists(node, `/files/${name}`), usual: true }),
  async 'delete a file whose content a document needs'({ node, name }) {
    const body = randomBytes(100);
    const { hash } = await node.api('POST', `/blobs?name=${name}`, { body });
    const { id } = await node.api('POST', '/docs', { json: { name } });
    await node.api('PUT', `/docs/${id}/entries/a`, { body });
    return { at: `files/${hash}`, steps: ['Delete…'], confirm: 'Delete', says: /Only its name is removed/,
      state: async () => await exists(node, `/blobs/${hash}/status`) && (await node.status(hash)).names.length, usual: 0 };
  },
  'tag a file': async ({ node, name }) => ({
    at: `files/${(await addFile(node, name)).hash}`, steps: ['Add a tag…', { Name: `${name}-tag` }], confirm: 'Set tag',
    state: () => exists(node, `/tags/${name}-tag`), usual: true }),
  'share a file': async ({ node, name }) => ({
    at: `files/${(await addFile(node, name)).hash}`, steps: ['Share…'], confirm: 'Create share', writes: /expires=/,
    state: () => lists(node, '/shares', name), usual: true }),
  async 'send a file'({ node, other, name }) {
    await join(node, other);
    const { hash } = await addFile(node, name);
    return { at: `files/${hash}`, steps: ['Send to…', { birch: true }], confirm: 'Send', usual: true,
      state: async () => (await other.api('GET', '/transfers')).items.some((it) => it.hash === hash) };
  },
  async 'fetch a folder by its hash'({ node, other, name }) {
    await join(node, other);
    const entries = [{ path: 'a', hash: (await addFile(other, `${name}-a`)).hash }];
    const { hash } = await other.api('POST', `/collections?name=${name}`, { json: { entries } });
    return { at: '', steps: [{ 'Name, ticket or hash': hash }, 'Fetch'], usual: 'hash_seq',
      state: async () => (await node.api('GET', '/transfers')).items.find((it) => it.hash === hash)?.format };
  },

  'add a key': ({ node, name }) => ({
    at: 'keys', steps: ['New key', { Key: name, Value: 'a' }, 'Save'], state: () => exists(node, `/cluster/kv/${name}`), usual: true }),
  async 'delete a key'({ node, name }) {
    await node.api('PUT', `/cluster/kv/${name}`, { body: Buffer.from('a') });
    return { at: `keys/key/${name}`, steps: [/^Delete/], confirm: 'Delete', state: () => exists(node, `/cluster/kv/${name}`), usual: false };
  },
  async 'add a key to a document'({ node, name }) {
    const { id } = await node.api('POST', '/docs', { json: { name } });
    return { at: `docs/${id}`, steps: ['New key', { Key: 'a', Value: 'b' }, 'Save'], state: () => exists(node, `/docs/${id}/entries/a`), usual: true };
  },
  async 'delete a key of a document'({ node, name }) {
    const { id } = await node.api('POST', '/docs', { json: { name } });
    await node.api('PUT', `/docs/${id}/entries/a`, { body: 'b' });
    return { at: `docs/${id}`, steps: ['a', /^Delete/], confirm: 'Delete', state: () => exists(node, `/docs/${id}/entries/a`), usual: false };
  },
  async 'remove a document'({ node, name }) {
    const { id } = await node.api('POST', '/docs', { json: { name } });
    return { at: `docs/${id}`, steps: ['Remove…'], confirm: 'Remove', state: () => exists(node, `/docs/${id}`), usual: false };
  },
  'register a service': ({ node, name }) => ({
    at: 'services', steps: ['Register service', { Name: name, Address: `unix:${node.dir}.sock` }], confirm: 'Register',
    state: () => exists(node, `/services/${name}`), usual: true }),
  async 'change a setting'({ node }) {
    await node.api('PATCH', '/cluster/settings', { json: { label: `id=${node.id}`, values: { 'images.grace': '1h' } } });
    return { at: 'settings', steps: ['Change images.grace', { Value: '2h' }], confirm: 'Save', usual: true,
      state: async () => (await node.api('GET', '/cluster/settings')).items.some((it) => it.value === '2h') };
  },

  'create a token': ({ node, name }) => ({
    at: 'access/tokens', steps: ['Create token', { Name: name }], confirm: 'Create token', state: () => lists(node, '/tokens', name), usual: true }),
  async 'revoke a token'({ node, name }) {
    await node.newToken(name, 'node:read');
    return { at: 'access/tokens', steps: [`Revoke ${name}`], confirm: 'Revoke token', state: () => lists(node, '/tokens', name), usual: false };
  },
  'change labels': ({ node, name }) => ({
    at: `nodes/${node.id}`, steps: ['Labels…', { Labels: `rack=${name}` }], confirm: 'Save', usual: true,
    state: async () => (await node.api('GET', '/nodes')).items.some((it) => it.labels?.rack === name) }),
  async 'remove a member'({ node, other }) {
    await join(node, other);
    await until('the member reports its content', async () =>
      (await node.api('GET', `/cluster/members/${other.id}/drain`)).inventory === 'complete');
    return { at: `nodes/${other.id}`, steps: ['Remove…', { 'Drain birch first, and remove it only if nothing is lost': false }], confirm: 'Remove',
      says: /Drain birch first/, usual: false,
      state: async () => (await node.api('GET', '/nodes')).items.some((it) => it.id === other.id) };
  },
};
