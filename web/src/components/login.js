// Login fields, and the menu of the logged-in user.
import { html } from 'htm/preact';
import { logIn, logOut, userName } from '../state/login.js';
import { complain } from '../state/page.js';
import { ask, Field, Menu } from './controls.js';

/**
 * A Field that is required, and by default takes a password.
 * @param {{ name: string, autocomplete: string }} props
 */
export const LoginField = (props) => html`
  <${Field} id=${`login-${props.name}`} type="password" required autocapitalize="none"
    minlength=${props.autocomplete === 'new-password' ? 8 : undefined} ...${props} />`;

function changePassword() {
  ask({
    title: 'Change the password', confirm: 'Change',
    run: (form) => logIn({ user: userName, password: form.password, new_password: form.new_password }),
    body: html`
      <p>All other sessions of ${userName} will end.</p>
      <${LoginField} name="password" label="Current password"
        autocomplete="current-password" autofocus />
      <${LoginField} name="new_password" label="New password" autocomplete="new-password" />`,
  });
}

const endLogin = () => logOut().catch((error) => complain(error, 'Logging out'));

/** Renders nothing unless the user logged in with a password or a login link. */
export const LoginMenu = () => userName && html`
  <${Menu} label=${`Logged in as ${userName}`} face=${userName} items=${[
    ...(userName === '(owner)' ? [] : [{ label: 'Change the password', run: changePassword }]),
    { label: 'Log out', run: endLogin }]} />`;
