import { checkString } from '@coracle/raft-core/checks'

/** A scenario comment and the commands that follow it. */
export interface ScenarioSection {
  /** The comment text, joined into one line without `#` markers. */
  readonly comment: string
  readonly commands: readonly string[]
}

/** Splits a scenario file at its comments, and leaves out the expected output. */
export function sectionsOf(text: string): readonly ScenarioSection[] {
  checkString('a scenario', text)
  let section = { comment: '', commands: [] as string[] }
  const sections = [section]
  let isOutput = false
  for (const line of text.split('\n').map((untrimmed) => untrimmed.trim())) {
    if (line === '----' || line === '') isOutput = line !== ''
    else if (isOutput) continue
    else if (line.startsWith('#')) {
      if (section.commands.length > 0) sections.push((section = { comment: '', commands: [] }))
      section.comment = `${section.comment} ${line.slice(1).trim()}`.trim()
    } else section.commands.push(line)
  }
  return sections
}
