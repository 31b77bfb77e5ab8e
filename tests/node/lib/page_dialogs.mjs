// The dialogs of the dashboard, for browser/conflicts.test.mjs. dialog_sources.mjs gives their names. A dialog with
// several rows has a variant after " # ".
//
// A row of `dialogs` is a function of a test's scope, a member and a new name. It prepares an item, and returns:
//   at, steps    as in page_actions.mjs; an array selects an option
//   node         serves the page, if that member does not
//   alter        changes the item, as a colleague would
//   state        reads the item
// and then either, for a conflict that offers a choice:
//   before, now  match the two states in the dialog
//   mine         the state after the user has insisted
//   unchecked    why the node cannot check the condition; otherwise the colleague also overtakes the request itself
// or, for a change that is no longer possible:
//   refusal      matches the error in the dialog
// or, for two changes that do not compete:
//   both         the state after both
import { randomBytes } from 'node:crypto';

import { clusterOf, formCluster, startNode, startNodes, untilLinked, untilVoters } from './cluster.mjs';
import { addImage, exists, fileOf, rolloutPath, versionsOf } from './page_actions.mjs';
import { until } from './wait.mjs';

const ABSENT = /^Does not exist$/;
const PASSWORD = 'correct horse';

const put = (node, path, json) => node.api('PUT', path, { json });
/** A part of the item at `path`, or null without the item. */
const read = async (node, path, pick) => (await exists(node, path) ? pick(await node.api('GET', path)) : null);
const short = ({ hash }) => new RegExp(hash.slice(0, 10));
const addBlob = (node, name) => node.api('POST', `/blobs?name=${name}`, { body: randomBytes(100) });

// ---- the items that several dialogs change ----------------------------------

async function channel({ node, name }) {
  return { at: await addImage(node, name), alter: () => put(node, `/images/${name}/stable`, { version: '3' }), before: /2/, now: /3/,
    state: () => read(node, `/images/${name}/stable`, (it) => it.version) };
}

async function rollout({ node, name }, hasRollout = true) {
  return { at: await addImage(node, name, { hasRollout }), alter: () => put(node, rolloutPath(name), { where: { role: 'theirs' } }),
    before: hasRollout ? /role=none/ : ABSENT, now: /role=theirs/, state: () => read(node, rolloutPath(name), (it) => it.where.role) };
}

async function configuration({ node, name, publish }) {
  for (const a of 'xy') await publish(node, name, { a });
  return { at: `configurations/${name}`, alter: () => publish(node, name, { a: 'z' }), before: /Revision 2/, now: /Revision 3/,
    state: () => read(node, `/configs/${name}`, (it) => it.revision) };
}

async function file({ node, name }, bodies) {
  const write = (body) => node.api('PUT', `/files/${name}`, { body });
  for (const body of bodies) await write(body);
  return { at: `files/list/${name}`, alter: () => write('their version'), before: /^6 B, written by atlas/, now: /^13 B, written by atlas/,
    state: () => read(node, `/files/${name}`, String) };
}

async function tag({ node, name }) {
  const [own, theirs] = [await addBlob(node, `${name}-a`), await addBlob(node, `${name}-b`)];
  return { own, at: `files/${own.hash}`, alter: () => put(node, `/tags/${name}`, { hash: theirs.hash }), now: short(theirs),
    state: () => read(node, `/tags/${name}`, (it) => it.hash) };
}

async function share({ node, name }) {
  const { hash } = await addBlob(node, name);
  const open = (days) => node.api('GET', `/blobs/${hash}/ticket?expires=${days * 86_400}`);
  return { open, at: `files/${hash}`, alter: () => open(300), async state() {
    const found = (await node.api('GET', '/shares')).items.find((it) => it.id === hash);
    return found ? Math.round((Date.parse(found.expires) - Date.now()) / 86_400_000) : null;
  } };
}

async function user({ node, name }, isListed = true) {
  if (!await exists(node, '/users/admin')) await put(node, '/users/admin', { password: PASSWORD });
  if (isListed) await put(node, `/users/${name}`, { password: PASSWORD, role: 'viewer' });
  return { at: 'access', alter: () => put(node, `/users/${name}`, { password: PASSWORD, role: 'operator' }),
    before: isListed ? /^viewer/ : ABSENT, now: /^operator/, state: () => read(node, `/users/${name}`, (it) => it.role) };
}

function service({ node, name }) {
  const address = (word) => `unix:${node.dir}-${word}.sock`;
  return { address, at: 'services', alter: (word = 'theirs') => put(node, `/services/${name}`, { address: address(word) }), now: /theirs\.sock/,
    state: () => read(node, `/services/${name}`, (it) => it.address) };
}

/** A member is not a mere peer, so these rows have their own two nodes. */
async function peer({ t }) {
  const [node, other] = await startNodes(t, ['cedar', 'elm']);
  const path = `/peers/${other.id}`;
  await node.connect(other.peer);
  return { node, path, at: `nodes/${other.id}`, alter: () => node.api('POST', `${path}/ban`), state: () => read(node, path, (it) => it.banned).then(Boolean) };
}

async function key(node, path, at) {
  const write = (body) => node.api('PUT', path, { body });
  await write('old value');
  return { at, alter: () => write('their value'), before: /old value/, now: /their value/, state: () => read(node, path, String), mine: null };
}

async function addDocument(node, name) {
  const { id } = await node.api('POST', '/docs', { json: { name } });
  await node.api('PUT', `/docs/${id}/entries/a`, { body: name });
  return id;
}

/** A new cluster, whose second member alone has a document. The colleague adds another. */
async function departure({ t }, isOwnPage) {
  const [first, second] = await startNodes(t, ['cedar', 'elm']);
  await formCluster([first, second]);
  await untilLinked(first, second);
  await untilVoters([first, second], 1);
  const node = isOwnPage ? second : first;
  const add = async (name) => {
    await addDocument(second, name);
    await until('the report has the document', async () =>
      (await node.api('GET', `/cluster/members/${second.id}/drain`)).losses.some((it) => it.name === name));
  };
  await add('known');
  return { node, at: `nodes/${second.id}`, alter: () => add('theirs'), before: /^document known [^\n]*$/, now: /document theirs/,
    unchecked: 'A report of losses is a survey of the members, and has no version.',
    state: async () => (await clusterOf(first)).members.find((it) => it.id === second.id)?.consumer ?? null };
}

const tokensOf = async (node, name) => (await node.api('GET', '/credentials')).items.filter((it) => it.name === name);
const addToken = (node, name, scope, days) => node.api('POST', '/tokens', { json: { name, scopes: [scope], expires_s: days * 86_400 } });

// ---- the rows ---------------------------------------------------------------

export const dialogs = {
  'image_actions: Promote *': async (it) => ({ ...await channel(it), steps: ['Promote 1'], mine: '1' }),
  'image_actions: Roll back *:*': async (it) => ({ ...await channel(it), steps: ['Roll back stable'], mine: '1' }),
  'image_actions: Delete the channel *?': async (it) => ({ ...await channel(it), steps: ['Delete the channel stable'], mine: null }),
  'image_actions: Delete *?': async ({ node, name }) => ({
    at: await addImage(node, name), steps: [`More for ${name}:3`, 'Delete…'],
    alter: () => node.api('PATCH', `/images/${name}/3`, { json: { description: 'Keep this one' } }), before: /^Content/, now: /Keep this one/,
    state: () => versionsOf(node, name), mine: '1,2' }),
  async 'image_actions: Delete old versions of *'({ node, name }) {
    for (const version of '1234') await node.addImage(`${name}:${version}`, 1000);
    return { at: `images/${name}`, steps: ['Delete old versions'], alter: () => node.addImage(`${name}:5`, 1000),
      before: /: 1$/, now: /: 1, 2$/, state: () => versionsOf(node, name), mine: '3,4,5' };
  },
  'image_actions: Placement of *': async ({ node, name }) => ({
    at: await addImage(node, name), steps: ['Change placement', { 'Number of replicas': '2' }],
    alter: () => put(node, `/images/${name}/3/placement`, { replicas: 5, where: { site: 'rome' } }), before: /no policy/, now: /5 replicas, site=rome/,
    state: () => read(node, `/images/${name}/3/placement`, (it) => it.replicas), mine: 2 }),
  async 'image_actions: End the preload of *:*?'({ node, name }) {
    const preload = (version) => node.api('PATCH', rolloutPath(name), { json: { preload: version } });
    const at = await addImage(node, name, { hasRollout: true });
    await preload('3');
    return { at, steps: [`More for the rollout of ${name}:stable`, 'End preload…'], alter: () => preload('1'), before: /3/, now: /1/,
      state: () => read(node, rolloutPath(name), (it) => it.preloading && it.version), mine: false };
  },
  'image_add: Add a version of * | Add an image': async ({ node, name }) => ({
    at: await addImage(node, name), steps: ['Add version', { File: fileOf('disk.img'), Version: '4' }],
    alter: () => node.addImage(`${name}:4`, 1000), refusal: /is already taken/, state: () => read(node, `/images/${name}/4`, (it) => it.hash) }),

  'rollouts: Add rollout': async (it) => ({
    ...await rollout(it, false), steps: ['Add rollout', { 'Labels of the targets': 'role=mine' }], mine: 'mine' }),
  'rollouts: Rollout of *': async (it) => ({
    ...await rollout(it), steps: [`More for the rollout of ${it.name}:stable`, 'Change targets…', { 'Labels of the targets': 'role=mine' }], mine: 'mine' }),
  'rollouts: Remove the rollout of *?': async (it) => ({
    ...await rollout(it), steps: [`More for the rollout of ${it.name}:stable`, 'Remove…'], mine: null }),
  'rollouts: Remove the rollout of *? # with a new preload': async (it) => ({
    ...await rollout(it), steps: [`More for the rollout of ${it.name}:stable`, 'Remove…'], mine: null,
    alter: () => it.node.api('PATCH', rolloutPath(it.name), { json: { preload: '3' } }), now: /Preload of 3/ }),

  'config_page: Roll back * to revision *?': async (it) => ({
    ...await configuration(it), steps: ['Roll back to revision 1', { 'Message (optional)': 'Too slow' }], mine: 4 }),
  'config_page: Delete the configuration *?': async (it) => ({ ...await configuration(it), steps: ['Delete'], mine: null }),

  'file_actions: Delete **?': async (it) => ({ ...await file(it, ['second']), steps: ['Delete…'], mine: null }),
  'file_actions: Restore *?': async (it) => ({ ...await file(it, ['first', 'second']), steps: ['Restore…'], mine: 'first' }),
  'file_actions: Keep * under a name': async (it) => ({
    ...await file(it, []), at: `files/${(await it.node.addBytes(Buffer.from(it.name))).hash}`,
    steps: ['Keep under a name…', { Name: it.name }], before: ABSENT, mine: it.name }),
  async 'blob_actions: Tag *'(it) {
    const item = await tag(it);
    return { ...item, steps: ['Add a tag…', { Name: it.name }], before: ABSENT, mine: item.own.hash };
  },
  async 'blob_actions: Remove this tag?'(it) {
    const item = await tag(it);
    await put(it.node, `/tags/${it.name}`, { hash: item.own.hash });
    return { ...item, steps: [`Remove tag ${it.name}`], before: short(item.own), mine: null };
  },
  async 'blob_actions: Delete *?'({ node, name }) {
    const { hash } = await addBlob(node, name);
    await put(node, `/tags/${name}-old`, { hash });
    return { at: `files/${hash}`, steps: ['Delete…'], alter: () => put(node, `/tags/${name}-theirs`, { hash }),
      unchecked: 'The node removes files, names, tags and content in separate steps.',
      before: /Tag: \w+-old$/, now: /Tag: \w+-theirs/, state: () => exists(node, `/tags/${name}-theirs`), mine: false };
  },
  'file_share: Share *': async (it) => ({ ...await share(it), steps: ['Share…'], both: 300 }),
  async 'file_share: Revoke the share of *?'(it) {
    const item = await share(it);
    await item.open(1);
    return { ...item, steps: ['Revoke'], before: /^Expires on/, now: /^Expires on/, mine: null };
  },

  async 'transfers: Limit this transfer'({ node }) {
    for (const { id } of (await node.api('GET', '/transfers?state=paused')).items) await node.cancel(id);
    const { id } = await node.startTransfer({ hash: randomBytes(32).toString('hex') });
    const patch = (json) => node.api('PATCH', `/transfers/${id}`, { json });
    await patch({ state: 'paused' });
    return { at: 'transfers', steps: [/^More for/, 'Limit the speed…', { 'Speed limit': '2 MiB/s' }], alter: () => patch({ max_bps: 5 << 20 }),
      before: /No limit/, now: /5 MiB\/s/, state: async () => (await node.transfer(id)).max_bps, mine: 2 << 20 };
  },

  'services: Register a service'(it) {
    const item = service(it);
    return { ...item, steps: ['Register service', { Name: it.name, Address: item.address('mine') }], before: ABSENT, mine: item.address('mine') };
  },
  async 'services: Unregister the service *?'(it) {
    const item = service(it);
    await item.alter('old');
    return { ...item, steps: [`Unregister ${it.name}`], before: /old\.sock/, mine: null };
  },

  'peer: Disconnect and forget this node?': async (it) => ({
    ...await peer(it), steps: ['Disconnect…'], before: /^Not banned/, now: /^Banned/, mine: false }),
  'peer: Ban this node?': async (it) => ({ ...await peer(it), steps: ['Ban…'], both: true }),
  async 'peer: Unban this node?'(it) {
    const item = await peer(it);
    await item.alter();
    return { ...item, steps: ['Unban…'], alter: () => item.node.api('POST', `${item.path}/unban`), both: false };
  },

  async 'nodes_details: Labels of *'({ node, name }) {
    const label = (labels) => node.api('POST', `/cluster/members/${node.id}/labels`, { json: { labels } });
    await label({ rack: 'old', site: null });
    return { at: `nodes/${node.id}`, steps: ['Labels…', { Labels: 'rack=mine' }], alter: () => label({ rack: 'theirs', site: name }),
      before: /^rack=old$/, now: /^rack=theirs$/, mine: { rack: 'mine', site: name },
      state: async () => (await node.api('GET', '/nodes')).items.find((it) => it.self).labels };
  },

  'nodes_drain: Make * a consumer?': async (it) => ({ ...await departure(it), steps: ['Demote…'], mine: true }),
  'nodes_drain: Remove * from the cluster?': async (it) => ({ ...await departure(it), steps: ['Remove…', { 'Drain elm first': false }], mine: null }),
  'nodes_drain: Leave the cluster?': async (it) => ({ ...await departure(it, true), steps: ['Leave cluster…'], mine: null }),
  async 'nodes_join: Create a cluster'({ t }) {
    const node = await startNode(t, { name: 'cedar' });
    return { node, at: 'nodes/add', steps: ['Create cluster', { 'Cluster name': 'mine' }], alter: () => formCluster([node], 'theirs'),
      refusal: /already/, state: async () => (await clusterOf(node)).name };
  },
  async 'nodes_join: Join a cluster'({ t, node: member }) {
    const node = await startNode(t, { name: 'cedar' });
    const { code } = await member.api('POST', '/cluster/invitations');
    return { node, at: 'nodes/add', steps: ['Join cluster', { Invitation: code }], alter: () => formCluster([node], 'theirs'),
      refusal: /already/, state: async () => (await clusterOf(node)).name };
  },

  'key_value: Delete this key? # consistent': async ({ node, name }) => ({
    ...await key(node, `/cluster/kv/${name}`, `keys/key/${name}`), steps: [/^Delete/] }),
  async 'key_value: Delete this key? # of a document'({ node, name }) {
    const id = await addDocument(node, name);
    return { ...await key(node, `/docs/${id}/entries/a`, `docs/${id}`), steps: ['a', /^Delete/] };
  },
  'keys: Release the lock *?': async ({ node, name }) => ({
    ...await key(node, `/cluster/kv/locks/${name}`, 'keys/locks'), steps: [`Release ${name}`] }),
  async 'document: Remove this document from this node?'({ node, name }) {
    const id = await addDocument(node, name);
    return { at: `docs/${id}`, steps: ['Remove…'], alter: () => node.api('PUT', `/docs/${id}/entries/b`, { body: 'theirs' }),
      unchecked: 'A document has no version, because each of its peers writes to it.',
      before: /^1 entry/, now: /^2 entries/, state: () => exists(node, `/docs/${id}`), mine: false };
  },

  async 'settings: *'({ node }) {
    const set = (value) => node.api('PATCH', '/cluster/settings', { json: { label: `id=${node.id}`, values: { 'images.grace': value } } });
    await set('1h');
    return { at: 'settings', steps: ['Change images.grace', { Value: '2h' }], alter: () => set('3h'), before: /1h/, now: /3h/, mine: '2h',
      state: async () => (await node.api('GET', '/cluster/settings')).items.find((it) => it.name === 'images.grace').value };
  },
  async 'limits: Reset the limits?'({ node }) {
    const limit = (mib) => node.api('PATCH', '/limits', { json: { upload_bytes_per_s: mib << 20 } });
    await limit(100);
    return { at: 'limits', steps: [/^Reset/], alter: () => limit(200), before: /100 MiB/, now: /200 MiB/,
      state: () => read(node, '/limits', (it) => it.upload_bytes_per_s), mine: 0 };
  },
  async 'limits: Remove this entry?'({ node }) {
    const entry = (from) => ({ from, to: '09:00', upload_bytes_per_s: 1 << 30 });
    await put(node, '/schedules', { items: [entry('01:00')] });
    return { at: 'limits', steps: [/^Remove: /], alter: () => put(node, '/schedules', { items: [entry('02:00'), entry('01:00')] }),
      state: () => read(node, '/schedules', ({ items }) => items.map((it) => it.from)), both: ['02:00'] };
  },

  async 'access_shares: Change who may read'({ node }) {
    await put(node, '/access', { peers: 'members' });
    return { at: 'access/shares', steps: ['Change…', { 'Who may read without a share': ['As in the settings'] }],
      alter: () => put(node, '/access', { peers: [node.id] }), before: /Only members/, now: /Only atlas/,
      state: () => read(node, '/access', (it) => it.peers), mine: 'members' };
  },
  'access_tokens: Create a token': ({ node, name }) => ({
    at: 'access/tokens', steps: ['Create token', { Name: name }], alter: () => addToken(node, name, 'docs:read', 1),
    refusal: /exists/, state: async () => (await tokensOf(node, name)).map((it) => it.id) }),
  async 'access_tokens: Revoke the *?'({ node, name }) {
    await addToken(node, name, 'node:read', 1);
    return { at: 'access/tokens', steps: [`Revoke ${name}`], refusal: /not exist|No token/i,
      alter: () => node.api('DELETE', `/tokens/${name}`).then(() => addToken(node, name, 'docs:read', 1)),
      state: async () => (await tokensOf(node, name)).map((it) => it.id) };
  },
  async 'access_credentials: Renew the *'({ node, name }) {
    await addToken(node, name, 'node:read', 1);
    const [{ id }] = await tokensOf(node, name);
    return { at: 'access/tokens', steps: [`Renew ${name}`, { 'Expires after': ['30 days'] }], both: 300,
      alter: () => node.api('POST', '/credentials/renew', { json: { id, expires_s: 300 * 86_400 } }),
      state: async () => Math.round((Date.parse((await tokensOf(node, name))[0].expires) - Date.now()) / 86_400_000) };
  },
  'access_users: Add a user': async (it) => ({
    ...await user(it, false), steps: ['Add user', { 'User name': it.name, 'New password': PASSWORD }], mine: 'viewer' }),
  'access_users: Change the role of *': async (it) => ({
    ...await user(it), steps: [`More for ${it.name}`, 'Change role…', { Role: ['admin'] }], mine: 'admin' }),
  'access_users: Remove *?': async (it) => ({ ...await user(it), steps: [`More for ${it.name}`, 'Remove…'], mine: null }),
  'access_users: Set the password of *': async (it) => ({
    ...await user(it), steps: [`More for ${it.name}`, 'Set password…', { 'New password': 'my new password' }], mine: true,
    state: async () => (await it.node.call('POST', '/api/v1/session', { json: { user: it.name, password: 'my new password' } })).status < 300 }),
};

/** The dialogs that cannot overwrite anything, with the reason. */
export const harmless = {
  'file_actions: New folder': 'It only opens a prefix.',
  'file_download: Download an incomplete archive?': 'It only reads.',
  'key_value: Discard your changes?': 'It discards only text of this page.',
  'log: Log of a removed node': 'It only reads.',

  'document: Share with write access?': 'It adds a share, or postpones its expiry.',
  'documents: Join a document | New document': 'It adds a document.',
  'file_send: Send * to': 'It adds a transfer of content, which the hash identifies.',
  'image_actions: Prefetch *': 'It adds a transfer of content, which the hash identifies.',
  'nodes_join: Add a node': 'It adds an invitation.',

  'access_invitations: Revoke this invitation?': 'The id is never reused, and the terms of an invitation cannot change.',
  'config_page: Forget the follower on *?': 'Only the follower writes its status, and its next report restores it.',
  'file_unfinished: Delete the upload of *?': 'The id is never reused, and the dialog says that a running upload fails.',
  'login: Change the password': 'The request needs the current password.',
  'node: Stop peer-to-peer networking?': 'The only other change is the same one.',
  'nodes_drain: Continue without a majority?': 'It repeats the departure that the user has just confirmed.',
  'nodes_drain: Drain *?': 'A drain deletes nothing, and the only other change is the same one.',
  'request: *?': 'The explorer sends the request that the user has written, with any condition in it.',
};
