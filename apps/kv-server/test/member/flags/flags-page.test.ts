/**
 * Generates apps/docs/server/flags.md from the flag definitions. Run `vitest -u` to update the
 * page.
 */
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { OLD_NAMES } from '../../../src/member/flags/old-names.ts'
import { FLAGS } from '../../../src/member/flags/parse.ts'
import { UNSUPPORTED_FLAGS, IGNORED_FLAGS } from '../../../src/member/flags/ignored.ts'

const PAGE = fileURLToPath(new URL('../../../../docs/server/flags.md', import.meta.url))

test('flags.md is up to date', async () => {
  await expect(page()).toMatchFileSnapshot(PAGE)
})

function page(): string {
  return `# Configuration flags

Coracle uses etcd's flag names and values, and [most of its defaults](differences.md). Each flag can also be set
with an environment variable, such as \`ETCD_DATA_DIR\` for \`--data-dir\`. Flags take precedence, and empty
variables are ignored.

\`--config-file\` (\`ETCD_CONFIG_FILE\`) loads a YAML file instead. All other flags and variables are then ignored
with a warning, except the root password. The file accepts flag names as keys, plus etcd's \`client-transport-security\`,
\`peer-transport-security\` and \`discovery-config\` sections. Durations without a unit are in nanoseconds.
A merge key (\`<<\`) must precede the keys that override it. List items cannot contain commas.

Unknown flags cause an error, while unknown environment variables and configuration keys log a warning. Both messages suggest
the closest name.

For out-of-range values that etcd accepts, Coracle logs a warning and uses the nearest valid value or the default.

\`coracle --help\` lists the essential flags. Add \`--all\`, or pipe the output, to list every flag.

## Flags

${table(
  ['flag', 'default', 'value', 'description'],
  Object.entries(FLAGS).map(([name, flag]) => [
    code(name),
    flag.default === '' ? '' : code(flag.default),
    flag.value === '' ? '`true` or `false`' : code(flag.value),
    flag.help.replace(/ \(default: .*?\)/, ''),
  ]),
)}

Durations use Go syntax, such as \`300ms\`, \`90s\` or \`1h30m\`. Certificates, keys and revocation lists can be PEM
or DER. Text between PEM blocks is ignored, and a damaged block is an error. To disable a block, put text such as \`#\` before its \`BEGIN\`, on the same line.
A CA is also disabled by a label other than \`CERTIFICATE\`, \`X509 CERTIFICATE\` and \`TRUSTED CERTIFICATE\`, or if \`openssl x509 -addreject\` excludes it from TLS.
With \`-addtrust\`, it verifies only the listed purposes, so a CA for peers needs both \`serverAuth\` and \`clientAuth\`. Other text files can be UTF-8, or UTF-16 with a byte order mark.

\`--data-dir\` defaults to \`<name>.coracle\`. In \`periodic\` mode, \`--auto-compaction-retention\` defaults to \`1h\`
unless the cluster was [migrated from etcd](migrating-from-etcd.md#history-retention).

## URLs

URL flags accept a comma-separated list. The member binds every listen URL, and peers try its advertised URLs in order.

A listen URL must specify an IP address, \`localhost\` or a Unix socket. As in etcd, \`0.0.0.0\` includes IPv6 if the host has it.

For a Unix socket, use a URL such as \`unix:///run/coracle.sock\`, or \`unixs://\` for TLS. As in etcd,
\`unix://localhost:2379\` creates a socket file named \`localhost:2379\`. The member removes stale sockets at startup and
its own sockets at shutdown.

To change a member's peer URLs, restart it with a new \`--initial-advertise-peer-urls\`, and with \`--listen-peer-urls\` to match.
Restarting with the advertised URLs unchanged or omitted does not undo a \`member update\`.

You can also run \`member update ID --peer-urls=URLS\` first. It needs a quorum, transfers leadership away from the member, and
makes the member unreachable for a few election timeouts. Restart that member at its new URLs before you restart any other, because the
others remember its old URLs only in memory. Either way, move one member at a time.

\`--initial-cluster\` and \`--initial-advertise-peer-urls\` may use different host names for the same member if both resolve
to the same address.

## DNS discovery

With \`--discovery-srv=example.com\`, a new member queries the SRV records \`_etcd-server-ssl._tcp.example.com\`
(\`https\`) and \`_etcd-server._tcp.example.com\` (\`http\`). Each record defines an initial member, so do not set
\`--initial-cluster\`.

The member finds its own record by comparing each target's host name or IP address with \`--initial-advertise-peer-urls\`.
Startup fails if no record matches or the DNS query fails.

Unless \`--peer-trusted-ca-file\` is set, peer certificates must be valid for the discovery domain.

## Discovery service

With \`--discovery-token\` and \`--discovery-endpoints\`, the initial members register with an existing etcd or
Coracle cluster using etcd's v3 discovery protocol. Choose an unused token and set the cluster size:

\`\`\`sh
coracle --endpoints=http://10.0.0.9:2379 \\
  put /_etcd/registry/TOKEN/_config/size 3
\`\`\`

Start each member with a unique \`--name\`, and without \`--initial-cluster\` or \`--discovery-srv\`. Each member then:

1. Registers by writing \`name=url,...\` to \`/_etcd/registry/TOKEN/members/ID\`.
2. Polls until all members have registered, waiting up to 2 seconds between polls.
3. Bootstraps the cluster, using the discovery token in place of \`--initial-cluster-token\`.

After bootstrap, the discovery flags are ignored and the service is no longer needed.

| problem | result |
|---|---|
| The service is unavailable. | The member logs each failure as a warning and retries indefinitely, with exponential backoff of up to 30 seconds. |
| Access is denied, or the cluster size is not set. | The member exits. |
| More members start than the cluster size allows. | The extra members fail with \`discovery: cluster is full\`. |

A discovery endpoint's scheme determines whether TLS is used. Endpoints without a scheme use TLS if \`--discovery-cert\`,
\`--discovery-cacert\` or \`--discovery-insecure-transport=false\` is set.

## TLS

\`https\` URLs require \`--cert-file\` and \`--key-file\`, or \`--auto-tls\`, which generates a certificate in
\`<data-dir>/fixtures\`.

gRPC, JSON, \`/health\` and \`/metrics\` share a port, with or without ALPN. \`http\` and \`https\` client URLs may share a
port.

As in etcd, \`--trusted-ca-file\` makes client certificates mandatory. With \`--client-cert-auth\`, the certificate's common
name is used as the user name.

Outgoing peer connections use \`--peer-client-cert-file\`, falling back to \`--peer-cert-file\`. A SAN in the certificate
must match or resolve to the source address, unless \`--peer-skip-client-san-verification\` is set.

You can enable peer TLS one member at a time. Set the \`--peer-*\` files on all members, then change each member's peer
URL to \`https\` and restart it.

Certificates, keys, CAs and revocation lists are checked for changes every second and reloaded for new connections. If
the new files are invalid or mismatched, the member logs a warning and keeps the previous ones.

A revocation file may contain several PEM lists, each of up to a million entries. They apply to a caller's certificate and its CAs. Serial numbers of up to
48 bits must be on their issuer's list; etcd ignores issuers. Expired lists stay in use, with a warning.

See [Certificates](../reference/certificates.md) for the validation rules.

## Ignored flags

These flags are accepted for etcd compatibility. Setting one logs a warning at startup.

${table(['flags', 'reason'], groupByReason(IGNORED_FLAGS))}

\`--feature-gates\` accepts all etcd feature gates, but only \`InitialCorruptCheck\` has an effect.

## Unsupported flags

These flags are rejected, because ignoring them would bootstrap a different cluster than intended.

${table(
  ['flag', 'reason'],
  Object.entries(UNSUPPORTED_FLAGS).map(([name, { why }]) => [code(name), why]),
)}

\`--proxy=off\` and empty values are accepted.

## Deprecated names

These aliases still work, but log a warning: ${[...OLD_NAMES]
    .map(([old, name]) =>
      old === `experimental-${name}` ? code(old) : `${code(old)} (${code(name)})`,
    )
    .join(', ')}.
`
}

/** Returns one table row per reason, with all the flags that share it. */
function groupByReason(flags: typeof IGNORED_FLAGS): string[][] {
  const groups = new Map<string, string[]>()
  for (const [name, { why }] of Object.entries(flags))
    groups.set(why, [...(groups.get(why) ?? []), code(name)])
  return [...groups].map(([why, names]) => [names.join(', '), why])
}

function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.join(' | ')} |`.replaceAll('  ', ' ')
  return [line(heads), `|${'---|'.repeat(heads.length)}`, ...rows.map(line)].join('\n')
}

/** Formats text as code for a Markdown table, escaping the `|` separator. */
function code(text: string): string {
  return `\`${text.replaceAll('|', '\\|')}\``
}
