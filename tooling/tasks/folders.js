/** Checks that imports between the folders of a package go one way, types included. */
import { readdirSync, readFileSync } from 'node:fs'
import { posix, sep } from 'node:path'

/** The folders from the bottom up: each may import only those before it. */
const ORDERS = {
  'packages/kv-state-machine/src': [
    'bytes',
    'tasks',
    'engine',
    'engine/files',
    'engine/index',
    'engine/log',
    'engine/mvcc',
    'engine/checkpoint',
    'engine/cleaning',
    'engine/transfer',
    'commands',
    'cluster',
    'lease',
    'kv',
    'watch',
    'auth',
    'migration',
    'snapshot',
    'machine',
    'salvage',
    '.',
  ],
}

/** @returns {Generator<string>} A line for each violation. */
export function* wrongImports() {
  for (const [root, order] of Object.entries(ORDERS)) {
    const directory = new URL(`../../${root}/`, import.meta.url)
    const files = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    for (const file of files.filter((name) => name.endsWith('.ts'))) {
      const folder = posix.dirname(file.replaceAll(sep, '/'))
      if (!order.includes(folder)) yield `${root}/${folder} is not in tooling/tasks/folders.js`
      const source = readFileSync(new URL(file, directory), 'utf8')
      for (const [, path = ''] of source.matchAll(/from '(\.[^']*)'/g)) {
        const target = posix.dirname(posix.join(folder, path))
        if (order.indexOf(target) > order.indexOf(folder))
          yield `${root}/${file} imports ${path}, but ${target} is above ${folder}`
      }
    }
  }
}
