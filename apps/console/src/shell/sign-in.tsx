import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { request } from '../data/request.ts'
import { login, mustSignIn, replaceSession } from '../data/session.ts'
import { useSubmit } from '../parts/dialog.tsx'
import { Notice } from '../parts/layout.tsx'

/** Shown as a modal overlay so that unsaved edits survive token expiry. */
export function SignIn() {
  const dialog = useRef<HTMLDialogElement>(null)
  const [user, setUser] = useState(login.value?.user ?? '')
  const [password, setPassword] = useState('')
  const { submit, isBusy, error } = useSubmit(async () => {
    const next = { user, ...(await request('signIn', { user, password })) }
    if (login.value?.user !== user) return replaceSession(next)
    login.value = next
    mustSignIn.value = false
  })
  const show = (): void => dialog.current?.showModal()
  useLayoutEffect(show, [])
  return (
    <dialog ref={dialog} class="sign-in" aria-label="Sign in" onClose={show}>
      <form class="stack" onSubmit={submit}>
        <img src="icon.svg" alt="" />
        <div>
          <h2>Sign in</h2>
          <p class="muted">
            {login.value ? 'Your session has expired.' : 'This cluster requires authentication.'}
          </p>
        </div>
        <label>
          User
          <input
            required
            autocomplete="username"
            autocapitalize="off"
            value={user}
            onInput={(event) => setUser(event.currentTarget.value)}
          />
        </label>
        <label>
          Password
          <input
            type="password"
            autocomplete="current-password"
            value={password}
            onInput={(event) => setPassword(event.currentTarget.value)}
          />
        </label>
        {error && <Notice tone="critical">{error.message}</Notice>}
        <button class="primary" disabled={isBusy}>
          Sign in
        </button>
      </form>
    </dialog>
  )
}
