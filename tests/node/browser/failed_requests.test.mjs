// A proxy fails each request of the dashboard's changing actions in turn. The action must have its
// usual effect, or show an error that is true about what has changed.
//
// PAGE_FAULTS=all runs every case, and a number selects another sample.
import assert from 'node:assert/strict';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';

import { missing, openBrowser, openContext } from '../lib/browser.mjs';
import { formCluster, startNodes, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { random } from '../lib/content.mjs';
import { actions } from '../lib/page_actions.mjs';
import { serve } from '../lib/server.mjs';
import { PROXIED } from '../lib/uploads.mjs';
import { until } from '../lib/wait.mjs';

const seed = process.env.PAGE_FAULTS ?? '1';
const SAMPLE = { actions: 5, cases: 3 };

const html = { 'Content-Type': 'text/html' };

/** `acts`: the node gets the request first. Without `respond`, the node gets it again, as from Chromium after a closed connection. */
const faults = {
  502: { respond: (res) => res.writeHead(502).end('Bad Gateway') },
  'a foreign 404': { isRefusal: true, respond: (res) => res.writeHead(404, html).end('<h1>Not Found</h1>') },
  'a login page': { respond: (res) => res.writeHead(200, html).end('<form>Log in</form>') },
  'an empty object': { respond: (res) => res.writeHead(200, { 'Content-Type': 'application/json' }).end('{}') },
  'an empty 200': { respond: (res) => res.writeHead(200).end() },
  'a closed connection': { respond: (res) => res.destroy() },
  'a late 504': { acts: true, respond: (res) => res.writeHead(504).end() },
  'a late close': { acts: true, respond: (res) => res.destroy() },
  'a repetition': { acts: true },
};

/** `seen` lists the requests as `keyOf` names them. The requests named `failing` get `fault`. */
async function failingProxy(t, node) {
  const token = await node.untilOwnerToken();
  const proxy = { seen: [], keyOf: () => '' };
  proxy.url = await serve(t, createServer((req, res) => {
    const key = proxy.keyOf(req);
    const fault = key === proxy.failing && proxy.fault;
    proxy.seen.push(key);
    const relay = async () => {
      const body = await buffer(req);
      const headers = { ...req.headers, authorization: `Bearer ${token}` }; // requests to other nodes need a login
      const forward = () => new Promise((resolve, reject) => {
        const out = request(node.url(req.url), { method: req.method, headers }, resolve).on('error', reject);
        res.on('close', () => res.writableFinished || out.destroy());
        out.end(body);
      });
      if (fault?.acts && !proxy.hasActed) await buffer(await forward());
      if (fault) proxy.hasActed = true;
      if (fault?.respond) return fault.respond(res);
      const response = await forward();
      res.writeHead(response.statusCode, response.headers).flushHeaders();
      return response.on('error', () => res.destroy()).pipe(res);
    };
    relay().catch(() => res.destroy());
  }));
  return proxy;
}

const textOf = async (locator) => (await locator.allInnerTexts()).join(' ').replace(/\s+/g, ' ');

/** Takes a step if the page allows it now. With `says`, the step submits a dialog, which must have that text. */
async function tryStep(page, step, says) {
  const dialog = page.locator('dialog[open]');
  const within = says || await dialog.count() ? dialog : page;
  if (step.constructor !== Object) {
    const options = { name: step, exact: true, disabled: false };
    const pressed = await within.getByRole('button', options).or(within.getByRole('menuitem', options)).evaluateAll(([button]) => {
      if (!button || getComputedStyle(button).pointerEvents === 'none') return null;
      const text = button.closest('dialog')?.innerText;
      button.click();
      return { text };
    });
    if (pressed && says) assert.match(pressed.text, says);
    return Boolean(pressed);
  }
  for (const [label, value] of Object.entries(step)) {
    const field = within.getByLabel(label, { exact: typeof value !== 'boolean' });
    if (!await field.count()) return false;
    await field[{ string: 'fill', boolean: 'setChecked', object: 'setInputFiles' }[typeof value]](value);
  }
  return true;
}

test('failed requests of the dashboard', { skip: missing }, async (t) => {
  const [node, other] = await startNodes(t, ['atlas', 'birch'], { args: [PROXIED] });
  await formCluster([node]);
  await untilVoters([node], 1);
  const proxy = await failingProxy(t, node);
  const page = await (await openContext(t, await openBrowser(t))).newPage();
  await page.goto(proxy.url);
  page.on('dialog', (dialog) => dialog.accept()); // leaves an editor with unsaved changes
  const exceptions = [];
  page.on('pageerror', (error) => exceptions.push(error.stack));
  const errors = page.locator('.notice.error, dialog [role=alert], .form-error, .value-card .problem, .upload .transfer-error');
  const notices = page.locator('.notice.info');
  let [count, unused] = [0, null];

  /** Prepares an action, and opens its page. */
  async function open(prepare) {
    const name = `item${++count}x`;
    proxy.keyOf = ({ method, url }) => `${method} ${url.replaceAll(name, 'NAME').replace(/[0-9a-f]{64}/g, 'ID').replace(/time=\d+/, '')}`;
    const action = await prepare({ node, other, name, publish: configHelpers(t).put });
    const before = await action.state();
    assert.notEqual(before, action.usual);
    await page.evaluate((at) => history.replaceState(null, '', `#/${at}`), action.at);
    await page.reload();
    await page.waitForFunction(() => document.querySelector('.pill.good') && !/Loading…/.test(document.querySelector('main').textContent));
    return { prepare, action, before };
  }

  /** Closes the dialog and the notices. Returns whether the page can serve the next case, which saves loading it again. */
  async function tidy({ at }) {
    await page.locator('.dialog-actions button:first-child, .notice > button').evaluateAll((all) => all.forEach((it) => it.click()));
    return page.url().endsWith(`#/${at}`) && !await page.locator('dialog, .notice, [role=alert], .upload').count();
  }

  /** Returns the cases: each request up to the last change, with each fault that suits it. */
  async function run(prepare, failing, faultName) {
    const fault = faults[faultName];
    proxy.failing = null;
    const opened = unused?.prepare === prepare ? unused : await open(prepare);
    const { action, before } = opened;
    const isChange = (key) => (!key.startsWith('GET') && !key.includes('dry_run')) || Boolean(action.writes?.test(key));
    unused = null;
    Object.assign(proxy, { failing, fault, hasActed: false, seen: [] });

    const steps = [...action.steps.map((it) => [it]), ...action.confirm ? [[action.confirm, action.says ?? /./]] : []];
    for (const [i, [step, says]] of steps.entries()) {
      // A failed poll can replace the page, and its first button, with an error.
      const outcome = await until(`the page offers ${step.source ?? JSON.stringify(step).slice(0, 80)}, or an error`, async () =>
        await tryStep(page, step, says) || (await errors.count() && 'error') ||
        (fault && !i && await page.getByRole('alert').count() && 'replaced'));
      if (outcome === 'replaced') return [];
      if (outcome === 'error') break;
    }
    const isLost = Boolean(fault?.respond) && isChange(failing);
    await until('the action has its effect, or the page shows an error', async () => await errors.count() ||
      (!isLost && await action.state() === action.usual && !await page.locator('[aria-busy=true], .upload[data-state=running]').count()));

    const [error, notice, state] = [await textOf(errors), await textOf(notices), await action.state()];
    const shown = `the state is ${state}, and the page says: ${notice} ${error}`;
    if (process.env.SCREENSHOTS && error)
      await page.screenshot({ path: join(process.env.SCREENSHOTS, `${prepare.name} ${failing} ${faultName}.png`.replace(/[^\w.]+/g, '-')) });
    assert.deepEqual(exceptions.splice(0), []);
    assert.ok([before, action.usual].includes(state) || ('partly' in action && state === action.partly), shown);
    if (!fault) assert.equal(error, '');
    if (state === before) assert.equal(notice, '', shown);
    else assert.doesNotMatch(notice + error, /Nothing was changed|Someone else|was not (saved|deleted|rolled back)/, shown);
    if (state !== before && state !== action.usual) assert.match(error, /Before that, 1 of 2|was added, but|may have been applied/, shown);
    if (isLost && !fault.isRefusal) {
      assert.match(error, /may have been applied/, shown);
      assert.doesNotMatch(error, /failed/, shown);
      await until('the page reloads', () => proxy.seen.slice(proxy.seen.indexOf(failing)).includes('GET /api/v1/node'));
    }
    proxy.failing = null;
    if (state === before && await tidy(action)) unused = opened;
    const keys = [...new Set(proxy.seen.slice(0, proxy.seen.findLastIndex(isChange) + 1))].sort();
    return keys.flatMap((key) => Object.keys(faults).filter((it) => isChange(key) || !faults[it].acts).map((it) => [key, it]));
  }

  const next = random(Number(seed) || 1);
  const sample = (list, most) => (seed === 'all' ? list
    : list.map((it) => [next(), it]).sort(([a], [b]) => a - b).slice(0, most).map(([, it]) => it));
  for (const [title, prepare] of sample(Object.entries(actions), SAMPLE.actions)) {
    await t.test(title, async (tt) => {
      for (const [failing, fault] of sample(await run(prepare), SAMPLE.cases))
        await tt.test(`${failing}: ${fault}`, () => run(prepare, failing, fault));
    });
  }
});
