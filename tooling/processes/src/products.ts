/** Server implementations that accept etcd's flags. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface Product {
  readonly name: string
  /** The executable and any arguments that precede the flags. */
  readonly command: readonly string[]
  /** See `ChildOptions.isDetached`. Default: false. */
  readonly isDetached?: boolean
}

/** Runs this workspace's server build, or the given `main.js`. */
export function coracle(program: string = builtProgram('main')): Product {
  return { name: 'Coracle', command: [process.execPath, program], isDetached: true }
}

/** Runs etcd from the PATH, or the given executable. */
export function etcd(program = 'etcd'): Product {
  return { name: 'etcd', command: [program] }
}

/** Returns the path to a built server entry point. */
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
