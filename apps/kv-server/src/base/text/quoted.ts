/** Quotes an argument if necessary: for PowerShell on Windows, and otherwise for a POSIX shell. */
export function quoted(word: string): string {
  // PowerShell also treats typographic quotation marks as delimiters.
  if (process.platform === 'win32')
    return /^[\w.:/\\-]+$/.test(word) ? word : `'${word.replaceAll(/['\u2018-\u201b]/g, '$&$&')}'`
  return /^[\w.,:/@[\]-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
