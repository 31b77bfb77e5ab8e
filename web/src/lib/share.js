// Describes who can download with a ticket.

/**
 * A ticket as the node issues it. An older node returns only `ticket`.
 * @typedef {{ ticket: string, readers?: Rest.ShareReaders, expires?: string | null }} Share
 */

/** @type {(share: Share) => string} */
export function readersText({ readers, expires }) {
  if (!readers) return '';
  if (expires)
    return `Anyone with the ticket can download until ${new Date(expires).toLocaleString('en-GB',
      { dateStyle: 'medium', timeStyle: 'short' })}.`;
  return readers === 'anyone'
    ? 'Anyone with the ticket can download, without a time limit: this node is open to all nodes. ' +
      'See “firn help access”.'
    : 'Only cluster members can use this ticket, because your role cannot create shares.';
}

/** readersText(), plus how to revoke the share of `id`. @type {(share: Share, id: string) => string} */
export const shareText = (share, id) => readersText(share) +
  (share.expires ? ` An admin can revoke the share with: firn access --withdraw ${id}` : '');
