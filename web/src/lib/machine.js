// The node that this page shows: the serving node, or another member reached through it.
// The URL selects another member with "?node=NAME" before the "#".

/** The name or id of the other node; '' for the node that serves the page. */
export const machine =
  new URLSearchParams(globalThis.location?.search ?? '').get('node') ?? '';

/** The prefix of every request path; the serving node forwards such requests. */
export const machinePath =
  machine && `api/v1/nodes/${encodeURIComponent(machine)}/`;

/**
 * The address of the same page for another node.
 * @param {string} name '' for the node that serves the page
 * @param {string} hash
 */
export const addressOf = (name, hash) =>
  `${name ? `?node=${encodeURIComponent(name)}` : './'}${hash}`;
