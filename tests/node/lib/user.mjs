// Two users of the dashboard, with the same actions: one clicks, the other has only a keyboard.
import assert from 'node:assert/strict';

import { until } from './wait.mjs';

const MAX_KEYS = 150;

export const mouseUser = {
  activate: (control) => control.click(),
  async type(field, text) {
    await field.click({ clickCount: 3 });
    await field.page().keyboard.insertText(text);
  },
  select: (field, label) => field.selectOption({ label }),
  async upload(field, file) {
    const [chooser] = await Promise.all([field.page().waitForEvent('filechooser'), field.click()]);
    await chooser.setFiles(file);
  },
};

/** Moves the focus to `control` with Tab, and with the arrow keys inside a menu or a radio group. */
async function moveTo(control) {
  await control.waitFor();
  // A click waits for this too. Tab skips a disabled control, and would use up MAX_KEYS.
  await until(`${control} is enabled`, () => control.isEnabled());
  for (let i = 0; i < MAX_KEYS; i++) {
    const key = await control.evaluate((target) => {
      const focused = document.activeElement;
      if (focused === target) return '';
      if (target.closest('[role=menu],[role=radiogroup]')?.contains(focused)) return 'ArrowDown';
      const isBefore = focused.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_PRECEDING;
      return isBefore ? 'Shift+Tab' : 'Tab';
    });
    if (!key) return;
    await control.page().keyboard.press(key);
  }
  assert.fail(`the keyboard does not reach ${control}`);
}

export const keyboardUser = {
  async activate(control) {
    await moveTo(control);
    const isBox = ['radio', 'checkbox'].includes(await control.getAttribute('type'));
    await control.page().keyboard.press(isBox ? 'Space' : 'Enter');
  },
  async type(field, text) {
    await moveTo(field);
    await field.page().keyboard.press('Control+A');
    await field.page().keyboard.insertText(text);
  },
  async select(field, label) {
    await moveTo(field);
    const index = (await field.locator('option').allTextContents()).indexOf(label);
    assert.notEqual(index, -1, label);
    for (const key of ['Home', ...Array(index).fill('ArrowDown')]) await field.page().keyboard.press(key);
  },
  async upload(field, file) {
    const chosen = field.page().waitForEvent('filechooser');
    await moveTo(field);
    await field.page().keyboard.press('Space');
    await (await chosen).setFiles(file);
  },
};
