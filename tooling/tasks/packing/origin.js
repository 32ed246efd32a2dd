/** Links a package to its source, by the remote `origin` of the clone. */
import { execFileSync } from 'node:child_process'

/** The URL of the remote `origin`, or null. It may contain a password or a token. */
export function readOrigin() {
  try {
    return execFileSync('git', ['remote', 'get-url', 'origin'], {
      encoding: 'utf8',
      stdio: 'pipe',
    }).trim()
  } catch {
    return null
  }
}

/** The fields of package.json for the package in `folder`. There are none for a local origin. */
export function linksToSource(origin, folder) {
  const address = toWebAddress(origin ?? '')
  if (address === null) return {}
  return {
    homepage: `${address}#readme`,
    repository: { type: 'git', url: `git+${address}.git`, directory: folder },
  }
}

/** Leaves out the credentials, because archives are committed and published. */
function toWebAddress(origin) {
  const url = origin.replace(/^git@([^/:]+):\/?/, 'ssh://$1/')
  if (!/^(?:https|ssh):/.test(url) || !URL.canParse(url)) return null
  const { protocol, host, hostname, pathname } = new URL(url)
  // The port of SSH is not that of the web server.
  return `https://${protocol === 'ssh:' ? hostname : host}${pathname.replace(/(?:\.git)?\/?$/, '')}`
}
