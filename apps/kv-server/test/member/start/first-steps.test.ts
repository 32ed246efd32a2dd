import { expect, test } from 'vitest'
import { firstSteps } from '../../../src/member/start/first-steps.ts'
import { resolveConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'

test.each([
  [[], 'localhost:2379'],
  [['--listen-client-urls=http://10.0.0.5:3000'], '10.0.0.5:3000'],
  [
    ['--listen-client-urls=http://0.0.0.0:3000', '--advertise-client-urls=http://db:3000'],
    'localhost:3000',
  ],
  [['--listen-client-urls=unix:///run/c.sock'], 'unix:///run/c.sock'],
  [
    ['--listen-client-urls=https://127.0.0.1:2379', '--cert-file=/c.pem', '--key-file=/k.pem'],
    'https://127.0.0.1:2379 --cacert=/c.pem',
  ],
  [
    [
      '--listen-client-urls=https://0.0.0.0:2379',
      '--advertise-client-urls=https://db:2379',
      '--cert-file=/my certs/c.pem',
      '--key-file=/k.pem',
      '--client-cert-auth',
    ],
    "https://db:2379 --cacert='/my certs/c.pem' --cert=CLIENT.pem --key=CLIENT-KEY.pem",
  ],
])('with the flags %j, the quick-start hint suggests --endpoints=%s', (args, flags) => {
  const line = parseCommandLine(args, {})
  if (line.type !== 'run') throw new Error(line.type)
  const text = firstSteps(resolveConfig(line.settings))
  expect(text).toContain(` --endpoints=${flags} put greeting hello\n`)
})
