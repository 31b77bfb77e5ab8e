// Actions that need a signature. The dashboard has no key, so it shows their commands.
import { html } from 'htm/preact';
import { quote } from '../lib/curl.js';
import { isProtected } from '../lib/images.js';
import { call, find } from '../api/client.js';
import { routes } from '../api/routes.js';
import { firnLogin, urlOption } from '../state/curl.js';
import { Command } from './controls.js';

/** Null if the user may not read its publishers. The node then decides about a change. */
export const readTrust = () => find(call('GET', routes.trust()), 'scope_missing');

/** Whether this node rejects unsigned changes. @type {(kind: 'image' | 'config', name: string) => Promise<boolean>} */
export const readIsProtected = async (kind, name) => isProtected((await readTrust())?.publishers ?? [], kind, name);

/**
 * `words` are the arguments of `firn`. The command replaces the submit button of its dialog.
 * @param {{ words: string[] }} props
 */
export const SignedCommand = ({ words }) => html`
  <p class="note warn no-submit" role="status">This action needs a
    signature, and the dashboard has no key. Run this command with the path of your key:</p>
  <${Command} text=${`firn ${words.map(quote).join(' ')} --sign KEYFILE${urlOption}`} />
  ${firnLogin() && html`<details class="cause"><summary>If the command asks for a login</summary>
    <${Command} text=${firnLogin()} what="Login command" /></details>`}`;
