// The operations of the REST interface, as openapi.yaml lists them.

import { readFileSync } from 'node:fs';

import { parse } from 'yaml';

/** { id, method, scope, path }: the scope that it needs, and something in place of each
 * parameter in the path. */
export function operations() {
  const file = new URL('../../../openapi/openapi.yaml', import.meta.url);
  return Object.entries(parse(readFileSync(file, 'utf8')).paths).flatMap(([path, methods]) =>
    Object.entries(methods).filter(([, { operationId }]) => operationId)
      .map(([method, { operationId, security }]) => ({
        id: operationId, method: method.toUpperCase(), scope: security[0]?.token[0],
        path: path.replace(/\{[^}]*\}/g, '00000000'),
      })));
}

/** The operations that no scope permits: they need the node's owner. */
export const ownerOnly = new Set(['addLoginLink', 'enableRemote', 'disableRemote']);
