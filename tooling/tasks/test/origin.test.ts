import { expect, test } from 'vitest'
import { linksToSource } from '../packing/origin.js'

test.each([
  'https://git.example/team/coracle',
  'https://name:token@git.example/team/coracle.git',
  'https://token@git.example/team/coracle.git/',
  'ssh://git@git.example:2222/team/coracle.git',
  'git@git.example:team/coracle.git',
])('converts the remote %s to a web URL without credentials', (origin) => {
  expect(linksToSource(origin, 'packages/tables')).toEqual({
    homepage: 'https://git.example/team/coracle#readme',
    repository: {
      type: 'git',
      url: 'git+https://git.example/team/coracle.git',
      directory: 'packages/tables',
    },
  })
})

test.each([null, '/home/me/coracle', 'file:///home/me/coracle'])(
  'omits repository links when the origin is %s',
  (origin) => {
    expect(linksToSource(origin, 'packages/tables')).toEqual({})
  },
)
