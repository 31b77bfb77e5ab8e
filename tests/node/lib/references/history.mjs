// One random history of the model of references. A user gives a few contents many references, and removes
// one at a time: with the obvious command or the one of `firn ls --why`, and then as a refusal advises.
// The model is the list of references that the user has not removed. Its invariants are:
//
// 1. Each reference reads back, whatever shares its bytes.
// 2. A command ends the reference that it names. Only --force also ends the content's tags. The consumer has
//    no files, but names of blobs, and all names of one blob are one hold.
// 3. After an hour, an upload can have all space for which `firn ls --why` shows no hold.
// 4. A doubtful base is evicted last. The printed commands and a day free everything.
// 5. A node that starts above its quota evicts nothing that has a hold.
//
// A step follows from the seed and the model. Whether a removal is refused also depends on timing.

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { Draw } from '../../../soak/weeks/model/draw.mjs';
import { code } from '../cli.mjs';
import { writeFiles } from '../content.mjs';
import { NbdClient } from '../nbd.mjs';
import { sql } from '../stored.mjs';
import { until } from '../wait.mjs';
import { find, holdsOn, isStored, QUOTA, Site } from './site.mjs';

/**
 * @typedef {object} Reference
 * @property {object} node on which the user removes it
 * @property {string} kind a kind of hold
 * @property {string} name
 * @property {string} hash of the content or its folder
 * @property {Record<string, Buffer>} files by their paths in the folder; '' for the content itself
 * @property {boolean} [isFile] a file or folder of the cluster, rather than the name of a blob
 * @property {string} [base] the version of an overlay
 * @property {NbdClient} [disk] the connection of a VM
 */

const LARGE = 300 << 10;
/** Content in the database, in a pack, and in files. All of it fits into the quota. */
const SIZES = [512, 20 << 10, LARGE, LARGE, LARGE, LARGE];
/** Enough for the small contents, the documents and the cache's headroom, but not for a large content. */
const SLACK = 250 << 10;
/** Steps of at least this weight are part of every history. */
const FREQUENT = 3;

const OBVIOUS_COMMANDS = {
  file: ({ name }) => ['rm', name],
  folder: ({ name }) => ['rm', name],
  tag: ({ name }) => ['untag', name],
  share: ({ hash }) => ['shares', '--revoke', hash],
  document: ({ name }) => ['docs', 'rm', 'team', name],
  image: ({ name }) => ['images', 'rm', name],
  overlay: ({ name }) => ['images', 'overlay', '--unregister', name],
};

/** The model's names need no quotes. */
const argumentsOf = (command) => command.split(' ').slice(1);
const imagePath = (name) => `/images/${name.replace(':', '/')}`;
const describe = (ref) => `the ${ref.kind} ${ref.name} (${ref.hash.slice(0, 10)}) on ${ref.node.name}`;

async function resolves({ node, name, hash, isFile }) {
  if (isFile) return (await find(node, `/files/${name}?format=entry`))?.hash === hash;
  return (await find(node, `/resolve?what=${name}`)).matches.some((match) => match.hash === hash);
}

/** A base is read by its hash, because a read of its disk would hold it for a day. */
async function hasFiles(node, { hash, files }) {
  for (const [path, bytes] of Object.entries(files))
    if (!(await find(node, path ? `/collections/${hash}/${path}` : `/blobs/${hash}`))?.equals(bytes)) return false;
  return true;
}

/** The leases in the node's catalogue; null for one whose value has not arrived. */
async function readLeases(node) {
  const rows = await sql(node, 'SELECT CAST(c.bytes AS TEXT) FROM doc_entries e LEFT JOIN blobs b USING (hash) ' +
    'LEFT JOIN content c ON c.id = b.content WHERE e.size > 0 AND CAST(e.key AS TEXT) LIKE ?', 'lease/%');
  return rows.map(([value]) => JSON.parse(value));
}

/** Whether the node shows the reference under its name. */
const IS_LISTED = {
  file: resolves,
  folder: resolves,
  tag: resolves,
  share: async ({ node, hash }) => (await find(node, '/shares')).items.some((share) => share.id === hash),
  document: async ({ node, name, files }) => (await find(node, `/docs/team/entries/${name}`))?.equals(files['']),
  image: async ({ node, name, hash }) => (await find(node, imagePath(name)))?.hash === hash,
  overlay: async ({ node, name }) => (await find(node, '/overlays')).items.some(({ path }) => path === name),
};

export class History {
  #actions = [
    ['add a file', 8, () => this.#addFile()],
    ['add a folder', 3, () => this.#addFolder()],
    ['send', 1, () => this.#send()],
    ['tag', 1.5, () => this.#tag()],
    ['set a value', 2, () => this.#setValue()],
    ['add an image', 1.5, () => this.#addImage()],
    ['register an overlay', 1.5, () => this.#registerOverlay()],
    ['move an overlay', 2, () => this.#moveOverlay()],
    ['run a VM', 1.5, () => this.#runVm()],
    ['download', 1, () => this.#download()],
    ['remove', 17, () => this.#remove(this.#draw.pick(this.#refs))],
    ['prune', 1.5, () => this.#site.succeed(this.#draw.pick(this.#site.nodes), ['prune'])],
    ['fill the quota', 3, () => this.#fillQuota()],
    ['restart', 0.5, () => this.#restart(this.#pickNode())],
    ['start above the quota', 0.5, () => this.#startAboveQuota()],
  ].map(([name, weight, run]) => ({ name, weight, run }));
  #site = new Site();
  /** @type {Reference[]} */
  #refs = [];
  /** Each is { bytes, hash }. */
  #contents = [];
  /** Of all contents and folders. */
  #hashes = new Set();
  /** The versions whose VM has stopped. */
  #stopped = new Set();
  /** The versions whose VM a restart may have disconnected. They stay in use for a day. */
  #interrupted = new Set();
  #step = 0;
  #scope;
  #seed;
  #counts;
  #draw;

  /** `counts` receives the number of events of each kind. */
  constructor(scope, seed, counts) {
    this.#scope = scope;
    this.#seed = seed;
    this.#counts = counts;
  }

  /** A history ends at its first violation, so that one fault does not appear as several. */
  async run(steps) {
    const { trace } = this.#site;
    try {
      await this.#start();
      while (this.#step++ < steps) {
        this.#draw = new Draw(this.#seed, this.#step);
        const action = this.#draw.weighted(this.#actions);
        trace.push(`${this.#step}. ${action.name} (at ${Math.round(performance.now())} ms)`);
        await action.run();
        // Additions are checked together with the next step.
        if (!action.name.startsWith('add') || this.#step === steps) await this.#check();
      }
      trace.push('free everything');
      await this.#freeEverything();
    } catch (error) {
      throw new Error(`${error.message}\n${trace.join('\n')}`, { cause: error });
    }
    if (process.env.SHOW) console.log(trace.join('\n'));
  }

  async #start() {
    const site = this.#site;
    const draw = new Draw(this.#seed);
    // Some faults appear only without the holds of another kind, so each history omits and favours some steps.
    for (const action of this.#actions.filter(({ weight }) => weight < FREQUENT)) action.weight *= draw.pick([0, 1, 2]);
    await site.start(this.#scope);
    await site.succeed(site.member, ['docs', 'new', 'team']);
    for (const size of SIZES) {
      const bytes = draw.bytes(size);
      const { hash } = await site.member.addBytes(bytes);
      await site.member.remove(hash);
      this.#contents.push({ bytes, hash });
      this.#hashes.add(hash);
    }
  }

  #count(event) {
    this.#counts[event] = (this.#counts[event] ?? 0) + 1;
  }

  #pickNode() {
    return this.#draw.chance(0.75) ? this.#site.member : this.#site.consumer;
  }

  #pickRef(...kinds) {
    return this.#draw.pick(this.#refs.filter(({ kind }) => kinds.includes(kind)));
  }

  #forget(matches) {
    this.#refs = this.#refs.filter((ref) => !matches(ref));
  }

  /** A file, tag or key has one value, whereas several blobs can have one name. @param {Reference} ref */
  #remember(ref) {
    this.#forget(({ node, kind, name, hash }) => node === ref.node && kind === ref.kind && name === ref.name &&
      (hash === ref.hash || ref.isFile || kind === 'tag' || kind === 'document'));
    this.#site.trace.push(`  new: ${describe(ref)}`);
    this.#refs.push(ref);
    this.#hashes.add(ref.hash);
    return ref;
  }

  // ---- adding ----

  /** Preferably a content that already has a reference. */
  #pickContent() {
    const wanted = this.#draw.chance(0.6) && this.#draw.pick(this.#refs)?.hash;
    return this.#contents.find(({ hash }) => hash === wanted) ?? this.#draw.pick(this.#contents);
  }

  #writeFiles(...paths) {
    const files = Object.fromEntries(paths.map((path) => [path, this.#pickContent().bytes]));
    writeFiles(this.#site.dir, files);
    return files;
  }

  /** Create a reference by uploading a content to `path`. */
  async #upload(node, kind, name, path) {
    const { bytes, hash } = this.#pickContent();
    await this.#site.request(node, 'PUT', path, { body: bytes });
    return this.#remember({ node, kind, name, hash, files: { '': bytes }, isFile: kind === 'file' && node === this.#site.member });
  }

  #addFile() {
    const name = `file${this.#draw.between(1, 3)}`;
    const node = this.#pickNode();
    // On the member, a named upload also keeps a blob, which the last step must free.
    const isBlob = node === this.#site.consumer || this.#draw.chance(0.2);
    return this.#upload(node, 'file', name, isBlob ? `/blobs?name=${name}` : `/files/${name}`);
  }

  async #addFolder() {
    const [node, name] = [this.#pickNode(), `folder${this.#draw.between(1, 2)}`];
    const files = this.#writeFiles(`${name}/a`, `${name}/b`);
    const hash = await this.#site.succeed(node, ['add', '-q', '--checksum', name]);
    this.#remember({ node, kind: 'folder', name, files, hash, isFile: node === this.#site.member });
  }

  async #send() {
    const [node, name] = [this.#site.member, `sent${this.#draw.between(1, 2)}`];
    const files = this.#writeFiles(name);
    const { hash } = JSON.parse(await this.#site.succeed(node, ['send', '--json', '--checksum', name]));
    const content = this.#contents.find(({ bytes }) => bytes === files[name]);
    this.#remember({ node, kind: 'file', name, hash: content.hash, files: { '': content.bytes }, isFile: true });
    this.#remember({ node, kind: 'share', name, hash, files });
  }

  async #tag() {
    const target = this.#pickRef('file', 'folder');
    if (!target) return;
    const { node, name, hash } = this.#remember({ ...target, isFile: false, kind: 'tag', name: `tag${this.#draw.between(1, 3)}` });
    await this.#site.succeed(node, ['tag', name, hash]);
  }

  #setValue() {
    const name = `key${this.#draw.between(1, 3)}`;
    return this.#upload(this.#site.member, 'document', name, `/docs/team/entries/${name}`);
  }

  #addImage() {
    const name = `web:${this.#step}`;
    return this.#upload(this.#site.member, 'image', name, imagePath(name));
  }

  /** A version that `node` knows. */
  async #pickImage(node) {
    const image = this.#pickRef('image') ?? await this.#addImage();
    await until(`${node.name} knows ${image.name}`, () => find(node, imagePath(image.name)));
    return image;
  }

  async #registerOverlay() {
    const node = this.#pickNode();
    const image = await this.#pickImage(node);
    const file = `vm${this.#step}`;
    const name = join(writeFiles(this.#site.dir, { [file]: 'overlay' }), file);
    await this.#site.succeed(node, ['images', 'overlay', '--register', image.name, name]);
    const overlay = this.#remember({ ...image, node, kind: 'overlay', name, base: image.name });
    if (node === this.#site.consumer) await this.#untilOverlaysAreReported();
    return { image, overlay };
  }

  /** The node sees a move to another file system as a deletion. */
  async #moveOverlay() {
    const { image, overlay } = await this.#registerOverlay();
    rmSync(overlay.name);
    // The API lists a doubt only after the deletion of its version.
    await until('the catalogue has the doubt', async () => (await sql(overlay.node,
      'SELECT 1 FROM doc_entries WHERE key = CAST(? AS BLOB)', `doubt/${image.name.replace(':', '/')}/${image.hash}/`)).length > 0);
    // This only saves the seconds after which the node would end the registration.
    await this.#site.run(overlay.node, OBVIOUS_COMMANDS.overlay(overlay));
    await until('the registration ends', async () => !await IS_LISTED.overlay(overlay));
    this.#forget((ref) => ref === overlay);
    this.#remember({ ...image, kind: 'doubt' });
    if (this.#draw.chance(0.7)) await this.#remove(image);
  }

  #hasVm(image) {
    return this.#refs.some(({ kind, name }) => kind === 'use' && name === image);
  }

  /** A disk stays in use for some seconds after its VM, and a restart would extend that to a day. */
  async #untilUsesEnd(node) {
    for (const { hash } of this.#contents) {
      await until('only running VMs use a disk (invariant 4)', async () =>
        (await holdsOn(node, hash)).every(({ kind, name }) => kind !== 'use' || this.#hasVm(name) || this.#interrupted.has(name)));
    }
  }

  async #connect(vm) {
    vm.disk = await NbdClient.open(this.#scope, vm.node.socket, `${vm.name}@${vm.hash}`);
  }

  /** A VM reads its disk, and then stops or stays idle. */
  async #runVm() {
    const node = this.#site.consumer;
    const image = await this.#pickImage(node);
    if (this.#hasVm(image.name)) return;
    const vm = { ...image, node, kind: 'use' };
    await this.#connect(vm);
    assert.ok(vm.files[''].equals(await vm.disk.read(0, vm.files[''].length)), 'invariant 1: a VM reads other bytes');
    await until('the disk is complete', () => hasFiles(node, vm));
    await until('the member knows the VM', async () =>
      (await find(image.node, `/blobs/${vm.hash}/holds`)).version_holds.some(({ kind, name }) => kind === 'use' && name === vm.name));
    this.#remember(vm);
    if (this.#draw.chance(0.6)) await this.#remove(vm);
  }

  /** A download is cached, and adds no reference. */
  async #download() {
    const node = this.#site.consumer;
    await this.#site.succeed(node, ['images', 'get', (await this.#pickImage(node)).name, '-o', `copy${this.#step}`]);
  }

  // ---- removing ----

  async #printedCommand({ node, kind, name, hash }) {
    const hold = (await holdsOn(node, hash)).find((it) => it.kind === kind && it.hash === hash && it.release &&
      [it.name, ...argumentsOf(it.release)].includes(name));
    return hold && argumentsOf(hold.release);
  }

  /** Run a command, and then those that its errors advise. Returns the last arguments, unless they are refused. */
  async #followAdvice(ref, args) {
    const done = await this.#site.run(ref.node, args);
    if (done.code === code.ok) return args;
    assert.equal(args[0], 'rm', `a valid command fails: ${done.err}`);
    if (/have this name/.test(done.err) && args[1] === ref.name) {
      this.#count('ambiguous');
      const printed = await this.#printedCommand(ref);
      return printed && this.#followAdvice(ref, printed);
    }
    assert.equal(done.code, code.failed, `a valid command fails: ${done.err}`);
    if (!done.err.includes('--force') || args.includes('--force')) return undefined;
    this.#count('forced');
    return this.#followAdvice(ref, [...args, '--force']);
  }

  async #stopVm(vm) {
    this.#site.trace.push(`  ${describe(vm)} ends`);
    vm.disk.socket.destroy();
    await vm.disk.closed;
    this.#stopped.add(vm.name);
    this.#forget((ref) => ref === vm);
  }

  /** @param {Reference} [ref] */
  async #remove(ref) {
    if (!ref) return;
    if (ref.kind === 'use') {
      await this.#stopVm(ref);
      return;
    }
    const obvious = OBVIOUS_COMMANDS[ref.kind]?.(ref);
    const first = obvious && this.#draw.chance(0.5) ? obvious : await this.#printedCommand(ref) ?? obvious;
    if (!first) return;
    this.#site.trace.push(`  to remove ${describe(ref)}:`);
    const last = await this.#followAdvice(ref, first);
    this.#count(`${last ? 'removed' : 'refused'} ${ref.kind}`);
    if (!last) return;
    assert.ok(!await IS_LISTED[ref.kind]?.(ref), `invariant 2: ${describe(ref)} remains`);
    const ended = [ref, ...ref.isFile ? this.#refs.filter(({ kind, name }) => kind === 'share' && name === ref.name) : []];
    const isByHash = last[0] === 'rm' && last[1] !== ref.name;
    for (const other of this.#refs.filter(({ node, hash }) => node === ref.node && hash === ref.hash)) {
      if (isByHash && other.kind === ref.kind && !other.isFile) ended.push(other);
      if (other.kind === 'tag' && last.includes('--force') && !await resolves(other)) ended.push(other);
    }
    this.#forget((it) => ended.includes(it));
  }

  // ---- evicting ----

  /** The consumer reports its overlays up to a second late, and the member cannot protect a base before that. */
  async #untilOverlaysAreReported() {
    const { member, consumer } = this.#site;
    const bases = new Set(this.#refs.filter(({ node, kind }) => node === consumer && kind === 'overlay').map(({ base }) => base));
    await until('the member has the current leases of the consumer', async () => {
      const leases = await readLeases(member);
      if (leases.includes(null)) return false;
      return !leases.some(({ doubt }) => doubt) && leases.filter(({ overlay }) => overlay).length === bases.size;
    });
  }

  async #advanceClock(minutes) {
    await this.#untilOverlaysAreReported();
    this.#site.advanceClock(minutes);
  }

  /** The numbers of large contents that the node needs for its holds, that it stores, and that it could evict. */
  async #measure(node) {
    const large = { needed: 0, stored: 0, cached: 0 };
    for (const { hash } of this.#contents.filter(({ bytes }) => bytes.length === LARGE)) {
      const isLocal = await isStored(node, hash);
      // The base of an overlay may still be on its way to this node.
      const isExpected = this.#refs.some((ref) => ref.node === node && ref.hash === hash);
      if (isExpected || (await holdsOn(node, hash)).some(({ kind }) => kind !== 'cache')) large.needed++;
      else if (isLocal) large.cached++;
      if (isLocal) large.stored++;
    }
    return large;
  }

  /** Call `evict(needed)` to leave only that many bytes, and wait until the node has evicted the rest. */
  async #expectEviction(node, evict) {
    await this.#untilUsesEnd(node);
    // The newest cached file must go before an older doubtful base.
    const { bytes, hash: uploaded } = this.#draw.pick(this.#contents);
    this.#site.trace.push(`  ${uploaded.slice(0, 10)} is uploaded to the cache of ${node.name}`);
    await node.api('POST', '/blobs?keep=cache', { body: bytes });
    await this.#advanceClock(61);
    const before = await this.#measure(node);
    const result = await evict(SLACK + before.needed * LARGE);
    const after = await until(`${node.name} is within its quota, or has nothing to evict (invariant 3)`, async () => {
      const now = await this.#measure(node);
      return (now.stored <= before.needed || now.cached === 0) && now;
    });
    if (after.stored < before.stored) this.#count('evictions');
    return result;
  }

  async #fillQuota() {
    const node = this.#draw.pick(this.#site.nodes);
    const filler = await this.#expectEviction(node, (needed) =>
      this.#site.request(node, 'PUT', '/blobs', { body: this.#draw.bytes(QUOTA - needed) })
        .catch((error) => assert.fail(`invariant 3: an upload that fits beside the holds fails: ${error.message}`)));
    await node.remove(filler.hash);
  }

  async #restart(node, quota) {
    await this.#untilUsesEnd(node);
    const isKilled = this.#draw.chance(0.5);
    await this.#site.restart(node, { quota, isKilled });
    // The node may not have saved the end of a use.
    if (isKilled && node === this.#site.consumer) for (const name of this.#stopped) this.#interrupted.add(name);
    this.#count('restarts');
    await this.#check();
    for (const vm of this.#refs.filter((ref) => ref.node === node && ref.kind === 'use')) {
      this.#interrupted.add(vm.name);
      await this.#connect(vm);
    }
  }

  async #startAboveQuota() {
    const node = this.#draw.pick(this.#site.nodes);
    await this.#expectEviction(node, (needed) => this.#restart(node, needed));
    await this.#restart(node);
  }

  // ---- checking ----

  async #check() {
    const reads = {};
    const has = (node, ref) => (reads[node.name + ref.hash] ??= hasFiles(node, ref));
    await Promise.all(this.#refs.map(async (ref) => {
      // The consumer's overlay can read its base from the member.
      const isReadable = (ref.kind === 'overlay' && await has(this.#site.member, ref)) || await has(ref.node, ref);
      assert.ok(isReadable, `invariant 1: ${describe(ref)} has lost its content`);
      if (ref.kind in IS_LISTED) assert.ok(await IS_LISTED[ref.kind](ref), `invariant 2: ${describe(ref)} has ended`);
    }));
  }

  /** Run each command of `firn ls --why`, and prune. Returns the holds of each content that remains. */
  async #releaseHolds() {
    const left = [];
    for (const node of this.#site.nodes) {
      for (const hash of this.#hashes)
        for (const { kind, release } of await holdsOn(node, hash))
          if (release && kind !== 'cache') await this.#site.run(node, argumentsOf(release));
      await node.api('POST', '/storage/prune', { json: {} });
      for (const hash of this.#hashes)
        if (await isStored(node, hash)) left.push({ node: node.name, hash, holds: await holdsOn(node, hash) });
    }
    return left;
  }

  async #freeEverything() {
    const site = this.#site;
    // A host lists no holds on a base of which it has no copy.
    for (const ref of this.#refs.filter(({ kind }) => kind === 'use' || kind === 'overlay')) await this.#remove(ref);
    const hasLeases = (await readLeases(site.member)).length > 0;
    // A disk that is still closing must begin its last day before the clock advances.
    if (hasLeases) await site.restart(site.consumer);
    await this.#advanceClock(26 * 60);
    // A running node notices expired leases only once a minute.
    if (hasLeases) for (const node of [site.consumer, site.member]) await site.restart(node);
    // The first pass runs most commands, and uncovers further holds, so the time limit begins after it.
    let left = await this.#releaseHolds();
    if (left.length === 0) return;
    await until('everything is freed (invariant 4)', async () => (left = await this.#releaseHolds()).length === 0)
      .finally(() => site.trace.push(`  left: ${JSON.stringify(left)}`));
  }
}
