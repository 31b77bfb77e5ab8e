// Files and folders that any node writes, reads and deletes, through REST and through the client.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { lines } from '../../../node/lib/cli.mjs';
import { writeFiles } from '../../../node/lib/content.mjs';
import { digest, digests, digestsIn } from '../content.mjs';
import { isNotFound } from './cluster.mjs';
import { Content } from './content.mjs';
import { COPIES, FileList } from './file_list.mjs';
import { withEviction } from './space.mjs';
import { Violation } from './violation.mjs';

const [FILE, FOLDER, TAG] = ['notes', 'reports', 'ledger'];
const FILES = [FILE, 'models/a+b.bin', 'models/large/weights', 'spare'];
const NAMES = [...FILES, FOLDER, TAG].sort();
const FILE_SIZE = 40_000;
/** A node waits this long for the lists of the other members. */
const LIST_WAIT_MS = 2000;
/** The second copy of a slow file needs far longer than the time for which the test watches the previous version. */
const SLOW = { size: 400_000, rate: '20KB/s', watchMs: 1500 };

const pathOf = (name, query = {}) => `/files/${name}?${new URLSearchParams(query)}`;
const digestOfFiles = (byPath) => `${Object.entries(byPath).map(([path, sum]) => `${basename(path)} ${sum}`).sort()}`;
const digestOf = ({ data }) => Buffer.isBuffer(data) ? digest(data) : digestOfFiles(digests(data));
/** The name is written, but its copies are not complete. */
const lacksCopies = ({ status }) => status === 424 || status === 504;

export class Files {
  commands = {
    'PUT /files': [6, (draw) => this.#put(draw)],
    'PUT /files?wait': [3, (draw) => this.#put(draw, true)],
    'PUT /files?hash': [2, (draw) => this.#putKnown(draw)],
    'GET /files/NAME': [5, (draw) => this.#get(draw, this.#download)],
    'GET /files': [2, (draw) => this.#checkList(draw, this.#listByRest)],
    'DELETE /files': [2, (draw) => this.#delete(draw, (node, name) =>
      this.cluster.request(node, 'DELETE', pathOf(name), { mayFail: ({ status }) => status === 404 }))],
    add: [3, (draw) => this.#add(draw)],
    'add --wait': [1.5, (draw) => this.#add(draw, true)],
    'add identical': [2, (draw) => this.#addIdentical(draw)],
    'add --tag': [1, (draw) => this.#addTagged(draw)],
    send: [2, (draw) => this.#send(draw)],
    get: [3, (draw) => this.#get(draw, this.#fetch)],
    'get --delete': [1.5, (draw) => this.#updateMirror(draw)],
    ls: [1, (draw) => this.#checkList(draw, this.#listByClient)],
    rm: [1.5, (draw) => this.#delete(draw, (node, name) => this.cluster.run(node, ['rm', '--force', name], { mayFail: isNotFound }))],
    untag: [0.5, (draw) => this.#untag(draw)],
    'prune --untagged': [1, (draw) => this.cluster.run(this.cluster.pick(draw), ['prune', '--untagged'])],
    'upload with keep=tag': [1, (draw) => this.#uploadTagged(draw)],
    'slow second copy': [1, (draw) => this.#putSlowly(draw)],
  };
  #list;
  /** Every content so far. One with `isBlob` may also be kept by a tag, a share or a download. */
  #contents = [];
  #taggers = new Set();

  constructor(cluster) {
    this.cluster = cluster;
    this.#list = new FileList(cluster, NAMES);
    cluster.agreements.push(() => this.#list.assertEqual());
  }

  /** The contents that `name` may have now. null stands for none. */
  #possible(name) {
    return this.#list.since(name).map(({ content }) => content);
  }

  contents() {
    return [...new Set(NAMES.flatMap((name) => this.#possible(name)))].filter(Boolean);
  }

  #newContent(draw, name, size = FILE_SIZE) {
    const bytes = draw.bytes(size);
    const data = name === FOLDER ? { ...this.#possible(name).at(-1)?.data, [`f${draw.between(1, 4)}`]: bytes } : bytes;
    const content = new Content(name, data, ({ node }) => this.#list.keeps(node, content));
    this.#contents.push(content);
    return content;
  }

  /** Write `content` into a new folder, and return its path there. */
  #newPath({ name, data }) {
    const { cluster } = this;
    if (name !== FOLDER) return cluster.newFile(basename(name), data);
    const path = join(cluster.newPath('in'), name);
    writeFiles(cluster.resolve(path), data);
    return path;
  }

  #pickWriter(draw) {
    return this.cluster.pick(draw, this.cluster.members);
  }

  /** Run `command`, which makes `content` the current version. With `waits`, its success promises the copies. */
  async #write(node, name, content, command, waits = false) {
    const write = this.#list.begin(name, node, content);
    const done = await command();
    write.isCertain = done.isOk || lacksCopies(done);
    await this.#list.observe();
    if (write.isCertain && !this.cluster.outage.includes(node) && this.#list.newestOn([node], name) !== write)
      throw new Violation(13, 'a writer does not list its write', done.summary);
    if (done.isOk && waits)
      await this.#list.requireCopies(write, Math.min(COPIES, this.cluster.members.length), 'a wait ends before the copies exist');
    return write;
  }

  /** A member with a quota may refuse its copy. */
  get #mayRefuseCopy() {
    return this.cluster.members.some(({ quota }) => quota > 0);
  }

  #upload(node, content, waits = false) {
    const { cluster } = this;
    const { name, data } = content;
    const body = name === FOLDER ? execFileSync('tar', ['-cf', '-', '-C', cluster.resolve(this.#newPath(content), '..'), name]) : data;
    const [, wait] = cluster.timeout(cluster.isHealthy && !this.#mayRefuseCopy);
    const path = pathOf(name, { ...name === FOLDER && { format: 'tar' }, ...waits && { wait } });
    return this.#write(node, name, content, () =>
      cluster.request(node, 'PUT', path, { body, mayFail: this.#mayRefuseCopy && lacksCopies }), waits);
  }

  async #put(draw, waits) {
    const { cluster } = this;
    const [node, name] = [cluster.pick(draw), draw.pick([...FILES, FOLDER])];
    if (!node.isConsumer) return this.#upload(node, this.#newContent(draw, name), waits);
    const done = await cluster.request(node, 'PUT', pathOf(name), { body: 'refused', mayFail: ({ status }) => status === 403 });
    if (done.isOk) throw new Violation(13, 'a consumer writes a file', done.summary);
    return true;
  }

  /** A current file's content; undefined if there is none. */
  #pickCurrent(draw) {
    return draw.pick(this.contents().filter((content) => content.name !== FOLDER && content.hash && content.isIntact));
  }

  #putKnown(draw) {
    const [node, name, content] = [this.#pickWriter(draw), draw.pick(FILES), this.#pickCurrent(draw)];
    if (!node || !content || !this.cluster.isHealthy || !NAMES.some((each) => this.#possible(each)[0] === content)) return false;
    return this.#write(node, name, content, () => this.cluster.request(node, 'PUT', pathOf(name, { hash: content.hash })));
  }

  #addAs(node, name, content, waits = false) {
    const args = ['add', '--force', '--name', name, this.#newPath(content), ...waits ? ['--wait'] : []];
    return this.#write(node, name, content, () =>
      waits ? this.cluster.read(node, args, { mayFail: this.#mayRefuseCopy }) : this.cluster.run(node, args), waits);
  }

  #add(draw, waits) {
    const [node, name] = [this.#pickWriter(draw), draw.pick([...FILES, FOLDER])];
    return node && this.#addAs(node, name, this.#newContent(draw, name), waits);
  }

  #addIdentical(draw) {
    const [node, content] = [this.#pickWriter(draw), this.#pickCurrent(draw)];
    const name = draw.pick(FILES.filter((each) => !this.#possible(each).includes(content)));
    return node && content && name && this.#addAs(node, name, content);
  }

  #newBlob(draw, name) {
    return Object.assign(this.#newContent(draw, name), { isBlob: true });
  }

  #send(draw) {
    const { cluster } = this;
    const [node, name, receiver] = [this.#pickWriter(draw), draw.pick([FILE, FOLDER]), draw.pick(cluster.members)];
    if (!node) return false;
    const content = this.#newBlob(draw, name);
    const to = receiver !== node && cluster.isHealthy && draw.chance(0.3) ? ['--to', receiver.name] : [];
    return this.#write(node, name, content, () => cluster.run(node, ['send', '--force', this.#newPath(content), ...to],
      { mayFail: to.length > 0 && receiver.quota > 0 }));
  }

  /** Setting a tag also writes the file of that name. */
  #tag(draw, command) {
    const node = this.#pickWriter(draw);
    if (!node) return false;
    const content = this.#newBlob(draw, TAG);
    this.#taggers.add(node);
    return this.#write(node, TAG, content, () => command(node, content));
  }

  #addTagged(draw) {
    return this.#tag(draw, (node, content) => this.cluster.run(node, ['add', '--force', '--tag', TAG, this.#newPath(content)]));
  }

  #uploadTagged(draw) {
    return this.#tag(draw, (node, { data }) => this.cluster.request(node, 'PUT', `/blobs?tag=${TAG}&keep=tag`, { body: data }));
  }

  /** The command deletes the file only if this node has written it, so the model accepts both results. */
  #untag(draw) {
    const { cluster } = this;
    const node = cluster.pick(draw, cluster.members.filter((member) => this.#taggers.has(member)));
    if (!node) return false;
    this.#list.begin(TAG, node, null);
    return cluster.run(node, ['untag', TAG], { mayFail: isNotFound });
  }

  /** The holders of the previous version must keep it while only the writer has the new one. */
  async #putSlowly(draw) {
    const { cluster } = this;
    const name = draw.pick(FILES.filter((each) => this.#possible(each).every((content) => content?.isIntact)));
    if (!name || !cluster.isHealthy || cluster.members.length < 2 || this.#mayRefuseCopy) return false;
    await cluster.converge();
    await this.#untilCopied(this.#list.settle(name));
    const holders = this.#list.holders(name);
    const node = draw.pick(cluster.members.filter((member) => !holders.includes(member))) ?? draw.pick(holders);
    await cluster.enforce(node, ['limits', '--upload', SLOW.rate]);
    const write = await this.#upload(node, this.#newContent(draw, name, SLOW.size));
    await sleep(SLOW.watchMs);
    await this.#list.observe();
    const released = holders.find((holder) => !this.#list.holders(name).includes(holder));
    if (released) await this.#list.requireCopies(write, COPIES, 'a member releases a row before others have the copies');
    if (this.#list.holders(name, write).length === 1) cluster.count('injected slow copies');
    return cluster.enforce(node, ['limits', '--upload', 'none']);
  }

  async #delete(draw, command) {
    const [node, name] = [this.#pickWriter(draw), draw.pick(NAMES.filter((each) => this.#possible(each).some(Boolean)))];
    if (!node || !name) return false;
    const oldest = await this.#oldestFor(node);
    let done;
    const write = await this.#write(node, name, null, async () => (done = await command(node, name)));
    if (done.status === 404 || isNotFound(done)) this.#verify(oldest(name), done, ({ content, serial }) => !content && serial < write.serial);
    return true;
  }

  /** Call this before a read on `node`. The result gives, after the read, the oldest write of a name that it may have returned. */
  async #oldestFor(node) {
    const { cluster } = this;
    const isNear = (other) => !other.isDown && cluster.outage.includes(other) === cluster.outage.includes(node);
    const linked = async () => (await node.api('GET', '/peers')).items.filter(({ member }) => member).map(({ id }) => id);
    const before = await linked();
    const near = cluster.members.filter((other) => isNear(other) && before.includes(other.id));
    const known = new Map(NAMES.map((name) => [name, [[node], [node, ...near]].map((nodes) => this.#list.newestOn(nodes, name))]));
    const begin = performance.now();
    // In a read that took so long, a busy member may not have responded.
    return (name) => known.get(name)[performance.now() - begin < LIST_WAIT_MS ? 1 : 0];
  }

  /** Throws unless the result `done` of a read matches `oldest` or a later write. */
  #verify(oldest, done, matches) {
    if (this.#list.since(oldest.name, oldest).some(matches)) return;
    const found = this.#list.since(oldest.name, { serial: 0 }).findLast(matches);
    throw new Violation(13, found ? 'a read gives an older version than a responding member knew' : 'a name gives what nobody has written',
      `${done.summary}; it gave ${found}, but ${oldest} was known`);
  }

  /** Whether a read must succeed during the outage, because a member outside it has the only possible version. */
  #survivesOutage(node, name) {
    const [write, ...later] = this.#list.since(name);
    const others = this.cluster.members.filter((member) => !this.cluster.outage.includes(member));
    return later.length === 0 && others.includes(node) && others.length >= 2 &&
      this.#list.holders(name, write).some((holder) => others.includes(holder));
  }

  /** These two return the result of the command, with `digest` if it has delivered something, or `isAbsent`. */
  async #download(node, name, mayBeLost) {
    const { cluster } = this;
    const despiteOutage = this.#survivesOutage(node, name);
    const [, timeout] = cluster.timeout(!mayBeLost && (cluster.isHealthy || despiteOutage));
    const isAbsent = ({ body }) => body.code === 'file_not_found';
    const done = await cluster.request(node, 'GET', pathOf(name, { timeout }), { despiteOutage, mayFail: mayBeLost || isAbsent });
    if (!done.isOk) return { ...done, isAbsent: isAbsent(done) };
    if (name !== FOLDER) return { ...done, digest: digest(done.body) };
    const dir = cluster.resolve(cluster.newPath('out'));
    mkdirSync(dir);
    execFileSync('tar', ['-xf', '-', '-C', dir], { input: done.body });
    return { ...done, digest: digestOfFiles(digestsIn(dir)) };
  }

  async #fetch(node, name, mayBeLost, path = this.cluster.newPath('out'), ...options) {
    const { cluster } = this;
    const done = await withEviction(cluster, node, () =>
      cluster.read(node, ['get', name, '-o', path, ...options], { mayFail: mayBeLost || isNotFound }));
    for (const { content } of this.#list.since(name, { serial: 0 })) if (content) content.isBlob = true;
    if (!done.isOk) return { ...done, isAbsent: isNotFound(done) && cluster.isHealthy && !mayBeLost };
    return { ...done, digest: name === FOLDER ? digestOfFiles(digestsIn(cluster.resolve(path))) : cluster.digestOf(path) };
  }

  async #read(node, name, read, ...args) {
    const oldest = await this.#oldestFor(node);
    const done = await read.call(this, node, name, this.#possible(name).some((content) => content && !content.isIntact), ...args);
    if (done.isOk || done.isAbsent)
      this.#verify(oldest(name), done, ({ content }) => (content ? digestOf(content) : undefined) === done.digest);
    return done;
  }

  #get(draw, read) {
    const name = draw.pick(NAMES.filter((each) => this.#list.since(each).at(-1).serial > 0));
    return name && this.#read(this.cluster.pick(draw), name, read);
  }

  #updateMirror(draw) {
    const node = this.cluster.pick(draw, this.cluster.unlimited.slice(0, 2));
    return node && this.#possible(FOLDER).some(Boolean) && this.#read(node, FOLDER, this.#fetch, `${node.name}-mirror`, '--delete');
  }

  /** These two return the result of the last command, with `items`. */
  async #listByRest(node, prefix) {
    const items = [];
    for (let cursor; ;) {
      const done = await this.cluster.request(node, 'GET', `/files?${new URLSearchParams({ prefix, limit: 4, ...cursor && { cursor } })}`);
      items.push(...done.body.items ?? []);
      cursor = done.body.next;
      if (!cursor) return { ...done, items };
    }
  }

  async #listByClient(node, prefix) {
    const done = await this.cluster.run(node, ['ls', '--json', ...prefix ? [prefix] : []], { mayFail: prefix && isNotFound });
    return { ...done, items: done.isOk ? lines(done.out) : [] };
  }

  async #checkList(draw, list) {
    if (this.#list.isUnused) return false;
    const [node, prefix] = [this.cluster.pick(draw), draw.pick(['', '', 'models/'])];
    const oldest = await this.#oldestFor(node);
    const done = await list.call(this, node, prefix);
    for (const name of NAMES.filter((each) => done.isOk && each.startsWith(prefix))) {
      const item = done.items.find((each) => each.name === name);
      this.#verify(oldest(name), done, ({ content }) => item ? content && (content.hash ?? item.hash) === item.hash : !content);
    }
    return true;
  }

  afterStep() {
    return this.#list.observe();
  }

  forgetNode(node) {
    this.#list.forgetNode(node);
  }

  forgetReplicatedState() {
    this.#list.forgetWrites();
  }

  /** Another node may have given the tag to other content. */
  mayBlockDrain() {
    return this.#taggers.size > 1;
  }

  #untilCopied(...writes) {
    return this.cluster.eventually(14, 'a name does not have its number of copies', async () => {
      await this.#list.observe();
      for (const write of writes) this.#list.assertCopies(write);
    });
  }

  async check(draw) {
    const { cluster } = this;
    if (this.#list.isUnused) return;
    const current = NAMES.map((name) => this.#list.settle(name));
    await this.#untilCopied(...current);
    const expected = current.filter(({ content }) => content).map(({ name, content, node }) => `${name} ${content.hash} ${node.id}`);
    await cluster.eventually(13, 'a node lists other files', () => Promise.all(cluster.nodes.map(async (node) =>
      assert.deepEqual((await node.api('GET', '/files')).items.map(({ name, hash, writer }) => `${name} ${hash} ${writer}`), expected, node.name))));
    const reader = draw.pick(cluster.unlimited);
    for (const { name, content } of current.filter((write) => write.content && !write.content.mayBeLost)) {
      await cluster.eventually(1, 'a file is unreadable', async () => {
        const done = await this.#read(reader, name, this.#download);
        assert.equal(done.digest, digestOf(content), done.summary);
      });
    }
  }

  /** No member may keep a row afterwards. */
  async deleteAll() {
    const { cluster } = this;
    const [node] = cluster.members;
    if (this.#list.isUnused) return;
    for (const name of NAMES.filter((each) => this.#possible(each)[0]))
      await this.#write(node, name, null, () => cluster.enforce(node, ['rm', '--force', name], isNotFound));
    await cluster.converge();
    await this.#untilCopied(...NAMES.map((name) => this.#list.settle(name)));
  }

  /** A prune must free all other versions. A demoted member keeps its files as blobs. */
  release(node, { hash, names, tags }) {
    const content = this.#contents.find((each) => each.hash === hash);
    const isKept = content ? content.isBlob || node.isConsumer : [...names, ...tags].some((name) => NAMES.includes(name));
    return isKept ? ['rm', '--force', hash] : undefined;
  }
}
