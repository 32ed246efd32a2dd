import { expect, test, vi } from 'vitest'
import { builtinModule } from '../src/builtin.ts'
import { abstractSocketPath } from '../src/storage/abstract-socket.ts'

vi.mock('../src/builtin.ts')

test.each([
  [{ node: '20.20.2' }, 108],
  [{ node: '24.3.0', bun: '1.5.0' }, 107],
])('an abstract socket path has the greatest length that %j accepts', (versions, length) => {
  vi.mocked(builtinModule).mockReturnValue({ versions })
  expect(abstractSocketPath('lock')).toBe('\0lock'.padEnd(length, '-'))
})
