/** The progress of a command: one line that a terminal updates in place. */
export interface StatusLine {
  show(text: string): void
  /** Leaves the line as it is. Further output starts on the next one. */
  end(): void
  clear(): void
}

/** A pipe gets no progress. */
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

/** A bar for each part of a long task. Disposal removes it from the terminal. */
export interface ProgressBar extends Disposable {
  /** Begins a part. Returns the function that counts its bytes. */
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
