// Which values of a document reach non-members: those that guests write, and no private blob or
// superseded value.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { before, describe, test } from 'node:test';

import { admit, untilLinked } from '../lib/cluster.mjs';
import { arrives, FirnDoc, IrohDoc, untilSame } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { fileScope } from '../lib/scope.mjs';
import { sql, untilDeleted, untilStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

/** A value that travels with its entry, a small blob, and a transfer. */
const SIZES = [20, 2000, 300_000];

const scope = fileScope();
let sharer; // in one cluster with `colleague`
let colleague;
let partner; // in another cluster with `associate`
let associate;
let writer; // these two have no cluster
let reader;
let iroh;

const start = () => Firnd.start(scope, { cluster: '', args: ['--transfers.max_attempts=1'] });

async function startPair() {
  const [first, second] = await Promise.all([start(), start()]);
  await first.quiet('cluster', 'new');
  await untilLinked(first, await admit(first, second));
  return [first, second];
}

const create = (node) => FirnDoc.create(node, randomUUID());
const join = async (node, doc, mode = 'write') => FirnDoc.join(node, await doc.share(mode), randomUUID());
const untilNeighbour = (doc) => until('the node has a neighbour', async () => (await doc.info()).peers > 0);

async function put(doc, body, key = randomUUID()) {
  return { key, body, hash: (await doc.put(key, body))?.hash };
}

const putEachSize = (doc) => Promise.all(SIZES.map((size) => put(doc, randomBytes(size))));

async function allArrive(doc, values) {
  for (const { key, body } of values) await arrives(doc, key, body);
}

async function assertRefused(node, source, values) {
  for (const { hash, body } of values) {
    assert.equal(await node.canFetch(source, hash), false, `a value of ${body.length} bytes`);
  }
}

const countReceipts = async (node, { hash }) =>
  (await sql(node, 'SELECT name FROM meta WHERE name GLOB ?', `receipt:${hash.slice(0, 32)}:*`)).length;

async function untilReceived(node, values) {
  for (const value of values) await until('the node has a receipt', async () => await countReceipts(node, value) > 0);
}

async function whileStopped(node, work) {
  await node.stop();
  try {
    return await work();
  } finally {
    await node.restart({ samePort: true });
  }
}

describe('values and guests', { skip: lacking('sqlite3') }, () => {
  before(async () => {
    [[sharer, colleague], [partner, associate], writer, reader, iroh] = await Promise.all(
      [startPair(), startPair(), start(), start(), Iroh035.start(scope, { docs: true })]);
  });

  test('values pass in both directions, but joining opens them only to the sharer', async () => {
    const ours = await create(writer);
    const theirs = await join(reader, ours);
    await allArrive(theirs, await putEachSize(ours));
    const values = await putEachSize(theirs);
    await allArrive(ours, values);
    await writer.api('DELETE', `/access/tickets/${(await ours.info()).id}`);
    await assertRefused(partner, reader, values);
    assert.deepEqual((await reader.api('GET', '/access')).tickets, []);
  });

  test('the values of the other members of both clusters arrive', async () => {
    const ours = await create(sharer);
    const theirs = await join(partner, ours);
    const [near, far] = [await join(colleague, ours), await join(associate, theirs)];
    await allArrive(far, await putEachSize(near));
    await allArrive(near, await putEachSize(far));
  });

  test('a guest receives the values of another guest as they are written', async () => {
    const ours = await create(sharer);
    const [first, second] = [await join(writer, ours), await join(reader, ours, 'read')];
    const third = await IrohDoc.join(iroh, await ours.share('read'));
    await until('all are neighbours', async () => (await ours.info()).peers === 3);
    const values = await putEachSize(first);
    await allArrive(second, values);
    await allArrive(third, values);
  });

  test('the sharer serves the values of a guest that is offline, also after a restart', async () => {
    const ours = await create(sharer);
    const values = await putEachSize(await join(writer, ours));
    await untilReceived(sharer, values);
    await whileStopped(writer, async () => {
      await sharer.stopAndRestart({ samePort: true });
      await allArrive(await join(reader, ours, 'read'), values);
    });
    for (const { key } of values) await ours.delete(key);
    await sharer.quiet('prune', '--superseded');
    await untilDeleted(sharer, values.map(({ hash }) => hash));
    for (const value of values) assert.equal(await countReceipts(sharer, value), 0);
  });

  test('a member serves the values that a guest has sent to another member', async () => {
    const ours = await create(sharer);
    const values = await putEachSize(await join(writer, ours));
    await allArrive(ours, values);
    const near = await join(colleague, ours);
    await untilReceived(colleague, values);
    await whileStopped(sharer, async () => allArrive(await join(reader, near, 'read'), values));
  });

  test('a small value of a guest is passed on although the sharer already had its bytes', async () => {
    const ours = await create(sharer);
    const theirs = await join(writer, ours);
    const body = randomBytes(2000);
    await put(await create(sharer), body);
    await untilReceived(sharer, [await put(theirs, body, 'common')]);
    await arrives(await join(reader, ours, 'read'), 'common', body);
  });

  test('an entry with the hash of a private blob opens it on no member, also after a restart', async () => {
    const ours = await create(sharer);
    const near = await join(colleague, ours);
    await near.share('read');
    const theirs = await join(writer, ours);
    await Promise.all([near, theirs].map(untilNeighbour));
    const secrets = [];
    // The guest deletes each value before it syncs, so that it has only the hash.
    await writer.quiet('ban', sharer.id, colleague.id);
    for (const holder of [sharer, colleague]) {
      for (const size of SIZES) {
        const secret = await put(theirs, randomBytes(size));
        await writer.api('DELETE', `/blobs/${secret.hash}?force=true`);
        await holder.addBytes(secret.body);
        secrets.push(secret);
      }
    }
    await writer.quiet('unban', sharer.id, colleague.id);
    await until('the guest has synced', () => theirs.sync().then(() => true, () => false));
    for (const { hash } of secrets) await Promise.all([sharer, colleague].map((node) => untilStored(node, hash)));
    for (const node of [sharer, colleague]) await assertRefused(writer, node, secrets);
    await sharer.stopAndRestart({ samePort: true });
    await assertRefused(writer, sharer, secrets);
    for (const secret of secrets) assert.equal(await countReceipts(sharer, secret), 0);
  });

  test('the values of stock iroh reach other guests, and it receives those of its own guest', async () => {
    const ours = await create(sharer);
    const theirs = await IrohDoc.join(iroh, await ours.share('write'));
    const values = await putEachSize(theirs);
    await allArrive(ours, values);
    await theirs.leave();
    for (const { key } of values) {
      const { hash } = (await ours.entries([theirs.author])).find((entry) => entry.key.toString() === key);
      await until('the sharer serves the value', () => reader.canFetch(sharer, hash));
    }

    const foreign = await IrohDoc.create(iroh);
    const joined = await join(writer, foreign);
    await untilNeighbour(joined);
    await allArrive(foreign, await putEachSize(joined));
  });

  test('a later guest receives no value that another node has deleted or overwritten', async () => {
    const ours = await create(sharer);
    const near = await join(colleague, ours);
    const theirs = await join(writer, ours);
    const removals = [
      (key) => colleague.quiet('docs', 'rm', near.name, key),
      (key) => near.delete(key.slice(0, -1)),
      (key) => near.put(key, 'new'),
    ];
    const kept = await putEachSize(ours);
    const secrets = [];
    for (const remove of removals) {
      for (const author of [ours, theirs]) {
        const values = await putEachSize(author);
        await allArrive(near, values);
        for (const { key } of values) await remove(key);
        secrets.push(...values.map((value) => ({ ...value, author: author.author })));
      }
    }
    const twin = await put(ours, secrets[0].body);
    await allArrive(near, [twin]);
    await near.delete(twin.key);
    await near.sync();

    const late = await join(reader, ours, 'read');
    const stock = await IrohDoc.join(iroh, await ours.share('read'));
    await allArrive(late, kept);
    await untilSame([ours, near, theirs, late]);
    await allArrive(stock, kept);
    const lacksNothing = async () => (await late.info()).missing === 0;
    await until('the guest waits for no value', lacksNothing);
    await assertRefused(reader, sharer, secrets);
    for (const { key, body, author } of secrets) {
      const path = `/entries/${key}?author=${author}`;
      assert.equal((await reader.call('GET', late.path + path)).body.code, 'doc_value_missing');
      assert.deepEqual((await colleague.call('GET', near.path + path)).body, body);
    }
    await until('the guest has stopped requesting the values', lacksNothing);
    const { items } = await sharer.api('GET', '/audit');
    assert.deepEqual(items.filter(({ target }) => secrets.some(({ hash }) => hash === target)), []);
  });
});
