// Login fields, and the menu of the logged-in user.
import { html } from 'htm/preact';
import { logIn, logOut, userName } from '../state/login.js';
import { complain } from '../state/page.js';
import { ask, Menu } from './controls.js';

/**
 * @param {{ name: string, label: string, type?: string, autocomplete: string,
 *   value?: string, isFirst?: boolean }} props
 */
export const LoginField = ({ name, label, type = 'password', autocomplete, value, isFirst }) => html`
  <div class="field">
    <label for=${`login-${name}`}>${label}</label>
    <input id=${`login-${name}`} name=${name} type=${type} value=${value} required
      autocomplete=${autocomplete} autofocus=${isFirst} autocapitalize="none"
      spellcheck=${false} minlength=${autocomplete === 'new-password' ? 8 : undefined} />
  </div>`;

function changePassword() {
  ask({
    title: 'Change the password', confirm: 'Change',
    run: (form) => logIn({ user: userName, password: form.password, new_password: form.new_password }),
    body: html`
      <p>All other sessions of ${userName} will end.</p>
      <${LoginField} name="password" label="Current password"
        autocomplete="current-password" isFirst />
      <${LoginField} name="new_password" label="New password" autocomplete="new-password" />`,
  });
}

const endLogin = () => logOut().catch((error) => complain(error, 'Logging out'));

/** Renders nothing unless the user logged in with a password or a login link. */
export const LoginMenu = () => userName && html`
  <${Menu} label=${`Logged in as ${userName}`} face=${userName} items=${[
    ...(userName === '(owner)' ? [] : [{ label: 'Change the password', run: changePassword }]),
    { label: 'Log out', run: endLogin }]} />`;
