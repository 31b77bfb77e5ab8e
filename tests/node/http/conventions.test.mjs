// Holds every operation of openapi.yaml to the conventions of the API, on real nodes. A new operation
// fails here until its valid request succeeds (conventions_fixtures.mjs) and it follows each rule that
// applies to its shape (conventions_rules.mjs), or has an exception below.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { Contract } from '../lib/contract.mjs';
import { Scope, fileScope } from '../lib/scope.mjs';
import { requests, resources, startWorld } from './conventions_fixtures.mjs';
import { rules } from './conventions_rules.mjs';
import { resourceOf, Trial } from './conventions_trial.mjs';

const OVERWRITES = 'what can be overwritten takes conditions';
const CALLS = ['getFromService', 'postToService', 'putToService', 'patchAtService', 'deleteFromService'];

/** [rule, operations, reason]. The rule still runs, and must fail. */
const exceptions = [
  [OVERWRITES, ['putNodeStatus'], 'It is a short name of one key. To write that key on a condition, use putDocValue.'],
  [OVERWRITES, ['putBlob', 'putBlobVerified', 'putCollection', 'deleteBlob'],
    'The content of a blob never changes. To move its tag on a condition, use putTag.'],
  [OVERWRITES, ['continueUpload', 'continueImageUpload', 'deleteUpload', 'deleteImageUpload'],
    'An upload has one writer, and the condition of the tus protocol is Upload-Offset.'],
  [OVERWRITES, ['openImage', 'logout'], 'The state belongs to one client.'],
  [OVERWRITES, ['deleteKeys'], 'A prefix has no revision. transactKeys deletes one on conditions.'],
  [OVERWRITES, ['forgetFollower'], 'A follower that still runs replaces its report without a condition.'],
  [OVERWRITES, ['putBandwidthBytes'], 'The node discards the body.'],
  [OVERWRITES, ['deleteDoc', 'leaveCluster'],
    'Other nodes change this state continuously, and no request replaces it.'],
  ['problem documents', CALLS, 'The query belongs to the service.'],
  ['one request id', CALLS, 'The query belongs to the service.'],
  ['conditional writes', ['postToNode'], 'No POST with a body takes a condition.'],
  ...['conditional writes', 'a write changes the ETag'].map((rule) =>
    [rule, ['deleteOldImages', 'deleteShare'], 'The ETag does not come from a GET of this path. conditions.test.mjs checks it.']),
  ['a write changes the ETag', ['patchConfigRollout'], 'The ETag identifies the revision whose stages are meant.'],
  ['a write changes the ETag', ['renewKey'], 'A renewal keeps the revision, which identifies a lock.'],
  ['slashes', ['getAsset', 'getDoc', 'deleteDoc', 'getUser', 'putUser', 'deleteUser'],
    'These names cannot contain a slash.'],
  ['paging', ['getSchedules', 'getImagePlacement', 'getDrain'],
    'The response is one resource, of which `items` is a field.'],
  ['paging', ['getLogs', 'getKeyChanges'],
    'A feed has no last page: its released `next` is never null. lists.test.mjs follows its Link.'],
  ['both forms of a time', ['getConfiguration'], '`after` is a revision, not a time.'],
  ['both forms of a time', ['putFile'], '`mtime` is stored, and filters nothing. files/api.test.mjs sends both forms.'],
  ['paging', ['getPrometheusTargets'], 'Prometheus defines the format.'],
  ['both forms of a time', ['getEvents', 'getDocEvents', 'getTransferEvents', 'getKeyChanges'],
    '`since` is the id of an event or a revision, not a time.'],
];

const contract = new Contract();
const all = contract.operations().map((op) => contract.inline(op));
const operations = all.map((op) =>
  ({ ...op, get: all.find(({ path, method }) => path === op.path && method === 'get') }));

const scope = fileScope();
let world;
before(async () => {
  world = await startWorld(scope);
});

/** The reason why the operation need not follow the rule, or undefined. */
const exceptionFor = (rule, id) =>
  exceptions.find(([name, ids]) => name === rule && ids.includes(id))?.[2];

const idOf = (fixture) => fixture.split(' ')[0];
const operation = (id) => operations.find((op) => op.operationId === id);

for (const fixture of new Set([...operations.map((op) => op.operationId), ...Object.keys(requests)])) {
  test(fixture, async (t) => {
    const op = operation(idOf(fixture));
    assert.ok(op, 'the fixture has no operation');
    const own = new Scope();
    t.after(() => own.close());
    const trial = new Trial(contract, op, { ...world, scope: own }, fixture);
    const applicable = Object.entries(rules).filter(([, rule]) =>
      rule.applies(op) && (fixture === op.operationId || rule.isForAllBodies));
    const problems = [];
    for (const [name, rule] of applicable) {
      const reason = exceptionFor(name, op.operationId);
      try {
        await rule.check(trial);
        if (reason) problems.push(`${name}: the exception is no longer needed`);
      } catch (error) {
        if (reason && error instanceof assert.AssertionError) t.diagnostic(`except ${name}: ${reason}`);
        else problems.push(`${name}: ${error.message}`);
      }
    }
    if (!trial.hasSucceeded)
      await trial.accepts().catch(({ message }) => problems.push(`the valid request: ${message}`));
    assert.ok(problems.length === 0, problems.join('\n'));
  });
}

test('every rule, exception and fixture is in use', () => {
  for (const [name, { applies }] of Object.entries(rules)) assert.ok(operations.some(applies), name);
  for (const [rule, ids, reason] of exceptions)
    for (const id of ids) assert.ok(reason && operation(id) && rules[rule].applies(operation(id)), id);
  const used = operations.map(resourceOf);
  assert.deepEqual(Object.keys(resources).filter((start) => !used.includes(start)), []);
});
