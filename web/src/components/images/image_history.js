// The moves of the channels of one image.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../../lib/format.js';
import { nodeName } from '../../lib/images.js';
import { timeText } from '../../lib/share.js';
import { Card, Table } from '../page.js';

/** @typedef {Rest.ChannelHistory['moves'][number] & { channel: string, index: number }} Move */

/** The moves of each channel that are shown at first. */
const fewMoves = 3;

/** @type {{ title: string, cell: (move: Move) => unknown }[]} */
const columns = [
  { title: 'Channel', cell: (it) => visible(it.channel) },
  { title: 'Move', cell: ({ from, to }) => visible(`${from ?? ''} → ${to ?? '(deleted)'}`) },
  { title: 'Time', cell: (it) => it.time && timeText(it.time) },
  { title: 'By', cell: ({ recorded, by, name, node = '', node_name = null }) => (recorded
    ? `${by === 'token' ? 'token ' : ''}${visible(name || by || 'unknown')} on ${nodeName({ node, name: node_name })}`
    : 'not recorded') },
];

/** @param {{ channels: Rest.ChannelHistory[], reload: () => void }} props */
export function History({ channels, reload }) {
  const [showsAll, setShowsAll] = useState(false);
  // A node stores the record after the move, so the event of a move can arrive before its record.
  const unrecorded = channels.filter((it) => !it.moves[0]?.recorded).map((it) => `${it.channel}:${it.version}`).join();
  useEffect(() => {
    const timer = unrecorded ? setTimeout(reload, 1000) : 0;
    return () => clearTimeout(timer);
  }, [unrecorded]);
  // The times come from different clocks, so the moves keep the order of their channel.
  const all = channels.flatMap(({ channel, moves }) => moves.map((it, index) => ({ ...it, channel, index })));
  const few = all.filter((it) => it.index < fewMoves);
  return all.length > 0 && html`
    <${Card} title="Channel history" className="image-wide image-history">
      <${Table} label="Channel history" columns=${columns} rows=${showsAll ? all : few}
        keyOf=${(/** @type {Move} */ it) => `${it.channel}:${it.index}`} />
      ${few.length < all.length && html`<button type="button" class="link-button" onClick=${() => setShowsAll(!showsAll)}>
        ${showsAll ? 'Show fewer moves' : `Show all ${all.length} moves`}</button>`}
    <//>`;
}
