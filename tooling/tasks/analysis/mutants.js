/** Samples mutants and formats their results. Lines and columns start at 0, as in Stryker's API. */
import { createHash } from 'node:crypto'

/**
 * Returns a random sample, in source order. A mutant's rank does not depend on its line number, so a
 * seed selects nearly the same mutants after an edit.
 */
export function sampleMutants(mutants, size, seed) {
  const occurrences = new Map()
  const ranked = mutants.map((mutant) => {
    const key = JSON.stringify([seed, mutant.fileName, mutant.original, mutant.replacement])
    occurrences.set(key, (occurrences.get(key) ?? 0) + 1)
    return {
      mutant,
      rank: createHash('sha256')
        .update(key + occurrences.get(key))
        .digest('hex'),
    }
  })
  ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1))
  const chosen = new Set(ranked.slice(0, size).map(({ mutant }) => mutant))
  return mutants.filter((mutant) => chosen.has(mutant))
}

/**
 * Calls `run(mutants, limit)`, which sets their results, and repeats it for those that ran out of time.
 * Each call first measures the unmutated tests, and allows `factor` times their duration plus `extraMs`,
 * so the second limit also reflects a load that began during the first run.
 */
export async function runWithRetry(mutants, run) {
  await run(mutants, { name: 'first attempt', factor: 2, extraMs: 3000 })
  const slow = mutants.filter(ranOutOfTime)
  await run(slow, { name: 'retry after a timeout', factor: 4, extraMs: 15_000 })
  for (const mutant of slow.filter(ranOutOfTime)) mutant.status = 'Timeout'
}

function ranOutOfTime({ status, statusReason = '' }) {
  if (status === 'Killed') return /^(Test|Hook) timed out/.test(statusReason)
  // Stryker gives a reason if it has counted too many iterations, which does not depend on the load.
  return status === 'Timeout' && statusReason === ''
}

/** Stryker's IDs differ between runs, so this identifies a mutant within its file. */
export function mutantKey({ location: { start, end }, mutatorName, replacement }, origin = 0) {
  const position = [start.line, start.column, end.line, end.column].map((n) => n - origin)
  return JSON.stringify([position, mutatorName, replacement])
}

export function originalCode(source, { start, end }) {
  const lines = source.split('\n').slice(start.line, end.line + 1)
  lines.push(lines.pop().slice(0, end.column))
  return lines.join('\n').slice(start.column)
}

/** Whether a record of equivalent-mutants.json describes this mutant of the file's `source`. */
export function matchesRecord(record, source, { fileName, location, original, replacement }) {
  return (
    record.fileName === fileName &&
    record.original === abbreviate(original) &&
    record.replacement === abbreviate(replacement) &&
    record.line === source.split('\n')[location.start.line].trim()
  )
}

function abbreviate(code) {
  return code.replaceAll(/\s+/g, ' ').replace(/(?<=^.{100}).+/, '...')
}

const OUTCOMES = {
  Killed: 'killed',
  Timeout: 'timed out',
  Survived: 'survived',
  NoCoverage: 'not covered',
  Ignored: 'equivalent',
  RuntimeError: 'crashed the test run',
}

/** Lists each mutant that did not fail a test, followed by the score. */
export function formatResults(mutants) {
  const count = (...statuses) => mutants.filter(({ status }) => statuses.includes(status)).length
  const detected = count('Killed', 'Timeout')
  const total = detected + count('Survived', 'NoCoverage')
  const score = total === 0 ? 'none' : `${Math.floor((100 * detected) / total)} %`
  const counts = Object.entries(OUTCOMES).map(([status, name]) => `${count(status)} ${name}`)
  return [
    ...mutants.filter(({ status }) => status !== 'Killed').map(formatMutant),
    `score: ${score} (${detected} of ${total}); ${counts.join(', ')}`,
  ].join('\n')
}

function formatMutant({ fileName, location: { start }, status, mutatorName, ...code }) {
  return [
    `${fileName}:${start.line + 1}:${start.column + 1} ${OUTCOMES[status]} (${mutatorName})`,
    `  - ${abbreviate(code.original)}`,
    `  + ${abbreviate(code.replacement)}`,
  ].join('\n')
}
