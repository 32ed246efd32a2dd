import { join } from 'node:path'
import ts from 'typescript'
import { expect, test } from 'vitest'
import { libraries, publicExports } from '../libraries.js'
import { root } from './example-projects.ts'

const PORTABLE = /\/(raft-core|kv-state-machine|linearizability|simulator|\w+-memory)$/

test("the built declarations of the packages for browsers do not import Node's types", () => {
  const entries = libraries(root)
    .filter(({ manifest }) => PORTABLE.test(manifest.name))
    .flatMap(({ folder, manifest }) =>
      publicExports(manifest).map(([, { types }]) => join(root, folder, types)),
    )
  const options = { module: ts.ModuleKind.NodeNext, types: [], noLib: true }
  const files = ts.createProgram(entries, options).getSourceFiles()
  expect(files.length).toBeGreaterThan(entries.length)
  const withNode = files.filter(({ text }) => /from ['"]node:|\bNodeJS\./.test(text))
  expect(withNode.map(({ fileName }) => fileName)).toEqual([])
})
