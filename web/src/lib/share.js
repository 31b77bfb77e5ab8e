// Describes who can download with a ticket.

/**
 * A ticket as the node issues it.
 * @typedef {{ ticket: string, readers: Rest.ShareReaders, expires: string | null,
 *   writes_ignored?: boolean }} Share
 */

/** @type {(time: string) => string} */
export const timeText = (time) =>
  new Date(time).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

/** @type {(share: Share) => string} */
export function readersText({ readers, expires }) {
  if (expires) return `Anyone with the ticket can download until ${timeText(expires)}.`;
  return readers === 'anyone'
    ? 'Anyone with the ticket can download, without a time limit: this node is open to all nodes. ' +
      'An admin can change that under Access.'
    : 'Only cluster members can use this ticket, because your role cannot create shares.';
}

/** readersText(), plus where to revoke the share. @type {(share: Share) => string} */
export const shareText = (share) =>
  (share.writes_ignored ? 'The writes of a non-member will not arrive, because the document belongs to a cluster. ' : '') +
  readersText(share) + (share.expires ? ' You can revoke the share under Access.' : '');
