/** A progress line that is updated in place on a terminal. */
export interface StatusLine {
  show(text: string): void
  /** Keeps the current text and moves the cursor to the next line. */
  end(): void
  clear(): void
}

/** Creates a status line, which is a no-op unless `out` is a terminal. */
export function statusLine(out: NodeJS.WriteStream): StatusLine {
  if (!out.isTTY) return { show() {}, end() {}, clear() {} }
  let isOpen = false
  return {
    show(text) {
      isOpen = true
      out.write(`${CLEAR}${text.slice(0, out.columns - 1)}`)
    },
    end() {
      if (isOpen) out.write('\n')
      isOpen = false
    },
    clear() {
      if (isOpen) out.write(CLEAR)
      isOpen = false
    },
  }
}

const CLEAR = '\r\x1b[K'

/** A progress bar for a multi-phase task. Cleared from the terminal when disposed. */
export interface ProgressBar extends Disposable {
  /** Starts a phase. Returns a callback for reporting processed bytes. */
  begin(what: string, totalBytes: number): (bytes: number) => void
}

const BAR_CELLS = 30

export function progressBar(out: NodeJS.WriteStream): ProgressBar {
  const line = statusLine(out)
  return {
    begin(what, totalBytes) {
      let done = 0
      let shown = -1
      return (bytes) => {
        done += bytes
        const percent = Math.min(100, Math.floor((100 * done) / totalBytes))
        if (percent === shown) return
        shown = percent
        const cells = '='.repeat((BAR_CELLS * percent) / 100)
        line.show(`${what} [${cells.padEnd(BAR_CELLS)}] ${percent} %`)
      }
    },
    [Symbol.dispose]: () => line.clear(),
  }
}
