// Kill -9 while documents are written and synced: acknowledged entries are still
// there, and the sums in the store match the entries (tests/tools/check_docs,
// $CHECK_DOCS).

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { FirnDoc, untilSame } from '../lib/docs.mjs';
import { Firnd, HttpError } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Ledger } from '../lib/ledger.mjs';
import { untilValuesStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const KILLS = Number(process.env.FIRN_KILLS ?? 10);
const WRITERS = 8;
const KEYS = 40; // of each writer
const BATCH = 1_000;
const PER_DOC = 5; // kills, and then another document

const timeout = 60_000 + KILLS * 10_000;

/** Checks all documents of a stopped node. Gives the number of entries of the
 * document `name`. */
async function checkStore(node, name) {
  const { stdout } = await promisify(execFile)(process.env.CHECK_DOCS,
    [node.dir]);
  return Number(stdout.split('\n').find((line) => line.endsWith(` ${name}`))
    .split(' ')[0]);
}

/** Runs `attempt`; false: the node was killed before it answered. */
async function answered(attempt) {
  try {
    await attempt();
    return true;
  } catch (e) {
    if (e instanceof HttpError) throw e;
    return false;
  }
}

/** Writes and deletes keys of its own, one after the other, until the node is
 * killed. */
async function write(doc, writer, ledger) {
  for (let i = 0; ; i++) {
    const key = `${writer}/${Math.floor(Math.random() * KEYS)}.`;
    const value = i % 3 === 2 && ledger.last(key) !== undefined ? undefined
      : `${ledger.count} ${i}`.padEnd(i % 50 === 0 ? 20_000 : 1);
    const send = () => answered(() =>
      value === undefined ? doc.delete(key) : doc.put(key, value));
    if (!await ledger.change(key, value, send)) return;
  }
}

test(`a node is killed ${KILLS} times while it is written to`, { timeout },
  async (t) => {
    const node = await Firnd.start(t);
    const ledger = new Ledger();
    await FirnDoc.create(node, 'written');
    for (let i = 0; i < KILLS; i++) {
      const doc = new FirnDoc(node, 'written');
      const writers = [...Array(WRITERS).keys()].map((w) =>
        write(doc, w, ledger));
      const goal = ledger.count + 1 + Math.random() * 200;
      await until('so much is written', () => ledger.count >= goal);
      await node.kill9();
      await Promise.all(writers);
      assert.ok(await checkStore(node, 'written') > 0);
      await node.restart();
      await ledger.assertKept(doc);
    }
    t.diagnostic(`${ledger.count} acknowledged writes`);
  });

/** Waits until both nodes have all entries, and then deletes the document. */
async function finish(docs, count) {
  assert.equal(await untilSame(docs), count);
  await untilValuesStored(docs[1].node, docs[1].name);
  assert.equal((await docs[1].info()).missing, 0);
  await Promise.all(docs.map((doc) =>
    doc.node.api('DELETE', `/docs/${doc.name}`)));
}

/** Writes on the first node, and kills one of the two when a random share has come
 * to the second. Gives how many of the `count` entries the second has then. */
async function killInSync([from, to], round, count, victim) {
  await from.putAll([...Array(BATCH).keys()].map((n) =>
    [`${round}/${n}.`, `value ${n} of ${round}`]));
  const goal = count - Math.random() * BATCH;
  while ((await to.info()).entries < goal); // a pause would be too long
  await victim.kill9();
  return checkStore(victim, from.name);
}

test(`nodes are killed ${KILLS} times while they sync`, { timeout, skip: lacking('sqlite3') },
  async (t) => {
    const nodes = [await Firnd.start(t), await Firnd.start(t)];
    const midway = [];
    for (let left = KILLS; left > 0; left -= PER_DOC) {
      const name = `synced-${left}`;
      const from = await FirnDoc.create(nodes[0], name);
      const to = await FirnDoc.join(nodes[1], await from.share('write'), name);
      const rounds = Math.min(left, PER_DOC);
      for (let i = 0; i < rounds; i++) {
        const victim = nodes[i % 2];
        const count = (i + 1) * BATCH;
        const has = await killInSync([from, to], i, count, victim);
        if (victim === nodes[0]) assert.equal(has, count);
        else if (has < count) midway.push(has % BATCH);
        await victim.restart({ samePort: true });
      }
      await finish([from, to], rounds * BATCH);
    }
    t.diagnostic(`killed midway after ${midway} of ${BATCH} entries`);
  });
