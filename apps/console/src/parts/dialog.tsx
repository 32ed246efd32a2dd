/** Confirmation dialogs for writes. A dialog stays open, or reopens, if its write fails. */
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
/** Whether the user closed the dialog during its action. It stays mounted until the result is known. */
export const isDismissed = signal(false)

/** Returns why no dialog may open now, because it would replace the dialog of a pending change. */
export function findPendingChange(): string | undefined {
  return isDismissed.value ? 'Another change is still in progress' : undefined
}

/** A button that opens a dialog. Disabled unless editing is enabled and permitted. */
export function WriteButton({
  dialog,
  children,
  kind,
}: Parent & { dialog: ComponentChildren; kind?: 'primary' | 'small' }) {
  const readOnly = isEditing.value ? undefined : 'The page is read-only: switch on “Allow editing”'
  const obstacle = useContext(MayWrite)
    ? (readOnly ?? findPendingChange())
    : 'Your roles do not permit this change'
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

const WRITE_OUTCOMES: Record<RequestError['outcome'], string> = {
  'not-applied': 'Nothing was written.',
  unknown: 'The outcome is unknown. Retry only if the change is safe to apply twice.',
}

interface DialogProps extends Parent {
  title: string
  confirm: string
  isDestructive?: boolean
  /** Whether the dialog contains unsaved input, which is not discarded without confirmation. */
  hasDraft?: boolean
  /** The action to run on confirmation. Null disables the confirm button. */
  action: (() => Promise<unknown>) | null
  /** What to say about a failure's effect, if the action is not a single atomic write. */
  outcomes?: Partial<typeof WRITE_OUTCOMES>
}

export function Dialog(props: DialogProps) {
  const {
    title,
    confirm,
    isDestructive,
    hasDraft,
    action,
    outcomes = WRITE_OUTCOMES,
    children,
  } = props
  const dialog = useRef<HTMLDialogElement>(null)
  const failure = useRef<HTMLDivElement>(null)
  const titleId = useId()
  const close = (): void => dialog.current?.close('finished')
  const { submit, isBusy, error } = useSubmit(async () => {
    try {
      await action?.()
      if (dialog.current?.open) close()
      else openDialog.value = null
    } finally {
      isDismissed.value = false
      refreshAll()
    }
  })
  // A draft waits for its user to sign in again, and must not appear above the sign-in form.
  const isSuspended = mustSignIn.value || isDismissed.value
  useLayoutEffect(() => dialog.current?.[isSuspended ? 'close' : 'showModal'](), [isSuspended])
  // The dialog can reopen while the user types elsewhere, and a keystroke must not press Cancel.
  useLayoutEffect(() => failure.current?.focus(), [error, isSuspended])
  useEffect(() => {
    onbeforeunload = hasDraft && !mustSignIn.value ? (event) => event.preventDefault() : null
    return () => (onbeforeunload = null)
  }, [hasDraft, mustSignIn.value])
  // Browsers do not let a page cancel every Escape, so reopen the dialog instead.
  const onClose = (): void => {
    if (isSuspended || dialog.current?.open !== false) return
    if (isBusy && !dialog.current?.returnValue) isDismissed.value = true
    else if (hasDraft && !dialog.current?.returnValue && !window.confirm('Discard your changes?'))
      dialog.current?.showModal()
    else openDialog.value = null
  }
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onClose={onClose} onClickCapture={ignoreRepeat}>
      <form class="stack" onSubmit={submit}>
        <h2 id={titleId}>{title}</h2>
        {/* Text that was typed during the write would be lost when the dialog closes. */}
        <fieldset class="stack" disabled={isBusy}>
          {children}
        </fieldset>
        {error && (
          <div ref={failure} tabIndex={-1}>
            <Notice tone="critical">
              {error.message} {outcomes[error.outcome]}
            </Notice>
          </div>
        )}
        <div class="row end">
          <button type="button" onClick={isBusy ? () => dialog.current?.close() : close}>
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
