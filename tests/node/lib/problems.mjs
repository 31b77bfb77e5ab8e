// The errors of the REST API and the codes of findings, read from their tables in the source.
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
  assert.equal(rows.length, source.match(/\bX\((?!NAME,)/g).length);
  return rows;
}

/** [{ code, status, retryable, title, hint }] */
export const problems = readProblems();

function readFindingCodes() {
  const source = readFileSync(new URL('../../../server/findings/codes.inc.h', import.meta.url), 'utf8')
    .replaceAll('\\\n', '').replace(/"\s+"/g, '');
  const macros = Object.fromEntries([...source.matchAll(/#define (\w+)\s+(".*")/g)].map(([, name, text]) => [name, text]));
  const rows = [...source.matchAll(/^FINDING\(\s*\w+,\s*"(\w+)",\s*SEVERITY_(\w+),\s*"(\w+)",\s*"([^"]*)",\s*("[^"]*"|\w+)(.*?)\)$/gms)]
    .map(([, code, severity, check, title, remedy, rest]) => ({
      code, severity: severity.toLowerCase(), check, title, remedy: JSON.parse(macros[remedy] ?? remedy),
      command: /\.command =\s*"([^"]*)"/.exec(rest)?.[1],
    }));
  assert.equal(rows.length, source.match(/SEVERITY_/g).length);
  return rows;
}

/** [{ code, severity, check, title, remedy, command }] */
export const findingCodes = readFindingCodes();
