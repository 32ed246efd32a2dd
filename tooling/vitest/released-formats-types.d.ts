/** The types of released-formats.ts are separate, because raft-core is checked without Node's types. */

/** Samples and outputs consist of JSON values, bytes and bigints. */
export interface Format<Sample, Output> {
  /** Use a different value for each field. A fixture keeps its own sample, so this one may change. */
  readonly sample: Sample
  write(this: void, sample: Sample): Output | Promise<Output>
  /** Returns the sample from which the output was written. */
  read?(this: void, output: Output): unknown
  /**
   * Selects the deterministic part of the output, which must stay the same so that users can roll
   * back. Objects may gain fields. Defaults to the entire output, and `null` selects nothing.
   */
  readonly pinned?: ((output: Output) => unknown) | null
  /** The last release before a deliberate change to the writer. Its output is then only read. */
  readonly changedAfter?: string
}

export type Formats = Readonly<Record<string, Format<unknown, unknown>>>

/** Checks that the members of a format have matching types. */
export function format<Sample, Output>(definition: Format<Sample, Output>): Formats[string]

/**
 * Defines tests for each fixture in the directory `released/formats` next to the test file. Under
 * `pnpm promise`, records the fixture of the new release instead.
 */
export function testReleasedFormats(testUrl: string, formats: Formats): void
