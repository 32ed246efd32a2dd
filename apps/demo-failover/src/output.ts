/** Prints the steps of the demo and their results. */
import { colors } from '@coracle/server/colors'

export interface Output {
  /** Runs a step and prints the `shows` field of its result. */
  step<Result extends { readonly shows: string }>(
    title: string,
    work: (progress: (text: string) => void) => Promise<Result>,
  ): Promise<Result>
  say(text: string): void
}

/** Creates the step printer. Progress updates are shown only on a TTY. */
export function createOutput(out: NodeJS.WriteStream): Output {
  let number = 0
  const rewrite = (text: string): void => {
    if (out.isTTY) out.write(`\r\x1b[K${text}`)
  }
  return {
    async step(title, work) {
      number += 1
      const label = `${colors.dim(`${number}.`)} ${title}`
      rewrite(`  ${label}`)
      try {
        const result = await work((text) => rewrite(`  ${label} ${colors.dim(text)}`))
        rewrite('')
        out.write(`${colors.green('✔')} ${label}\n     ${result.shows}\n`)
        return result
      } catch (error) {
        rewrite('')
        out.write(`${colors.red('✘')} ${label}\n`)
        throw error
      }
    },
    say: (text) => {
      out.write(`${text}\n`)
    },
  }
}
