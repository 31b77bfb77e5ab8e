// Helpers for configurations.

import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';

import { writeFiles } from './content.mjs';
import { tempDir } from './scope.mjs';

/** Functions whose temporary folders belong to `scope`. `files` maps paths to their content. */
export function configHelpers(scope) {
  function folderOf(files) {
    const dir = tempDir(scope);
    chmodSync(dir, 0o755);
    return writeFiles(dir, files);
  }
  const tarOf = (files, headers) => ({ body: tarOfFolder(folderOf(files)), headers });
  const put = (at, name, files) => at.api('PUT', `/configs/${name}`, tarOf(files));
  return { folderOf, tarOf, put };
}

export const tarOfFolder = (dir) => execFileSync('tar', ['-cf', '-', '-C', dir, '.']);

export const report = (at, name, json) => at.api('POST', `/configs/${name}/followers`, { json });

/** The content of the file "a" in a revision. */
export const readAt = async (at, name, query = '') => `${execFileSync('tar', ['-xOf', '-', 'a'],
  { input: await at.api('GET', `/configs/${name}/content?format=tar${query}`) })}`;

export const tagsOf = async (at, name) => (await at.api('GET', '/tags?limit=1000')).items
  .map((tag) => tag.name).filter((tag) => tag.startsWith(`config:${name}:`));
