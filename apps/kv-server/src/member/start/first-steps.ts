/** Quick-start hints, printed to the terminal once the member is ready. */
import { invocation } from '../../base/terminal/invocation.ts'
import { quoted } from '../../base/text/quoted.ts'
import type { ServerConfig } from '../config/config.ts'
import { type Endpoint, formatEndpoint } from '../config/urls.ts'

type Serving = Pick<ServerConfig, 'listenClients' | 'advertiseClientUrls' | 'clientTls' | 'dataDir'>

export function firstSteps(config: Serving): string {
  const client = `${invocation()} ${howToReach(config).join(' ')}`
  return `
The member is ready. In another terminal:

  ${client} put greeting hello
  ${client} get greeting

Ctrl-C stops it, and its data stays in ${config.dataDir}.

`
}

/**
 * Returns the flags that a client needs to connect to this member. Uses a plaintext endpoint if
 * there is one. For TLS, uses the advertised URL so that the host name matches the certificate.
 */
function howToReach(serving: Serving): readonly string[] {
  const { listenClients, advertiseClientUrls, clientTls } = serving
  const open = listenClients.find(({ isSecure }) => !isSecure)
  if (clientTls === null || open !== undefined)
    return [`--endpoints=${quoted(localAddress(open ?? listenClients[0]))}`]
  const url =
    advertiseClientUrls.find((each) => each.startsWith('https:')) ?? advertiseClientUrls[0]
  // The client can use the server certificate as its CA certificate.
  const trust = [`--endpoints=${quoted(url ?? '')}`, `--cacert=${quoted(clientTls.certFile)}`]
  return clientTls.requiresCertificate
    ? [...trust, '--cert=CLIENT.pem', '--key=CLIENT-KEY.pem']
    : trust
}

function localAddress(endpoint: Endpoint | undefined): string {
  if (endpoint === undefined) return ''
  const isHere = 'host' in endpoint && /^(?:127\.0\.0\.1|0\.0\.0\.0|::1?)$/.test(endpoint.host)
  return isHere ? `localhost:${endpoint.port}` : formatEndpoint(endpoint)
}
