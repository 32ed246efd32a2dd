/** Output for the local cluster. On a terminal, the status table is updated in place. */

export interface Screen {
  /** Whether the table is updated in place. */
  readonly isLive: boolean
  /** Prints a line above the table. */
  say(line: string): void
  /** Redraws the table. If the output is piped, only the first table is printed. */
  show(table: readonly string[]): void
  /** Stops updating the table. Further lines are printed below it. */
  leave(): void
}

export function openScreen(out: NodeJS.WriteStream): Screen {
  return out.isTTY ? terminal(out) : pipe(out)
}

function pipe(out: NodeJS.WriteStream): Screen {
  let hasTable = false
  return {
    isLive: false,
    say: (line) => write(out, `${line}\n`),
    show(table) {
      if (!hasTable) write(out, `${table.join('\n')}\n`)
      hasTable = true
    },
    leave() {},
  }
}

/** Keeps the table at the bottom of the output by redrawing it after each line. */
function terminal(out: NodeJS.WriteStream): Screen {
  let table: readonly string[] = []
  const clear = (): string => (table.length === 0 ? '' : `\r\x1b[${table.length}A\x1b[0J`)
  const text = (): string => table.map((line) => `${line}\n`).join('')
  return {
    isLive: true,
    say: (line) => write(out, `${clear()}${line}\n${text()}`),
    show(next) {
      if (next.join('\n') === table.join('\n')) return
      const cleared = clear()
      table = next
      write(out, `${cleared}${text()}`)
    },
    leave() {
      table = []
      // Overwrites the ^C that the terminal echoed.
      write(out, '\r')
    },
  }
}

function write(out: NodeJS.WriteStream, text: string): void {
  out.write(text)
}
