import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import * as nodeModule from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { builtProgram } from './support/members.ts'

test('writes a compile cache if Node.js supports it', () => {
  // Use a separate installation, because other tests write to the workspace cache.
  const installation = mkdtempSync(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rmSync(installation, { recursive: true }))
  writeFileSync(join(installation, 'package.json'), '{ "type": "module" }')
  symlinkSync(dirname(builtProgram('main')), join(installation, 'dist'), 'junction')
  const args = ['--preserve-symlinks-main', join(installation, 'dist/main.js'), '--version']
  const { NODE_COMPILE_CACHE: _, NODE_V8_COVERAGE: __, ...env } = process.env
  execFileSync(process.execPath, args, { env })
  expect(existsSync(join(installation, 'compile-cache'))).toBe('enableCompileCache' in nodeModule)
})
