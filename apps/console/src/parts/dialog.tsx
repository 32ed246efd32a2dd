/** Confirmation dialogs for writes. A dialog stays open if its write fails. */
import type { ComponentChildren } from 'preact'
import { useContext, useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { signal } from '@preact/signals'
import { refreshAll } from '../data/keep-current.ts'
import { RequestError } from '../data/request-error.ts'
import { isEditing, mustSignIn } from '../data/session.ts'
import { Notice, type Parent } from './layout.tsx'
import { MayWrite } from './write-scope.tsx'

/** The open dialog. Its props are captured on opening, so background refreshes do not affect it. */
export const openDialog = signal<ComponentChildren>(null)

/** A button that opens a dialog. Disabled unless editing is enabled and permitted. */
export function WriteButton({
  dialog,
  children,
  kind,
}: Parent & { dialog: ComponentChildren; kind?: 'primary' | 'small' }) {
  const readOnly = isEditing.value ? undefined : 'The page is read-only: switch on “Allow editing”'
  const obstacle = useContext(MayWrite) ? readOnly : 'Your roles do not permit this change'
  return (
    <button
      type="button"
      class={kind}
      disabled={obstacle !== undefined}
      title={obstacle}
      onClick={() => (openDialog.value = dialog)}
    >
      {children}
    </button>
  )
}

interface DialogProps extends Parent {
  title: string
  confirm: string
  isDestructive?: boolean
  /** Whether the dialog contains unsaved input, which is not discarded without confirmation. */
  hasDraft?: boolean
  /** The action to run on confirmation. Null disables the confirm button. */
  action: (() => Promise<unknown>) | null
}

export function Dialog({ title, confirm, isDestructive, hasDraft, action, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const titleId = useId()
  const close = (): void => dialog.current?.close('finished')
  const { submit, isBusy, error } = useSubmit(async () => {
    await action?.().finally(refreshAll)
    close()
  })
  const isSuspended = mustSignIn.value
  // A draft waits for its user to sign in again, and must not appear above the sign-in form.
  useLayoutEffect(() => dialog.current?.[isSuspended ? 'close' : 'showModal'](), [isSuspended])
  useEffect(() => {
    onbeforeunload = hasDraft && !isSuspended ? (event) => event.preventDefault() : null
    return () => (onbeforeunload = null)
  }, [hasDraft, isSuspended])
  // Browsers do not let a page cancel every Escape, so reopen the dialog instead.
  const onClose = (): void => {
    if (isSuspended) return
    if (hasDraft && !dialog.current?.returnValue && !window.confirm('Discard your changes?'))
      dialog.current?.showModal()
    else openDialog.value = null
  }
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onClose={onClose} onClickCapture={ignoreRepeat}>
      <form class="stack" onSubmit={submit}>
        <h2 id={titleId}>{title}</h2>
        {children}
        {error && (
          <Notice tone="critical">
            <p>{error.message}</p>
            {error.isTemporary && (
              <p>The outcome is unknown. Retry only if the change is safe to apply twice.</p>
            )}
          </Notice>
        )}
        <div class="row end">
          <button type="button" onClick={close}>
            {isBusy ? 'Close' : 'Cancel'}
          </button>
          <button
            class={isDestructive ? 'primary critical' : 'primary'}
            disabled={action === null || isBusy}
          >
            {isBusy ? 'Working…' : confirm}
          </button>
        </div>
      </form>
    </dialog>
  )
}

/** The first click of a double-click can put a different button under the pointer. */
function ignoreRepeat(event: MouseEvent): void {
  if (event.detail < 2) return
  event.preventDefault()
  event.stopPropagation()
}

/** Tracks the pending and error state of a form submission. */
export function useSubmit(action: () => Promise<void>) {
  const [state, setState] = useState<{ isBusy: boolean; error?: RequestError }>({ isBusy: false })
  const submit = (event: Event): void => {
    event.preventDefault()
    setState({ isBusy: true })
    action().then(
      () => setState({ isBusy: false }),
      (error: unknown) => setState({ isBusy: false, error: RequestError.of(error) }),
    )
  }
  return { ...state, submit }
}
