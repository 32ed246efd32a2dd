/** Prints a message for the operator. */
export function say(text: string): void {
  process.stderr.write(`${text}\n`)
}
