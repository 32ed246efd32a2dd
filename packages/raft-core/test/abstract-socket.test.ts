import { expect, test, vi } from 'vitest'
import { abstractSocketPath } from '../src/storage/abstract-socket.ts'

test.each([
  [{ node: '20.20.2' }, 108],
  [{ node: '24.3.0', bun: '1.5.0' }, 107],
])('an abstract socket path has the greatest length that %j accepts', (versions, length) => {
  using _ = vi.spyOn(process, 'versions', 'get').mockReturnValue(versions as never)
  expect(abstractSocketPath('lock')).toBe('\0lock'.padEnd(length, '-'))
})
