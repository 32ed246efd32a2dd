/** Session state: the signed-in user and the edit mode toggle. */
import { effect, signal } from '@preact/signals'

interface Login {
  readonly user: string
  readonly token: string
}

const STORED = 'coracle.login'

/** Persisted in session storage. The password is never stored. */
export const login = signal(JSON.parse(sessionStorage.getItem(STORED) ?? 'null') as Login | null)
export const mustSignIn = signal(false)
/**
 * Whether edit mode is on. This toggle only prevents accidental edits; permissions are enforced by
 * the server.
 */
export const isEditing = signal(false)

effect(() => sessionStorage.setItem(STORED, JSON.stringify(login.value)))

/** Reloads the page as another user or none, which clears all cached data and drafts. */
export function replaceSession(next: Login | null): void {
  // A link that was opened before the first sign-in still leads to its target.
  if (login.value) history.replaceState(null, '', location.pathname)
  login.value = next
  location.reload()
}
