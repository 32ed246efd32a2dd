/** Derives a package's repository links from the `origin` git remote. */
import { execFileSync } from 'node:child_process'

/**
 * Returns the URL of the `origin` remote, or null if it is not configured. The URL may contain
 * credentials.
 */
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

/**
 * Returns the `homepage` and `repository` fields for package.json, or no fields if `origin` is
 * local.
 */
export function linksToSource(origin, folder) {
  const address = toWebAddress(origin ?? '')
  if (address === null) return {}
  return {
    homepage: `${address}#readme`,
    repository: { type: 'git', url: `git+${address}.git`, directory: folder },
  }
}

/**
 * Converts a git remote URL to a web URL. Strips credentials, because the result is published in
 * package.json.
 */
function toWebAddress(origin) {
  const url = origin.replace(/^git@([^/:]+):\/?/, 'ssh://$1/')
  if (!/^(?:https|ssh):/.test(url) || !URL.canParse(url)) return null
  const { protocol, host, hostname, pathname } = new URL(url)
  // Drop the SSH port, which does not apply to HTTPS.
  return `https://${protocol === 'ssh:' ? hostname : host}${pathname.replace(/(?:\.git)?\/?$/, '')}`
}
