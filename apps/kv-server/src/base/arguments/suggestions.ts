/**
 * Generates "did you mean" suggestions for unknown flags, environment variables, config keys and
 * commands.
 */
import editDistance from 'damerau-levenshtein'

/** The maximum edit distance that is treated as a typo. */
const MAX_EDITS = 3
/** The maximum number of suggestions. */
const MAX_NAMES = 3

/**
 * Returns a "did you mean" suffix for an error message, or an empty string if no known name is
 * similar.
 */
export function didYouMean(
  given: string,
  known: readonly string[],
  written: (name: string) => string = (name) => name,
): string {
  const names = nearest(given.toLowerCase().replaceAll('_', '-'), known).map(written)
  return names.length === 0 ? '' : `: did you mean ${names.join(' or ')}?`
}

/** Returns the closest names by edit distance. Falls back to matching hyphen-separated words. */
function nearest(given: string, known: readonly string[]): readonly string[] {
  // Skip names whose length differs too much. The edit distance is at least the length difference.
  const isNear = (name: string): boolean => Math.abs(name.length - given.length) <= MAX_EDITS
  const distances = known.map((name) => (isNear(name) ? editDistance(given, name).steps : Infinity))
  const least = Math.min(...distances)
  if (least <= Math.min(MAX_EDITS, Math.ceil(given.length / 4)))
    return known.filter((_, i) => distances[i] === least).slice(0, MAX_NAMES)
  const longer = known.filter((name) => containsWords(name, given))
  if (longer.length > 0) return longer.length > MAX_NAMES ? [] : longer
  const shorter = known.filter((name) => name.includes('-') && containsWords(given, name))
  return shorter.toSorted((a, b) => b.length - a.length).slice(0, 1)
}

function containsWords(name: string, part: string): boolean {
  const words = name.split('-')
  return part.split('-').every((word) => words.includes(word))
}
