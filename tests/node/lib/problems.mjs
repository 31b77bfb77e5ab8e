// The errors of the REST API, read from PROBLEM_LIST in the source.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

function readProblems() {
  const source = readFileSync(new URL('../../../server/http/problem.h', import.meta.url), 'utf8')
    .replaceAll('\\\n', '').replace(/(?<!\\)"\s+"/g, '');
  const string = String.raw`("(?:\\.|[^"\\])*")`;
  const row = new RegExp(
    String.raw`X\(\w+,\s*"(\w+)",\s*(\d+),\s*(\w+),\s*${string},\s*${string}\)`, 'g');
  const rows = [...source.matchAll(row)].map(([, name, status, retryable, title, hint]) => ({
    code: name, status: Number(status), retryable: retryable === 'true',
    title: JSON.parse(title), hint: JSON.parse(hint),
  }));
  assert.equal(rows.length, source.match(/\bX\((?!NAME)/g).length);
  return rows;
}

/** [{ code, status, retryable, title, hint }] */
export const problems = readProblems();
