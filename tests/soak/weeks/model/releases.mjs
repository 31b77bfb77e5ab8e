// Releases of the configuration to running followers. Each step starts and ends its own followers.

import assert from 'node:assert/strict';

import { until } from '../../../node/lib/wait.mjs';
import { isNotFound } from './cluster.mjs';
import { NAME } from './configs.mjs';
import { BROKEN, Follower, WORKING } from './follower.mjs';
import { Tolerance } from './tolerance.mjs';
import { allOf, Violation } from './violation.mjs';

const MAX_FOLLOWERS = 8;
/** During an outage, a release starts after this time without the followers that have not reported. */
const REPORT_MS = 2500;
const IDLE = { state: 'applied', trial: false };

const drawStages = (draw) => ['--stages', draw.pick(['1,100%', '1,100%', '1,50%', '100%']), '--settle', draw.pick([0, 0, 1])];
const drawPlan = (draw) => draw.chance(0.6) ? drawStages(draw) : [];
/** The kinds of the followers, as a function of their position. The second one is always broken. */
const partlyBroken = (draw) => (i) => draw.pick(i === 1 || (i > 1 && draw.chance(0.2)) ? BROKEN : WORKING);

export class Releases {
  commands = {
    'publish --stages': [2, (draw) => this.cluster.isHealthy
      ? this.#withFollowers(draw, () => draw.pick(draw.chance(0.2) ? BROKEN : WORKING), (job) => this.#release(job, drawStages(draw)))
      : this.#releaseInOutage(draw)],
    'publish --tolerate': [2, (draw) =>
      this.#withFollowers(draw, partlyBroken(draw), (job) => this.#release(job, drawPlan(draw), Tolerance.draw(draw)))],
    'publish --forget': [1, (draw) => this.#withFollowers(draw, partlyBroken(draw), (job) => this.#skipBroken(draw, job))],
    'twin publications': [1, (draw) => this.#withFollowers(draw, () => draw.pick(WORKING), (job) => this.#twins(draw, job))],
    'publish with another plan': [1, (draw) =>
      this.#withFollowers(draw, () => draw.pick(WORKING), (job) => this.#changePlan(draw, job))],
    'roll back a service that is down': [1, (draw) =>
      this.#withFollowers(draw, () => 'healthy', (job) => this.#rollBackWhileDown(draw, job))],
  };

  constructor(cluster, configs) {
    Object.assign(this, { cluster, configs });
  }

  contents() {
    return [];
  }

  /** The followers of earlier steps would count as missing hosts. */
  async #forgetAll() {
    const { cluster } = this;
    const [admin] = cluster.members;
    const { body } = await admin.call('GET', `/api/v1/configs/${NAME}/followers`);
    for (const id of new Set(body.items?.filter(({ once }) => !once).map(({ node }) => node))) {
      this.configs.recordSteering();
      await cluster.enforce(admin, ['publish', '--forget', NAME, id], isNotFound);
    }
  }

  #untilListed(followers, fields, symptom) {
    const { cluster } = this;
    return cluster.eventually(8, symptom, async () => {
      for (const node of cluster.members) for (const follower of followers) await follower.assertListed(node, fields);
    });
  }

  /** Publish the revision `base`, let followers apply it, and call `action({ node, base, content, path,
   * followers })`, which releases `content` from `path`. Needs a healthy cluster. */
  async #withFollowers(draw, kindAt, action) {
    const { cluster, configs } = this;
    if (!cluster.isHealthy) return false;
    const node = draw.pick(cluster.members.filter(({ quota }) => quota === 0));
    await cluster.converge();
    await this.#forgetAll();
    const [[base, basePath], [content, path]] = [configs.change(draw), configs.change(draw)];
    if (!(await configs.publish(node, base, [NAME, basePath])).isOk) return true;
    const followers = draw.shuffled(cluster.unlimited).slice(0, draw.between(2, MAX_FOLLOWERS))
      .map((host, i) => new Follower(cluster, NAME, host, kindAt(i), path));
    try {
      await this.#untilListed(followers, { ...IDLE, hash: base.hash }, 'a follower does not apply the current revision');
      for (const follower of followers) if (follower.kind === 'killed') await follower.kill();
      await action({ node, base, content, path, followers });
    } finally {
      await allOf(followers.map((follower) => follower.kill()));
    }
    return true;
  }

  #verifySuccess({ content, followers }, done, tolerance = new Tolerance()) {
    const missing = followers.filter((each) => each.isBroken || each.isStarting || !this.configs.isAt(each.path, content));
    tolerance.verify(done, missing.map(({ host }) => host), followers.length);
  }

  #untilApplied(followers, content, symptom) {
    return this.cluster.eventually(8, symptom, () => {
      for (const follower of followers) assert.ok(this.configs.isAt(follower.path, content), `${follower} lacks ${content}`);
    });
  }

  /** The job must succeed exactly if it tolerates the broken followers. */
  async #release(job, plan, tolerance = new Tolerance()) {
    const broken = job.followers.filter(({ isBroken }) => isBroken);
    const canSucceed = broken.length <= tolerance.among(job.followers.length);
    const done = await this.configs.publish(job.node, job.content, [NAME, job.path, ...plan, ...tolerance.args, '--wait'],
      { canSucceed, willFail: !canSucceed && broken.every(({ kind }) => kind !== 'killed') });
    if (done.isOk) this.#verifySuccess(job, done, tolerance);
    await this.#untilApplied(broken, job.base, 'a follower keeps a revision that has failed');
    return done;
  }

  /** The broken followers keep running after --forget. */
  async #skipBroken(draw, job) {
    const plan = drawPlan(draw);
    if ((await this.#release(job, plan)).out === '') return;
    for (const { host } of job.followers.filter(({ isBroken }) => isBroken))
      if (!(await this.cluster.run(job.node, ['publish', '--forget', NAME, host.name])).isOk) return;
    await this.#release({ ...job, followers: job.followers.filter(({ isBroken }) => !isBroken) }, plan);
  }

  async #twins(draw, job) {
    const [plan, other] = [drawPlan(draw), draw.pick(this.cluster.members.filter(({ quota }) => quota === 0))];
    const results = await Promise.all([job.node, other].map((node) => this.#release({ ...job, node }, plan)));
    if (new Set(results.filter(({ isOk }) => isOk).map(({ out }) => JSON.parse(out).revision)).size > 1)
      throw new Violation(8, 'twin jobs make two revisions', results.map(({ out }) => out).join(''));
  }

  /** Under the first plan, the second job could not finish in time. */
  async #changePlan(draw, job) {
    await this.configs.publish(job.node, job.content, [NAME, job.path, '--stages', 1, '--settle', '1h']);
    await this.#release(job, drawPlan(draw));
  }

  /** The services fail after the release has ended, and recover only some time after the rollback. */
  async #rollBackWhileDown(draw, job) {
    const { cluster, configs } = this;
    const { node, base, followers } = job;
    if (!(await this.#release(job, drawPlan(draw))).isOk) return;
    await this.#untilListed(followers, IDLE, 'a trial outlasts its release');
    for (const follower of followers) follower.setDown(true);
    cluster.note('all services are down');
    const rollback = await configs.publish(node, base, ['--rollback', NAME]);
    if (!rollback.isOk) return;
    await this.#untilListed(followers, { hash: base.hash, health: 'down', failed_revision: JSON.parse(rollback.out).revision },
      'a follower does not keep a rollback');
    const wait = (isUp) => cluster.run(node, ['publish', '--status', NAME, '--wait', ...cluster.timeout(isUp)], { mayFail: !isUp });
    const early = await wait(false);
    if (early.isOk) throw new Violation(8, 'a wait succeeds while the services are down', early.summary);
    for (const follower of followers) follower.setDown(false);
    cluster.note('all services recover');
    await this.#untilListed(followers, { state: 'applied', health: 'up' }, 'a follower does not notice a recovery');
    const done = await wait(true);
    if (done.isOk) this.#verifySuccess({ content: base, followers }, done);
  }

  /** The job may fail, but must not succeed without a follower that its node has listed. */
  async #releaseInOutage(draw) {
    const { cluster, configs } = this;
    const [node, host] = [cluster.pick(draw, cluster.members), cluster.pick(draw)];
    if (!node || configs.contents().length === 0) return false;
    const [content, path] = configs.change(draw);
    const follower = new Follower(cluster, NAME, host, draw.pick(['unchecked', 'unchecked', 'rejecting']), path);
    const isTarget = await until('the follower has reported',
      () => follower.assertListed(node, IDLE).then(() => true, () => false), REPORT_MS).catch(() => false);
    const done = await configs.publish(node, content, [NAME, path, ...drawStages(draw), '--wait']).finally(() => follower.kill());
    if (done.isOk && isTarget) this.#verifySuccess({ content, followers: [follower] }, done);
    return true;
  }
}
