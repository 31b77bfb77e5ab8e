// Pictures of the pages of the dashboard; see `screens`.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { openBrowser, openPage } from './lib/browser.mjs';
import { startNode } from './lib/cluster.mjs';
import { takePictures } from './lib/pictures.mjs';
import { copiesOf, serveRecording } from './lib/recording.mjs';
import { scoped } from './lib/scope.mjs';
import { startShowcase } from './lib/showcase.mjs';

/** The address of each picture. ":name" stands for an id in the cluster. */
const addresses = {
  overview: '/', nodes: '/nodes', 'nodes-one': '/nodes/:node', 'nodes-discovery': '/nodes/discovery',
  images: '/images', 'images-one': '/images/debian/13',
  files: '/files', 'files-one': '/files/list/model.bin', 'files-folder': '/files/folder/photos/',
  'files-former': '/files/former/', 'files-here': '/files/here', 'files-here-one': '/files/:file',
  transfers: '/transfers', 'transfers-done': '/transfers/done', 'transfers-limits': '/limits',
  keys: '/keys', 'keys-locks': '/keys/locks', 'keys-docs': '/docs', 'keys-one': '/docs/:doc',
  configurations: '/configurations', 'configurations-one': '/configurations/nginx',
  'configurations-diff': '/configurations/nginx/diff', services: '/services',
  access: '/access', 'access-tokens': '/access/tokens', 'access-invitations': '/access/invitations',
  'access-shares': '/access/shares', 'access-audit': '/access/audit',
  settings: '/settings', 'settings-node': '/node',
  logs: '/logs', 'logs-one': '/logs/of/:offline', events: '/events', api: '/api',
};

const options = Object.fromEntries(process.argv.slice(2).map((arg) => arg.replace('--', '').split('=')));
const list = (name, fallback) => (options[name] ?? fallback)?.split(',') ?? [];
const build = options.build ?? process.env.FIRN_BUILD;
process.env.FIRND ??= `${build}/firnd`;
process.env.FIRN ??= `${build}/firn`;
const out = options.out ?? fileURLToPath(new URL('../../build/screens', import.meta.url));
const role = options.role ?? 'admin';

/** "files" selects "files" and "files-one". */
const wanted = list('only', '').flatMap((only) => (only.startsWith('/')
  ? [[only.replace(/\W+/g, '-').replace(/^-/, '') || 'overview', only]]
  : Object.entries(addresses).filter(([name]) => name.startsWith(only))));

/** Nodes get new ids in each run, so a live run replaces the recording. */
async function openSource(scope, isEmpty) {
  const file = join(out, `recorded-${isEmpty ? 0 : 7}-${role}.json`);
  if ('replay' in options && existsSync(file)) return JSON.parse(readFileSync(file, 'utf8'));
  const { node, tokens, ids } = isEmpty
    ? { node: await startNode(scope, { name: 'atlas' }) }
    : await startShowcase(scope);
  const token = tokens?.[role];
  const headers = token && { authorization: `Bearer ${token}` };
  const recorded = { ids, members: (await node.api('GET', '/nodes', { headers })).items, responses: {} };
  scope.after(() => writeFileSync(file, JSON.stringify(recorded)));
  return { ...recorded, node, token };
}

async function visit(scope, browser, source, nodes) {
  const server = await serveRecording(scope,
    { ...source, copies: nodes > 7 ? copiesOf(source.members, nodes) : [] });
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  for (const [name, address] of wanted) {
    if (!nodes && /-(one|folder|diff)$/.test(name)) continue;
    const page = await openPage(context,
      `${server.url}/#${address.replace(/:(\w+)/, (_, id) => source.ids[id])}`);
    for (const label of list('click'))
      await page.getByRole('button', { name: label }).or(page.getByRole('link', { name: label }))
        .or(page.getByRole('menuitem', { name: label })).first().click();
    await takePictures(page, join(out, `${name}-${nodes}`),
      { widths: list('width', '1440,390'), schemes: list('scheme', 'light,dark'), fullPage: !options.click });
    await page.close();
  }
  await context.close();
}

mkdirSync(out, { recursive: true });
await scoped(async (scope) => {
  const sources = {};
  const counts = list('nodes', '0,7,100').map(Number);
  for (const nodes of counts) sources[!nodes] ??= await openSource(scope, !nodes);
  const browser = await openBrowser(scope);
  for (const nodes of counts) await visit(scope, browser, sources[!nodes], nodes);
});
