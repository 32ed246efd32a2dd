import { createPrivateKey } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { certify } from '@coracle/tooling-test-support/certificates'
import { freeAddresses } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { expect, onTestFinished, test, vi } from 'vitest'
import { fileWatcher } from '../src/file-watcher.ts'
import type { ClusterOptions, TlsFiles } from '../src/index.ts'
import { openTlsFiles } from '../src/network/tls-files.ts'
import { startInRealTime } from './support.ts'

const [OLD, NEW] = [issue('old'), issue('new')]

function issue(name: string) {
  const pair = certify(name, '127.0.0.1')
  return { ...pair, ca: pair.cert }
}

function write(files: TlsFiles, contents: typeof OLD): TlsFiles {
  for (const name of ['cert', 'key', 'ca'] as const) writeFileSync(files[name], contents[name])
  return files
}

function createFiles(contents = OLD): TlsFiles {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-tls-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = (name: string): string => join(directory, name)
  return write({ cert: path('cert'), key: path('key'), ca: path('ca') }, contents)
}

test.each([
  ['TCP', tcpTransport],
  ['gRPC', grpcTransport],
])(
  'renewed certificates are used for inbound and outbound connections over %s',
  async (_, transport) => {
    const founders = await freeAddresses(2)
    const tlsFiles = createFiles()
    const events: string[] = []
    const starting = Promise.all([
      startInRealTime({
        address: founders[0]!,
        founders,
        transport,
        tlsFiles,
        log: ({ type }) => events.push(type),
      }),
      startInRealTime({ address: founders[1]!, founders, transport, tls: NEW }),
    ])
    await expect.poll(() => events).toContain('waiting')
    write(tlsFiles, NEW)
    const [member] = await starting
    expect(member.node.status().membership.voters).toHaveLength(2)
    expect(events).toContain('tls-reloaded')
  },
)

test.each<[string, (pem: string) => Buffer]>([
  ['UTF-8 with a byte order mark', (pem) => Buffer.from(`\uFEFF${pem}`)],
  ['UTF-16LE', (pem) => Buffer.from(`\uFEFF${pem}`, 'utf16le')],
  ['UTF-16BE', (pem) => Buffer.from(`\uFEFF${pem}`, 'utf16le').swap16()],
])('loads files in %s', async (_, save) => {
  const files = createFiles()
  for (const name of ['cert', 'key', 'ca'] as const) writeFileSync(files[name], save(OLD[name]))
  const { initial } = await openTlsFiles(files, {}, () => {})
  expect(initial).toEqual({ cert: OLD.cert, key: OLD.key, ca: OLD.ca })
})

test.each<[string, Buffer, string]>([
  ['after a space', Buffer.from(` ${NEW.ca}`), NEW.ca],
  ['in UTF-16', Buffer.from(NEW.ca.replaceAll('\n', '\r\n'), 'utf16le'), NEW.ca],
  ['after a comment', Buffer.from(`# Begin with -----BEGIN CERTIFICATE-----\n${NEW.ca}`), NEW.ca],
  ['as a comment', Buffer.from(NEW.ca.replaceAll(/^/gm, '# ')), ''],
])('reads a CA that was appended %s', async (_, appended, expected) => {
  const files = createFiles()
  writeFileSync(files.ca, appended, { flag: 'a' })
  expect((await openTlsFiles(files, {}, () => {})).initial?.ca).toBe(OLD.ca + expected)
})

test('loads a key with a passphrase in the legacy format', async () => {
  const passphrase = 'secret'
  const format = { type: 'sec1', format: 'pem', cipher: 'aes-128-cbc', passphrase } as const
  const key = createPrivateKey(OLD.key).export(format).toString()
  const { initial } = await openTlsFiles(createFiles({ ...OLD, key }), { passphrase }, () => {})
  expect(initial?.key).toBe(key)
})

test('rejects an invalid byte in a certificate, but not in a comment', async () => {
  const files = createFiles()
  const open = (ca: string) => {
    writeFileSync(files.ca, ca, 'latin1')
    return openTlsFiles(files, {}, () => {})
  }
  expect((await open(`# Zürich\n${OLD.ca}`)).initial?.ca).toContain(OLD.ca)
  await expect(open(OLD.ca.replace('\nM', '\nü'))).rejects.toThrow('cannot load tlsFiles.ca')
})

test('a member keeps its current certificates if the new files are invalid', async () => {
  const [first = '', second = ''] = await freeAddresses(2)
  const tlsFiles = createFiles()
  const events: string[] = []
  const { node } = await startInRealTime({
    address: first,
    founders: [first],
    tlsFiles,
    log: ({ type }) => events.push(type),
  })
  writeFileSync(tlsFiles.ca, '')
  await expect.poll(() => events).toContain('tls-reload-failed')
  await startInRealTime({ address: second, join: first, tls: OLD })
  expect(node.status().membership.peers).toHaveLength(2)
})

test.each<[string, () => ClusterOptions]>([
  ['does not match', () => ({ tlsFiles: createFiles({ ...OLD, key: NEW.key }) })],
  [
    'cannot load tlsFiles.ca',
    () => ({ tlsFiles: createFiles({ ...OLD, ca: OLD.ca + NEW.ca.slice(0, 99) }) }),
  ],
  ['not its content', () => ({ tlsFiles: OLD })],
  ['conflicts with tlsFiles', () => ({ tlsFiles: createFiles(), tls: OLD })],
  ['exactly one of', () => ({ tlsFiles: createFiles(), insecure: true })],
])('startup with invalid tlsFiles fails with "%s"', async (message, options) => {
  const founders = await freeAddresses(1)
  await expect(startInRealTime({ address: founders[0]!, founders, ...options() })).rejects.toThrow(
    message,
  )
})

test('a failed certificate reload is retried, and the error is reported only once', async () => {
  const { cert } = createFiles()
  const watcher = await fileWatcher([cert])
  writeFileSync(cert, 'renewed')
  const failure = new Error('EMFILE')
  const reload = vi
    .fn(async () => {})
    .mockRejectedValueOnce(failure)
    .mockRejectedValueOnce(failure)
  const errors: unknown[] = []
  using _ = watcher.start({ reload, onError: (error) => errors.push(error), intervalMs: 1 })
  await expect.poll(() => reload.mock.calls.length).toBe(3)
  expect(errors).toEqual([failure])
})
