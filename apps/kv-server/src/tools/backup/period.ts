import { InvalidArgumentError, Option } from 'commander'
import { parseDuration } from '../../base/text/duration.ts'

const DAY_MS = 86_400_000

/** Defines a duration flag that extends etcdctl's syntax with days, as in `1d12h`. */
export function period(name: string, description: string): Option {
  return new Option(`--${name} <duration>`, description).argParser((text) => {
    if (text === 'forever' && name === 'keep') return Infinity
    const [, days = 0, rest] = /^(?:(\d+(?:\.\d+)?)d)?(.*)$/s.exec(text) ?? []
    const ms = Math.round(Number(days) * DAY_MS + (parseDuration(rest || '0') ?? Number.NaN))
    if (ms > 0) return ms
    throw new InvalidArgumentError('It must be a positive duration, such as 14d, 12h or 5s.')
  })
}
