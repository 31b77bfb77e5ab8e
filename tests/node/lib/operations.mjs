// The operations of the REST interface, as openapi.yaml lists them.

import { readFileSync } from 'node:fs';

import { CORE_SCHEMA, load } from 'js-yaml';

let parsed;

// The package `yaml` would need a second for the file.
function shared() {
  parsed ??= load(
    readFileSync(new URL('../../../openapi/openapi.yaml', import.meta.url), 'utf8'), { schema: CORE_SCHEMA });
  return parsed;
}

/** openapi.yaml, parsed. The caller may change the result. */
export const openapi = () => structuredClone(shared());

/** { id, method, scope, path }: the scope that it needs, and something in place of each
 * parameter in the path. */
export function operations() {
  return Object.entries(shared().paths).flatMap(([path, methods]) =>
    Object.entries(methods).filter(([, { operationId }]) => operationId)
      .map(([method, { operationId, security }]) => ({
        id: operationId, method: method.toUpperCase(), scope: security[0]?.token[0],
        path: path.replace(/\{[^}]*\}/g, '00000000'),
      })));
}

/** The operations that no scope permits: they need the node's owner. */
export const ownerOnly = new Set(['addLoginLink', 'enableRemote', 'disableRemote']);
