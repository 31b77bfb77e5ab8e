// The benchmark: see ./run for how to call it.

import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { scoped, tempDir } from '../node/lib/scope.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { measureAging } from './aging.mjs';
import { compareArchives } from './archives.mjs';
import { compareBackground } from './background.mjs';
import { compareBoots, compareBusyBoots } from './boot.mjs';
import { compareBuffers } from './buffers.mjs';
import { compareConfigChanges, measureCatalogue } from './catalogue.mjs';
import { compareCommit } from './commit.mjs';
import { compareManyCores } from './cores.mjs';
import { compareDisks } from './disks.mjs';
import { compareDocs, compareWrites } from './docs.mjs';
import { measureEngine } from './engine.mjs';
import { compareFiles } from './files.mjs';
import { compareFleets } from './fleet.mjs';
import { measureFleetFlows } from './fleet_flows.mjs';
import { measureFleetGrowth } from './fleet_growth.mjs';
import { measureFleetIdle } from './fleet_idle.mjs';
import { measureFleetRebuild } from './fleet_rebuild.mjs';
import { compareFolderUpdates } from './folder_again.mjs';
import { compareGets } from './get.mjs';
import { compareHashes } from './hash.mjs';
import { placeImages } from './images.mjs';
import { compareImports } from './import.mjs';
import { measureIrohRelay } from './iroh_relay.mjs';
import { compareJobBytes, compareJobTimes, compareUnrelated, measureJobMemory } from './job.mjs';
import { checkKeyLimits } from './kv.mjs';
import { compareLargeDisk } from './large_disk.mjs';
import { compareFastSwarm, compareHttps, measureMemoryLimit } from './links.mjs';
import { machine } from './machine.mjs';
import { measureNames } from './names.mjs';
import { compareNbd } from './nbd.mjs';
import { compareBlobBuilds, compareFileServers, compareServers } from './servers/compare.mjs';
import { compareSignedLists } from './signed.mjs';
import { compareSites } from './sites.mjs';
import { compareSizes } from './sizes.mjs';
import { compareSmall } from './small.mjs';
import { compareSources } from './sources.mjs';
import { compareSwarms } from './swarm.mjs';
import { measureMillion } from './million.mjs';
import { measurePage, measureTopology } from './page.mjs';
import { comparePaths } from './paths.mjs';
import { command, figures, note } from './runs.mjs';
import { compareTogether } from './together.mjs';
import { compareTransfers } from './transfer.mjs';
import { compareUploads } from './upload.mjs';

const PARTS = {
  files: compareFiles,
  'files-again': compareFolderUpdates,
  archives: compareArchives,
  disks: async (o) => `${await compareDisks(o)}\n\n${await compareSwarms(o)}`,
  'disks-bytes': compareDisks,
  'disks-swarm': compareSwarms,
  fleet: compareFleets,
  'fleet-flows': measureFleetFlows,
  'fleet-growth': measureFleetGrowth,
  'fleet-idle': measureFleetIdle,
  'fleet-rebuild': measureFleetRebuild,
  'job-bytes': compareJobBytes,
  'job-time': compareJobTimes,
  'job-unrelated': compareUnrelated,
  'job-memory': measureJobMemory,
  'large-disk': compareLargeDisk,
  'links-https': compareHttps,
  'links-swarm': compareFastSwarm,
  'links-memory': measureMemoryLimit,
  boot: compareBoots,
  'boot-rollouts': compareBusyBoots,
  commit: compareCommit,
  cores: compareManyCores,
  nbd: compareNbd,
  import: compareImports,
  transfer: compareTransfers,
  sizes: compareSizes,
  together: compareTogether,
  sources: compareSources,
  small: compareSmall,
  docs: compareDocs,
  'docs-writes': (o) => compareWrites(o.pairs),
  million: measureMillion,
  engine: measureEngine,
  hash: compareHashes,
  upload: compareUploads,
  paths: comparePaths,
  'iroh-relay': measureIrohRelay,
  buffers: compareBuffers,
  background: compareBackground,
  images: placeImages,
  sites: compareSites,
  signed: compareSignedLists,
  aging: measureAging,
  catalogue: measureCatalogue,
  configs: compareConfigChanges,
  get: compareGets,
  servers: compareServers,
  'servers-files': compareFileServers,
  'servers-baseline': compareBlobBuilds,
  names: measureNames,
  page: measurePage,
  topology: measureTopology,
  'kv-limits': checkKeyLimits,
};

// Network namespaces and sshd need root.
const USUAL = Object.keys(PARTS).filter((name) => !/^(aging|background|boot|catalogue|commit|configs|cores|docs-writes|paths|buffers|images|sites|sizes|import|files|fleet|archives|disks|job|iroh-relay|large-disk|links|names|nbd|servers-baseline)/.test(name));

const PROGRAMS = ['Firn', 'baseline', 'rsync', 'rsync-4k'];

const NEED_FILE = ['transfer', 'sources', 'hash', 'upload', 'get'];

function options() {
  const { values } = parseArgs({
    options: {
      build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
      baseline: { type: 'string' },
      with: { type: 'string', default: 'Firn,baseline,rsync' },
      flags: { type: 'string', multiple: true, default: [] },
      size: { type: 'string', default: '1000000000' },
      pairs: { type: 'string', default: '5' },
      versions: { type: 'string', default: '30000' },
      hosts: { type: 'string', default: '30,60,100,250' },
      names: { type: 'string', default: '10000,100000' },
      steps: { type: 'string' },
      priority: { type: 'boolean', default: false },
      figures: { type: 'string' },
      aged: { type: 'string' },
      only: { type: 'string', default: USUAL.join() },
      path: { type: 'string', default: '' },
      images: { type: 'string', default: fileURLToPath(new URL('../../build/images', import.meta.url)) },
    },
  });
  const o = {
    build: resolve(values.build),
    baseline: values.baseline && resolve(values.baseline),
    with: values.with.split(','),
    flags: values.flags,
    size: Number(values.size),
    pairs: Number(values.pairs),
    versions: Number(values.versions),
    hosts: values.hosts.split(',').map(Number),
    names: values.names.split(',').map(Number),
    steps: values.steps?.split(','),
    priority: values.priority,
    figures: values.figures,
    aged: values.aged && resolve(values.aged),
    only: values.only.split(','),
    path: values.path,
    images: resolve(values.images),
  };
  const unknown = o.only.find((name) => !PARTS[name]);
  if (unknown) throw new Error(`--only: there is no "${unknown}"`);
  if (!o.with.every((name) => PROGRAMS.includes(name))) throw new Error(`--with takes some of ${PROGRAMS.join(', ')}`);
  for (const name of ['size', 'pairs', 'versions']) {
    if (!Number.isInteger(o[name]) || o[name] < 1) {
      throw new Error(`--${name} must be a whole number above zero`);
    }
  }
  const firnd = join(o.build, 'firnd');
  if (!existsSync(firnd)) {
    throw new Error(`${firnd} is not there; build it, or give --build=DIR`);
  }
  process.env.FIRND = firnd;
  process.env.FIRN = join(o.build, 'firn');
  return o;
}

async function run() {
  const o = options();
  const tables = [];

  await scoped(async (scope) => {
    o.dir = tempDir(scope);
    if (o.only.some((name) => NEED_FILE.includes(name))) {
      note(`${o.size} random bytes`);
      o.file = writeRandom(join(o.dir, 'content'), o.size);
    }
    if (o.only.some((name) => /^(boot|commit|import|disks|fleet-rebuild|job-bytes|job-time|nbd)/.test(name)) && !existsSync(join(o.images, 'v3.qcow2'))) {
      note(`building three Debian images in ${o.images}`);
      await command(fileURLToPath(new URL('make-images', import.meta.url)), o.images);
    }
    for (const name of o.only) tables.push(await PARTS[name](o));
  });
  console.log([machine(o), ...tables].join('\n\n'));
  if (o.figures) writeFileSync(o.figures, JSON.stringify(figures));
}

try {
  await run();
} catch (e) {
  console.error(`bench: ${e.stack ?? e}`);
  process.exitCode = 1;
}
