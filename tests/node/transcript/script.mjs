// Ordinary use of a cluster. The script states no results: the previous release defines them.
// atlas, birch and cedar are full members. Any of them can become the leader on a busy machine.
// hazel and ivy are consumers; only hazel has event streams. oak is outside, until it joins at the end.
// laptop and job are remote clients of atlas, with the tokens of an administrator and of a CI job.

import { code } from '../lib/cli.mjs';
import { JOB_SCOPES, PASSWORD } from '../lib/deployment.mjs';
import { Host } from './transcript.mjs';

/** @typedef {Record<'atlas' | 'birch' | 'cedar' | 'hazel' | 'ivy' | 'oak' | 'laptop' | 'job', Host>} Hosts */

const LABELS = { atlas: '', birch: '', cedar: '', hazel: 'role=host,ring=first', ivy: 'role=host', oak: '' };
const LIST_FILES = 'find . -mindepth 1 -printf "%p %y %m %l\\n" -type f -exec cksum {} + | sort';

const FOLLOW = 'firn follow -q app conf --exec "cat conf/text >>loaded; cp conf/text service" --health "grep -qv bad service"';
const CURL = 'curl -fsSk --oauth2-bearer ${FIRN_TOKEN:-$METRICS_TOKEN} $FIRN_URL';
const WITHOUT_LEADER = 'sed s/leader/voter/';
const WITHOUT_TRAFFIC = 'grep -v -e ^transferred -e ^saved';
const MACHINE_CHECKS = 'time|disk|tasks'; // of `firn doctor`; they depend on the machine and its load
// The exit code can depend on the machine, so this prints whether it agrees with the report.
// The checks nat and peers depend on the connections of the moment.
const DOCTOR = 'firn doctor >report; code=$?; grep -q ^fail report; echo $((code + $?)); ' +
  `cut -c 1-17 report | grep -Ev '^ | (${MACHINE_CHECKS}|nat|peers) ' | sort -u`;
const ROLLOUT_TEXTS = ['summary', 'message', 'cause', 'reason'];
// These list what one node stores, with the upgrade step if the version needs it.
const LS_HERE = 'firn ls $(firn ls --help | grep -om 1 -e --here)';
const PATH_HERE = 'firn ls --help | grep -e --here >&2 && echo "/files?here=true" || echo "/files?limit=100"';
const converges = true;

const all = (items, action) => Promise.all(items.map(action));
const columns = (...indexes) => indexes.map((index) => `out.*.${index}`);

/** A watching command does not say when it is ready, so `change` repeats until a line has `word`. */
async function watch(watcher, command, writer, change, word, options) {
  const child = await watcher.spawn(`${command} >../${word}.log`);
  await writer.prepare(`until grep -qs ${word} ../${word}.log; do ${change}; sleep 0.1; done`);
  await child.stop();
  await watcher.run(`grep -m 1 ${word} ../${word}.log`, options);
}

/** @param {Hosts} hosts */
async function cluster({ atlas, birch, cedar, hazel, ivy, laptop, job }) {
  await atlas.run('FIRN_TOKEN=firn_$(printf %043d 0) firn ls -q'); // the node has no password yet
  await atlas.run('firn cluster new -q office', { save: 'INVITATION' });
  await birch.run('firn cluster join $INVITATION');
  await atlas.run('firn cluster invite -q', { save: 'MEMBER_INVITATION' });
  await cedar.run('firn cluster join $MEMBER_INVITATION');
  await atlas.run('firn cluster invite -q --consumer --reusable', { save: 'HOST_INVITATION' });
  for (const host of [hazel, ivy]) await host.run('firn cluster join $HOST_INVITATION');
  const members = ['atlas', 'birch', 'cedar', 'hazel', 'ivy'].map((name) => ({ name, state: 'online' }));
  await all([atlas, birch, cedar, hazel, ivy], (host) => host.until('/cluster', { members, keys: { state: 'ready' } }));
  await all([atlas, birch, cedar], (host) => host.until('/nodes', ({ items }) => items.every(({ self, linked }) => self || linked)));
  await all([atlas, ivy], (host) => host.until('/cluster', ({ keys: { voters } }) => voters.length === 3));
  await atlas.run(`echo ${PASSWORD} | firn remote enable --cluster >&2`);
  await atlas.run(`firn token new -q ci --cluster --scope ${JOB_SCOPES}`, { save: 'JOB_TOKEN' });
  await atlas.run('firn token new -q laptop --cluster --scope admin', { save: 'ADMIN_TOKEN' });
  await atlas.run('firn token new -q prometheus --cluster --scope metrics:read', { save: 'METRICS_TOKEN' });
  await job.connect('atlas', 'JOB_TOKEN');
  await laptop.connect('atlas', 'ADMIN_TOKEN');
  await laptop.run(`${CURL}/api/v1/trust | grep -Po '"cluster": ?"\\K[^"]+'`, { save: 'CLUSTER' });

  for (const host of [laptop, ivy]) {
    await host.run(`firn cluster ls | ${WITHOUT_LEADER}`, { converges });
    await host.request('GET /cluster', { converges, measured: ['term', 'revision'], ignored: ['added_by', 'leader', 'role'], unordered: ['voters'] });
    await host.run('firn nodes', { converges });
    await host.request('GET /nodes', { converges });
    await host.run('firn status --all', { converges, measured: columns(2, 3, 4) }); // the stored bytes include the nodes' reports
  }
  await atlas.run('firn cluster codes', { unordered: ['out'], ignored: columns(0) });
  await atlas.run('firn cluster label ivy room=7');
  await ivy.until('/nodes', { items: [{ name: 'ivy', labels: { room: '7' } }] });
  await atlas.run('firn config set --all limits.upload=70MiB');
  await ivy.until('/limits', { upload_bytes_per_s: 70 << 20 });
  await ivy.run('firn config ls limits.upload');
  await ivy.run('firn limits');
}

/** Runs before any transfer, which could connect the consumers. @param {Hosts} hosts */
async function peers({ laptop, ivy }) {
  await laptop.run('firn peers', { converges, measured: columns(4, 5, 6, 7, 8) });
  await laptop.request('GET /peers/$birch', { converges, measured: ['score', 'reputation', 'deeds.*', 'reconnects', 'quality.*', 'quality.*.*'],
    ignored: ['samples', 'data_path', 'why', 'direction', 'discovered_by', 'source', 'last_ok', 'last_error'] });
  await laptop.request('GET /topology', { converges, measured: ['used', 'bytes'] });
  await laptop.run('firn topology', { converges, measured: columns(3, 4, 5, 6, 7) });
  await laptop.run('firn ping -c 1 --timeout 40 hazel', { measured: ['out.3.0'] });
  await ivy.request('POST /peers/$atlas/ping', { json: { count: 2, timeout_s: 40 } });
  await ivy.run('firn ping -c 1 --timeout 40 hazel', { measured: ['out.3.0'] });
  await ivy.run('firn peers -q --state connected', { converges });
  await laptop.run('firn --node ivy node -q');
  await ivy.run('firn --node atlas node -q', { expect: code.failed });
}

/** These commands print another form in a pipe than on a terminal. @param {Hosts} hosts */
async function summaries({ laptop, atlas, ivy, oak }) {
  await oak.run(`firn --help | grep -Eo -e '^usage: firn' -e '^  [a-z]+  ' -e '--[a-z]+' | tr -d ' '`, { growing: ['out'] });
  for (const host of [laptop, ivy, oak])
    await host.run(`firn status | sed -E 's/[0-9.]+ ([KMGTP]i)?B/SIZE/g'`, { converges, measured: columns(0) });
  await oak.run(DOCTOR, { converges, growing: ['out'] });
  await atlas.run('firn remote status --json', { ignored: ['fingerprint', 'certificate_sha256'] });
}

/** @param {Hosts} hosts */
async function files({ laptop, birch, hazel, ivy, oak }) {
  const events = await laptop.subscribe('/events?types=blob_added,blob_removed,tag');
  await laptop.prepare('seq 20000 >numbers.txt; echo welcome >motd.txt');
  await laptop.run('firn add numbers.txt --tag nightly');
  await laptop.run('firn add -q numbers.txt', { save: 'NUMBERS' });
  await laptop.run('firn add --json motd.txt');
  await laptop.request('PUT /blobs?tag=note', { body: 'a note' });
  await laptop.run('firn ls -q | wc -l');
  await laptop.run(`${LS_HERE} -l`);
  await laptop.run('firn tags');
  await laptop.run('firn verify nightly');
  await laptop.run(`${CURL}/api/v1/files | grep -c held_bytes`);
  await laptop.run(PATH_HERE, { save: 'FILES_HERE' });
  await laptop.request('GET $FILES_HERE');
  await laptop.request('GET /blobs/$NUMBERS/status');
  await laptop.request('GET /blobs/$NUMBERS', { headers: { range: 'bytes=10-19' } });
  await laptop.request('GET /tags/note/content');

  const transfer = { measured: ['bytes_wire', 'saved_compression'], ignored: ['bottleneck'] };
  await birch.run('firn providers nightly', { converges });
  await birch.request('POST /transfers?wait=40', { ...transfer, json: { hash: '$NUMBERS', peers: ['$atlas@$atlas_ip:8421'], tag: 'copy' } });
  await birch.run('firn transfers', { measured: columns(7) });
  await birch.run('firn transfers -q', { save: 'TRANSFER' });
  const progress = await birch.subscribe('/transfers/$TRANSFER/events');
  await progress.until({ event: 'completed' });
  await progress.stop(transfer);
  await hazel.run('firn get numbers.txt && cksum numbers.txt');
  await hazel.run('firn get $NUMBERS --priority critical -o urgent.txt && firn get $NUMBERS -o - | cmp - urgent.txt');
  await ivy.run('firn get motd.txt -o -');
  await ivy.run('echo edited >motd.txt; firn get motd.txt', { expect: code.failed });
  await ivy.run('cat motd.txt');
  await hazel.run('echo report >report.txt; firn add -q report.txt', { save: 'REPORT' });
  await ivy.run('firn get $REPORT -o -');

  await laptop.run('firn send -q motd.txt', { save: 'TICKET' });
  await laptop.run('firn shares');
  await oak.run('firn get $TICKET && cat motd.txt');
  await oak.run('firn get $NUMBERS --peer $atlas@$atlas_ip:8421 -o -', { expect: code.notFound });
  await laptop.run('firn shares --revoke motd.txt');
  await laptop.request('DELETE /blobs/$NUMBERS', { expect: 409 });
  await laptop.run('firn untag nightly && firn rm numbers.txt');
  await laptop.request('HEAD /blobs/$NUMBERS', { expect: 404 });
  await laptop.prepare('firn prune');
  await laptop.request('GET /blobs/$NUMBERS', { expect: 404 });
  await ivy.run('echo draft | tee draft.txt >draft.bak; firn add -q --tag draft draft.txt', { save: 'DRAFT' });
  await ivy.run('firn add draft.bak && firn rm draft.txt', { expect: code.failed });
  await ivy.run('firn rm --force draft.txt && firn get draft -o -');
  await ivy.run('firn ls --why draft');
  await ivy.run('firn rm --force draft.bak && firn tags');
  await ivy.request('GET /blobs/$DRAFT/status', { expect: 404 });
  await events.until({ event: 'blob_removed', hash: '$NUMBERS' });
  await events.stop();
  await watch(hazel, 'firn events --json --types tag', hazel, 'firn tag daily $REPORT; firn untag daily', 'null');
}

/** A job replaces the content of a tag, and later needs the previous content. @param {Hosts} hosts */
async function tags({ cedar }) {
  for (const [tag, query] of [['report', ''], ['build', '&keep=cache']]) {
    const variable = `FORMER_${tag.toUpperCase()}`;
    await cedar.request(`PUT /blobs?tag=${tag}${query}`, { body: `yesterday's ${tag}` });
    await cedar.run(`firn ls -q --tag ${tag}`, { save: variable });
    await cedar.request(`PUT /blobs?tag=${tag}${query}`, { body: `today's ${tag}` });
    await cedar.prepare('firn prune');
    await cedar.request(`GET /blobs/$${variable}/status`);
    await cedar.request(`PUT /tags/${tag}`, { json: { hash: `$${variable}` } });
    await cedar.request(`GET /tags/${tag}/content`);
  }
  await cedar.request('POST /blobs', { body: 'without a name' });
  await cedar.request('GET $FILES_HERE', { unordered: ['items'] });
  await cedar.run(`${LS_HERE} -l`, { unordered: ['out'] });
}

/** A removal by name ends only that name. @param {Hosts} hosts */
async function names({ cedar }) {
  await cedar.run('echo first >plan.txt; firn add -q plan.txt', { save: 'PLAN' });
  await cedar.run('echo second >plan.txt; firn add plan.txt && firn rm $PLAN --name plan.txt');
  await cedar.run('firn rm $PLAN >&2; firn get plan.txt -o -');
  await cedar.request('GET /blobs/$PLAN/status', { expect: 404 });
  await cedar.run('echo same | tee copy{1..66} >&2; firn add -q copy{1..66} | uniq && firn get copy1 -o -');

  await cedar.run('echo photo | tee photo.jpg >photo.bak; firn add -q photo.jpg', { save: 'PHOTO' });
  await cedar.prepare('firn add photo.bak && firn ticket $PHOTO');
  // cron mails whatever a job prints, also on standard error.
  await cedar.run('firn rm -q photo.jpg plan.txt 2>&1');
  await cedar.request('GET /shares?content=$PHOTO');
  await cedar.prepare('firn shares --revoke $PHOTO; mkdir album && cp photo.jpg album && firn add album');
  await cedar.run('firn rm -q --force photo.bak && firn get $PHOTO -o -');
}

/** A follower restarts while its service is stopped, and has nothing to apply. @param {Hosts} hosts */
async function stoppedService({ birch }) {
  const follow = 'firn follow standby standby --exec "echo running >state" --health "grep -q running state"';
  await birch.prepare(`echo one >text && firn publish standby text && ${follow} --once && echo stopped >state`);
  await birch.spawn(follow);
}

/** @param {Hosts} hosts */
async function folders({ atlas, hazel }) {
  await atlas.prepare(`mkdir -p site/{bin,empty,logs}; cd site; echo home >index.html; echo old >old.html; echo secret >.env
    echo true >bin/run; chmod 755 bin/run; echo line >logs/today.log; ln -s index.html default.html`);
  await atlas.run('firn add site --exclude .env --exclude "*.log"');
  await atlas.run('firn ls site');
  await hazel.run(`firn get site && cd site && ${LIST_FILES}`);
  await atlas.run('rm site/old.html; firn add -q site --exclude .env', { save: 'SITE' });
  await atlas.request('GET /collections/$SITE');
  await atlas.request('GET /collections/$SITE/site/index.html');
  await hazel.run('firn get site --delete --dry-run');
  await hazel.run(`firn get site --delete && cd site && ${LIST_FILES}`);
  await atlas.run('cp -a site a; firn add $PWD/a --exclude $PWD/a/.env >&2 && firn ls a');
  await atlas.run('cp -a site b; echo $PWD/b/.env >rules; firn add $PWD/b --exclude-from rules >&2 && firn ls b');
  await atlas.run(String.raw`cp -a site c; printf '%s\n' c '+ /bin/run' '/*/*' "$(dirname $PWD)/*/*/*" '/srv/*/.env' >rules; ` +
    'firn add $PWD/c --exclude-from rules >&2 && firn ls c');
  await atlas.run('cp -a site d; echo "$(dirname $PWD)/*/d/.env" >rules; firn add $PWD/d --exclude-from rules >&2 && firn ls d');
  await atlas.run('echo >growing; while echo >>growing; do sleep 0.01; done & firn add -q growing >hash; code=$?; kill $!; ' +
    'firn rm growing >&2; exit $code');
}

/** @param {Hosts} hosts */
async function documents({ laptop, birch, hazel, ivy }) {
  await laptop.run('firn docs new -q notes', { save: 'NOTES' });
  const events = await laptop.subscribe('/docs/notes/events', ({ event }) => !event.startsWith('insert'));
  await laptop.run('firn docs set notes greeting hello');
  await laptop.request('PUT /docs/notes/entries/app/port', { body: '80' });
  await laptop.request('POST /docs/notes/entries', { body: '{"key":"app/user","value":"www"}\n{"key":"draft","value":[1]}\n' });
  await laptop.run('firn docs rm notes draft');
  await laptop.run('firn docs get notes draft', { expect: code.notFound });
  await laptop.run('firn docs ls notes');
  await laptop.request('GET /docs/notes/entries?prefix=app/');
  await laptop.run('firn docs share -q --write notes', { save: 'NOTES_TICKET' });
  await birch.run('firn docs join -q $NOTES_TICKET notes');
  await birch.run('firn docs export notes');
  await birch.run('firn docs set notes app/host birch && firn docs sync notes atlas >&2');
  await events.until({ event: 'insert_remote', key: 'app/host' });
  await events.stop();
  await laptop.run('firn docs get notes app/host');
  await laptop.run('firn docs rm --prefix notes app/');
  await laptop.run('firn docs ls -q notes');

  await laptop.prepare('firn docs new hosts && for key in host1 host10 host20; do firn docs set hosts $key up; done');
  await laptop.run('firn docs set hosts host2 up');
  await laptop.run('firn docs rm hosts host1');
  await laptop.run('firn docs ls -q hosts');
  await laptop.run('firn docs set --prefix hosts host none && firn docs ls -q hosts');

  const shared = await hazel.subscribe('/docs/cluster-config/events', ({ key }) => key !== 'motd');
  await birch.run('firn docs set cluster-config motd hello');
  await shared.until({ key: 'motd' });
  await shared.stop({ ignored: ['peer'] });
  await ivy.until('/docs/cluster-config/entries/motd');
  await ivy.run('firn docs get cluster-config motd');
  await ivy.run('firn docs set cluster-config motd mine', { expect: code.failed });
  await watch(laptop, 'firn docs watch notes', laptop, 'firn docs set notes colour red', 'colour', { measured: columns(0) });
}

/** A script frees the old values of a document, and then empties it. @param {Hosts} hosts */
async function cleanUp({ birch, cedar }) {
  await cedar.prepare('firn docs new queue && firn docs set queue owner cedar && for n in {1..9}; do firn docs set queue done/$n yes; done');
  await cedar.run('printf cedar | b3sum --no-names', { save: 'SUPERSEDED' });
  await cedar.run('firn docs share --write queue', { save: 'QUEUE_TICKET' });
  await birch.prepare('firn docs join $QUEUE_TICKET queue && firn docs set queue owner birch && firn docs sync queue cedar');
  await cedar.until('/docs/queue/entries/owner', (value) => value === 'birch');
  await cedar.run('firn docs rm --prefix queue done/');
  await cedar.run('firn prune >&2 && firn get $SUPERSEDED -o -');
  // Background work can leave other cached files.
  await cedar.run('firn prune --superseded | grep $SUPERSEDED');
  await cedar.request('GET /blobs/$SUPERSEDED/status', { expect: 404 });
  await cedar.run('firn docs set queue done/1 again && firn docs export queue');
  await cedar.run('firn docs rm --prefix queue ""');
  await cedar.run('firn docs rm --prefix --all queue "" 2>/dev/null; firn docs ls queue');
  await birch.until('/docs/queue/entries', ({ items }) => items.length === 0);
  await cedar.run('firn docs share -q --write metadata', { save: 'METADATA_TICKET' });
  await cedar.prepare('firn docs share -q metadata && firn shares --revoke metadata');
}

/** A key that is a prefix of another one has an auxiliary author. @param {Hosts} hosts */
async function authors({ laptop, birch, oak }) {
  await laptop.prepare('firn docs new reports && firn docs set reports status first && firn docs set reports status_time noon');
  await laptop.run('firn docs set reports status second');
  await laptop.run('firn docs share -q --write reports', { save: 'REPORTS_TICKET' });
  await birch.prepare('firn docs join $REPORTS_TICKET reports && firn docs set reports status third && firn docs sync reports atlas');
  await oak.prepare('firn docs join $REPORTS_TICKET reports');
  for (const host of [laptop, birch, oak]) {
    await host.until('/docs/reports/entries/status', (value) => value === 'third');
    await host.run('firn docs get reports status --author $atlas_author', { converges });
    await host.run('firn docs export reports --author $atlas_author', { converges });
    await host.request('GET /docs/reports/entries?author=$birch_author', { converges });
  }
  await laptop.run('firn docs get reports status_time --author $birch_author', { expect: code.notFound });
  await laptop.run('firn docs authors');
}

/** @param {Hosts} hosts */
async function keys({ laptop, birch, hazel, ivy }) {
  // The nodes' own writes also advance the revision.
  const revisions = { measured: ['*revision', 'created'] };
  const changes = await hazel.subscribe('/cluster/changes?prefix=app/');
  await laptop.run('firn kv set app/released v1');
  await birch.request('PUT /cluster/kv/app/owner', { body: 'anna', ...revisions });
  await ivy.run('firn kv get app/released');
  await ivy.request('GET /cluster/kv/app/owner');
  await birch.run('firn kv set --new app/released v2', { expect: code.failed });
  await birch.request('PUT /cluster/kv/app/owner', { body: 'ben', headers: { 'if-none-match': '*' }, expect: 412 });
  await birch.request('POST /cluster/txn', { ...revisions,
    json: { conditions: [{ key: 'app/released', value: 'v1' }], writes: [{ key: 'app/released', value: 'v2' }] } });
  await ivy.run('firn kv ls app/');
  await ivy.request('GET /cluster/kv?prefix=app/', revisions);
  await ivy.run('firn kv set app/released v3', { expect: code.failed });
  await birch.run('firn kv lock backup -- sh -c "echo locked; exit 42"', { expect: 42 });
  await laptop.run('firn kv rm --prefix app/');
  await ivy.run('firn kv get app/released', { expect: code.notFound });
  await changes.until({ key: 'app/released', deleted: true });
  await changes.stop(revisions);
  await watch(hazel, 'firn kv watch job/', laptop, 'firn kv set job/state ready', 'ready');
}

/** @param {Hosts} hosts */
async function images({ laptop, birch, hazel, ivy }) {
  const streams = await all([birch, hazel], (host) => host.subscribe('/events?types=image,channel'));
  await laptop.prepare('for n in 1 2 3 4 5; do seq $n 9000 >$n.raw; truncate -s 64K $n.raw; done');
  await laptop.run('firn images add base:1 5.raw --os linux --arch amd64 --label team=web');
  await laptop.request('PUT /images/base/2', { body: 'a small disk' });
  await laptop.request('PUT /images/base/2', { body: 'a small disk' });
  await laptop.request('PUT /images/base/2', { body: 'another disk', expect: 409 });
  await laptop.run('firn images add base:1 2.raw', { expect: code.failed });
  await laptop.run('cat 5.raw | firn images add base:1 -');
  await laptop.run('firn images promote base:1 stable');
  await laptop.run('firn images promote base:2 stable --from 3', { expect: code.failed });
  await all(streams, (stream) => stream.until({ event: 'channel', version: '1' }));
  await all(streams, (stream) => stream.until({ event: 'image', version: '2' }));
  await ivy.until('/images', { items: [{ channels: ['stable'] }, { version: '2' }] });
  await ivy.run('firn images ls');
  await ivy.request('GET /images?brief=true', { converges });
  await ivy.request('GET /images/base/stable');
  await ivy.run('firn images url base:stable');
  await ivy.run('firn images get base:stable -o disk && cksum disk');
  await ivy.request('GET /images/base/stable/disk', { expect: 409 });
  await ivy.run('firn images pin base:1');
  await ivy.run('firn images promote base:2 stable', { expect: code.failed });
  // The upload stays beside the two new replicas, which may arrive together.
  const replicas = await hazel.subscribe('/events?types=replicas', ({ wanted, online }) => wanted !== 2 || online !== 3);
  await laptop.run('firn images copies base:1 2', { ignored: columns(1, 2) });
  await replicas.until({ online: 3 });
  await replicas.stop({ ignored: ['news'] }); // "reached" only if the node has seen the shortage
  for (const host of [laptop, hazel]) await host.request('GET /images/base/1/placement', { converges, ignored: ['progress'] });
  await laptop.run(`firn images show base:1 | ${WITHOUT_TRAFFIC}`, { converges, growing: ['out'] });
  await ivy.request('GET /images/base/1/disk', { headers: { range: 'bytes=0-9' } });
  await laptop.run('firn images rm base:2');
  await all(streams, (stream) => stream.until({ event: 'image', news: 'deleted' }));
  for (const stream of streams) await stream.stop();
}

/** @param {Hosts} hosts */
async function rollouts({ job, birch, hazel, ivy }) {
  const streams = await all([birch, hazel], (host) => host.subscribe('/events?types=channel,rollout'));
  await job.prepare('for n in 1 2 3 4; do firn images add web:$n ../laptop/$n.raw; done');
  await job.run('firn images rollout web:stable --where role=host');
  await job.run('firn images promote web:1 stable --wait');
  await streams[0].until({ news: 'completed' });
  await streams[1].until({ news: 'started' });
  for (const stream of streams) await stream.stop();
  await job.run('firn images promote web:2 stable --preload --wait');
  await ivy.run('firn images ls web', { converges });
  for (const host of [job, ivy]) {
    await host.until('/images/web/stable/rollout', { version: '2', state: 'completed', preloading: false });
    await host.run('firn images rollout web:stable --status', { converges });
    await host.request('GET /images/web/stable/rollout', { converges, ignored: [...ROLLOUT_TEXTS, 'sources'] });
  }
  await job.run('firn images promote web:3 stable --wait -q');
  await job.run('firn images rollback web:stable --wait');
  await ivy.run('firn images get web:stable -o - | cksum');
  await job.run('FIRN_URL=https://$ivy_ip:8420,https://$birch_ip:8420,$FIRN_URL firn images ls -q web', { converges });
  await job.run('firn images history web', { converges });
  await job.run('firn images keep web --last 1 --dry-run', { converges });
  await job.run('firn images rollout web:stable --pause');
  await job.run('firn images rollout web:stable --resume --wait');

  await job.request('PATCH /images/web/stable/rollout?wait=40',
    { json: { preload: '4' }, ignored: [...ROLLOUT_TEXTS, 'sources', 'release.*', 'attended', 'polled_ms'] });
  await ivy.run('firn prune >&2 && firn images ls web | grep -e web:2 -e web:4');
}

/** Records the outcome of stoppedService() and of the unattended preload of rollouts(). @param {Hosts} hosts */
async function afterwards({ job, birch }) {
  await birch.run('cat state', { converges });
  await job.until('/images/web/stable/rollout', ({ attended }) => !attended);
  await job.run('firn images rollback web:stable');
  await job.run('firn images get web:stable -o - | sed -n 1p');
  await job.run('firn images rollout web:stable --remove');
}

/** @param {Hosts} hosts */
async function configurations({ job, birch, hazel, ivy }) {
  const streams = await all([birch, hazel], (host) => host.subscribe('/events?types=config', ({ name }) => name !== 'app'));
  await job.run('mkdir app; echo one >app/text; firn publish app app -m first');
  const followers = await all([hazel, ivy], (host) => host.spawn(FOLLOW));
  await job.until('/configs/app/rollout', { counts: { done: 2 } });
  for (const name of ['hazel', 'ivy']) await streams[0].until({ news: 'applied', node_name: name });
  await streams[1].until({ news: 'applied', node_name: 'hazel' });
  for (const stream of streams) await stream.stop();

  await job.run('echo two >app/text; firn publish app app --stages ring=first --settle 0 --wait');
  await job.run('firn publish app app --json', { ignored: ['release.*', 'holders'], measured: ['attempt', 'replicas'] });
  for (const host of [job, ivy]) {
    await host.until('/configs/app/rollout', { revision: 2, state: 'completed' });
    await host.run('firn publish --status app', { converges });
    await host.request('GET /configs/app/followers', { converges, ignored: ['health'] });
  }
  await job.run('echo bad >app/text; firn publish app app --if-revision 1', { expect: code.failed });
  await job.run('firn publish app app --stages ring=first --settle 0 --wait', { expect: code.failed });
  await job.request('GET /configs/app/rollout', { converges, ignored: [...ROLLOUT_TEXTS, 'health'] });
  await job.run('firn publish --rollback app --wait');
  await ivy.run('firn publish --history app', { converges });
  await ivy.run('firn publish --list | grep ^app', { converges });
  await all(followers, (follower) => follower.until(['4']));
  for (const follower of followers) await follower.stop();
  for (const host of [hazel, ivy]) await host.run('cat loaded');

  await birch.run('firn follow app conf --once --check false', { expect: code.failed });
  await birch.run('firn follow app conf --once --json && cat conf/text');
  await birch.run('echo edited >conf/text; firn follow app conf --once; echo $?; cat conf/text');
  await ivy.run('firn publish app conf', { expect: code.failed });
  await job.run('firn publish --delete app');
}

/** @param {Hosts} hosts */
async function services({ laptop, atlas, birch, hazel, ivy }) {
  const events = await hazel.subscribe('/events?types=service');
  await birch.run('firn services register inventory $ECHO');
  await events.until({ news: 'added' });
  await ivy.until('/services', { items: [{ name: 'inventory' }] });
  await ivy.run('firn services ls');
  await atlas.until('/services', { items: [{ name: 'inventory' }] });
  await laptop.run('firn services call inventory /hosts');
  await laptop.run('firn --node birch services call inventory /hosts -d {}');
  await laptop.request('GET /services/inventory/call/hosts?page=2');
  await laptop.request('POST /services/inventory/call/hosts', { json: {}, headers: { 'x-firn-node': 'birch' } });
  await birch.run('firn services call inventory');
  for (const name of ['cedar', 'hazel']) await laptop.run(`firn --node ${name} services call inventory`, { expect: code.notFound });
  await ivy.run('firn services call inventory', { expect: code.notDelivered });
  await birch.run('firn services rm inventory');
  await events.until({ news: 'removed' });
  await events.stop();

  await hazel.run('firn services register vms $ECHO');
  await laptop.run('firn --node hazel services ls');
  await laptop.run('firn --node hazel services call vms /start -d {}');
  await laptop.run('firn services call vms', { expect: code.notFound });
  await hazel.run('firn services rm vms');
}

/** @param {Hosts} hosts */
async function monitoring({ laptop, ivy }) {
  // Findings and the values of labels can depend on the load.
  const series = `sed -E '/^# HELP|firn_findings/d; s/="[^"]*"//g; /^#/!s/ .*//' | sort -u`;
  const gauges = 'grep -E "^firn_(cluster_members|keys_ready|images|images_underreplicated|cluster_voters|store_healthy)[ {]"';
  for (const host of [laptop, ivy]) {
    await host.run('curl -fsSk $FIRN_URL/readyz', { converges });
    await host.run(`${CURL}/metrics | ${series}`, { converges, growing: ['out'] });
    await host.run(`${CURL}/metrics | ${gauges}`, { converges, growing: ['out'] });
    await host.run(`${CURL}/prometheus/targets`, { converges });
  }
  await ivy.request('GET /node', { converges, measured: ['peers.*'], ignored: ['*ticket', 'relay_candidates', 'observed_addresses'] });
  await ivy.run('firn status | sed -n 1p', { converges });
  await ivy.request('GET /transfers/stats', { converges, ignored: ['totals', 'rates', 'peers', 'seconds', 'minutes'] });
  await laptop.run('firn audit -n 1', { converges });
}

/** From 4 MiB, a remote client sends only the changes; from 32 MiB, every upload is resumable. @param {Hosts} hosts */
async function uploads({ laptop, job, ivy }) {
  for (const mib of [1, 4, 31, 33]) {
    await job.prepare(`seq ${mib} 700000 >disk; truncate -s ${mib}M disk`);
    await job.run(`firn images add large:${mib} disk`);
    await ivy.until(`/images/large/${mib}`);
    await ivy.run(`firn images get large:${mib} -o - | cksum`);
  }
  await laptop.run('seq 800000 >dump; firn add dump');
  await laptop.run('sed -i 9d dump; firn add dump && firn get dump -o - | cksum');
  await laptop.run('seq 2 800000 | firn add -');
  await laptop.run(`echo end >>dump; ${CURL}/api/v1/blobs?tag=dump -T dump`);
  await laptop.request('GET /uploads');
  // A proxy or a firewall may allow only the methods that the release has used.
  await laptop.run(`firn audit --name ci --target large | cut -f 5 | sed 's/?.*//' | uniq`, { converges });
}

/** @param {Hosts} hosts */
async function overlays({ laptop, job, atlas, birch, hazel }) {
  const listed = { converges, ignored: columns(0), unordered: ['out'] };
  // Any replica can become the holder of a doubtful base, so only atlas gets one.
  await atlas.prepare('firn cluster label atlas keeps=vm');
  await job.prepare('echo 0 >disk; firn images add vm:0 disk && firn images copies vm 1 --where keeps=vm');
  await job.prepare('for n in 1 2; do seq $n 3 90000 >disk; truncate -s 1M disk; firn images add vm:$n disk; done; firn images rm vm:0');
  await all([birch, hazel], (host) => host.until('/images?name=vm', ({ items }) => items.map((it) => it.version).sort().join() === '1,2'));
  await hazel.run('firn images overlay vm:1 vm.qcow2');
  await hazel.run('qemu-img convert -O raw vm.qcow2 vm.raw && cksum vm.raw');
  await hazel.run('firn images overlay vm:1 vm.qcow2', { expect: code.failed });
  await birch.run('firn images overlay --temporary vm:2 build.qcow2 && qemu-io -c "write -q -P 65 0 4k" build.qcow2');
  await birch.run('firn images commit build.qcow2 vm:3 && firn images get vm:3 -o - | cksum');
  await laptop.until('/overlays', ({ items }) => items.length > 0);
  await laptop.until('/images/vm/3');
  for (const host of [laptop, hazel]) await host.run('firn images ls --overlays', listed);
  await laptop.request('GET /overlays', { converges, ignored: ['id'], unordered: ['items'] });
  await job.run('firn images keep vm --last 1 --dry-run', { converges });
  await hazel.until('/images/vm/3');
  await hazel.run(`firn images show vm:3 | ${WITHOUT_TRAFFIC}`, { converges, growing: ['out'] });
  await birch.run('firn images overlay --unregister build.qcow2');
  await hazel.run('firn images overlay --temporary vm:3 scratch.qcow2 && rm scratch.qcow2');
  await hazel.prepare('rm vm.qcow2');
}

/** A restart clears the errors that the script has caused, so that only lasting findings remain. @param {Hosts} hosts */
async function restart({ laptop, job, atlas, hazel, ivy }) {
  // As in DOCTOR, the first line says whether the exit code agrees with the report.
  const strictDoctor = 'firn doctor --strict >report; code=$?; grep -Ev "^(ok| )" report >problems; echo $((code + $?)); ' +
    `awk '$2 !~ /^(${MACHINE_CHECKS})$/ { print $1, $2 }' problems | sort`;
  const verdict = `firn status --json | node -e 'const { problems, notices } = JSON.parse(fs.readFileSync(0)).verdict; ` +
    `for (const entry of [...problems, ...notices]) /^(${MACHINE_CHECKS})$/.test(entry.check) || console.log("%j", entry)'`;
  const download = `${CURL}/api/v1/tags/dump/content -L`;
  await laptop.prepare(`${download} -o part && truncate -s 1000 part && ${CURL}/api/v1/blobs?tag=dump -T motd.txt`);
  await hazel.until('/overlays', ({ items }) => items.length === 0);
  await job.run('firn images rm vm:1');
  await laptop.until('/overlays?doubtful=true', ({ items }) => items[0]?.holder);
  await laptop.run('firn images ls --doubtful', { ignored: columns(0) });
  await laptop.run('firn docs ls -q image-catalogue | grep ^doubt/');
  for (const [node, client] of [[ivy, ivy], [atlas, laptop]]) {
    await client.prepare('date -u +%FT%T.%3NZ >stopped');
    await node.restart();
    await node.until('/cluster', { keys: { state: 'ready' } });
    await client.run(`firn logs --level warn | awk -v since=$(cat stopped) '$1 >= since { print $2, $3 }' | sort -u`);
    await client.run(strictDoctor, { converges });
    await client.run(DOCTOR, { converges, growing: ['out'] });
    await client.run(verdict, { converges, ignored: ['texts', '*remedy', 'rank'] });
  }
  await laptop.run(`${download} -C - -o part && cksum part`);
}

/** Settings in the forms that the manual shows. @param {Hosts} hosts */
async function settings({ atlas, ivy, oak }) {
  const check = 'env -i $(command -v firnd) --check-config';
  await oak.run(`${check} --cluster.max_feature_level=6 >&2`);
  await oak.run(`printf 'node.name: oak\\ncluster.max_feature_level: 6\\n' >firn.yaml; ${check} --config=firn.yaml >&2`);
  await oak.run(`sed -i /max_feature_level/d firn.yaml; ${check} --config=firn.yaml >&2`);
  await atlas.run('firn config set --all images.grace=1.5h >&2');
  await ivy.until('/cluster/settings', ({ items }) => items.length === 2);
  await ivy.request('GET /cluster/settings', { measured: ['*revision'] });
  await atlas.run('firn config rm --all images.grace');
}

/** An import in the encodings that editors and shells write. @param {Hosts} hosts */
async function encodings({ laptop }) {
  await laptop.prepare(`firn docs new texts && echo '{"key":"size","value":"gr\\u00f6\\u00dfer"}' >lines`);
  for (const convert of ['cat lines', String.raw`printf '\xef\xbb\xbf' | cat - lines`, 'iconv -t UTF-16 lines',
    'iconv -t UTF-16LE lines', 'iconv -t UTF-32 lines'])
    await laptop.run(`${convert} | firn docs import texts >&2 && firn docs get texts size && firn docs rm texts size`);
  await laptop.run('iconv -t UTF-16LE lines | iconv -f UTF-16LE -t UTF-8 | firn docs import texts >&2 && firn docs get texts size');
}

/** @param {Hosts} hosts */
async function errors({ laptop, ivy, oak }) {
  await laptop.run('firn imagse', { expect: code.usage });
  await laptop.run('firn add missing.txt', { expect: code.notFound });
  await laptop.run('firn cluster new', { expect: code.failed });
  await laptop.run('firn cluster recover --yes', { expect: code.failed });
  await laptop.run('firn status --url unix:$PWD/missing', { expect: code.noNode });
  await ivy.run('firn get missing.txt', { expect: code.notFound });
  await ivy.run('firn images get --json web:missing', { expect: code.notFound });
  await ivy.run('firn ping missing', { expect: code.notFound });
  await oak.run('firn kv get app/released', { expect: code.failed });
  await oak.run('firn cluster join $INVITATION', { expect: code.failed });
  await laptop.request('GET /blobs/123', { expect: 400 });
  await laptop.request('DELETE /node', { expect: 405 });
  await laptop.request('POST /transfers', { json: { tciket: 'x' }, expect: 400 });
  await ivy.request('PUT /images/web/9', { body: 'a disk', expect: 403 });
}

/** @param {Hosts} hosts */
async function departure({ atlas, birch, hazel, ivy, oak }) {
  const streams = await all([birch, hazel], (host) => host.subscribe('/events?types=member', ({ name }) => name !== 'oak'));
  async function untilOak(state) {
    await all([atlas, ivy], (host) => host.until('/cluster', { members: [{ name: 'oak', state }] }));
    await all(streams, (stream) => stream.until({ name: 'oak', news: state }));
  }
  await hazel.run('firn nodes', { converges });
  await oak.run('firn cluster join $HOST_INVITATION');
  await untilOak('online');
  await oak.stop();
  await untilOak('offline');
  for (const host of [atlas, ivy]) {
    await host.run('firn cluster ls | grep oak', { converges });
    await host.run('firn nodes | grep oak', { converges });
  }
  await atlas.run('firn cluster remove --yes oak');
  await all(streams, (stream) => stream.until({ news: 'removed' }));
  for (const stream of streams) await stream.stop();
}

/** @param {Hosts} hosts */
async function leaving({ atlas, ivy }) {
  await ivy.run('firn cluster leave --stay-closed');
  await atlas.until('/cluster', ({ members }) => members.every(({ name }) => name !== 'ivy'));
  await atlas.run('firn cluster invite -q --consumer', { save: 'SECOND_INVITATION' });
  await ivy.run('firn cluster join $SECOND_INVITATION');
  await atlas.until('/cluster', { members: [{ name: 'ivy', state: 'online' }] });
}

/** @param {Hosts} hosts */
async function tokens({ atlas, laptop }) {
  const headers = { authorization: 'Bearer $TOKEN' };
  await atlas.run('echo only for this test | firn passwd anna --role viewer');
  await atlas.run('firn token new -q deploy --rule images:read=base', { save: 'TOKEN' });
  await atlas.run('firn token ls');
  await atlas.run('FIRN_TOKEN=$TOKEN firn images ls -q');
  await atlas.run('FIRN_TOKEN=$TOKEN firn images rm web:4', { expect: code.failed });
  await laptop.request('GET /images/web/1', { headers, expect: 403 });
  await laptop.request('GET /images', { headers: { authorization: '' }, expect: 401 });
  await atlas.run('firn token rm deploy');
  await laptop.request('GET /images/base/1', { headers, expect: 401 });
}

/** @param {Hosts} hosts */
async function endedAccess({ atlas, ivy }) {
  const passwd = 'echo only for this test | firn passwd';
  await atlas.run(`${passwd} ben --rule ''`);
  await atlas.run(`${passwd} cleo --role viewer --rule 'images:write=ci-*' && ${passwd} cleo --role viewer && firn user ls | grep ci- >&2`);
  await atlas.prepare(`${passwd} dora --role admin && echo only for this test | firn login --user dora`);
  await atlas.run('FIRN_DATA_DIR=/nonexistent firn token new -q nightly && firn logout >&2', { save: 'TOKEN_OF_DORA' });
  await atlas.run('firn user rm dora && firn token ls | grep ^nightly >&2');

  await atlas.prepare('firn docs new secrets && firn docs set secrets password hunter2');
  await atlas.run('firn docs share -q --write secrets', { save: 'SECRETS_TICKET' });
  await ivy.prepare('firn docs join $SECRETS_TICKET secrets && firn docs rm secrets password && firn docs sync secrets atlas');
  await atlas.run('firn docs rm secrets password');
}

/** @param {Hosts} hosts */
async function refusedReleases({ atlas }) {
  await atlas.prepare('echo one >used; firn publish used used && firn images add signed:1 used');
  await atlas.request('POST /configs/used/followers', { json: { path: '/etc/used', revision: 1 } });
  await atlas.run('firn publish --delete used');
  await atlas.run('env -u FIRN_SIGNING_KEY firn images add signed:2 used');
}

/** @param {import('./transcript.mjs').Transcript} transcript @param {object} publisher the key of both versions */
export async function runScript(transcript, publisher) {
  const hosts = Object.fromEntries([...Object.keys(LABELS), 'laptop', 'job'].map((name) => [name, new Host(transcript, name)]));
  await transcript.both((installation) => installation.open(publisher));
  // The image "base" needs no signature, so that plain requests can change it.
  const trust = `--trust.publishers=${publisher.entry('web', 'large', 'vm', 'config:*')}`;
  await all(Object.entries(LABELS), ([name, labels]) => hosts[name].start([`--node.labels=${labels}`, trust]));
  for (const part of [cluster, peers, summaries, files, tags, names, stoppedService, folders, documents, cleanUp, authors, keys,
    images, rollouts, configurations, services, monitoring, uploads, overlays, settings, encodings, errors, departure, afterwards, tokens,
    restart, leaving, refusedReleases, endedAccess])
    await part(hosts);
}
