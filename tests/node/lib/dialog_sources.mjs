// Finds the dialogs in the dashboard's source.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';

import ts from 'typescript';

const root = new URL('../../../web/src/', import.meta.url);

/** A title with "*" for each computed part, and " | " between alternatives. */
function titleOf(node) {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (ts.isConditionalExpression(node)) return `${titleOf(node.whenTrue)} | ${titleOf(node.whenFalse)}`;
  return ts.isTemplateExpression(node) ? [node.head, ...node.templateSpans.map((it) => it.literal)].map((it) => it.text).join('*') : '*';
}

const alternativesOf = (node) => (ts.isConditionalExpression(node) ? [node.whenTrue, node.whenFalse] : [node]);

function dialogsIn(path) {
  const found = [];
  (function visit(node) {
    const isDialog = ts.isCallExpression(node) && /^(ask|confirmLoss)$/.test(node.expression.text);
    for (const { properties } of isDialog ? alternativesOf(node.arguments[0]) : []) {
      assert.ok(properties?.every((it) => it.name), `${path} must spell out the properties of each dialog`);
      const [title, confirm] = ['title', 'confirm'].map((name) => properties.find((it) => it.name.text === name));
      if (confirm) found.push(`${basename(path, '.js')}: ${titleOf(title.initializer ?? title)}`);
    }
    ts.forEachChild(node, visit);
  })(ts.createSourceFile(path, readFileSync(new URL(path, root), 'utf8'), ts.ScriptTarget.Latest));
  return found;
}

/** "FILE: TITLE" of each dialog that has a submit button. */
export const findDialogs = () => readdirSync(root, { recursive: true })
  .filter((path) => path.endsWith('.js') && path !== 'components/controls.js').flatMap(dialogsIn).sort();

/** Matches the titles that the dialog "FILE: TITLE" can have. */
export const titlePattern = (name) =>
  new RegExp(`^(${name.replace(/^\w+: /, '').replace(/[.?()]/g, '\\$&').replaceAll('*', '.*').replaceAll(' | ', '|')})$`);
