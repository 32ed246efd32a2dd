/** The servers that take etcd's flags. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface Product {
  readonly name: string
  /** The program and its first arguments, which the flags follow. */
  readonly command: readonly string[]
  /** Is passed to `Child`, whose option of this name explains it. Default false. */
  readonly isDetached?: boolean
}

/** The server of this workspace, or the `main.js` of another version. */
export function coracle(program: string = builtProgram('main')): Product {
  return { name: 'Coracle', command: [process.execPath, program], isDetached: true }
}

/** The etcd on the PATH, or another one. */
export function etcd(program = 'etcd'): Product {
  return { name: 'etcd', command: [program] }
}

/** The path of a program that the build of the server writes. */
export function builtProgram(name: 'main' | 'local-cluster'): string {
  if (process.env['TEST_MAY_START_SERVER'] === 'false')
    throw new Error('the server is not rebuilt for this test; move it to a *.long.test.ts file')
  // Applications bundle this file, so its depth in the workspace varies.
  let root = import.meta.dirname
  while (!existsSync(join(root, 'pnpm-workspace.yaml')) && root !== dirname(root))
    root = dirname(root)
  const path = join(root, 'apps/kv-server/dist', `${name}.js`)
  if (!existsSync(path)) throw new Error(`${path} is missing: run pnpm build first`)
  return path
}
