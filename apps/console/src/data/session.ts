/** Who uses the page, and whether they have allowed it to write. */
import { effect, signal } from '@preact/signals'

interface Login {
  readonly user: string
  readonly token: string
}

const STORED = 'coracle.login'

/** Kept for the life of the tab. The password is never stored. */
export const login = signal(JSON.parse(sessionStorage.getItem(STORED) ?? 'null') as Login | null)
export const mustSignIn = signal(false)
/** Protects against slips only: permissions are the server's. */
export const isEditing = signal(false)

effect(() => sessionStorage.setItem(STORED, JSON.stringify(login.value)))

/** Loads the page anew, so that nothing that the user has seen stays in it. */
export function signOut(): void {
  login.value = null
  location.reload()
}
