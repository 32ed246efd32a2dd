/**
 * Generates apps/docs/reference/flags.md from the flag definitions. Run `vitest -u` to update the
 * page.
 */
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { OLD_NAMES } from '../src/member/flags/old-names.ts'
import { FLAGS } from '../src/member/flags/parse.ts'
import { REFUSED, WITHOUT_MEANING } from '../src/member/flags/without-meaning.ts'

const PAGE = fileURLToPath(new URL('../../docs/reference/flags.md', import.meta.url))

test('flags.md is up to date', async () => {
  await expect(page()).toMatchFileSnapshot(PAGE)
})

function page(): string {
  return `# Flags of a member

Names and values are etcd's, and so are [most defaults](differences.md).
Each flag has an environment variable (\`--data-dir\` is
\`ETCD_DATA_DIR\`), which the flag overrides; an empty variable counts as unset. \`--config-file\`
(\`ETCD_CONFIG_FILE\`) names a YAML file that replaces flags and variables; those that are set are ignored with
a warning. Its keys are the names of flags and etcd's sections \`client-transport-security\`,
\`peer-transport-security\` and \`discovery-config\`; durations may be in nanoseconds.

An unknown flag is an error; an unknown variable or key of the file is a warning. Both suggest the nearest name.
Values out of range with which etcd starts are warnings, too: the nearest valid value or the default is used.

\`coracle --help\` lists the essential flags, \`coracle --help --all\` all flags of this page; if the output is not
a terminal, both list all.

## Flags

${table(
  ['flag', 'default', 'value', 'meaning'],
  Object.entries(FLAGS).map(([name, flag]) => [
    code(name),
    flag.default === '' ? '' : code(flag.default),
    flag.value === '' ? '`true` or `false`' : code(flag.value),
    flag.help.replace(/ \(default: .*?\)/, ''),
  ]),
)}

Durations are written as \`300ms\`, \`90s\` or \`1h30m\`. Certificates, keys and revocation lists are PEM or DER,
text files UTF-8 or UTF-16. The default of \`--data-dir\` is \`<name>.coracle\`, that of
\`--auto-compaction-retention\` is \`1h\` in the mode \`periodic\`, except in a cluster that was [moved from etcd](../operate/moving.md#history).

## URLs

- A flag accepts several URLs, separated by commas. The member listens on all of them; other members try the
  advertised peer URLs one after the other.
- Listen URLs have an IP address, \`localhost\`, or the path of a Unix socket: \`unix:///run/coracle.sock\`, with
  TLS \`unixs://\`. As in etcd, \`unix://localhost:2379\` is a path, too. The member removes stale sockets when it
  starts, and its own when it stops.
- To change the peer URLs of a member, restart it with new \`--initial-advertise-peer-urls\`: it updates the
  membership, as \`member update\` does. Unchanged or omitted, the flag has no effect after the first start.
- \`--initial-cluster\` and \`--initial-advertise-peer-urls\` may have different host names for this member if both
  resolve to the same address.

## DNS discovery

With \`--discovery-srv=example.com\`, a member that starts for the first time queries the SRV records of
\`_etcd-server-ssl._tcp.example.com\` (\`https\`) and \`_etcd-server._tcp.example.com\` (\`http\`). Each record is an
initial member; \`--initial-cluster\` must not be set. The member identifies itself by
\`--initial-advertise-peer-urls\`, by name or by address. It does not start if no record matches, or if the DNS
query fails. Unless \`--peer-trusted-ca-file\` is set, the certificates of the peers must be valid for the domain.

## Discovery service

With \`--discovery-token\` and \`--discovery-endpoints\`, the initial members register at another cluster, of etcd
or of this server (etcd's v3 discovery service). Choose an unused token, and set the size of the new cluster:

\`\`\`sh
coracle --endpoints=http://10.0.0.9:2379 put /_etcd/registry/TOKEN/_config/size 3
\`\`\`

- Each member registers \`name=url,...\` at \`/_etcd/registry/TOKEN/members/ID\`, and polls every 2 seconds until
  the cluster is complete. The first three members that register form the cluster; later ones fail with
  \`discovery: cluster is full\`. Every member needs a unique \`--name\`.
- The token replaces \`--initial-cluster-token\`. \`--initial-cluster\` and \`--discovery-srv\` must not be set.
- If the discovery service is unavailable, the member retries without limit, one endpoint after the other, with
  exponential backoff up to 30s between rounds; each failure is logged as a warning. It exits if the user is
  rejected or the size is not set.
- The scheme of an endpoint selects TLS. Endpoints without a scheme use TLS if \`--discovery-cert\`,
  \`--discovery-cacert\` or \`--discovery-insecure-transport=false\` is set.
- Once a member has started, it ignores these flags, and the discovery service is no longer needed.

## TLS

- URLs with \`https\` need a certificate: \`--cert-file\` and \`--key-file\`, or a generated one (\`--auto-tls\`, in
  \`<data-dir>/fixtures\`). For clients, \`http\` and \`https\` URLs may share a port.
- gRPC, JSON, \`/health\` and \`/metrics\` share a port, with or without ALPN.
- As in etcd, \`--trusted-ca-file\` requires client certificates. With \`--client-cert-auth\`, the common name of a
  certificate is the user name.
- Certificates, keys, CAs and revocation lists are reloaded when their files change (checked every second), and
  apply to new connections. If the new files are invalid or do not match, the member logs a warning and continues
  with the previous ones.
- For connections to peers, a member uses \`--peer-client-cert-file\`, or else \`--peer-cert-file\`. The SAN of the
  certificate must match the source address, unless \`--peer-skip-client-san-verification\` is set; host names in
  it are resolved.
- As in etcd, only the serial numbers of a revocation list are checked. An expired list is a warning at the start.
- The scheme of a peer URL selects TLS, so a cluster can migrate one member at a time: set the \`--peer-*\` files on
  all members, then update the peer URL of each member and restart it.
- A chain may end at an intermediate CA, as in Go. [Certificates](certificates.md) has the rules and the exceptions.

## Flags without an effect

Accepted for compatibility. Each one that is set is a warning at the start.

${table(
  ['flag', 'reason'],
  Object.entries(WITHOUT_MEANING).map(([name, { why }]) => [code(name), why]),
)}

\`--feature-gates\` accepts the gates of etcd; only \`InitialCorruptCheck\` has an effect.

## Unsupported flags

Errors, because ignoring them would bootstrap a different cluster than intended. ${Object.keys(
    REFUSED,
  )
    .map((name) => code(name))
    .join(', ')}: ${[...new Set(Object.values(REFUSED).map(({ why }) => why))].join('; ')}.
\`--proxy=off\` and empty values are accepted.

## Deprecated names

Accepted with a warning: ${[...OLD_NAMES]
    .map(([old, name]) =>
      old === `experimental-${name}` ? code(old) : `${code(old)} (${code(name)})`,
    )
    .join(', ')}.
`
}

function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.join(' | ')} |`.replaceAll('  ', ' ')
  return [line(heads), `|${'---|'.repeat(heads.length)}`, ...rows.map(line)].join('\n')
}

/** Escapes `|`, which separates cells. */
function code(text: string): string {
  return `\`${text.replaceAll('|', '\\|')}\``
}
