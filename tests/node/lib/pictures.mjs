// Screenshots of a page of the dashboard, for `screens` and `picture`.

import { basename } from 'node:path';

import { assertAccessible, overflow } from './browser.mjs';

/** Waits until the page has its data. */
export async function settle(page) {
  await page.waitForTimeout(400);
  await page.getByText('Loading…').first().waitFor({ state: 'hidden', timeout: 8000 })
    .catch(() => page.complaints.push('it is still loading'));
}

/** Writes PREFIX-WIDTH-SCHEME.png for each of `widths` and `schemes`. Prints the paths, console
 * errors, a page that is wider than its window, and the violations that axe-core finds. */
export async function takePictures(page, prefix, { widths, schemes, fullPage = true }) {
  for (const width of widths.map(Number)) {
    await page.setViewportSize({ width, height: width < 500 ? 844 : 900 });
    await settle(page);
    if (await overflow(page) > 0) page.complaints.push(`wider than ${width} px`);
    for (const colorScheme of schemes) {
      await page.emulateMedia({ colorScheme });
      const path = `${prefix}-${width}-${colorScheme}.png`;
      await page.screenshot({ path, fullPage, animations: 'disabled' });
      console.log(path);
    }
  }
  await assertAccessible(page).catch((error) => page.complaints.push(...error.actual.slice(0, 5)));
  for (const complaint of new Set(page.complaints.splice(0))) console.log(`  ${basename(prefix)}: ${complaint}`);
}
