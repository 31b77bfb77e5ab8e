// Headless Chromium, and the errors and warnings that it reports.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync } from 'node:fs';

import { chromium } from 'playwright-core';

import { STEP_MS, until } from './wait.mjs';

// Ubuntu's chromium-browser is a script that starts a snap. The snap may be absent, and cannot
// read the tests' temporary files.
const isSnapStub = (path) => statSync(path).size < 65536 && readFileSync(path, 'latin1').includes('/snap/bin/');

// The headless shell is Chromium without its window, which costs a second of CPU for each context.
const program = process.env.CHROMIUM ??
  ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
    .map((name) => `/usr/bin/${name}`).find((path) => existsSync(path) && !isSnapStub(path));

/** Why there is no browser to test with, or false. */
export const missing = process.env.NO_NAMESPACE
  ? `${process.env.NO_NAMESPACE}, so Chromium could contact other machines`
  : !program && 'no Chromium here';

export async function openBrowser(t) {
  const browser = await chromium.launch({
    executablePath: program,
    // A sandbox needs a user who is not root.
    args: process.getuid() === 0 ? ['--no-sandbox'] : [],
  });
  t.after(() => browser.close());
  return browser;
}

/** A page at `url`. `page.complaints` collects what a person would see in the
 * console: errors, warnings, breaches of the content security policy. With a
 * `password`, the page first logs in. */
export async function openPage(context, url, password) {
  const page = await context.newPage();
  page.setDefaultTimeout(STEP_MS);
  page.complaints = [];
  page.on('console', (message) => {
    if (['error', 'warning'].includes(message.type()))
      page.complaints.push(`${message.type()}: ${message.location().url} ${message.text()}`);
  });
  page.on('pageerror', (error) => page.complaints.push(String(error)));
  page.on('dialog', (dialog) => {
    page.complaints.push(`dialog: ${dialog.message()}`);
    dialog.dismiss();
  });
  await page.addInitScript(() => {
    addEventListener('securitypolicyviolation', (event) =>
      console.error(`policy: ${event.violatedDirective} ${event.blockedURI}`));
  });
  await page.goto(url);
  if (password) {
    await page.getByLabel('Password', { exact: true }).fill(password);
    await press(page, 'Log in');
  }
  // The name of the node, when it is known.
  await page.waitForSelector('.menu-face:not(:text-is("this node"))');
  // These responses have made the page ask for the password.
  if (password) page.complaints = page.complaints.filter((text) => !text.includes('status of 401'));
  return page;
}

/** Go to a page by its link in the sidebar, or by the menu at the foot of the sidebar. */
export async function goTo(page, title) {
  const opener = page.getByRole('button', { name: 'Menu', exact: true });
  if (await opener.isVisible()) await opener.click();
  const pages = page.getByRole('navigation', { name: 'Pages' });
  await pages.getByRole('group', { name: 'Cluster' }).waitFor();
  const link = pages.getByRole('link', { name: title });
  const folded = pages.getByRole('button', { name: 'Cluster', expanded: false });
  if (!await link.count() && await folded.count()) await folded.click();
  if (await link.count()) return link.click();
  await page.getByRole('button', { name: 'More pages and settings' }).click();
  return page.getByRole('menuitem', { name: title }).click();
}

/** Go to the view of what the node stores. */
export async function goToStored(page) {
  await goTo(page, 'Files');
  await page.getByRole('link', { name: 'On this node', exact: true }).click();
}

/** Fails if axe-core finds any violation in what the page shows now. */
export async function assertAccessible(page) {
  // evaluate() is exempt from the content security policy; a script element is not.
  if (!await page.evaluate(() => 'axe' in window))
    await page.evaluate(readFileSync(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8'));
  const { violations } = await page.evaluate(() =>
    window.axe.run({ resultTypes: ['violations'], preload: false }));
  assert.deepEqual(violations.flatMap(({ id, nodes }) => nodes.map((it) => `${id}: ${it.html} ${it.failureSummary}`)), []);
}

export const assertCalm = (page) => assert.deepEqual(page.complaints, []);

/** Texts whose contrast is below WCAG AA, as "ratio text". */
export const poorContrast = (page) => page.evaluate(() => {
  const canvas = document.createElement('canvas').getContext('2d',
    { willReadFrequently: true });
  const rgba = (css) => {
    canvas.clearRect(0, 0, 1, 1);
    canvas.fillStyle = css;
    canvas.fillRect(0, 0, 1, 1);
    const [r, g, b, a] = canvas.getImageData(0, 0, 1, 1).data;
    return [r, g, b, a / 255];
  };
  const over = (top, below) =>
    [0, 1, 2].map((i) => top[i] * top[3] + below[i] * (1 - top[3])).concat(1);
  const ground = (element) => {
    const layers = [];
    for (let e = element; e; e = e.parentElement) {
      const color = rgba(getComputedStyle(e).backgroundColor);
      layers.push(color);
      if (color[3] === 1) break;
    }
    return layers.reduceRight((below, top) => over(top, below), [255, 255, 255, 1]);
  };
  const luminance = ([r, g, b]) => {
    const [x, y, z] = [r, g, b].map((v) => {
      const c = v / 255;
      return c <= 0.03928 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4;
    });
    return 0.2126 * x + 0.7152 * y + 0.0722 * z;
  };
  const poor = new Set();
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const text = texts.currentNode.data.trim();
    const element = texts.currentNode.parentElement;
    // Controls that cannot be used are exempt (WCAG 1.4.3).
    if (!text || !element.checkVisibility() || element.closest(':disabled,[aria-disabled],noscript'))
      continue;
    const back = ground(element);
    const front = over(rgba(getComputedStyle(element).color), back);
    const [high, low] = [luminance(front), luminance(back)].sort((a, b) => b - a);
    const ratio = (high + 0.05) / (low + 0.05);
    if (ratio < 4.5) poor.add(`${ratio.toFixed(2)} ${text.slice(0, 40)}`);
  }
  return [...poor];
});

/** How much wider the page is than its window. */
export const overflow = (page) => page.evaluate(() =>
  document.documentElement.scrollWidth - document.documentElement.clientWidth);

/** The window in which Overview must need no scrolling. */
export const FIRST_SCREEN = { width: 1440, height: 860 };

/** Fails unless the window contains the verdict, the map with its legend, the first problem and the first rollout. */
export async function assertFirstScreen(page) {
  const outside = () => page.evaluate(() => ['.verdict', '.map-view', '.issue summary', '.rollout'].filter((selector) => {
    const box = document.querySelector(selector)?.getBoundingClientRect();
    return box ? box.bottom + scrollY > innerHeight || box.right > innerWidth : /verdict|map/.test(selector);
  }));
  await page.locator('.map-node').first().waitFor();
  // The map follows a new window size in a later frame.
  await until('the first screen fits', async () => !(await outside()).length).catch(async () => assert.deepEqual(await outside(), []));
}

/** Saves a picture of the window, if SCREENSHOTS names a folder. */
export const screenshot = (page, name) =>
  process.env.SCREENSHOTS && page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });

/** Headless Chromium has no hidden tabs, so this simulates one. */
export const setHidden = (page, isHidden) => page.evaluate((value) => {
  Object.defineProperty(document, 'hidden', { value, configurable: true });
  document.dispatchEvent(new Event('visibilitychange'));
}, isHidden);

export const press = (within, name) => within.getByRole('button', { name, exact: true }).click();

/** Presses the button `name`, and holds back the change that it sends until `meanwhile` has finished. */
export async function pressSlowly(within, name, meanwhile) {
  const page = within.page?.() ?? within;
  let held;
  const hold = (route) => {
    if (held || route.request().method() === 'GET') route.fallback();
    else held = route;
  };
  await page.route('**/api/v1/**', hold);
  await press(within, name);
  await until('the change is sent', () => held);
  await meanwhile();
  await held.continue();
  await held.request().response();
  await page.unroute('**/api/v1/**', hold);
}

/** A context of `browser` that closes with the scope. */
export async function openContext(scope, browser, options) {
  const context = await browser.newContext(options);
  scope.after(() => context.close());
  return context;
}

/** Choose an item in the menu of a row. */
export async function choose(row, name, options) {
  await row.getByRole('button', { name: /^More/ }).click();
  await row.page().getByRole('menuitem', { name, ...options }).click();
}
